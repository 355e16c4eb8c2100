import { Block, type Span } from '../../base/bytes.ts';
import { textAt } from '../../base/text-at.ts';

/** A record holds something that cannot have been written. */
export class Malformed extends Error {
  override readonly name = 'Malformed';
}

/** Reads what a `ByteWriter` wrote. Throws {@link Malformed} at the end of the bytes. */
export class ByteReader {
  readonly #bytes: Buffer;
  #at: number;
  #block: Block | null = null;

  constructor(bytes: Buffer, at = 0) {
    this.#bytes = bytes;
    this.#at = at;
  }

  get remaining(): number {
    return this.#bytes.length - this.#at;
  }

  byte(): number {
    this.#demand(1);
    return this.#bytes[this.#at++] as number;
  }

  varint(): number {
    let value = this.byte();
    if (value < 0x80) return value;
    value &= 0x7f;
    let scale = 0x80;
    for (;;) {
      const byte = this.byte();
      value += (byte & 0x7f) * scale;
      if (byte < 0x80) break;
      scale *= 0x80;
      if (scale > Number.MAX_SAFE_INTEGER) throw new Malformed('a number is too long');
    }
    if (value > Number.MAX_SAFE_INTEGER) throw new Malformed('a number is too great');
    return value;
  }

  double(): number {
    this.#demand(8);
    const value = this.#bytes.readDoubleLE(this.#at);
    this.#at += 8;
    return value;
  }

  uint32(): number {
    this.#demand(4);
    const value = this.#bytes.readUInt32LE(this.#at);
    this.#at += 4;
    return value;
  }

  /** A flat string. */
  text(): string {
    const length = this.varint();
    this.#demand(length);
    const start = this.#at;
    this.#at += length;
    return textAt(this.#bytes, start, this.#at);
  }

  /** Like {@link text}, but leaves it where it is. */
  span(): Span {
    return this.spanOf(this.varint());
  }

  /** The same for so many bytes. */
  spanOf(length: number): Span {
    const start = this.#at;
    this.pass(length);
    this.#block ??= new Block(this.#bytes);
    return { block: this.#block, start, length };
  }

  /** The byte that comes after so many others, without reading it; -1 beyond the end. */
  peek(ahead: number): number {
    return ahead < this.remaining ? (this.#bytes[this.#at + ahead] as number) : -1;
  }

  pass(length: number): void {
    this.#demand(length);
    this.#at += length;
  }

  /** Reads the next byte only if it is this one. */
  skip(byte: number): boolean {
    if (this.#bytes[this.#at] !== byte) return false;
    this.#at++;
    return true;
  }

  /** A view on `length` bytes. */
  raw(length: number): Buffer {
    this.#demand(length);
    const start = this.#at;
    this.#at += length;
    return this.#bytes.subarray(start, this.#at);
  }

  /** Checks that everything has been read. */
  end(): void {
    if (this.remaining !== 0) throw new Malformed(`${this.remaining} bytes too many`);
  }

  #demand(bytes: number): void {
    if (this.remaining < bytes) throw new Malformed('the record is too short');
  }
}
