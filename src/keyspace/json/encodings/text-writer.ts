import { HIGHEST_LIMITS } from '../../limits.ts';
import { demand } from '../../rdb/malformed.ts';
import { BACKSLASH, QUOTE, SPACE } from '../chars.ts';
import type { Meter } from '../meter.ts';
import { floatText, quote } from '../values.ts';

const FIRST_BYTES = 256;
/** A char is written, and later parsed. */
const CHAR_STEPS = 30;
/** Finding the shortest digits of a double costs far more than copying them. */
const FLOAT_STEPS = 300;

/**
 * Collects the JSON text of a document that is stored in a binary form. The text can be many times as
 * long as that form, so it is charged and bounded as it grows. Every method may throw `Malformed`.
 */
export class TextWriter {
  readonly #meter: Meter;
  #bytes: Buffer = Buffer.allocUnsafe(FIRST_BYTES);
  #length = 0;

  constructor(meter: Meter) {
    this.#meter = meter;
  }

  /** Refuses a value that lies inside too many containers, which also bounds a reader's recursion. */
  checkDepth(depth: number): void {
    const most = HIGHEST_LIMITS.jsonMaxPathLimit;
    if (depth > most) demand(false, `a JSON document that is nested more than ${most} deep`);
  }

  /** Adds ASCII text as it is. */
  token(text: string): void {
    this.#reserve(text.length);
    for (let i = 0; i < text.length; i++) this.#bytes[this.#length++] = text.charCodeAt(i);
  }

  float(value: number): void {
    if (!Number.isFinite(value)) demand(false, `a JSON document with the number ${value}`);
    this.#meter.spendSteps(FLOAT_STEPS);
    this.token(floatText(value));
  }

  string(bytes: Buffer): void {
    this.token('"');
    this.stringPart(bytes);
    this.token('"');
  }

  /** Adds bytes between the quotes of a string. The parser checks later that they are UTF-8. */
  stringPart(bytes: Buffer): void {
    let copied = 0;
    for (let at = 0; at < bytes.length; at++) {
      const byte = bytes[at] as number;
      if (byte >= SPACE && byte !== QUOTE && byte !== BACKSLASH) continue;
      this.#copy(bytes, copied, at);
      this.token(quote(String.fromCharCode(byte)).slice(1, -1));
      copied = at + 1;
    }
    this.#copy(bytes, copied, bytes.length);
  }

  text(): string {
    return this.#bytes.latin1Slice(0, this.#length);
  }

  #copy(bytes: Buffer, start: number, end: number): void {
    if (start === end) return;
    this.#reserve(end - start);
    this.#length += bytes.copy(this.#bytes, this.#length, start, end);
  }

  #reserve(count: number): void {
    this.#meter.spendSteps(count * CHAR_STEPS);
    this.#meter.spendBytes(count);
    const needed = this.#length + count;
    if (needed <= this.#bytes.length) return;
    const most = HIGHEST_LIMITS.jsonMaxDocumentSize;
    demand(needed <= most, `a JSON document of more than ${most} bytes`);
    const larger = Buffer.allocUnsafe(Math.min(most, Math.max(needed, 2 * this.#bytes.length)));
    this.#bytes.copy(larger, 0, 0, this.#length);
    this.#bytes = larger;
  }
}
