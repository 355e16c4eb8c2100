import type { ClassicLevel } from 'classic-level';

/** More than a checkpoint and a deletion use at the same time. */
const MAX_IDLE_BATCHES = 4;
/** A batch keeps the memory of its largest content. */
const MAX_KEPT_BYTES: number = 2 * 1024 * 1024;

/** The methods that abstract-level requires of every chained batch. Unlike its own, they allow reuse. */
export interface NativeBatch {
  _put(key: Buffer, value: Buffer): void;
  _del(key: Buffer): void;
  _clear(): void;
  _write(options: { readonly sync: boolean }): Promise<void>;
  close(): Promise<void>;
}

/**
 * Reuses LevelDB's batches. Their memory is freed only when V8 collects their handles, and V8 does not know
 * its size: new ones would pile up by the hundred.
 */
export class LevelBatches {
  readonly #database: ClassicLevel<Buffer, Buffer>;
  readonly #idle: NativeBatch[] = [];

  constructor(database: ClassicLevel<Buffer, Buffer>) {
    this.#database = database;
  }

  take(): NativeBatch {
    return this.#idle.pop() ?? (this.#database.batch() as unknown as NativeBatch);
  }

  /** Takes back a batch that held `bytes`, and is not being written. */
  async give(batch: NativeBatch, bytes: number): Promise<void> {
    if (bytes > MAX_KEPT_BYTES || this.#idle.length >= MAX_IDLE_BATCHES) {
      await batch.close();
      return;
    }
    batch._clear();
    this.#idle.push(batch);
  }
}
