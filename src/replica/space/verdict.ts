import type { SpaceLevel } from './budget.ts';

/** `failing`: its log is at the bound, and its snapshots fail although there is space. */
export type SpaceState = SpaceLevel | 'failing';

/** Whether the log's disk takes writes now. */
export type DiskState = 'ok' | 'full' | 'hangs';

/** What a leader refuses. `low`: commands that add data. `failing`: all writes. */
export type Verdict = 'none' | 'low' | 'failing';

/** Whether a node in this state must not store more data. */
export function isShort(state: SpaceState | null): state is 'low' | 'failing' {
  return state === 'low' || state === 'failing';
}

/**
 * Judges by the states of all voters; null stands for one that is out of reach. A group goes on without
 * short nodes only if a majority has ample space. Equal volumes fill together, and a node that was left
 * behind just before would have no room for the snapshot that it then needs.
 */
export function verdictOf(voters: readonly (SpaceState | null)[]): Verdict {
  const isMajority = (...states: (SpaceState | null)[]): boolean =>
    2 * voters.filter((state) => states.includes(state)).length > voters.length;
  if (voters.includes('failing') && !isMajority('ample', 'tight', 'low')) return 'failing';
  return voters.includes('low') && !isMajority('ample') ? 'low' : 'none';
}

/** The largest value that a majority reaches. */
export function ofMajority(values: readonly number[]): number {
  return [...values].sort((a, b) => b - a)[values.length >> 1] ?? Number.POSITIVE_INFINITY;
}
