import { BACKSLASH, LETTER_U, QUOTE, SPACE } from './chars.ts';
import { JsonError } from './error.ts';
import type { Meter } from './meter.ts';

const PLUS = 0x2b;
const MINUS = 0x2d;
const POINT = 0x2e;
const SLASH = 0x2f;
const ZERO = 0x30;
const LETTER_E = 0x65;
const CASE_BIT = 0x20;
/** A shorter number without an exponent is within the range of doubles. */
const SAFE_NUMBER_CHARS = 300;
/** For a token that is converted, and not just copied. */
const CONVERSION_STEPS = 200;

/**
 * Checks JSON's tokens, and copies them in compact form to the front of the same buffer. No token grows,
 * so the output never overtakes the input. A zero byte, which no token has, follows the input.
 */
export class Tokens {
  readonly bytes: Buffer;
  /** The offsets of the next input and output. */
  read = 0;
  written = 0;
  readonly #length: number;
  readonly #meter: Meter;

  constructor(bytes: Buffer, length: number, meter: Meter) {
    this.bytes = bytes;
    this.#length = length;
    this.#meter = meter;
    bytes[length] = 0;
  }

  /** Skips white space, and returns the first byte of the next token. */
  peek(): number {
    let byte = this.bytes[this.read] as number;
    while (byte <= SPACE && (byte === SPACE || byte === 0x0a || byte === 0x0d || byte === 0x09)) {
      byte = this.bytes[++this.read] as number;
    }
    return byte;
  }

  copyByte(): void {
    this.bytes[this.written++] = this.bytes[this.read++] as number;
  }

  end(): void {
    this.peek();
    if (this.read < this.#length) throw this.expected('the end');
  }

  expected(what: string): JsonError {
    return new JsonError(`SYNTAXERR expected ${what} at offset ${this.read} of the JSON text`);
  }

  word(word: string): void {
    for (let i = 0; i < word.length; i++) {
      if (this.bytes[this.read] !== word.charCodeAt(i)) throw this.expected(word);
      this.copyByte();
    }
  }

  /** A number keeps its digits. */
  number(): void {
    const { bytes, written: start } = this;
    const first = bytes[this.read] as number;
    if (first === MINUS) this.copyByte();
    else if (!isDigit(first)) throw this.expected('value');
    if (bytes[this.read] === ZERO) this.copyByte();
    else this.#digits();
    if (bytes[this.read] === POINT) {
      this.copyByte();
      this.#digits();
    }
    if (((bytes[this.read] as number) | CASE_BIT) === LETTER_E) {
      this.copyByte();
      if (bytes[this.read] === PLUS || bytes[this.read] === MINUS) this.copyByte();
      this.#digits();
    } else if (this.written - start < SAFE_NUMBER_CHARS) return;
    this.#meter.spendSteps(CONVERSION_STEPS);
    if (!Number.isFinite(Number(bytes.latin1Slice(start, this.written)))) {
      throw this.expected('a number within the range of doubles');
    }
  }

  #digits(): void {
    if (!isDigit(this.bytes[this.read] as number)) throw this.expected('a digit');
    while (isDigit(this.bytes[this.read] as number)) this.copyByte();
  }

  /** Only quotes, backslashes and control characters stay escaped, so equal strings have equal texts. */
  string(): void {
    const { bytes } = this;
    this.copyByte();
    for (;;) {
      let { read, written } = this;
      let byte = bytes[read] as number;
      while (byte !== QUOTE && byte !== BACKSLASH && byte >= SPACE && byte < 0x80) {
        bytes[written++] = byte;
        byte = bytes[++read] as number;
      }
      this.read = read;
      this.written = written;
      if (byte === QUOTE) break;
      if (byte === BACKSLASH) this.#escape();
      else if (byte >= 0x80) this.#utf8(byte);
      else throw this.expected(read < this.#length ? 'an escaped control character' : 'a quote');
    }
    this.copyByte();
  }

  /** The ranges are those of RFC 3629, section 4. */
  #utf8(first: number): void {
    if (first < 0xc2 || first > 0xf4) throw this.expected('UTF-8');
    let least = first === 0xe0 ? 0xa0 : first === 0xf0 ? 0x90 : 0x80;
    let most = first === 0xed ? 0x9f : first === 0xf4 ? 0x8f : 0xbf;
    this.copyByte();
    for (let left = first < 0xe0 ? 1 : first < 0xf0 ? 2 : 3; left > 0; left--) {
      const byte = this.bytes[this.read] as number;
      if (byte < least || byte > most) throw this.expected('UTF-8');
      this.copyByte();
      least = 0x80;
      most = 0xbf;
    }
  }

  #escape(): void {
    const letter = this.bytes[this.read + 1] as number;
    if (letter === LETTER_U) {
      this.#unicodeEscape();
      return;
    }
    if (letter === SLASH) this.read++;
    else if ('"\\bfnrt'.includes(String.fromCharCode(letter))) this.copyByte();
    else throw this.expected('a valid escape');
    this.copyByte();
  }

  #unicodeEscape(): void {
    this.#meter.spendSteps(CONVERSION_STEPS);
    const unit = this.#codeUnit();
    let char = String.fromCharCode(unit);
    if (unit < 0x80) char = JSON.stringify(char).slice(1, -1);
    else if (unit >= 0xd800 && unit <= 0xdfff) {
      const goesOn = this.bytes[this.read] === BACKSLASH && this.bytes[this.read + 1] === LETTER_U;
      const second = unit < 0xdc00 && goesOn ? this.#codeUnit() : 0;
      if (second < 0xdc00 || second > 0xdfff) throw this.expected('a whole surrogate pair');
      char += String.fromCharCode(second);
    }
    this.written += this.bytes.write(char, this.written);
  }

  /** Reads `\uXXXX`. */
  #codeUnit(): number {
    let unit = 0;
    for (let i = 2; i < 6; i++) {
      const byte = this.bytes[this.read + i] as number;
      const letter = (byte | CASE_BIT) - 0x61;
      if (!isDigit(byte) && (letter < 0 || letter > 5)) throw this.expected('a valid escape');
      unit = unit * 16 + (isDigit(byte) ? byte - ZERO : letter + 10);
    }
    this.read += 6;
    return unit;
  }
}

function isDigit(byte: number): boolean {
  return byte >= ZERO && byte <= ZERO + 9;
}
