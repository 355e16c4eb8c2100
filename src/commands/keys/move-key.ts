import type { Budget } from '../../budget/budget.ts';
import type { Database } from '../../keyspace/database.ts';
import { typeOf } from '../../keyspace/types/registry.ts';
import { copyOf, type Value } from '../../keyspace/value.ts';

export interface Place {
  readonly db: Database;
  readonly key: string;
}

/** Moves the value and deadline of an existing key to another place, replacing what is there. */
export function moveKey(from: Place, to: Place): void {
  const value = from.db.lookupWrite(from.key);
  if (value === undefined) return;
  const deadline = from.db.deadline(from.key);
  from.db.delete(from.key, 0);
  to.db.set(to.key, value);
  if (deadline !== undefined) to.db.expireAt(to.key, deadline, 0);
}

/** Charges for a copy of `value`. */
export function spendCopy(budget: Budget, value: Value): void {
  typeOf(value).spendCopy(budget, value);
}

/** Copies the value and deadline of an existing key to another place. */
export function copyKey(from: Place, to: Place): void {
  const value = from.db.lookupWrite(from.key);
  if (value === undefined) return;
  const deadline = from.db.deadline(from.key);
  to.db.set(to.key, copyOf(value));
  if (deadline !== undefined) to.db.expireAt(to.key, deadline, 0);
}
