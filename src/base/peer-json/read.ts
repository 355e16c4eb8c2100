/** All JSON from other nodes is read here, and checked against a schema of `src/server/schemas`. */
import { type SchemaName, validators } from './validators.js';

export type { SchemaName };

/** A path can contain the sender's own keys, and ends up in replies and logs. */
const MAX_PATH_LENGTH = 120;

/** What is wrong with a message. */
export class Malformed {
  readonly #problem: string;

  constructor(problem: string) {
    this.#problem = problem;
  }

  /** A sentence about `subject`, such as "the slot map/ranges/0 must be object". */
  describe(subject: string): string {
    return subject + this.#problem;
  }
}

export function readPeerJson<T>(schema: SchemaName, text: string): T | Malformed {
  let value: unknown;
  try {
    value = JSON.parse(text);
  } catch {
    return new Malformed(' is not JSON');
  }
  return checkPeerValue<T>(schema, value);
}

/** Checks a part of a message whose schema depends on the kind of the request. */
export function checkPeerValue<T>(schema: SchemaName, value: unknown): T | Malformed {
  const validate = validators[schema];
  if (validate(value)) return value as T;
  const { instancePath = '', message = 'is invalid' } = validate.errors?.[0] ?? {};
  const path = instancePath.slice(0, MAX_PATH_LENGTH).replace(/[^ -~]/g, '?');
  return new Malformed(`${path} ${message}`);
}
