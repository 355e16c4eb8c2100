/** What a database puts into an undo journal. */
import type { Expiry } from '../expiry.ts';
import type { History } from '../history.ts';
import type { SharedState } from '../state.ts';
import type { KeyEntries } from '../tables/key-entries.ts';
import type { Journal } from './journal.ts';
import type { RecordedKey } from './key-journal.ts';

/** Records what a change alters besides keys. */
export function recordCounters(journal: Journal, state: SharedState, history: History): void {
  const { dirty, expired, expiredFields } = state;
  const { clearedAt, swappedAt } = history;
  journal.record(0, () => {
    Object.assign(state, { dirty, expired, expiredFields });
    Object.assign(history, { clearedAt, swappedAt });
  });
}

interface Numbered {
  readonly index: number;
  readonly history: History;
}

export function recordSwap(journal: Journal, state: SharedState, a: Numbered, b: Numbered): void {
  recordCounters(journal, state, a.history);
  recordCounters(journal, state, b.history);
  journal.record(0, () => journal.keyspace.swap(a.index, b.index));
}

/** Returns the key of entry `id` as it is now. */
export function recordedKey(
  entries: KeyEntries,
  expiry: Expiry,
  id: number,
  key: string,
): RecordedKey {
  const value = entries.hasLongText(id) ? undefined : expiry.value(id);
  return { key, value, deadline: expiry.of(id), stamp: entries.stamp(id) };
}
