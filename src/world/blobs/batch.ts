import { assert } from '../../base/assert.ts';
import type { SnapshotBatch } from '../snapshot-store.ts';
import type { Blob } from './files.ts';
import type { Done } from './io.ts';
import { isPointer, sumOf } from './pointer.ts';

/** Values are copied into buffers of this size, which later batches reuse: new memory costs page faults. */
const CHUNK_BYTES: number = 600 * 1024;
/** Enough for the batches that a snapshot has under way. */
const MAX_SPARE_CHUNKS = 16;

/** A batch that is ready to be written. */
export interface Changes {
  /** Has the small values and the deletions. */
  readonly index: SnapshotBatch;
  /** The keys of those, each of which may have had a large value. */
  readonly keys: readonly Buffer[];
  readonly blobs: readonly Blob[];
}

interface BlobBatchSetup {
  readonly index: SnapshotBatch;
  readonly minBytes: number;
  /** Unused chunks, shared by the batches of a store. */
  readonly spare: Buffer[];
  readonly write: (changes: Changes, done: Done) => void;
}

/** Passes small changes to a batch of the index, and holds back large values. */
export class BlobBatch implements SnapshotBatch {
  readonly #setup: BlobBatchSetup;
  readonly #keys: Buffer[] = [];
  readonly #blobs: Map<string, Blob> = new Map();
  readonly #chunks: Buffer[] = [];
  /** Of the last chunk. */
  #used = 0;
  #isWritten = false;
  length = 0;

  constructor(setup: BlobBatchSetup) {
    this.#setup = setup;
  }

  put(key: Buffer, value: Buffer, sum?: number): void {
    this.#count();
    // In the index, a value that looks like a pointer would be taken for one.
    if (value.length >= this.#setup.minBytes || isPointer(value)) {
      const name = key.latin1Slice();
      this.#blobs.set(name, { name, value: this.#copy(value), sum: sum ?? sumOf(value) });
      return;
    }
    this.#setup.index.put(key, value);
    this.#changedInIndex(key);
  }

  delete(key: Buffer): void {
    this.#count();
    this.#setup.index.delete(key);
    this.#changedInIndex(key);
  }

  write(done: Done): void {
    assert(!this.#isWritten, 'a batch is used once');
    this.#isWritten = true;
    const { index, spare, write } = this.#setup;
    write({ index, keys: this.#keys, blobs: [...this.#blobs.values()] }, (error) => {
      spare.push(...this.#chunks.slice(0, MAX_SPARE_CHUNKS - spare.length));
      done(error);
    });
  }

  #count(): void {
    assert(!this.#isWritten, 'a batch is used once');
    this.length++;
  }

  #changedInIndex(key: Buffer): void {
    this.#keys.push(key);
    if (this.#blobs.size > 0) this.#blobs.delete(key.latin1Slice());
  }

  #copy(value: Buffer): Buffer {
    if (value.length > CHUNK_BYTES) return Buffer.from(value);
    let chunk = this.#chunks.at(-1);
    if (chunk === undefined || this.#used + value.length > CHUNK_BYTES) {
      chunk = this.#setup.spare.pop() ?? Buffer.allocUnsafeSlow(CHUNK_BYTES);
      this.#chunks.push(chunk);
      this.#used = 0;
    }
    chunk.set(value, this.#used);
    this.#used += value.length;
    return chunk.subarray(this.#used - value.length, this.#used);
  }
}
