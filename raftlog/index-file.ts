import { crc32c, getU32, getU64, putU32, putU64 } from './bytes.ts';
import type { EntryTable } from './entry-table.ts';
import { closeQuietly, type FileSystem, type LogFile } from './file-system.ts';
import type { FileHeader } from './layout.ts';

const INDEX_HEADER_BYTES = 64;
const INDEX_MAGIC: Buffer = Buffer.from('raftidx\n', 'latin1');
const INDEX_VERSION = 1;
const OFFSET_BYTES = 8;
/** Offsets per read or write. */
const CHUNK_ENTRIES = 16384;

/** Content of an index file's header. */
export interface IndexFacts {
  /** Number of offsets, one per entry after the base of the log. */
  readonly count: number;
  /** Bytes of the data file that were durable when this was written. */
  readonly durableBytes: number;
}

export function indexPath(path: string): string {
  return `${path}.idx`;
}

/** The header, if `file` is an undamaged index of the log with header `log`; else null. */
export function readIndexFacts(file: LogFile, log: FileHeader): IndexFacts | null {
  const bytes = Buffer.alloc(INDEX_HEADER_BYTES);
  if (file.read(bytes, 0, INDEX_HEADER_BYTES, 0) < INDEX_HEADER_BYTES) return null;
  if (!bytes.subarray(0, 8).equals(INDEX_MAGIC) || getU32(bytes, 8) !== INDEX_VERSION) return null;
  if (getU32(bytes, 12) !== headerCrc(bytes) || getU32(bytes, 16) !== log.identity) return null;
  return { count: getU64(bytes, 32), durableBytes: getU64(bytes, 40) };
}

/** First entry whose offset is missing or wrong; the one after the last if all are right. */
export function firstWrongOffset(file: LogFile, facts: IndexFacts, table: EntryTable): number {
  const first = table.base.index + 1;
  const last = Math.min(table.last, table.base.index + facts.count);
  const bytes = Buffer.allocUnsafe(Math.min(CHUNK_ENTRIES, last - first + 1) * OFFSET_BYTES);
  for (let index = first; index <= last; ) {
    const wanted = Math.min(CHUNK_ENTRIES, last - index + 1);
    const length = wanted * OFFSET_BYTES;
    const read = file.read(bytes, 0, length, placeOffset(index - first));
    // After a short read, the rest of the buffer is stale: use whole offsets only.
    const got = Math.floor(read / OFFSET_BYTES);
    for (let i = 0; i < wanted; i++, index++) {
      if (i >= got || getU64(bytes, i * OFFSET_BYTES) !== table.offset(index)) return index;
    }
  }
  return last + 1;
}

/**
 * The index file of an open log. It is never the truth: it is compared with the log at start,
 * written after the log without a sync, and given up (see {@link IndexFile.error}) on an I/O error.
 */
export class IndexFile {
  /** The header found at opening; null if the file was new, damaged, or of another log. */
  readonly facts: IndexFacts | null;
  readonly #log: FileHeader;
  readonly #origin: number;
  #file: LogFile | null = null;
  #error: Error | null = null;

  /** Positions are stored minus `origin`, which is how the next opening counts them. */
  constructor(files: FileSystem, path: string, log: FileHeader, origin = 0) {
    this.#origin = origin;
    this.#log = log;
    let facts: IndexFacts | null = null;
    try {
      this.#file = files.open(path, { create: true });
      facts = readIndexFacts(this.#file, log);
    } catch (error) {
      this.#giveUp(error);
    }
    this.facts = facts;
  }

  /** Why the index is no longer kept, or null. */
  get error(): Error | null {
    return this.#error;
  }

  /** See {@link firstWrongOffset}. */
  firstWrong(table: EntryTable): number {
    if (this.facts === null || this.#file === null) return table.base.index + 1;
    try {
      return firstWrongOffset(this.#file, this.facts, table);
    } catch (error) {
      this.#giveUp(error);
      return table.base.index + 1;
    }
  }

  /** Stores the offsets of `from .. last`, and `last` as the end of the log. */
  write(table: EntryTable, from: number, last: number, durableBytes: number): void {
    if (this.#file === null) return;
    try {
      for (let index = from; index <= last; index += CHUNK_ENTRIES) {
        const count = Math.min(CHUNK_ENTRIES, last - index + 1);
        const bytes = Buffer.allocUnsafe(count * OFFSET_BYTES);
        for (let i = 0; i < count; i++)
          putU64(bytes, i * OFFSET_BYTES, table.offset(index + i) - this.#origin);
        this.#file.write([bytes], placeOffset(index - table.base.index - 1));
      }
      this.#file.write([this.#header(last - table.base.index, durableBytes - this.#origin)], 0);
    } catch (error) {
      this.#giveUp(error);
    }
  }

  close(): void {
    try {
      this.#file?.close();
    } catch (error) {
      this.#file = null;
      this.#giveUp(error);
    }
    this.#file = null;
  }

  #header(count: number, durableBytes: number): Buffer {
    const bytes = Buffer.alloc(INDEX_HEADER_BYTES);
    INDEX_MAGIC.copy(bytes);
    putU32(bytes, 8, INDEX_VERSION);
    putU32(bytes, 16, this.#log.identity);
    putU64(bytes, 24, this.#log.base.index);
    putU64(bytes, 32, count);
    putU64(bytes, 40, durableBytes);
    putU32(bytes, 12, headerCrc(bytes));
    return bytes;
  }

  #giveUp(error: unknown): void {
    this.#error = error instanceof Error ? error : new Error(String(error));
    closeQuietly(this.#file);
    this.#file = null;
  }
}

function placeOffset(place: number): number {
  return INDEX_HEADER_BYTES + place * OFFSET_BYTES;
}

function headerCrc(bytes: Uint8Array): number {
  return crc32c(bytes, 16, INDEX_HEADER_BYTES, crc32c(bytes, 0, 12, 0));
}
