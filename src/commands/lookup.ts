import type { Budget } from '../budget/budget.ts';
import type { Collection } from '../keyspace/collection.ts';
import type { Database } from '../keyspace/database.ts';
import { TABLE_BYTES } from '../keyspace/types/costs.ts';
import type { ErrorReply } from '../resp/reply.ts';
import type { RunContext } from './command.ts';
import { WRONG_TYPE } from './errors.ts';

/** The class of a collection, to check the type of a value. */
type CollectionClass<C extends Collection> = abstract new (...args: never[]) => C;

/** The collection at `key` for a read: undefined if there is none, an error if it has another class. */
export function readAs<C extends Collection>(
  context: RunContext,
  key: string,
  kind: CollectionClass<C>,
): C | undefined | ErrorReply {
  const value = context.db.lookupRead(key, context.now);
  return value === undefined || value instanceof kind ? value : WRONG_TYPE;
}

/** The collection at `key` for a write. */
export function findAs<C extends Collection>(
  db: Database,
  key: string,
  kind: CollectionClass<C>,
): C | undefined | ErrorReply {
  const value = db.lookupWrite(key);
  return value === undefined || value instanceof kind ? value : WRONG_TYPE;
}

/** Charges for a new encoding after elements were added. `before`: the old one; undefined if new. */
export function oweForm(budget: Budget, before: string | undefined, value: Collection): void {
  const encoding = value.encoding();
  if (encoding !== before && UNPACKED.has(encoding)) budget.owe(TABLE_BYTES);
}

const UNPACKED: ReadonlySet<string> = new Set(['hashtable', 'skiplist', 'quicklist', 'stream']);

/** Records that a collection was changed in place, or deletes the key if nothing is left. */
export function noteChange(db: Database, key: string, value: Collection, changes = 1): void {
  if (value.size === 0) db.delete(key, changes);
  else db.touch(key, changes);
}
