import type { DataCommand, LocalCommand } from '../command.ts';
import { publishes } from '../pubsub/publish.ts';
import { type Correction, correctionOf } from './costs.ts';
import { isAllowedInScript } from './local-commands.ts';

/** What follows for `redis.call` from a command's name and flags. */
export interface CallRules {
  readonly isAllowed: boolean;
  readonly publishes: boolean;
  /** It writes or publishes. */
  readonly hasEffect: boolean;
  readonly correction: Correction | undefined;
}

const known: WeakMap<DataCommand | LocalCommand, CallRules> = new WeakMap();

export function rulesOf(command: DataCommand | LocalCommand): CallRules {
  return known.get(command) ?? derive(command);
}

function derive(command: DataCommand | LocalCommand): CallRules {
  const rules: CallRules = {
    isAllowed: isAllowedInScript(command),
    publishes: publishes(command),
    hasEffect: command.kind === 'write' || publishes(command),
    correction: correctionOf(command.name),
  };
  known.set(command, rules);
  return rules;
}
