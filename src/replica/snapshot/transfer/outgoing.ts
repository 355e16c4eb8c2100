import type { SnapshotEntry, SnapshotStore, StoreView } from '../../../world/snapshot-store.ts';
import { SnapshotError } from '../store/errors.ts';
import type { StoredMeta } from '../store/meta.ts';
import { readPiece, recordRange } from '../store/record.ts';
import { behind, RecordScan } from '../store/record-scan.ts';
import { chunkBytes } from './frames.ts';
import { MAX_CHUNK_BYTES } from './send-window.ts';

/** Entries per read of the store. */
const READ_ENTRIES = 1000;
/** Chunks per read. A read takes several turns, and in each a busy leader accepts megabytes of writes. */
const READ_CHUNKS = 32;

/** A snapshot that can be sent: the one that counts in a store. */
export interface SnapshotSource {
  readonly store: SnapshotStore;
  readonly stored: StoredMeta;
  /** Gets why it could not be read, so that it is repaired. */
  readonly failed?: (error: Error) => void;
}

/** A snapshot as it was when this was made, split into chunks; later checkpoints do not change it. */
export class OutgoingSnapshot {
  readonly store: SnapshotStore;
  readonly stored: StoredMeta;
  readonly #view: StoreView;
  readonly #failed: SnapshotSource['failed'];
  #scan: RecordScan | null = null;
  #maxBytes = 0;
  /** Read but not sent yet: at most one read more than a chunk. */
  #ahead: SnapshotEntry[] = [];
  #aheadBytes = 0;
  #isReadToEnd = false;
  #closed = false;

  constructor({ store, stored, failed }: SnapshotSource) {
    this.#failed = failed;
    this.store = store;
    this.stored = stored;
    this.#view = store.view();
  }

  /**
   * Continues after a key, or at the beginning, with chunks of at most `maxBytes` or one piece.
   * False if the key does not belong to this snapshot.
   */
  seek(after: Buffer | null, maxBytes: number): boolean {
    const { from, to } = recordRange(this.stored.generation);
    if (after !== null && (after.compare(from) < 0 || after.compare(to) >= 0)) return false;
    const range = { from: after === null ? from : behind(after), to };
    this.#scan = new RecordScan(this.#view, range, {
      limit: READ_ENTRIES,
      maxBytes: Math.min(READ_CHUNKS * maxBytes, MAX_CHUNK_BYTES),
    });
    this.#maxBytes = maxBytes;
    this.#ahead = [];
    this.#aheadBytes = 0;
    this.#isReadToEnd = false;
    return true;
  }

  /** Everything was passed on. */
  get isAtEnd(): boolean {
    return this.#isReadToEnd && this.#ahead.length === 0;
  }

  /**
   * Passes on the next chunk, which may be empty even before the end. Never calls back if this is
   * closed or repositioned meanwhile.
   */
  next(done: (error: Error | null, entries: readonly SnapshotEntry[]) => void): void {
    const scan = this.#scan;
    if (scan === null || this.#isReadToEnd || this.#aheadBytes >= this.#maxBytes) {
      done(null, this.#cut());
      return;
    }
    scan.next((error, entries) => {
      if (this.#closed || scan !== this.#scan) return;
      if (entries.length === 0) this.#isReadToEnd = true;
      const problem = error?.message ?? this.#take(entries);
      if (problem === null) return done(null, this.#cut());
      const failure = new SnapshotError('SNAPSHOT_DAMAGED', problem);
      this.#failed?.(error ?? failure);
      done(failure, []);
    });
  }

  #take(entries: readonly SnapshotEntry[]): string | null {
    const { snapshot } = this.stored.meta.facts;
    for (const entry of entries) {
      const piece = readPiece(entry);
      if (typeof piece === 'string') return piece;
      // Left by a checkpoint that was running when this was made; no snapshot has it yet.
      if (piece.place.snapshot > snapshot) continue;
      this.#ahead.push(entry);
      this.#aheadBytes += chunkBytes(entry);
    }
    return null;
  }

  #cut(): readonly SnapshotEntry[] {
    let bytes = 0;
    let count = 0;
    for (const entry of this.#ahead) {
      const size = chunkBytes(entry);
      if (count > 0 && bytes + size > this.#maxBytes) break;
      bytes += size;
      count++;
    }
    this.#aheadBytes -= bytes;
    return this.#ahead.splice(0, count);
  }

  close(): void {
    if (this.#closed) return;
    this.#closed = true;
    this.#ahead = [];
    this.#view.close();
  }
}
