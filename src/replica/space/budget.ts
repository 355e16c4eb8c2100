/** The reserve takes at most this share of a volume. */
const MOST_OF_VOLUME = 0.4;
/** The log's share of the room. The rest is for its overshoot, a snapshot and what that replaces. */
const LOG_SHARE = 1 / 4;
const LEAST_LIMIT: number = 64 * 1024;

// These are shares of the reserve.
/** The log's limit once all room is used. Deletions and their snapshots then work inside the reserve. */
const LEAST_LOG = 1 / 8;
/** What a snapshot must leave free, for the log and for the store's own compactions. */
export const MARGIN: number = 1 / 8;
/** What must be free on top before a node at its reserve takes data again. */
const HYSTERESIS = 1 / 16;

/**
 * With less than this available and no room for a snapshot, only deletions are logged; then only large ones.
 * The rest is for the store, which takes no snapshot until the compaction that it has chosen fits.
 */
const FOR_DELETIONS = 3 / 4;
const FOR_LARGE_DELETIONS = 1 / 2;

/** The {@link DiskBudget.leastGain} that every deleting command reaches. */
export const ANY_DELETION = 1;

/** A node's volume and its demands on it, in bytes. */
export interface DiskUse {
  readonly total: number;
  /** Free, or held as ballast. */
  readonly available: number;
  readonly log: number;
  /** What the snapshot under way has stored so far. */
  readonly written: number;
  /** What snapshots have yet to store before the log can be dropped. */
  readonly unsaved: number;
  /** The records of the stored snapshot. */
  readonly saved: number;
}

/**
 * A node is `low` at its reserve, and `tight` less than another reserve away from it. It is `failing` if its
 * log is full and its snapshots fail although there is space.
 */
export type SpaceState = 'ample' | 'tight' | 'low' | 'failing';

export interface DiskBudget {
  readonly reserve: number;
  /** Bytes of log, of unsaved changes or of replaced records at which the node makes room. */
  readonly limit: number;
  readonly level: SpaceState;
  /** Bytes of data that a write must delete for each byte of its entry; 0: it need not delete any. */
  readonly leastGain: number;
}

/** Without a reserve, or while the volume's size is unknown. */
export const NO_BUDGET: DiskBudget = {
  reserve: 0,
  limit: Number.POSITIVE_INFINITY,
  level: 'ample',
  leastGain: 0,
};

/** The space that a snapshot of `bytes` needs before it may begin. */
export function neededFor(bytes: number, reserve: number): number {
  return Math.ceil(bytes + Math.min(bytes, reserve * MARGIN));
}

/** Divides a volume. `setting` is `raft.disk-reserve`; `before` is the level so far. */
export function diskBudget(use: DiskUse, setting: number, before: SpaceState): DiskBudget {
  const reserve = Math.min(setting, Math.floor(use.total * MOST_OF_VOLUME));
  if (reserve === 0) return NO_BUDGET;
  // What a snapshot writes was planned for, so it must not shrink the budget while it runs.
  const spare = use.available + use.written - reserve;
  const room = spare + use.log;
  const limit = Math.ceil(Math.max(room * LOG_SHARE, reserve * LEAST_LOG, LEAST_LIMIT));
  const afterSaving = use.available - use.unsaved - reserve * MARGIN;
  const isLow = Math.min(spare, afterSaving) < (before === 'low' ? reserve * HYSTERESIS : 0);
  if (isLow) return { reserve, limit, level: 'low', leastGain: leastGain(use, reserve) };
  return { reserve, limit, level: room < reserve ? 'tight' : 'ample', leastGain: 0 };
}

/** In the end it rises as the space shrinks, so that the data is gone well before the space is. */
function leastGain({ available, unsaved, saved }: DiskUse, reserve: number): number {
  if (neededFor(unsaved, reserve) <= available || available >= reserve * FOR_DELETIONS) return 0;
  if (available >= reserve * FOR_LARGE_DELETIONS) return ANY_DELETION;
  // Deleting a good part of the data must pass even when nothing is left.
  const room = Math.max(available, reserve * HYSTERESIS);
  return ANY_DELETION + Math.ceil((2 * Math.max(saved, unsaved)) / room);
}
