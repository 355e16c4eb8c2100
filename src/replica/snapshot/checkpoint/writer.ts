import type { FeatureLevel } from '../../../base/feature-level.ts';
import type {
  RecordPlace,
  RecordSink,
  SnapshotWriting,
} from '../../../keyspace/snapshot/writing.ts';
import { BLOB_BYTES, BLOB_LEVEL, type SnapshotBatch } from '../../../world/snapshot-store.ts';
import type { Timer, World } from '../../../world/world.ts';
import type { Urgency } from '../../space/log-bound.ts';
import type { SnapshotDisk } from '../store/disk.ts';
import { cutRecord, pieceScratch, tombstone } from '../store/record.ts';

/** How long writing a checkpoint holds a turn, and then pauses for other users of process and disk. */
interface Pace {
  readonly microseconds: number;
  readonly records: number;
  readonly pause: number;
}

/** Without writes, for the first `QUICK_RECORDS`: a small checkpoint is soon done. */
const QUICK: Pace = { microseconds: 4000, records: 1024, pause: 1 };
const QUICK_RECORDS = 2048;
/** Without writes, after that: there may be reads. */
const STEADY: Pace = { microseconds: 1000, records: 256, pause: 3 };
/**
 * During writes: an eighth of the time, in slices shorter than a commit. With a third, p99 was 4 times what
 * it is without a checkpoint, because the log shares the disk.
 */
const GENTLE: Pace = { microseconds: 350, records: 96, pause: 2 };
/** While the log outgrows its limit: half the time, and then most of it, since writers are about to wait. */
const BRISK: Pace = { microseconds: 1500, records: 1024, pause: 1 };
const FLAT_OUT: Pace = { microseconds: 5000, records: 4096, pause: 0 };
/** Records between two looks at the clock. */
const SLICE_RECORDS = 8;
/**
 * Size of a batch for the store. Each batch is synced, and the log has to wait for the disk
 * meanwhile.
 */
const BATCH_BYTES: number = 1024 * 1024;
/** What a byte counts there if it goes into a blob file: such batches are cheap but for their syncs. */
const BLOB_WEIGHT: number = 1 / 4;
/** Batches that the store may have unfinished; beyond that, writing pauses. */
const MAX_BATCHES = 2;

/**
 * Writes the records of one checkpoint to the store: those that are due, slice by slice, and those
 * that must be written now because they are about to change.
 */
export class CheckpointWriter implements RecordSink {
  readonly #world: World;
  readonly #disk: SnapshotDisk;
  readonly #level: FeatureLevel | undefined;
  readonly #isQuiet: () => boolean;
  readonly #urgency: () => Urgency;
  readonly #advanced: (() => void) | undefined;
  readonly #done: (error: Error | null) => void;
  readonly #scratch: Buffer = pieceScratch();
  #writing: SnapshotWriting | null = null;
  #batch: SnapshotBatch | null = null;
  #batchBytes = 0;
  #batches = 0;
  #timer: Timer | null = null;
  #isComplete = false;
  #isOver = false;
  #sliceEnd = 0;
  #sliceRecords = 0;
  #pace: Pace = QUICK;
  /** Total bytes of the records written. */
  bytes = 0;

  /** `done` is called once, when all records are durable or cannot be. */
  constructor(setup: {
    readonly world: World;
    readonly disk: SnapshotDisk;
    /** That of the snapshot. Absent: the first. */
    readonly level?: FeatureLevel;
    /** Whether there were no writes since the last call. */
    readonly isQuiet: () => boolean;
    readonly urgency?: () => Urgency;
    /** More was written, which may give waiting writers room. */
    readonly advanced?: () => void;
    readonly done: (error: Error | null) => void;
  }) {
    this.#world = setup.world;
    this.#disk = setup.disk;
    this.#level = setup.level;
    this.#isQuiet = setup.isQuiet;
    this.#urgency = setup.urgency ?? (() => 'none');
    this.#advanced = setup.advanced;
    this.#done = setup.done;
  }

  start(writing: SnapshotWriting, delay: number): void {
    this.#writing = writing;
    this.#later(delay);
  }

  put(place: RecordPlace, payload: Buffer): number {
    const { generation } = this.#disk;
    this.#batch ??= this.#disk.store?.batch(this.#level) ?? null;
    const batch = this.#batch;
    let pieces = 0;
    const put = (key: Buffer, value: Buffer): void => {
      batch?.put(key, value);
      this.#batchBytes += key.length + value.length * this.#weightOf(value);
      this.bytes += value.length;
      pieces++;
    };
    const sum = cutRecord({ generation, place, payload }, put, this.#scratch);
    this.#disk.notePieces(place, pieces);
    return sum;
  }

  #weightOf({ length }: Buffer): number {
    return length >= BLOB_BYTES && (this.#level ?? 0) >= BLOB_LEVEL ? BLOB_WEIGHT : 1;
  }

  tombstone(place: RecordPlace): void {
    this.#batch ??= this.#disk.store?.batch(this.#level) ?? null;
    const { key, value } = tombstone(this.#disk.generation, place);
    this.#batch?.put(key, value);
    this.#batchBytes += key.length + value.length;
  }

  #later(delay: number): void {
    this.#timer = this.#world.timers.after(delay, () => {
      this.#timer = null;
      this.#slice();
    });
  }

  #slice(): void {
    const writing = this.#writing;
    if (this.#isOver || writing === null) return;
    if (!this.#isComplete) {
      this.#pace = this.#choosePace(writing);
      this.#sliceEnd = this.#world.clock.microseconds() + this.#pace.microseconds;
      this.#sliceRecords = 0;
      this.#isComplete = writing.step(() => this.#isEnough());
      this.#advanced?.();
    }
    if (this.#batchBytes >= BATCH_BYTES || this.#isComplete) this.#flush();
    if (this.#isComplete) this.#finishIfDone();
    else if (this.#batches < MAX_BATCHES) this.#later(this.#pace.pause);
  }

  #choosePace({ written }: SnapshotWriting): Pace {
    const urgency = this.#urgency();
    if (urgency !== 'none') return urgency === 'all' ? FLAT_OUT : BRISK;
    if (!this.#isQuiet()) return GENTLE;
    return written < QUICK_RECORDS ? QUICK : STEADY;
  }

  #isEnough(): boolean {
    if (this.#batchBytes >= BATCH_BYTES) return true;
    this.#sliceRecords++;
    if (this.#sliceRecords > this.#pace.records) return true;
    if (this.#sliceRecords % SLICE_RECORDS !== 0) return false;
    return this.#world.clock.microseconds() > this.#sliceEnd;
  }

  #flush(): void {
    const batch = this.#batch;
    this.#batch = null;
    this.#batchBytes = 0;
    if (batch === null) return;
    this.#batches++;
    batch.write((error) => {
      this.#batches--;
      if (this.#isOver) return;
      if (error !== null) {
        this.#end(error);
        return;
      }
      if (this.#isComplete) this.#finishIfDone();
      else if (this.#timer === null) this.#later(0);
    });
  }

  #finishIfDone(): void {
    if (this.#batches === 0 && this.#batch === null) this.#end(null);
  }

  #end(error: Error | null): void {
    this.#isOver = true;
    this.#timer?.cancel();
    this.#done(error);
  }

  /** Stops; nothing is called back any more. */
  stop(): void {
    this.#isOver = true;
    this.#timer?.cancel();
  }
}
