import { type Crc64, crc64, NO_BYTES } from '../keyspace/rdb/crc64.ts';
import { demand } from '../keyspace/rdb/malformed.ts';
import { MAX_STRING_BYTES } from '../keyspace/string/value.ts';

/** Bytes that are read once, from first to last. */
export interface ByteSource {
  /** For messages. */
  readonly name: string;
  /** Infinity if it is not known. */
  readonly size: number;
  /** Reads at least one byte and at most `length`, or none at the end. Returns how many. */
  read(into: Buffer, offset: number, length: number): number;
}

/** Thrown if the source ends too early. */
export class Truncated extends Error {
  override readonly name = 'Truncated';
}

const WINDOW_BYTES: number = 1024 * 1024;
/** The most that must be in memory at once: a field and a value of the greatest length. */
export const MAX_HELD_BYTES: number = 2 * MAX_STRING_BYTES + WINDOW_BYTES;

/** The part of a source that is being parsed. Positions are valid until the next {@link need}. */
export class Window {
  buffer: Buffer = Buffer.allocUnsafeSlow(WINDOW_BYTES);
  /** The next byte. */
  at = 0;
  /** Bytes before this may be dropped. */
  mark = 0;
  /** The end of what has been read. */
  end = 0;
  readonly #source: ByteSource;
  /** The offset of the buffer in the source. */
  #base = 0;
  /** Of the bytes before the buffer; null: not wanted. */
  #sum: Crc64 | null = NO_BYTES;

  constructor(source: ByteSource) {
    this.#source = source;
  }

  /** The offset of the next byte in the source. */
  get offset(): number {
    return this.#base + this.at;
  }

  /** Whether `count` more bytes exist; if so, they are in the buffer. */
  has(count: number): boolean {
    return this.end - this.at >= count || this.#fill(count);
  }

  need(count: number): void {
    if (this.end - this.at < count && !this.#fill(count)) throw new Truncated();
  }

  byte(): number {
    this.need(1);
    return this.buffer[this.at++] as number;
  }

  /** Consumes `count` bytes and returns where they start. */
  take(count: number): number {
    this.need(count);
    this.at += count;
    return this.at - count;
  }

  /** The checksum of all bytes consumed. After this, none is computed. */
  endChecksum(): Crc64 {
    const sum = crc64(this.buffer, 0, this.at, this.#sum ?? NO_BYTES);
    this.#sum = null;
    return sum;
  }

  #fill(count: number): boolean {
    // A damaged length must not make this allocate more than the source has.
    if (this.offset + count > this.#source.size) return false;
    const held = this.at - this.mark + count;
    demand(held <= MAX_HELD_BYTES, 'an element of more than 512 MB');
    this.#slide(held);
    while (this.end - this.at < count) {
      const read = this.#source.read(this.buffer, this.end, this.buffer.length - this.end);
      if (read === 0) return false;
      this.end += read;
    }
    return true;
  }

  /** Moves the mark to the start of a buffer of at least `held` bytes. */
  #slide(held: number): void {
    const { buffer: old, mark } = this;
    const kept = this.end - mark;
    if (this.#sum !== null) this.#sum = crc64(old, 0, mark, this.#sum);
    if (held > old.length) {
      const grown = Math.max(held, Math.min(2 * old.length, MAX_HELD_BYTES));
      this.buffer = Buffer.allocUnsafeSlow(grown);
    } else if (old.length > WINDOW_BYTES && Math.max(held, kept) <= WINDOW_BYTES / 2) {
      this.buffer = Buffer.allocUnsafeSlow(WINDOW_BYTES);
    }
    if (mark > 0 || this.buffer !== old) old.copy(this.buffer, 0, mark, this.end);
    this.#base += mark;
    this.at -= mark;
    this.end = kept;
    this.mark = 0;
  }
}
