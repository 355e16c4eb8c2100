import { assert } from '../../base/assert.ts';
import type { LogIndex, NodeId } from '../../base/ids.ts';
import type { Raft } from '../../raft/raft.ts';
import type { LogStore } from '../log-store.ts';
import type { SnapshotDisk } from '../snapshot/store/disk.ts';
import type { DiskReserve } from './disk-reserve.ts';
import { Pacing, type SnapshotProgress, WaitingShare } from './pacing.ts';

export interface BoundSettings {
  readonly raftLogMaxFileSize: number;
  readonly raftSnapshotDisable: boolean;
}

/** Writers wait only for a log of this many bytes, even if a smaller setting starts snapshots sooner. */
const LEAST_LIMIT = 1_000_000;

// The sizes below are multiples of the log's limit.
/** Above this size, snapshots get more of the node's time, and writers are paced by their progress. */
const PACED = 1.05;
/**
 * While writers outpace snapshots, the next snapshot starts at this size, and `PACED` is lowered by as much.
 * The log can then grow during a snapshot by about what that has to write, which keeps the pace even.
 */
export const EARLY_START = 0.7;
/** Above this size, snapshots and log compactions run at full speed, one after the other. */
const URGENT = 1.2;
/** Above this size, writes and appends wait. */
const FULL = 1.3;
/** How much may be retained for members that lag. A single-file log needs the space for its copy. */
const RETAINED = 1 / 2;
const RETAINED_IN_ONE_FILE = 1 / 8;
/** A compaction keeps entries that it could drop only while the log and its copy stay within this size. */
const USUAL_WITH_COPY = 1.7;
/** The log and its copy together may grow to this size. */
const FULL_WITH_COPY = 1.85;
/** So little log is not worth a snapshot or a compaction. It is also the most that one append carries. */
export const LITTLE: number = 1 / 16;

/** A member is better served by the log than by a snapshot until it lacks this many times that snapshot. */
export const WORTH_A_SNAPSHOT = 2;

const SLOWED_DOWN: string =
  'Writes are slowed down: the Raft log is full, and snapshots cannot keep up. To trade disk space for ' +
  'speed, raise raft.log-max-file-size';

/** How much of a node's time snapshots and log compactions may take. */
export type Urgency = 'none' | 'some' | 'all';

/** Half of what a data member's log may take; infinite if snapshots are turned off. */
export function logLimit({ raftLogMaxFileSize, raftSnapshotDisable }: BoundSettings): number {
  if (raftSnapshotDisable || raftLogMaxFileSize === 0) return Number.POSITIVE_INFINITY;
  return Math.max(raftLogMaxFileSize, LEAST_LIMIT);
}

interface LogBoundSetup {
  readonly raft: Raft;
  readonly store: LogStore;
  readonly disk: SnapshotDisk;
  readonly settings: BoundSettings;
  /** For each member that is not `skipped`, the entry after which it needs this node's log. */
  readonly positions: (skipped: readonly NodeId[]) => number[];
  readonly reserve: DiskReserve;
  /** The bytes that this node's next snapshot has to write. */
  readonly unsaved: () => number;
  readonly isWitness: boolean;
  readonly applied: () => LogIndex;
  /** The last entry that the running log compaction drops, or null if none is running. */
  readonly cutting: () => number | null;
  /** The progress of the snapshot that is being written or received, or null if there is none. */
  readonly progress: () => SnapshotProgress | null;
  /** The progress of the snapshot store's compaction if the next snapshot waits for it, or else null. */
  readonly delay: () => SnapshotProgress | null;
  /** Whether the last snapshot or log compaction has failed, or another node's snapshot is overdue. */
  readonly isFailing: () => boolean;
  readonly warn: (text: string) => void;
}

/**
 * Keeps the log, with the copy that compacting a single file makes, within twice the limit. A leader with a
 * full log makes writers wait, and a follower delays appends. Neither waits unless a snapshot or a compaction
 * can free space without further entries, and the leader's own small entries always pass. Entries that are
 * retained for members that lag are counted apart, so no writer waits for such a member.
 */
