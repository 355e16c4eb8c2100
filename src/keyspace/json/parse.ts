import {
  CLOSE_ARRAY,
  CLOSE_OBJECT,
  COLON,
  COMMA,
  OPEN_ARRAY,
  OPEN_OBJECT,
  QUOTE,
} from './chars.ts';
import { JsonError } from './error.ts';
import type { Meter } from './meter.ts';
import { stringEnd } from './scan.ts';
import { Tokens } from './tokens.ts';

/** A valid JSON value. */
export interface Parsed {
  /** Compact: no white space, no needless escape, and no name twice in an object. Flat latin1 of UTF-8. */
  readonly text: string;
  /** How many containers enclose its innermost value. */
  readonly depth: number;
}

const CHAR_STEPS = 12;
const SCRATCH_BYTES: number = 64 * 1024;
/** Up to this many names are compared with each other; more are sorted by their hashes. */
const FEW_NAMES = 128;
/** Charges per member of an object that is sorted, or put into a map. */
const MEMBER_STEPS = 300;
const MAPPED_MEMBER_BYTES = 128;
const OPEN_MEMBER_BYTES = 16;

/** A bit for each name's hash. Only a name whose bit is taken can be a repetition. */
const seen: Int32Array = new Int32Array(16);
let scratch: Buffer | undefined;

/** Checks a JSON text, and makes it compact. Throws {@link JsonError}. */
export function parseJson(text: string, maxDepth: number, meter: Meter): Parsed {
  meter.spendSteps(text.length * CHAR_STEPS);
  scratch ??= Buffer.allocUnsafeSlow(SCRATCH_BYTES);
  const bytes = text.length < SCRATCH_BYTES ? scratch : Buffer.allocUnsafeSlow(text.length + 1);
  bytes.write(text, 'latin1');
  const tokens = new Tokens(bytes, text.length, meter);
  const depth = new Parser(tokens, maxDepth, meter).value(0);
  tokens.end();
  return { text: bytes.latin1Slice(0, tokens.written), depth };
}

export function tooDeep(maxDepth: number): JsonError {
  return new JsonError(
    `LIMIT the document would be nested more than ${maxDepth} deep. See json.max-path-limit`,
  );
}

class Parser {
  readonly #tokens: Tokens;
  readonly #maxDepth: number;
  readonly #meter: Meter;
  /** A stack of the members of all open objects: their offsets in the output, and their names' hashes. */
  readonly #starts: number[] = [];
  readonly #hashes: number[] = [];
  #top = 0;

  constructor(tokens: Tokens, maxDepth: number, meter: Meter) {
    this.#tokens = tokens;
    this.#maxDepth = maxDepth;
    this.#meter = meter;
  }

  /** Copies a value that lies inside `depth` containers. Returns the depth of its innermost value. */
  value(depth: number): number {
    if (depth > this.#maxDepth) throw tooDeep(this.#maxDepth);
    const tokens = this.#tokens;
    const first = tokens.peek();
    if (first === QUOTE) tokens.string();
    else if (first === OPEN_OBJECT) return this.#container(CLOSE_OBJECT, depth);
    else if (first === OPEN_ARRAY) return this.#container(CLOSE_ARRAY, depth);
    else if (first === 0x74) tokens.word('true');
    else if (first === 0x66) tokens.word('false');
    else if (first === 0x6e) tokens.word('null');
    else tokens.number();
    return depth;
  }

  #container(close: number, depth: number): number {
    const tokens = this.#tokens;
    const first = this.#top;
    let deepest = depth;
    tokens.copyByte();
    for (let next = tokens.peek(); next !== close; ) {
      if (close === CLOSE_OBJECT) this.#name();
      deepest = Math.max(deepest, this.value(depth + 1));
      next = tokens.peek();
      if (next === COMMA) tokens.copyByte();
      else if (next !== close) throw tokens.expected(`',' or '${String.fromCharCode(close)}'`);
    }
    if (this.#repeatsName(first)) this.#keepLastValues(first);
    this.#top = first;
    tokens.copyByte();
    return deepest;
  }

  #name(): void {
    const tokens = this.#tokens;
    if (tokens.peek() !== QUOTE) throw tokens.expected('a name in quotes');
    const start = tokens.written;
    tokens.string();
    let hash = 0;
    for (let i = start; i < tokens.written; i++) {
      hash = Math.imul(hash ^ (tokens.bytes[i] as number), 0x01000193);
    }
    if (this.#top === this.#starts.length) this.#meter.spendBytes(OPEN_MEMBER_BYTES);
    this.#starts[this.#top] = start;
    this.#hashes[this.#top++] = hash >> 1;
    if (tokens.peek() !== COLON) throw tokens.expected("':'");
    tokens.copyByte();
  }

  /** False if the members from `first` on have different names. True may be a false alarm. */
  #repeatsName(first: number): boolean {
    if (this.#top - first > FEW_NAMES) return this.#repeatsAmongMany(first);
    const hashes = this.#hashes;
    if (this.#top - first < 2) return false;
    seen.fill(0);
    for (let i = first; i < this.#top; i++) {
      const bit = (hashes[i] as number) >>> 16;
      const word = (bit >>> 5) % seen.length;
      const bits = seen[word] as number;
      seen[word] = bits | (1 << bit);
      if (seen[word] !== bits) continue;
      for (let j = first; j < i; j++) if (hashes[i] === hashes[j]) return true;
    }
    return false;
  }

  /** Some of so many hashes are equal by chance, so the names behind those are compared. */
  #repeatsAmongMany(first: number): boolean {
    this.#meter.spendSteps((this.#top - first) * MEMBER_STEPS);
    const sorted = new Int32Array(this.#hashes.slice(first, this.#top)).sort();
    const shared = sorted.filter((hash, i) => i > 0 && hash === sorted[i - 1]);
    this.#meter.spendBytes(shared.length * MAPPED_MEMBER_BYTES);
    const suspects = new Set(shared);
    const names = new Set<string>();
    for (let i = first; suspects.size > 0 && i < this.#top; i++) {
      if (!suspects.has(this.#hashes[i] as number)) continue;
      const name = nameOf(this.#member(i));
      if (names.has(name)) return true;
      names.add(name);
    }
    return false;
  }

  /** A repeated name keeps its first position, and gets its last value. */
  #keepLastValues(first: number): void {
    this.#meter.spendBytes(Math.max(0, this.#top - first - FEW_NAMES) * MAPPED_MEMBER_BYTES);
    const members = new Map<string, string>();
    for (let i = first; i < this.#top; i++) {
      const member = this.#member(i);
      members.set(nameOf(member), member);
    }
    const tokens = this.#tokens;
    const start = this.#starts[first] as number;
    tokens.written = start + tokens.bytes.write([...members.values()].join(), start, 'latin1');
  }

  /** `"name":value` of a member of the object that is about to close. */
  #member(i: number): string {
    const start = this.#starts[i] as number;
    const end = i + 1 < this.#top ? (this.#starts[i + 1] as number) - 1 : this.#tokens.written;
    this.#meter.spendSteps(MEMBER_STEPS + end - start);
    return this.#tokens.bytes.latin1Slice(start, end);
  }
}

function nameOf(member: string): string {
  return member.slice(0, stringEnd(member, 0));
}
