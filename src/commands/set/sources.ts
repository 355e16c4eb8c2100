import type { Database } from '../../keyspace/database.ts';
import { SetValue } from '../../keyspace/set/value.ts';
import type { Args } from '../../resp/args.ts';
import { type ErrorReply, isError } from '../../resp/reply.ts';
import { readStrings } from '../args.ts';
import type { RunContext } from '../command.ts';
import { findAs, oweForm, readAs } from '../lookup.ts';
import { SharedValues } from '../shared-texts.ts';
import type { Sources } from './algebra.ts';

/** A set operation whose result is stored at a key. */
export interface StoreRequest {
  readonly destination: string;
  readonly keys: readonly string[];
}

export function parseStore(args: Args): StoreRequest {
  return { destination: args.string(1), keys: readStrings(args, 2) };
}

/** The sets at `keys` for a read; an error if one is not a set, even if another is empty. */
export function readSources(context: RunContext, keys: readonly string[]): Sources | ErrorReply {
  return collect(keys, (key) => readAs(context, key, SetValue));
}

/** The same for a write. */
export function findSources(db: Database, keys: readonly string[]): Sources | ErrorReply {
  return collect(keys, (key) => findAs(db, key, SetValue));
}

/** Stores a result, replacing any value; an empty one deletes the key. Returns its size. */
export function storeResult({ db, budget }: RunContext, key: string, result: SetValue): number {
  oweForm(budget, undefined, result);
  if (result.size === 0) db.delete(key);
  else db.set(key, result);
  return result.size;
}

function collect(
  keys: readonly string[],
  lookUp: (key: string) => SetValue | undefined | ErrorReply,
): Sources | ErrorReply {
  const sources: (SetValue | undefined)[] = [];
  const sets = new SharedValues<SetValue | undefined>();
  for (const key of keys) {
    const set = lookUp(key);
    if (isError(set)) return set;
    sources.push(sets.keep(key, set));
  }
  return sources;
}