export class LogBound {
  readonly #setup: LogBoundSetup;
  readonly #pacing = new Pacing();
  readonly #compactionPacing = new Pacing();
  readonly waiting: WaitingShare = new WaitingShare();
  /** An append has had to wait since the last poll. */
  #hasHeldAppend = false;
  /** The limit is infinite while waiting would not help: snapshots are off or fail, or the disk is full. */
  limit: number = Number.POSITIVE_INFINITY;
  /** Writes and appends wait while the log is larger than this many bytes. */
  #allowed: number = Number.POSITIVE_INFINITY;
  /** The entries up to `through` would be gone if no member lagged. `bytes` of them do not count. */
  readonly #retained = { through: 0, bytes: 0, maxBytes: 0, isNeeded: false };
  /** The log was nearly full when a snapshot or a compaction failed, and none has succeeded since. */
  hasGivenUp = false;
  /** The members that lack storage, and that the leader commits without. They take no entries. */
  excused: readonly NodeId[] = [];
  /** So much has changed that the next snapshot might not fit on the disk, however small the log is. */
  #isTooDirty = false;

  constructor(setup: LogBoundSetup) {
    this.#setup = setup;
  }

  /** The limit that the free disk space sets; infinite if snapshots are turned off. */
  get diskLimit(): number {
    const { settings, reserve } = this.#setup;
    const isOff = logLimit(settings) === Number.POSITIVE_INFINITY;
    return isOff ? Number.POSITIVE_INFINITY : reserve.budget.limit;
  }

