import { type FeatureLevel, FOURTH_LEVEL } from '../base/feature-level.ts';

/** Most keys and fields that one log entry deletes because they have expired. */
export const MAX_EXPIRED_PER_ENTRY = 1000;
/** What an entry leaves over goes in smaller parts. Otherwise every write would take milliseconds. */
const LEFTOVERS_PER_ENTRY = 32;
/** Once deletion is this many ms behind, freeing memory matters more than latency. */
const MAX_LAG = 10_000;

/** `lag` is the time from the earliest deadline to the last entry. It is negative if nothing is left over. */
export function expiryLimit(level: FeatureLevel, lag: number): number {
  const isGentle = level >= FOURTH_LEVEL && lag >= 0 && lag < MAX_LAG;
  return isGentle ? LEFTOVERS_PER_ENTRY : MAX_EXPIRED_PER_ENTRY;
}

/** The database with the earliest deadline, the first of several; undefined if none has any. */
export function firstToExpire<T extends { nextDeadline(): number }>(
  databases: readonly T[],
): T | undefined {
  let earliest: T | undefined;
  let deadline = Number.POSITIVE_INFINITY;
  for (const database of databases) {
    const next = database.nextDeadline();
    if (next < deadline) {
      deadline = next;
      earliest = database;
    }
  }
  return earliest;
}
