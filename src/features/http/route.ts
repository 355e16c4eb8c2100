import type { Answer, Question } from '../../server/status/questions.ts';
import type { Permission } from '../../status/api-types.ts';
import type { Address } from '../../world/world.ts';
import { INTERVALS } from './history.ts';

/** A question without its kind. */
export interface Call extends Omit<Question, 'kind'> {
  readonly remote: Address;
}

export type Done = (answer: Answer) => void;

export interface Route {
  readonly method: 'GET' | 'POST';
  /** Null: it runs commands, and each of them is checked. */
  readonly permission: Permission | null;
  /** The parameters that it takes. */
  readonly takes: readonly string[];
  run(call: Call, done: Done): void;
}

const WHOLE_NUMBER = /^\d{1,15}$/;

/** What is wrong with the parameters; null: nothing. */
export function parameterProblem(route: Route, parameters: Call['parameters']): string | null {
  for (const [name, value] of Object.entries(parameters)) {
    if (!route.takes.includes(name)) {
      return `Unknown parameter '${name}'. Known here: ${route.takes.join(', ') || 'none'}`;
    }
    if (name === 'interval' && !INTERVALS.has(value)) {
      return `interval must be one of ${[...INTERVALS.keys()].join(', ')}`;
    }
    if (['node', 'db', 'from', 'to'].includes(name) && !WHOLE_NUMBER.test(value)) {
      return `${name} must be a whole number, not '${value}'`;
    }
  }
  return null;
}
