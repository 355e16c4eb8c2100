import { getU32 } from '../bytes.ts';
import type { FileReader } from '../file-reader.ts';
import {
  BATCH_HEADER_BYTES,
  type Base,
  type BatchHead,
  decodeBatchHead,
  decodeFileHeader,
  FILE_HEADER_BYTES,
  type FileHeader,
  type HardState,
} from '../layout.ts';
import {
  chainOverHeader,
  checkRecordHeader,
  RECORD_HEADER_BYTES,
  recordBytes,
  recordChain,
  recordIndex,
  recordKind,
  recordTerm,
} from '../record.ts';

/** Where the identity is in a file header. */
const IDENTITY_AT = 12;
/** Bytes skipped after a read that failed. */
const UNREADABLE_BYTES: number = 64 * 1024;

export interface FoundRecord extends Base {
  readonly offset: number;
  readonly kind: number;
  /** Of the entry before; null: that is not known, and the payload may be unchecked. */
  readonly previousTerm: number | null;
}

/** Hears what is left of a file, from front to back. */
export interface Finds {
  header(header: FileHeader): void;
  batch(head: BatchHead): void;
  record(record: FoundRecord, isSound: boolean): void;
  /** A batch ends with this entry, and nothing in it is damaged. */
  complete(last: Base, hardState: HardState): void;
  damage(): void;
}

/** Reads a data file past any damage, by searching for the next header whose checksum is right. */
export class DamagedFileScan {
  readonly #reader: FileReader;
  readonly #finds: Finds;
  #identity = 0;
  #batch: BatchHead | null = null;
  #isBatchSound = false;
  #previous: { index: number; term: number | null; chain: number } | null = null;
  #isSearching = false;

  constructor(reader: FileReader, finds: Finds) {
    this.#reader = reader;
    this.#finds = finds;
  }

  run(): void {
    const { size } = this.#reader;
    let offset = 0;
    do {
      try {
        offset = offset === 0 ? this.#header() : this.#next(offset);
      } catch {
        this.#damage();
        this.#isSearching = true;
        offset += UNREADABLE_BYTES;
      }
    } while (offset < size);
    if (this.#isBatchSound) this.#damage();
  }

  #header(): number {
    const at = this.#reader.view(0, FILE_HEADER_BYTES);
    const bytes = this.#reader.buffer.subarray(at, at + FILE_HEADER_BYTES);
    const found = decodeFileHeader(bytes);
    this.#identity = getU32(bytes, IDENTITY_AT);
    if (found.kind === 'log') {
      this.#previous = found.header.base;
      this.#finds.header(found.header);
    } else this.#damage();
    return FILE_HEADER_BYTES;
  }

  /** Takes what is at `offset`, and returns where to go on. */
  #next(offset: number): number {
    const reader = this.#reader;
    const room = Math.min(BATCH_HEADER_BYTES, reader.size - offset);
    const at = reader.view(offset, room);
    const head =
      room < BATCH_HEADER_BYTES ? null : decodeBatchHead(reader.buffer, at, offset, this.#identity);
    if (head !== null) return this.#begin(head);
    if (room >= RECORD_HEADER_BYTES && this.#isRecord(offset, at)) return this.#record(offset, at);
    if (!this.#isSearching && reader.zeroFrom(offset)) return reader.size;
    if (!this.#isSearching) this.#damage();
    this.#isSearching = true;
    return offset + 1;
  }

  #begin(head: BatchHead): number {
    const { first, chain, count, offset } = head;
    if (this.#previous?.index !== first - 1 || this.#previous.chain !== chain)
      this.#previous = { index: first - 1, term: null, chain };
    this.#batch = head;
    this.#isBatchSound = count > 0;
    this.#isSearching = false;
    this.#finds.batch(head);
    return offset + BATCH_HEADER_BYTES;
  }

  /** A payload may hold records of another log, so the index must suit the batch. */
  #isRecord(offset: number, at: number): boolean {
    const { buffer, size } = this.#reader;
    const index = recordIndex(buffer, at);
    if (index === 0 || !Number.isSafeInteger(index) || !checkRecordHeader(buffer, at)) return false;
    if (offset + recordBytes(buffer, at) > size) return false;
    const batch = this.#batch;
    if (batch === null || offset >= endOf(batch)) return true;
    return index > (this.#previous?.index ?? 0) && index < batch.first + batch.count;
  }

  #record(offset: number, at: number): number {
    const reader = this.#reader;
    const { buffer } = reader;
    const end = offset + recordBytes(buffer, at);
    const index = recordIndex(buffer, at);
    const entry = { index, term: recordTerm(buffer, at), chain: recordChain(buffer, at) };
    const kind = recordKind(buffer, at);
    const previous = this.#previous?.index === index - 1 ? this.#previous : null;
    const seed = chainOverHeader(buffer, at, previous?.chain ?? 0);
    const isSound =
      previous === null || reader.crc(offset + RECORD_HEADER_BYTES, end, seed) === entry.chain;
    this.#previous = entry;
    this.#isSearching = false;
    this.#finds.record({ ...entry, offset, kind, previousTerm: previous?.term ?? null }, isSound);
    if (!isSound) this.#damage();
    if (this.#isBatchSound && this.#batch !== null && end === endOf(this.#batch)) {
      this.#isBatchSound = false;
      this.#finds.complete(entry, this.#batch.hardState);
    }
    return end;
  }

  #damage(): void {
    this.#isBatchSound = false;
    this.#finds.damage();
  }
}

function endOf({ offset, bodyBytes }: BatchHead): number {
  return offset + BATCH_HEADER_BYTES + bodyBytes;
}
