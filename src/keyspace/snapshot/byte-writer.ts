const FIRST_BYTES = 64 * 1024;
/** Most bytes of a safe integer as a varint. */
const MAX_VARINT_BYTES = 8;
/** Up to this many chars, a loop is faster than a call into the engine. */
const LOOP_CHARS = 24;

/** Writes numbers and texts one after another into a growing buffer that is reused. */
export class ByteWriter {
  #bytes: Buffer = Buffer.allocUnsafeSlow(FIRST_BYTES);
  #length = 0;

  get length(): number {
    return this.#length;
  }

  /** The output so far: a view, valid until the next {@link clear} or write. */
  view(): Buffer {
    return this.#bytes.subarray(0, this.#length);
  }

  clear(): void {
    this.#length = 0;
    // One very large value must not hold its memory forever.
    if (this.#bytes.length > FIRST_BYTES * 64) this.#bytes = Buffer.allocUnsafeSlow(FIRST_BYTES);
  }

  /** Drops everything written from `length` on. */
  rewind(length: number): void {
    this.#length = length;
  }

  byte(value: number): void {
    this.#reserve(1);
    this.#bytes[this.#length++] = value;
  }

  /** Writes a safe integer ≥ 0 in as few bytes as it needs: seven bits in each, low ones first. */
  varint(value: number): void {
    this.#reserve(MAX_VARINT_BYTES);
    const bytes = this.#bytes;
    let at = this.#length;
    let left = value;
    // The low bits are exact for every safe integer; `%` would be a call.
    for (; left >= 0x80; left = Math.floor(left / 0x80)) bytes[at++] = left | 0x80;
    bytes[at++] = left;
    this.#length = at;
  }

  double(value: number): void {
    this.#reserve(8);
    this.#length = this.#bytes.writeDoubleLE(value, this.#length);
  }

  uint32(value: number): void {
    this.#reserve(4);
    this.#length = this.#bytes.writeUInt32LE(value >>> 0, this.#length);
  }

  /** Writes the length and the latin1 chars. */
  text(text: string): void {
    const { length } = text;
    this.varint(length);
    this.#reserve(length);
    const bytes = this.#bytes;
    const at = this.#length;
    if (length > LOOP_CHARS) bytes.latin1Write(text, at);
    else for (let i = 0; i < length; i++) bytes[at + i] = text.charCodeAt(i);
    this.#length += length;
  }

  /** Writes bytes without their length. */
  raw(bytes: Uint8Array): void {
    this.#reserve(bytes.length);
    this.#bytes.set(bytes, this.#length);
    this.#length += bytes.length;
  }

  #reserve(bytes: number): void {
    const needed = this.#length + bytes;
    if (needed <= this.#bytes.length) return;
    const grown = Buffer.allocUnsafeSlow(Math.max(needed, this.#bytes.length * 2));
    this.#bytes.copy(grown, 0, 0, this.#length);
    this.#bytes = grown;
  }
}
