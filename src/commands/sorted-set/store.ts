import { charsOf } from '../../budget/budget.ts';
import { SortedSet } from '../../keyspace/sorted-set/sorted-set.ts';
import type { RunContext } from '../command.ts';
import { limitsOf } from '../limits/stored.ts';
import { oweForm } from '../lookup.ts';
import type { Elements } from './replies.ts';

/** Bytes per element besides its text. */
const KEPT_BYTES = 70;

/**
 * Stores elements, which are in order, at `key`, or deletes the key if there are none. Returns how
 * many there are.
 */
export function storeSet(
  { keyspace, db, budget }: Pick<RunContext, 'keyspace' | 'db' | 'budget'>,
  key: string,
  elements: Elements,
  changes = 1,
): number {
  const { members, scores } = elements;
  budget.put(members.length, KEPT_BYTES, charsOf(members));
  if (members.length === 0) {
    db.delete(key);
    return 0;
  }
  const set = SortedSet.ofSorted(db.hash, members, scores, limitsOf(keyspace));
  oweForm(budget, undefined, set);
  db.set(key, set, changes);
  return members.length;
}
