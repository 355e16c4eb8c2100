import { crc32c } from './bytes.ts';
import { RaftLogError, unreadableError } from './errors.ts';
import type { FileSystem } from './file-system.ts';
import {
  BATCH_HEADER_BYTES,
  decodeBatchHead,
  decodeFileHeader,
  FILE_HEADER_BYTES,
} from './layout.ts';
import {
  chainOverHeader,
  checkRecordHeader,
  RECORD_HEADER_BYTES,
  recordBytes,
  recordChain,
} from './record.ts';
import type { Segment } from './segments/segments.ts';

const MAX_READ_BYTES = 1 << 20;

/** Whether a file was neither deleted nor replaced while open. */
export function isInPlace(files: FileSystem, { file, path }: Segment): boolean {
  return file.isAt?.(path) ?? files.exists(path);
}

/** Verifies a log in small steps. A pass covers what was written when it began, so it always ends. */
export class Scrubber {
  #pass: FileScrub[] = [];

  /** `current`: the log's files now. Returns true at the end of a pass. */
  step(files: FileSystem, current: readonly Segment[], maxBytes: number): boolean {
    if (this.#pass.length === 0) this.#pass = current.map((data) => new FileScrub(data));
    let left = Math.max(1, maxBytes);
    for (let scrub = this.#pass[0]; scrub !== undefined; scrub = this.#pass[0]) {
      const { file } = scrub.data;
      if (scrub.isDone || !current.some((data) => data.file === file)) this.#pass.shift();
      else if (left <= 0) return false;
      else left -= scrub.step(files, Math.min(left, MAX_READ_BYTES));
    }
    return true;
  }
}

/** A cursor in one file. It can rest inside a payload, and never moves past damage. */
class FileScrub {
  readonly data: Segment;
  readonly #end: number;
  #offset = 0;
  #batchEnd: number = FILE_HEADER_BYTES;
  #index: number;
  /** Chain of the entry before `#index`. */
  #chain = 0;
  /** The record whose payload is being read. */
  #record: { start: number; end: number; stored: number; crc: number } | null = null;

  constructor(data: Segment) {
    this.data = data;
    this.#end = data.end;
    this.#index = data.header.base.index + 1;
  }

  get isDone(): boolean {
    return this.#offset >= this.#end;
  }

  /** Returns the number of bytes read. */
  step(files: FileSystem, maxBytes: number): number {
    if (!isInPlace(files, this.data)) throw this.#damage('the file was deleted or replaced');
    const start = this.#offset;
    const length = Math.min(Math.max(Math.ceil(maxBytes), FILE_HEADER_BYTES), this.#end - start);
    const bytes = Buffer.allocUnsafe(length);
    let got: number;
    try {
      got = this.data.file.read(bytes, 0, length, start);
    } catch (cause) {
      throw unreadableError({ file: this.data.path, offset: start, index: this.#index, cause });
    }
    const read = bytes.subarray(0, got);
    while (this.#next(read, this.#offset - start));
    if (got < length || this.#offset === start) throw this.#damage('the file is cut short');
    return length;
  }

  /** Checks the item at the cursor; false if more bytes are needed. */
  #next(bytes: Buffer, at: number): boolean {
    const { identity } = this.data.header;
    const left = bytes.length - at;
    const record = this.#record;
    if (record !== null) {
      const count = Math.min(left, record.end - this.#offset);
      record.crc = crc32c(bytes, at, at + count, record.crc);
      this.#offset += count;
      if (this.#offset < record.end) return false;
      this.#record = null;
      if (record.crc !== record.stored) {
        this.#offset = record.start;
        throw this.#damage('a payload is damaged');
      }
      this.#chain = record.stored;
      this.#index++;
    } else if (this.#offset === 0) {
      const found = decodeFileHeader(bytes);
      if (found.kind !== 'log' || found.header.identity !== identity) {
        throw this.#damage('the file header is damaged');
      }
      this.#offset = FILE_HEADER_BYTES;
    } else if (this.#offset === this.#batchEnd) {
      if (left < BATCH_HEADER_BYTES) return false;
      const head = decodeBatchHead(bytes, at, this.#offset, identity);
      if (head === null) throw this.#damage('a batch header is damaged');
      this.#offset += BATCH_HEADER_BYTES;
      this.#batchEnd = this.#offset + head.bodyBytes;
      this.#index = head.first;
      this.#chain = head.chain;
    } else {
      if (left < RECORD_HEADER_BYTES) return false;
      const end = this.#offset + recordBytes(bytes, at);
      if (!checkRecordHeader(bytes, at) || end > this.#batchEnd) {
        throw this.#damage('a record header is damaged');
      }
      const crc = chainOverHeader(bytes, at, this.#chain);
      this.#record = { start: this.#offset, end, stored: recordChain(bytes, at), crc };
      this.#offset += RECORD_HEADER_BYTES;
    }
    return true;
  }

  #damage(what: string): RaftLogError {
    const facts = { file: this.data.path, offset: this.#offset, index: this.#index };
    const message = `${what} at offset ${facts.offset}, index ${facts.index}`;
    return new RaftLogError('RAFTLOG_CORRUPT', message, facts);
  }
}
