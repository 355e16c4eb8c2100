import { isNoSpace } from '../errors.ts';
import type { LogFile } from '../file-system.ts';
import { GroupEncoder, type QueuedBatch, queuedBytes } from './encoder.ts';

const NOTHING: Uint8Array = new Uint8Array(0);

export interface GroupWritten {
  /** Number of batches written, from the first on. */
  readonly count: number;
  /** The out-of-space error if some were not written, else null. */
  readonly noSpace: unknown;
}

export interface GroupWriterOptions {
  readonly file: LogFile;
  readonly identity: number;
  /** File offset of the next batch. */
  readonly end: number;
  /** Size of the file, which is zero from `end` on. */
  readonly allocated: number;
  /** Bytes of zeros to write ahead of the log; 0 for none. */
  readonly preallocate: number;
}

/** Appends groups of batches to a data file. The next write overwrites a batch that did not fit. */
export class GroupWriter {
  readonly #encoder: GroupEncoder;
  readonly #preallocate: number;
  #file: LogFile;
  #end: number;
  /** The file is at least this long. */
  #allocated: number;
  /** After a lack of space, no zeros are written ahead until the log has reached this offset. */
  #zerosFrom = 0;

  constructor(options: GroupWriterOptions) {
    this.#encoder = new GroupEncoder(options.identity, options.preallocate);
    this.#preallocate = options.preallocate;
    this.#file = options.file;
    this.#end = options.end;
    this.#allocated = options.allocated;
  }

  get file(): LogFile {
    return this.#file;
  }

  /** End of the last batch written. */
  get end(): number {
    return this.#end;
  }

  /** Continues in another file, from `end` on. */
  replaceFile(file: LogFile, identity: number, end: number): void {
    this.#file = file;
    this.#encoder.identity = identity;
    this.#end = end;
    this.#allocated = end;
    this.#zerosFrom = 0;
  }

  /**
   * Writes as many of `batches` as there is space for: all, else only the first, else none. With `ahead`,
   * zeros follow if they are worthwhile and fit. Errors other than a lack of space are thrown.
   */
  write(batches: readonly QueuedBatch[], watermark: number, ahead: boolean): GroupWritten {
    const zeros = ahead ? this.#zerosBehind(queuedBytes(batches)) : NOTHING;
    let noSpace = this.#attempt(batches, watermark, zeros);
    if (noSpace === null) return { count: batches.length, noSpace };
    this.#zerosFrom = this.#end + this.#preallocate;
    if (zeros.length > 0) {
      noSpace = this.#attempt(batches, watermark, NOTHING);
      if (noSpace === null) return { count: batches.length, noSpace };
    }
    const first =
      batches.length < 2 ? noSpace : this.#attempt(batches.slice(0, 1), watermark, NOTHING);
    this.#freeTornTail();
    return { count: first === null ? 1 : 0, noSpace: first ?? noSpace };
  }

  /** Cuts off everything after the last batch. */
  cutTail(): void {
    if (this.#file.size() > this.#end) this.#file.truncate(this.#end);
    this.#allocated = this.#end;
  }

  /**
   * Frees what a failed write left after the log: a compaction may need these last bytes of the
   * disk to make space.
   */
  #freeTornTail(): void {
    try {
      this.#file.truncate(Math.max(this.#allocated, this.#end));
    } catch {
      // It stays as a torn tail, which the next write overwrites or the next opening cuts off.
    }
  }

  /** Returns null if everything was written, or else the out-of-space error. */
  #attempt(batches: readonly QueuedBatch[], watermark: number, zeros: Uint8Array): unknown {
    const bytes = queuedBytes(batches);
    const pieces = this.#encoder.encode({ batches, bytes, offset: this.#end, watermark });
    if (zeros.length > 0) pieces.push(zeros);
    try {
      this.#file.write(pieces, this.#end);
    } catch (error) {
      if (isNoSpace(error)) return error;
      throw error;
    }
    this.#end += bytes;
    this.#allocated = Math.max(this.#allocated, this.#end + zeros.length);
    return null;
  }

  #zerosBehind(bytes: number): Uint8Array {
    const end = this.#end + bytes;
    if (end <= this.#allocated || end < this.#zerosFrom) return NOTHING;
    return this.#encoder.zerosAfter(end, bytes);
  }
}
