import type { FeatureLevel } from '../../../base/feature-level.ts';
import type {
  RecordPlace,
  RecordSink,
  SnapshotWriting,
} from '../../../keyspace/snapshot/writing.ts';
import type { BackgroundTask, Pace, Slice } from '../../../world/background/budget.ts';
import { BLOB_BYTES, BLOB_LEVEL, type SnapshotBatch } from '../../../world/snapshot-store.ts';
import type { World } from '../../../world/world.ts';
import type { Urgency } from '../../space/log-bound.ts';
import type { SnapshotDisk } from '../store/disk.ts';
import { cutRecord, pieceScratch, tombstone, valueSumOf } from '../store/record.ts';

/** Without writes, so many records are written briskly: a small checkpoint is soon done. */
const QUICK_RECORDS = 2048;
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
export class CheckpointWriter implements RecordSink, BackgroundTask {
  readonly name = 'snapshot-write';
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
  #isComplete = false;
  #isOver = false;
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
    this.#world.background.request(this, delay);
  }

  put(place: RecordPlace, payload: Buffer): number {
    const { generation } = this.#disk;
    this.#batch ??= this.#disk.store?.batch(this.#level) ?? null;
    const batch = this.#batch;
    let pieces = 0;
    const put = (key: Buffer, value: Buffer): void => {
      const isBlob = value.length >= BLOB_BYTES && (this.#level ?? 0) >= BLOB_LEVEL;
      batch?.put(key, value, isBlob ? valueSumOf(key, value) : undefined);
      this.#batchBytes += key.length + value.length * (isBlob ? BLOB_WEIGHT : 1);
      this.bytes += value.length;
      pieces++;
    };
    const sum = cutRecord({ generation, place, payload }, put, this.#scratch);
    this.#disk.notePieces(place, pieces);
    return sum;
  }

  tombstone(place: RecordPlace): void {
    this.#batch ??= this.#disk.store?.batch(this.#level) ?? null;
    const { key, value } = tombstone(this.#disk.generation, place);
    this.#batch?.put(key, value);
    this.#batchBytes += key.length + value.length;
  }

  pace(): Pace {
    const urgency = this.#urgency();
    if (urgency !== 'none') return urgency === 'all' ? 'urgent' : 'brisk';
    if (!this.#isQuiet()) return 'gentle';
    return (this.#writing?.written ?? 0) < QUICK_RECORDS ? 'brisk' : 'steady';
  }

  run(slice: Slice): boolean {
    const writing = this.#writing;
    if (this.#isOver || this.#isComplete || writing === null) return false;
    this.#isComplete = writing.step(() => this.#batchBytes >= BATCH_BYTES || slice.isOver());
    this.#advanced?.();
    if (this.#batchBytes >= BATCH_BYTES || this.#isComplete) this.#flush();
    if (this.#isComplete) this.#finishIfDone();
    return !this.#isComplete && this.#batches < MAX_BATCHES;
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
      else this.#world.background.request(this);
    });
  }

  #finishIfDone(): void {
    if (this.#batches === 0 && this.#batch === null) this.#end(null);
  }

  #end(error: Error | null): void {
    this.stop();
    this.#done(error);
  }

  /** Stops; nothing is called back any more. */
  stop(): void {
    this.#isOver = true;
    this.#world.background.cancel(this);
  }
}
