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

/** A smaller setting starts snapshots as it says, but writers do not wait for each of them. */
const LEAST_LIMIT = 1_000_000;

// All of these are multiples of the limit.
/** Above this, checkpoints and cuts take more of the node's time, and writers keep step with them. */
const BRISK = 1.05;
/**
 * While writers outpace snapshots, the next one starts at this size, and `BRISK` is as much lower. They then
 * get about as much room during a snapshot as it has to write, and so an even pace.
 */
export const EARLY_START = 0.7;
/** Above this, they take what they can, and one follows the other. */
const PRESSED = 1.2;
/** Above this, the log takes no more. */
const FULL = 1.3;
/** Entries that may be retained for members that lag. A log in a single file needs the room for its copy. */
const RETAINED = 1 / 2;
const RETAINED_IN_ONE_FILE = 1 / 8;
/** The log and its copy during a cut: with entries that nobody is waiting for, and at most. */
const ROOMY_WITH_COPY = 1.7;
const FULL_WITH_COPY = 1.85;
/** Not worth a snapshot or a cut. Also the most that one append carries. */
export const LITTLE: number = 1 / 16;

/** A member is better served by the log than by a snapshot until it lacks this many times that snapshot. */
export const WORTH_A_SNAPSHOT = 2;

const SLOWED_DOWN: string =
  'Writes are slowed down: the Raft log is full, and snapshots cannot keep up. To trade disk space for ' +
  'speed, raise raft.log-max-file-size';

/** How much of a node's time checkpoints and cuts may take. */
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
  /** What the next snapshot of this node has to write. */
  readonly unsaved: () => number;
  readonly isWitness: boolean;
  readonly applied: () => LogIndex;
  /** The last entry that a running cut drops; null: none is running. */
  readonly cutting: () => number | null;
  /** Of the snapshot that is being written or received; null: none is. */
  readonly progress: () => SnapshotProgress | null;
  /** Of the compaction of the store that the next snapshot waits for; null: it waits for none. */
  readonly delay: () => SnapshotProgress | null;
  /** The last snapshot or cut has failed. */
  readonly isFailing: () => boolean;
  readonly warn: (text: string) => void;
}

/**
 * Keeps the log and its copy within twice the limit. A leader with a full log makes writers wait, and
 * a follower lets appends wait. Neither waits unless a snapshot or a cut can make room without further
 * entries, and the leader's own small entries always pass. Entries that are retained for members that lag
 * have room of their own, so no writer waits for such a member.
 */
export class LogBound {
  readonly #setup: LogBoundSetup;
  readonly #pacing = new Pacing();
  readonly #pacingOfDelay = new Pacing();
  readonly waiting: WaitingShare = new WaitingShare();
  /** Since the last poll. */
  #hasHeldAppend = false;
  /** Infinite while nothing would end the waiting: snapshots are off or keep failing, or the disk is full. */
  limit: number = Number.POSITIVE_INFINITY;
  /** Size of the log above which it takes no more. */
  #allowed: number = Number.POSITIVE_INFINITY;
  /** The entries up to `through` would be gone if no member lagged. `bytes` of them do not count. */
  readonly #retained = { through: 0, bytes: 0, maxBytes: 0, isNeeded: false };
  /** The log was nearly full when a snapshot or a cut failed, and none has succeeded since. */
  hasGivenUp = false;
  /** Members short of storage that the leader commits without. They take no entries. */
  excused: readonly NodeId[] = [];
  /** With more changes the next snapshot might not fit on the disk, however short their entries are. */
  #isOverdrawn = false;

  constructor(setup: LogBoundSetup) {
    this.#setup = setup;
  }

  /** The limit that the free disk space sets; infinite if snapshots are turned off. */
  get diskLimit(): number {
    const { settings, reserve } = this.#setup;
    const isOff = logLimit(settings) === Number.POSITIVE_INFINITY;
    return isOff ? Number.POSITIVE_INFINITY : reserve.budget.limit;
  }

  /** `raft.log-max-file-size`, or less if disk space is short. */
  get maxFileSize(): number {
    return Math.min(this.#setup.settings.raftLogMaxFileSize, this.diskLimit);
  }

  /** The size that the log would have if no member lagged. */
  get bytes(): number {
    return this.#setup.store.bytes - this.#retained.bytes;
  }

  /** Called periodically, and when a cut begins. */
  poll(): void {
    const { store, disk, settings, reserve, isWitness, cutting, isFailing } = this.#setup;
    const { log } = store;
    const saved = disk.stored?.meta.facts.totals.bytes ?? 0;
    // A witness gets each snapshot whole, which is worth it only for as many bytes of log.
    const least = isWitness ? saved : 0;
    const { diskLimit } = this;
    const usual = Math.min(Math.max(logLimit(settings), least), diskLimit);
    this.#isOverdrawn = this.#setup.unsaved() > FULL * diskLimit && !isFailing();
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
    // Each new entry goes into both files.
    this.#allowed = Math.min(this.#allowed, (this.limit * FULL_WITH_COPY + this.#gain(base)) / 2);
  }

  /** Grants the room up to `most` in step with the work that will free it. */
  #pace(most: number): void {
    const { raft, progress, delay } = this.#setup;
    const snapshot = progress();
    const compaction = snapshot === null ? delay() : null;
    const waited = { writes: this.holdsWrites, appends: this.#hasHeldAppend };
    if (this.waiting.poll(raft.now, snapshot !== null, waited)) this.#setup.warn(SLOWED_DOWN);
    this.#hasHeldAppend = false;
    const { bytes } = this;
    const least = this.#brisk;
    // Half of the room is kept for the snapshot that follows a compaction.
    const half = { bytes, least, most: (least + most) / 2 };
    const ofCompaction = this.#pacingOfDelay.allowed(compaction, half);
    const ofSnapshot = this.#pacing.allowed(snapshot, { bytes, least, most });
    this.#allowed = compaction === null ? ofSnapshot : ofCompaction;
  }

  get #brisk(): number {
    return this.limit * (this.waiting.isOutpaced ? BRISK - 1 + EARLY_START : BRISK);
  }

