import { FIRST_LEVEL } from '../../base/feature-level.ts';
import type { Keyspace } from '../../keyspace/keyspace.ts';

// Rules that many commands share, so their common helpers ask here.

/**
 * At level 1 every change to a stream reruns its blocked readers. That shows in the data: a rerun
 * updates the time at which its consumer was seen, and recreates a deleted one.
 */
export function rerunsOnEveryChange({ level }: Keyspace): boolean {
  return level === FIRST_LEVEL;
}

/** Level 1 refuses a deadline past 2^53 ms, which later levels shorten to that. */
export function refusesFarDeadlines({ level }: Keyspace): boolean {
  return level === FIRST_LEVEL;
}

/** Level 1 charges list commands and SORT for the whole value, however little of it they visit. */
export function chargesWholeValue({ level }: Keyspace): boolean {
  return level === FIRST_LEVEL;
}
