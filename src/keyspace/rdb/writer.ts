import { parseInteger } from '../integer-text.ts';
import { RawString } from '../string/raw-string.ts';
import { MAX_STRING_BYTES, type StringValue } from '../string/value.ts';

const FIRST_BYTES = 256;
/** A larger buffer is not reused. */
const MAX_KEPT_BYTES: number = 4 * 1024 * 1024;
const MAX_NUMBER_BYTES = 9;
const MAX_UINT32 = 0xffffffff;
/** Most chars of a 32-bit integer. */
const MAX_INT32_CHARS = 11;
const ZERO = 48;
const NINE = 57;
/** Up to this many chars, a loop is faster than a call into the engine. */
const LOOP_CHARS = 32;

/** Thrown if a value gets too long for any command that could restore it. */
export class TooLarge extends Error {
  override readonly name = 'TooLarge';
}

/** Writes the building blocks of an RDB value. */
export class Writer {
  #bytes: Buffer;
  #at = 0;
  readonly #most: number;

  /** Throws {@link TooLarge} if it is to hold more than `most` bytes. */
  constructor(most: number = MAX_STRING_BYTES, capacity: number = FIRST_BYTES) {
    this.#bytes = Buffer.allocUnsafeSlow(capacity);
    this.#most = most;
  }

  /** The output so far: a view that later writes may change. */
  written(): Buffer {
    return this.#bytes.subarray(0, this.#at);
  }

  get size(): number {
    return this.#at;
  }

  /** The output so far, for the caller to keep. The writer starts over. */
  take(): Buffer {
    const taken = Buffer.from(this.written());
    if (this.#bytes.length > MAX_KEPT_BYTES) this.#bytes = Buffer.allocUnsafeSlow(FIRST_BYTES);
    this.#at = 0;
    return taken;
  }

  byte(value: number): void {
    const start = this.room(1);
    this.#bytes[start] = value;
  }

  uint16(value: number): void {
    const start = this.room(2);
    this.#bytes.writeUInt16LE(value, start);
  }

  uint32(value: number): void {
    const start = this.room(4);
    this.#bytes.writeUInt32LE(value >>> 0, start);
  }

  int64(value: number | bigint): void {
    const start = this.room(8);
    this.#bytes.writeBigInt64LE(BigInt(value), start);
  }

  double(value: number): void {
    const start = this.room(8);
    this.#bytes.writeDoubleLE(value, start);
  }

  /** Writes each char as one byte. */
  raw(text: string): void {
    const { length } = text;
    const start = this.room(length);
    const bytes = this.#bytes;
    if (length > LOOP_CHARS) bytes.latin1Write(text, start, length);
    else for (let i = 0; i < length; i++) bytes[start + i] = text.charCodeAt(i);
  }

  rawBytes(bytes: Uint8Array): void {
    const start = this.room(bytes.length);
    this.#bytes.set(bytes, start);
  }

  /** Writes bytes `start` to `end` of `from`. */
  copy(from: Buffer, start: number, end: number): void {
    const at = this.room(end - start);
    from.copy(this.#bytes, at, start, end);
  }

  /** Writes a length or another unsigned integer. */
  length(value: number | bigint): void {
    if (value < 64) {
      this.byte(Number(value));
    } else if (value < 16384) {
      this.byte(0x40 | (Number(value) >>> 8));
      this.byte(Number(value) & 0xff);
    } else if (value <= MAX_UINT32) {
      const start = this.room(5);
      this.#bytes[start] = 0x80;
      this.#bytes.writeUInt32BE(Number(value), start + 1);
    } else {
      const start = this.room(9);
      this.#bytes[start] = 0x81;
      this.#bytes.writeBigUInt64BE(BigInt(value), start + 1);
    }
  }

  /** Writes a string, as an integer if it spells one of 32 bits, like Redis. */
  text(text: string): void {
    const { length } = text;
    // A text that does not end in a digit is no integer, which rules out most.
    const last = length <= MAX_INT32_CHARS ? text.charCodeAt(length - 1) : 0;
    const integer = last >= ZERO && last <= NINE ? parseInteger(text) : undefined;
    if (typeof integer === 'number' && this.#integer(integer)) return;
    this.length(text.length);
    this.raw(text);
  }

  value(value: StringValue): void {
    if (value instanceof RawString) {
      if (value.length <= MAX_INT32_CHARS) this.text(value.text());
      else this.bytes(value.view());
    } else if (typeof value !== 'number' || !this.#integer(value)) {
      this.text(String(value));
    }
  }

  /** Writes a string that is not a number. */
  bytes(bytes: Uint8Array): void {
    this.length(bytes.length);
    this.rawBytes(bytes);
  }

  #integer(value: number): boolean {
    if (value >= -128 && value <= 127) {
      this.byte(0xc0);
      this.byte(value & 0xff);
    } else if (value >= -32768 && value <= 32767) {
      this.byte(0xc1);
      this.uint16(value & 0xffff);
    } else if (value === (value | 0)) {
      this.byte(0xc2);
      this.uint32(value);
    } else {
      return false;
    }
    return true;
  }

  /** Reserves `count` bytes, maybe in a new buffer, and returns where they start. */
  protected room(count: number): number {
    const start = this.#at;
    const end = start + count;
    if (end > this.#bytes.length) this.#grow(end);
    this.#at = end;
    return start;
  }

  #grow(needed: number): void {
    if (needed > this.#most) throw new TooLarge('the value is too large');
    const capacity = Math.min(this.#most, Math.max(needed, this.#bytes.length * 2));
    const bytes = Buffer.allocUnsafeSlow(capacity);
    this.#bytes.copy(bytes, 0, 0, this.#at);
    this.#bytes = bytes;
  }
}

/** Counts what would be written, and keeps none of it. */
export class Measurer extends Writer {
  #size = 0;

  constructor() {
    // Numbers are still written, each over the one before.
    super(MAX_NUMBER_BYTES, MAX_NUMBER_BYTES);
  }

  override get size(): number {
    return this.#size;
  }

  override raw(text: string): void {
    this.room(text.length);
  }

  override rawBytes(bytes: Uint8Array): void {
    this.room(bytes.length);
  }

  override copy(_from: Buffer, start: number, end: number): void {
    this.room(end - start);
  }

  protected override room(count: number): number {
    this.#size += count;
    return 0;
  }
}
