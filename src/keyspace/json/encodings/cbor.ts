/**
 * Encoding version 4, of Redis 8.8: one item of CBOR (RFC 8949). It is turned into text without a tree in
 * between, because JavaScript's values lose the difference between 1 and 1.0, and take far more memory.
 */
import { Malformed } from '../../rdb/malformed.ts';
import type { Meter } from '../meter.ts';
import { TextWriter } from './text-writer.ts';
import { halfFloat, TYPED_ARRAYS } from './typed-arrays.ts';

// The upper three bits of an item's first byte are its major type.
const UNSIGNED = 0;
const NEGATIVE = 1;
const BYTES = 2;
const TEXT = 3;
const ARRAY = 4;
const MAP = 5;
const TAG = 6;

// The lower five bits are its argument, or say how that follows.
const ONE_BYTE = 24;
const EIGHT_BYTES = 27;
const INDEFINITE = 31;

// These are whole first bytes.
const FALSE = 0xf4;
const TRUE = 0xf5;
const NULL = 0xf6;
const HALF = 0xf9;
const SINGLE = 0xfa;
const DOUBLE = 0xfb;
const BREAK = 0xff;

const ITEM_STEPS = 100;

/** The JSON text of an item. Floats keep their exact values. Throws `Malformed`. */
export function cborText(bytes: Buffer, meter: Meter): string {
  return new CborReader(bytes, meter).document();
}

class CborReader {
  readonly #bytes: Buffer;
  readonly #meter: Meter;
  readonly #into: TextWriter;
  #at = 0;

  constructor(bytes: Buffer, meter: Meter) {
    this.#bytes = bytes;
    this.#meter = meter;
    this.#into = new TextWriter(meter);
  }

  document(): string {
    this.#item(0);
    if (this.#at < this.#bytes.length) throw this.#bad('bytes after its end');
    return this.#into.text();
  }

  #item(depth: number): void {
    const into = this.#into;
    into.checkDepth(depth);
    const first = this.#firstByte();
    const major = first >> 5;
    if (major === UNSIGNED) into.token(String(this.#argument(first)));
    else if (major === NEGATIVE) into.token(String(-1n - BigInt(this.#argument(first))));
    else if (major === BYTES) throw this.#bad('a byte string outside a typed array');
    else if (major === TEXT) this.#string(first);
    else if (major === ARRAY || major === MAP) this.#container(first, depth);
    else if (major === TAG) this.#typedArray(this.#argument(first));
    else this.#simple(first);
  }

  #simple(first: number): void {
    const into = this.#into;
    if (first === FALSE) into.token('false');
    else if (first === TRUE) into.token('true');
    else if (first === NULL) into.token('null');
    else if (first === HALF) into.float(halfFloat(this.#bytes.readUInt16BE(this.#take(2))));
    else if (first === SINGLE) into.float(this.#bytes.readFloatBE(this.#take(4)));
    else if (first === DOUBLE) into.float(this.#bytes.readDoubleBE(this.#take(8)));
    else throw this.#bad(`the item 0x${first.toString(16)}, which is no JSON value,`);
  }

  #string(first: number): void {
    this.#into.token('"');
    if (!isIndefinite(first)) this.#into.stringPart(this.#content(first, TEXT));
    else while (!this.#takesBreak()) this.#into.stringPart(this.#content(this.#firstByte(), TEXT));
    this.#into.token('"');
  }

  /** Nothing is allocated by the count, so a false one only runs into the end. */
  #container(first: number, depth: number): void {
    const into = this.#into;
    const isMap = first >> 5 === MAP;
    const count = isIndefinite(first) ? undefined : this.#argument(first);
    into.token(isMap ? '{' : '[');
    for (let i = 0; count === undefined ? !this.#takesBreak() : i < count; i++) {
      if (i > 0) into.token(',');
      if (isMap) this.#name();
      this.#item(depth + 1);
    }
    into.token(isMap ? '}' : ']');
  }

  #name(): void {
    const first = this.#firstByte();
    if (first >> 5 !== TEXT) throw this.#bad('a name that is no text');
    this.#string(first);
    this.#into.token(':');
  }

  #typedArray(tag: number | bigint): void {
    const type = TYPED_ARRAYS.get(tag);
    if (type === undefined) throw this.#bad(`the unknown tag ${tag}`);
    const elements = this.#content(this.#firstByte(), BYTES);
    if (elements.length % type.bytes !== 0)
      throw this.#bad('a typed array with a part of a number');
    const into = this.#into;
    into.token('[');
    for (let at = 0; at < elements.length; at += type.bytes) {
      if (at > 0) into.token(',');
      const value = type.read(elements, at);
      if (type.isFloat) into.float(Number(value));
      else into.token(String(value));
    }
    into.token(']');
  }

  /** The bytes of a string of this major type, whose length must be definite. */
  #content(first: number, major: number): Buffer {
    if (first >> 5 !== major) throw this.#bad('another item in place of a string');
    const start = this.#take(Number(this.#argument(first)));
    return this.#bytes.subarray(start, this.#at);
  }

  #argument(first: number): number | bigint {
    const form = first & 0x1f;
    if (form < ONE_BYTE) return form;
    if (form > EIGHT_BYTES) throw this.#bad('an argument in an unknown form');
    const length = 1 << (form - ONE_BYTE);
    const at = this.#take(length);
    if (form < EIGHT_BYTES) return this.#bytes.readUIntBE(at, length);
    const value = this.#bytes.readBigUInt64BE(at);
    return value > Number.MAX_SAFE_INTEGER ? value : Number(value);
  }

  #firstByte(): number {
    this.#meter.spendSteps(ITEM_STEPS);
    return this.#bytes[this.#take(1)] as number;
  }

  #takesBreak(): boolean {
    if (this.#bytes[this.#at] !== BREAK) return false;
    this.#at++;
    return true;
  }

  /** Consumes `count` bytes and returns where they start. */
  #take(count: number): number {
    if (count > this.#bytes.length - this.#at) throw this.#bad('an item that is cut off');
    this.#at += count;
    return this.#at - count;
  }

  #bad(what: string): Malformed {
    return new Malformed(`a JSON document with ${what} near offset ${this.#at} of its CBOR`);
  }
}

function isIndefinite(first: number): boolean {
  return (first & 0x1f) === INDEFINITE;
}
