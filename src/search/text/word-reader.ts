import { type FeatureLevel, NEWEST_LEVEL } from '../../base/feature-level.ts';
import { textAt } from '../../base/text-at.ts';
import { folded, unescaped, wordEnd } from '../terms.ts';

/** Of a word, so many bytes are compared as integers. Only a longer one needs its text. */
export const INLINE_BYTES = 12;
const BUFFER_BYTES = 256;
const BACKSLASH = 92;

/** By byte: that in lower case, or 0 if it separates words. */
const LOWER: Uint8Array = Uint8Array.from({ length: 256 }, (_, code) => {
  if (code >= 0x80 || code === BACKSLASH) return code;
  const char = String.fromCharCode(code);
  return /\w/.test(char) ? char.toLowerCase().charCodeAt(0) : 0;
});

/** By the code point of a letter of two bytes: those of its lower case, or 1 if it has another number. */
const lowerPairs: Uint16Array = new Uint16Array(0x800);

function lowerPair(first: number, second: number): number {
  const point = ((first & 0x1f) << 6) | (second & 0x3f);
  if (lowerPairs[point] === 0) {
    const lower = folded(String.fromCharCode(first, second));
    lowerPairs[point] = lower.length === 2 ? (lower.charCodeAt(0) << 8) | lower.charCodeAt(1) : 1;
  }
  return lowerPairs[point] as number;
}

/** Of the first byte of a character of three or four. */
function mayBeginCapital(byte: number): boolean {
  return byte === 0xe1 || byte === 0xe2 || byte === 0xea || byte === 0xef || byte === 0xf0;
}

/** Finds the same words as `wordsIn`, but makes no string for most of them. */
export class WordReader {
  readonly #bytes: Buffer = Buffer.alloc(BUFFER_BYTES);
  /** The first bytes of the word, and zeros behind a short one. */
  readonly head: Int32Array = new Int32Array(this.#bytes.buffer, 0, INLINE_BYTES / 4);
  /** The word, if it was not read byte by byte. */
  #word: string | null = null;
  length = 0;
  /** Where the word is written. */
  start = 0;
  end = 0;

  get word(): string {
    return this.#word ?? textAt(this.#bytes, 0, this.length);
  }

  /** Makes this the current word. */
  load(word: string): void {
    this.head.fill(0);
    for (let i = 0; i < word.length && i < INLINE_BYTES; i++) this.#bytes[i] = word.charCodeAt(i);
    this.#word = word;
    this.length = word.length;
  }

  /** Reads the first word of `text` from `from` on. Returns false if there is none. */
  read(text: string, from: number, level: FeatureLevel = NEWEST_LEVEL): boolean {
    const bytes = this.#bytes;
    const { head } = this;
    let at = from;
    while (at < text.length && LOWER[text.charCodeAt(at)] === 0) at++;
    if (at >= text.length) return false;
    this.start = at;
    head[0] = 0;
    head[1] = 0;
    head[2] = 0;
    let length = 0;
    for (; at < text.length; at++) {
      let byte = LOWER[text.charCodeAt(at)] as number;
      if (byte === 0) break;
      if (
        byte === BACKSLASH ||
        (byte >= 0xe1 && mayBeginCapital(byte)) ||
        length > BUFFER_BYTES - 2
      )
        return this.#readSlowly(text, level);
      if (byte >= 0xc3 && byte <= 0xd5 && (text.charCodeAt(at + 1) & 0xc0) === 0x80) {
        const pair = lowerPair(byte, text.charCodeAt(++at));
        if (pair === 1) return this.#readSlowly(text, level);
        bytes[length++] = pair >> 8;
        byte = pair & 0xff;
      }
      bytes[length++] = byte;
    }
    this.#word = null;
    this.length = length;
    this.end = at;
    return true;
  }

  #readSlowly(text: string, level: FeatureLevel): boolean {
    this.end = wordEnd(text, this.start);
    // Only a backslash at the end of the text begins no word.
    if (this.end === this.start) return false;
    this.load(folded(unescaped(text.slice(this.start, this.end)), level));
    return true;
  }
}
