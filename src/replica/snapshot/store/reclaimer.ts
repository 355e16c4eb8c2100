import type { SnapshotStore } from '../../../world/snapshot-store.ts';
import type { World } from '../../../world/world.ts';
import type { DiskReserve } from '../../space/disk-reserve.ts';
import { type BoundSettings, logLimit } from '../../space/log-bound.ts';
import type { SnapshotProgress } from '../../space/pacing.ts';
import type { SnapshotDisk } from './disk.ts';
import { recordRange } from './record.ts';

/** What the store adds to the payload of a record: key, checksum and index. */
const RECORD_OVERHEAD = 40;
/** Bytes that a store of any size may waste: half the log's limit, but at most this. */
const MAX_SLACK = 64_000_000;
/** The same once no snapshot has followed for a while: about what LevelDB's own bookkeeping takes. */
const RESTING_SLACK = 3_000_000;
/** Size of the store, as a multiple of its snapshot, at which it is compacted. */
const WASTEFUL = 1.5;
/** The size at which the next checkpoint waits for that. */
const OVERFULL = 2;
/** Share of the disk budget's limit that deleted records may take at the reserve. */
const WASTE_WHEN_LOW = 1 / 8;
/** Milliseconds until a compaction that did not help is repeated; twice as many each time. */
const FIRST_REST_MS = 5000;
const LONGEST_REST_MS = 3_600_000;

/** The last compaction left the store too large. */
interface Setback {
  readonly size: number;
  readonly rest: number;
  readonly until: number;
}

export type StoreReserve = Pick<DiskReserve, 'budget' | 'provide'>;

interface ReclaimerSetup {
  readonly reserve: StoreReserve;
  readonly world: World;
  readonly disk: SnapshotDisk;
  readonly settings: BoundSettings;
  /** A checkpoint or a received snapshot is being written, which the store's size includes. */
  readonly isWriting: () => boolean;
  /** A compaction has ended. */
  readonly ended: (error: Error | null) => void;
}

/**
 * Returns the space of deleted records to the file system. The store does so by itself only when later
 * writes happen to reach them.
 */
export class StoreReclaimer {
  readonly #setup: ReclaimerSetup;
  /** The store that is being compacted: a closed store never answers. */
  #runningIn: SnapshotStore | null = null;
  /** The snapshot at the last call of {@link look}. */
  #resting: SnapshotDisk['stored'] = null;
  /** As last measured: the store's bytes, those of its snapshot, and what it may waste besides. */
  #size = { all: 0, live: 0, slack: 0 };
  /** The store's bytes before a running compaction has freed any. */
  #measured = 0;
  #setback: Setback | null = null;
  /** Bytes of records deleted since the last compaction. Compression hides them in the store's size. */
  #deleted = 0;
  /** Bytes of the records written in their place. */
  #written = 0;

  constructor(setup: ReclaimerSetup) {
    this.#setup = setup;
  }

  get isRunning(): boolean {
    return this.#runningIn !== null && this.#runningIn === this.#setup.disk.store;
  }

  deleted(bytes: number, written: number): void {
    this.#written += Math.min(bytes, written);
    this.#deleted += bytes;
    if (this.#deleted > this.#setup.reserve.budget.limit * WASTE_WHEN_LOW) this.#setback = null;
  }

  /** What a compaction may free, as a multiple of what the free disk space allows for that. */
  get #pressure(): number {
    const { all, live } = this.#size;
    return Math.max(all - live, Math.min(all, this.#deleted)) / this.#setup.reserve.budget.limit;
  }

  get isWasteful(): boolean {
    const isLow = this.#setup.reserve.budget.level === 'low';
    return this.#isAbove(WASTEFUL) || this.#pressure > (isLow ? WASTE_WHEN_LOW : 1 / 2);
  }

  /** Not while a reader, such as a backup, keeps the old records: waiting would not help. */
  get isOverfull(): boolean {
    const { limit } = this.#setup.reserve.budget;
    // Deleting large values makes garbage but takes no space, and so need not wait.
    const isPressed = this.#written > limit / 2 && this.#pressure > 1 / 2;
    return (this.#isAbove(OVERFULL) || isPressed) && this.#setback === null;
  }

  /** Bytes freed since the last measurement, of those that must go before the store is no longer overfull. */
  get progress(): SnapshotProgress {
    const { all, live, slack } = this.#size;
    const excess = this.#measured - OVERFULL * live - slack;
    const total = excess > 0 ? excess : this.#measured - live;
    return { bytes: Math.max(0, this.#measured - all), total };
  }

  #isAbove(factor: number): boolean {
    const { all, live, slack } = this.#size;
    return all > factor * live + slack;
  }

  /** After a setback, only time or much new garbage is a reason to try again. */
  get #rests(): boolean {
    if (this.#setback === null) return false;
    const { size, until } = this.#setback;
    return this.#size.all < size * WASTEFUL && this.#setup.world.clock.monotonic() < until;
  }

  measure(): void {
    const { store, stored } = this.#setup.disk;
    const { bytes = 0, records = 0 } = stored?.meta.facts.totals ?? {};
    this.#size = {
      all: stored === null ? 0 : (store?.size({ isFresh: true }) ?? 0),
      live: bytes + records * RECORD_OVERHEAD,
      slack: Math.min(
        stored === this.#resting ? RESTING_SLACK : MAX_SLACK,
        logLimit(this.#setup.settings) / 2,
      ),
    };
    this.#measured = this.#size.all;
    if (!this.isWasteful) this.#setback = null;
  }

  /**
   * Takes note of what a running compaction has freed so far. The whole of it takes longer with every
   * gigabyte, and writers may be waiting for the next checkpoint.
   */
  followCompaction(): void {
    if (this.isRunning && this.isOverfull) this.#size.all = this.#runningIn?.size() ?? 0;
  }

  /** Called every few seconds while nothing is written or deleted. */
  look(): void {
    this.run();
    this.#resting = this.#setup.disk.stored;
  }

  /** Compacts the store if that is worth it. All records that nobody needs must be deleted by now. */
  run(): void {
    const { world, disk, isWriting, ended } = this.#setup;
    const { store, stored, generation } = disk;
    if (store === null || this.isRunning) return;
    // With more being written, only the measurement from before counts.
    if (!isWriting()) this.measure();
    if (!this.isWasteful || this.#rests) return;
    this.#runningIn = store;
    this.#setup.reserve.provide(0);
    const deleted = this.#deleted;
    const written = this.#written;
    const isThorough = this.#pressure > 1 / 2 || this.#setup.reserve.budget.limit < MAX_SLACK;
    const range = { from: recordRange(0).from, to: recordRange(generation).to, isThorough };
    store.reclaim(range, (error) => {
      if (this.#runningIn !== store) return;
      this.#runningIn = null;
      if (error === null) {
        this.#deleted -= deleted;
        this.#written -= written;
      }
      if (error === null && isWriting()) this.#size.all = 0;
      else this.measure();
      if (error !== null || (this.isWasteful && disk.stored === stored)) {
        const rest = Math.min(LONGEST_REST_MS, 2 * (this.#setback?.rest ?? 0) || FIRST_REST_MS);
        this.#setback = { size: this.#size.all, rest, until: world.clock.monotonic() + rest };
      }
      ended(error);
    });
  }
}