  /**
   * A snapshot or a cut has failed. If writers depend on it they stop waiting, and the verdict decides
   * whether they are refused. An earlier failure may have had a cause that is gone by then.
   */
  failed(): void {
    this.hasGivenUp ||= this.urgency === 'all';
  }

  /** Whether this node leads, and must not append what can wait. */
  get holdsWrites(): boolean {
    return (this.bytes > this.#allowed || this.#isOverdrawn) && this.#setup.raft.role === 'leader';
  }

  /**
   * Whether an append must wait, with `coming` bytes accepted and not yet given to the log. Only what
   * its sender knows to be committed counts as removable: the snapshot may have to come from there.
   */
  holdsAppend(commit: LogIndex, coming: number): boolean {
    const { raft } = this.#setup;
    if (this.#isOverdrawn || this.excused.includes(raft.self)) return true;
    if (this.bytes + coming <= this.#allowed || this.#awaitsCommit) return false;
    const holds = this.#gain(Math.min(commit, raft.commit)) > 2 * LITTLE * this.limit;
    this.#hasHeldAppend ||= holds;
    return holds;
  }

  get urgency(): Urgency {
    const { bytes } = this;
    if (this.#isOverdrawn || bytes > Math.min(PRESSED * this.limit, this.#allowed)) return 'all';
    return bytes > this.#brisk || this.#setup.reserve.isLow ? 'some' : 'none';
  }

  /** Whether the log is nearly full or retains much in vain, and the snapshot's age prevents a cut. */
  get needsSnapshot(): boolean {
    const index = this.#setup.disk.stored?.meta.index ?? 0;
    const { isNeeded, bytes } = this.#retained;
    const wantsCut = this.urgency === 'all' || (!isNeeded && bytes > RETAINED * this.limit);
    return wantsCut && this.#isOld(index, this.#setup.applied());
  }

  /** Whether a cut through `base` frees enough to be worth it. */
  gains(base: number): boolean {
    return this.#gain(base) > LITTLE * this.limit;
  }

  /**
   * Where to cut with a snapshot of `index`: at `wanted` if there is room for that copy, or else as late
   * as possible. Null: the copy would be too large, and will be smaller later.
   */
  baseFor(index: number, wanted: number): number | null {
    const { raft, store } = this.#setup;
    const { log } = store;
    assert(wanted <= index, 'only entries that a snapshot has are dropped');
    // Entries that are not in the file yet will go into both.
    const bytes = this.bytes + store.bytes - log.bytes;
    if (bytes + log.bytesAfter(wanted) <= ROOMY_WITH_COPY * this.limit) return wanted;
    const copy = log.isSegmented ? 0 : log.bytesAfter(index);
    if (bytes + copy <= FULL_WITH_COPY * this.limit || copy <= LITTLE * this.limit) return index;
    return this.#isOld(index, raft.commit) || this.#awaitsCommit ? null : index;
  }

  /** Lowers the `base` of a cut for the members whose entries fit. Null: nothing should be cut. */
  retain(base: number, skipped: readonly NodeId[]): number | null {
    const { log } = this.#setup.store;
    const retained = this.#retained;
    const fits = (index: number): boolean =>
      index >= log.base.index &&
      this.#bytesUpTo(base) - this.#bytesUpTo(index) <= retained.maxBytes;
    const needed = Math.min(base, ...this.#setup.positions(skipped).filter(fits));
    const canCut =
      log.isSegmented || log.bytes + log.bytesAfter(needed) <= ROOMY_WITH_COPY * this.limit;
    retained.isNeeded = needed < base && (canCut || fits(log.base.index));
    if (!retained.isNeeded) return base;
    // Following a member with one small cut after another would keep the next snapshot from starting.
    if (base <= retained.through && !this.gains(base)) return null;
    retained.through = Math.max(retained.through, base);
    return canCut ? needed : null;
  }

  /** Returns true once when many retained entries are no longer needed. */
  takeRelease(): boolean {
    const { isNeeded, bytes, through } = this.#retained;
    if (!isNeeded || bytes <= RETAINED * this.limit) return false;
    this.#retained.isNeeded = this.#setup.positions([]).some((index) => index < through);
    return !this.#retained.isNeeded;
  }

  #gain(base: number): number {
    return Math.max(0, this.#bytesUpTo(base) - this.#retained.bytes);
  }

  /** Whether a snapshot of `newer` would cover much more of the log than that of `index`. */
  #isOld(index: number, newer: number): boolean {
    return this.#bytesUpTo(newer) - this.#bytesUpTo(index) > LITTLE * this.limit;
  }

  /**
   * Much of the log is not known to be committed, as after a restart, so a cut would have to copy it.
   * It may take an append to learn better.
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