  /** `raft.log-max-file-size`, or less if disk space is low. */
  get maxFileSize(): number {
    return Math.min(this.#setup.settings.raftLogMaxFileSize, this.diskLimit);
  }

  /** The size that the log would have if no member lagged. */
  get bytes(): number {
    return this.#setup.store.bytes - this.#retained.bytes;
  }

  /** Recomputes the limits. It is called periodically, and when a log compaction begins. */
  poll(): void {
    const { store, disk, settings, reserve, isWitness, cutting, isFailing } = this.#setup;
    const { log } = store;
    const saved = disk.stored?.meta.facts.totals.bytes ?? 0;
    // A witness gets each snapshot whole, which is worth it only for as many bytes of log.
    const least = isWitness ? saved : 0;
    const { diskLimit } = this;
    const usual = Math.min(Math.max(logLimit(settings), least), diskLimit);
    this.#isTooDirty = this.#setup.unsaved() > FULL * diskLimit && !isFailing();
    const retained = this.#retained;
    const spare =
      log.full === null && diskLimit > usual && !reserve.isLow ? diskLimit - usual / 2 : 0;
    const share = log.isSegmented ? RETAINED : RETAINED_IN_ONE_FILE;
    retained.maxBytes = Math.max(share * usual, Math.min(WORTH_A_SNAPSHOT * saved, spare));
    retained.bytes = Math.min(this.#bytesUpTo(retained.through), retained.maxBytes);
    this.hasGivenUp &&= isFailing() && this.bytes > usual / 2;
    this.limit = this.hasGivenUp || log.full !== null ? Number.POSITIVE_INFINITY : usual;
    this.#pace(this.limit * FULL);
    const base = cutting();
    if (base === null || log.isSegmented) return;
    // While a single file is being copied, each new entry goes into both files.
    this.#allowed = Math.min(this.#allowed, (this.limit * FULL_WITH_COPY + this.#freed(base)) / 2);
  }

  /** Lets the log grow towards `most` bytes in step with the work that will shrink it again. */
  #pace(most: number): void {
    const { raft, progress, delay } = this.#setup;
    const snapshot = progress();
    const compaction = snapshot === null ? delay() : null;
    const waited = { writes: this.holdsWrites, appends: this.#hasHeldAppend };
    if (this.waiting.poll(raft.now, snapshot !== null, waited)) this.#setup.warn(SLOWED_DOWN);
    this.#hasHeldAppend = false;
    const { bytes } = this;
    const least = this.#pacedFrom;
    // Half of the growth is kept for the snapshot that follows the store's compaction.
    const half = { bytes, least, most: (least + most) / 2 };
    const ofCompaction = this.#compactionPacing.allowed(compaction, half);
    const ofSnapshot = this.#pacing.allowed(snapshot, { bytes, least, most });
    this.#allowed = compaction === null ? ofSnapshot : ofCompaction;
  }

  get #pacedFrom(): number {
    return this.limit * (this.waiting.isOutpaced ? PACED - 1 + EARLY_START : PACED);
  }

  /**
   * A snapshot or a log compaction has failed. If writers depend on it they stop waiting, and the verdict
   * decides whether they are refused. While the log has space a failure is ignored, as its cause may pass.
   */
  failed(): void {
    this.hasGivenUp ||= this.urgency === 'all';
  }

  /** Whether this node leads, and must not append what can wait. */
  get holdsWrites(): boolean {
    return (this.bytes > this.#allowed || this.#isTooDirty) && this.#setup.raft.role === 'leader';
  }

  /**
   * Whether an append must wait, with `coming` bytes accepted and not yet given to the log. Only what
   * its sender knows to be committed counts as removable: the snapshot may have to come from there.
   */
  holdsAppend(commit: LogIndex, coming: number): boolean {
    const { raft } = this.#setup;
    if (this.#isTooDirty || this.excused.includes(raft.self)) return true;
    if (this.bytes + coming <= this.#allowed || this.#awaitsCommit) return false;
    const holds = this.#freed(Math.min(commit, raft.commit)) > 2 * LITTLE * this.limit;
    this.#hasHeldAppend ||= holds;
    return holds;
  }

  get urgency(): Urgency {
    const { bytes } = this;
    if (this.#isTooDirty || bytes > Math.min(URGENT * this.limit, this.#allowed)) return 'all';
    return bytes > this.#pacedFrom || this.#setup.reserve.isLow ? 'some' : 'none';
  }

  /** Whether the log should be compacted, but the snapshot is too old for that to free much. */
  get needsSnapshot(): boolean {
    const index = this.#setup.disk.stored?.meta.index ?? 0;
    const { isNeeded, bytes } = this.#retained;
    const shouldCompact = this.urgency === 'all' || (!isNeeded && bytes > RETAINED * this.limit);
    return shouldCompact && this.#isOld(index, this.#setup.applied());
  }

  /** Whether a compaction through `base` frees enough to be worth it. */
  gains(base: number): boolean {
    return this.#freed(base) > LITTLE * this.limit;
  }

  /**
   * Returns the last entry to drop, given a snapshot of `index`: `wanted` if a copy of the rest fits, or else
   * `index`. Null postpones the compaction, because its copy is too large and will be smaller later.
   */
  baseFor(index: number, wanted: number): number | null {
    const { raft, store } = this.#setup;
    const { log } = store;
    assert(wanted <= index, 'only entries that a snapshot has are dropped');
    // Entries that are not in the file yet will go into both.
    const bytes = this.bytes + store.bytes - log.bytes;
    if (bytes + log.bytesAfter(wanted) <= USUAL_WITH_COPY * this.limit) return wanted;
    const copy = log.isSegmented ? 0 : log.bytesAfter(index);
    if (bytes + copy <= FULL_WITH_COPY * this.limit || copy <= LITTLE * this.limit) return index;
    return this.#isOld(index, raft.commit) || this.#awaitsCommit ? null : index;
  }

  /** Lowers a compaction's `base` for lagging members whose entries fit. Null means not to compact. */
  retain(base: number, skipped: readonly NodeId[]): number | null {
    const { log } = this.#setup.store;
    const retained = this.#retained;
    const fits = (index: number): boolean =>
      index >= log.base.index &&
      this.#bytesUpTo(base) - this.#bytesUpTo(index) <= retained.maxBytes;
    const needed = Math.min(base, ...this.#setup.positions(skipped).filter(fits));
    const canCompact =
      log.isSegmented || log.bytes + log.bytesAfter(needed) <= USUAL_WITH_COPY * this.limit;
    retained.isNeeded = needed < base && (canCompact || fits(log.base.index));
    if (!retained.isNeeded) return base;
    // A series of small compactions behind a lagging member would keep the next snapshot from starting.
    if (base <= retained.through && !this.gains(base)) return null;
    retained.through = Math.max(retained.through, base);
    return canCompact ? needed : null;
  }

  /** Returns true once when many retained entries are no longer needed. */
  takeRelease(): boolean {
    const { isNeeded, bytes, through } = this.#retained;
    if (!isNeeded || bytes <= RETAINED * this.limit) return false;
    this.#retained.isNeeded = this.#setup.positions([]).some((index) => index < through);
    return !this.#retained.isNeeded;
  }

  #freed(base: number): number {
    return Math.max(0, this.#bytesUpTo(base) - this.#retained.bytes);
  }

  /** Whether a snapshot of `newer` would cover much more of the log than that of `index`. */
  #isOld(index: number, newer: number): boolean {
    return this.#bytesUpTo(newer) - this.#bytesUpTo(index) > LITTLE * this.limit;
  }

  /**
   * Whether much of the log is not known to be committed, as after a restart, so that a compaction would have
   * to copy it. Appends must then pass, because they bring the commit index.
   */
  get #awaitsCommit(): boolean {
    const { raft, store, disk } = this.#setup;
    const unknown = store.log.bytes - this.#bytesUpTo(raft.commit);
    return unknown > this.limit / 2 && !this.#isOld(disk.stored?.meta.index ?? 0, raft.commit);
  }

  #bytesUpTo(index: number): number {
    const { log } = this.#setup.store;
    return index < log.firstIndex ? 0 : log.bytes - log.bytesAfter(index);
  }
}
