import { Block, putText } from '../../base/bytes.ts';

const FIRST_BYTES = 64 * 1024;
/** Most bytes of a safe integer as a varint. */
const MAX_VARINT_BYTES = 8;

/** Writes numbers and texts one after another into a growing buffer that is reused. */
export class ByteWriter {
  #block = new Block(Buffer.allocUnsafeSlow(FIRST_BYTES));
  #length = 0;

  get length(): number {
    return this.#length;
  }

  /** The output so far: a view, valid until the next {@link clear} or write. */
  view(): Buffer {
    return this.#block.bytes.subarray(0, this.#length);
  }

  clear(): void {
    this.#length = 0;
    // One very large value must not hold its memory forever.
    if (this.#block.bytes.length > FIRST_BYTES * 64) {
      this.#block = new Block(Buffer.allocUnsafeSlow(FIRST_BYTES));
    }
  }

  /** Drops everything written from `length` on. */
  rewind(length: number): void {
    this.#length = length;
  }

  byte(value: number): void {
    this.#reserve(1);
    this.#block.bytes[this.#length++] = value;
  }

  /** Writes a safe integer ≥ 0 in as few bytes as it needs: seven bits in each, low ones first. */
  varint(value: number): void {
    this.#reserve(MAX_VARINT_BYTES);
    const bytes = this.#block.bytes;
    let at = this.#length;
    let left = value;
    // The low bits are exact for every safe integer; `%` would be a call.
    for (; left >= 0x80; left = Math.floor(left / 0x80)) bytes[at++] = left | 0x80;
    bytes[at++] = left;
    this.#length = at;
  }

  double(value: number): void {
    this.#reserve(8);
    this.#length = this.#block.bytes.writeDoubleLE(value, this.#length);
  }

  uint32(value: number): void {
    this.#reserve(4);
    this.#length = this.#block.bytes.writeUInt32LE(value >>> 0, this.#length);
  }

  /** Writes the length and the latin1 chars. */
  text(text: string): void {
    const { length } = text;
    this.varint(length);
    this.#reserve(length);
    putText(this.#block.bytes, this.#length, text);
    this.#length += length;
  }

  /** The same for a text that is at `start` of `source`. */
  textFrom(source: Block, start: number, length: number): void {
    this.varint(length);
    this.rawFrom(source, start, length);
  }

  /** The same without its length. */
  rawFrom(source: Block, start: number, length: number): void {
    this.#reserve(length);
    source.copy(start, length, this.#block, this.#length);
    this.#length += length;
  }

  /** Writes bytes without their length. */
  raw(bytes: Uint8Array): void {
    this.#reserve(bytes.length);
    this.#block.bytes.set(bytes, this.#length);
    this.#length += bytes.length;
  }

  #reserve(bytes: number): void {
    const needed = this.#length + bytes;
    if (needed <= this.#block.bytes.length) return;
    const grown = Buffer.allocUnsafeSlow(Math.max(needed, this.#block.bytes.length * 2));
    this.#block.bytes.copy(grown, 0, 0, this.#length);
    this.#block = new Block(grown);
  }
}
