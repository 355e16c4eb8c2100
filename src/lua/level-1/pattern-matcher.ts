import type { Lua } from '../lua.ts';
import type { LuaExports } from '../wasm.ts';

/** Steps of the matcher between two charges, and what each costs. */
const STEPS_AT_ONCE = 10_000;
const STEP_COST = 12;
const MAX_CAPTURES = 32;
/** Parts of a pattern that can be tried within each other. */
const MAX_DEPTH = 200;

export const NO_MATCH: number = -1;
const OPEN_CAPTURE = -1;
const POSITION_CAPTURE = -2;

const [PERCENT, CARET, DOLLAR, DOT, OPEN, CLOSE, OPEN_SET, CLOSE_SET] = Buffer.from('%^$.()[]');
const [STAR, PLUS, MINUS, QUESTION, LETTER_B, LETTER_F] = Buffer.from('*+-?bf');
export const DIGIT_0: number = 0x30;

/** Which characters are in `%a`, `%c` …, by the code of the letter. */
const CLASSES: readonly (Uint8Array | undefined)[] = tabulate({
  a: /[a-z]/i,
  c: /[^ -~\x80-\xff]/,
  d: /\d/,
  l: /[a-z]/,
  p: /[!-/:-@[-`{-~]/,
  s: /[\t-\r ]/,
  u: /[A-Z]/,
  w: /[a-z\d]/i,
  x: /[a-f\d]/i,
  z: /\0/,
});

function tabulate(members: Readonly<Record<string, RegExp>>): (Uint8Array | undefined)[] {
  const tables: (Uint8Array | undefined)[] = new Array(256).fill(undefined);
  for (const [letter, member] of Object.entries(members)) {
    const table = new Uint8Array(256);
    for (let i = 0; i < 256; i++) table[i] = member.test(String.fromCharCode(i)) ? 1 : 0;
    tables[letter.charCodeAt(0)] = table;
    // A capital letter stands for all others.
    tables[letter.toUpperCase().charCodeAt(0)] = table.map((is) => 1 - is);
  }
  return tables;
}

/**
 * Matches one text, where it lies in Lua's memory, with one pattern. Both end with a zero byte, and
 * so does a pattern at the first one within it, as in C.
 */
export class Matcher {
  readonly #lua: Lua;
  readonly #start: number;
  readonly #end: number;
  #bytes: Buffer;
  #steps = 0;
  captures = 0;
  readonly #from: number[] = [];
  readonly #length: number[] = [];

  constructor(lua: Lua, start: number, end: number) {
    this.#lua = lua;
    this.#start = start;
    this.#end = end;
    this.#bytes = lua.memory;
  }

  /** Where the match ends that begins at `at`, or {@link NO_MATCH}. */
  match(at: number, pattern: number): number {
    this.captures = 0;
    return this.#match(at, pattern, 0);
  }

  /** To be called when Lua may have got more memory since the last match. */
  refresh(): void {
    this.#bytes = this.#lua.memory;
  }

  /** Charges the steps that are left over. */
  finish(): void {
    this.#lua.work(this.#steps * STEP_COST);
    this.#steps = 0;
  }

  #spend(steps: number): void {
    this.#steps += steps;
    if (this.#steps >= STEPS_AT_ONCE) this.finish();
  }

  #match(at: number, pattern: number, depth: number): number {
    const bytes = this.#bytes;
    if (depth > MAX_DEPTH) this.#lua.fail('pattern too complex');
    let s = at;
    let p = pattern;
    for (;;) {
      this.#spend(1);
      const item = bytes[p];
      const next = bytes[p + 1] as number;
      if (item === 0) return s;
      if (item === OPEN) return this.#open(s, p + 1, depth);
      if (item === CLOSE) return this.#close(s, p + 1, depth);
      if (item === DOLLAR && next === 0) return s === this.#end ? s : NO_MATCH;
      if (item === PERCENT && (next === LETTER_B || next === LETTER_F || isDigit(next))) {
        if (next === LETTER_B) s = this.#balanced(s, p + 2);
        else if (next === LETTER_F) s = this.#frontier(s, p + 2);
        else s = this.#repeated(s, next - DIGIT_0 - 1);
        if (s === NO_MATCH) return NO_MATCH;
        if (next === LETTER_B) p += 4;
        else p = next === LETTER_F ? this.#itemEnd(p + 2) : p + 2;
        continue;
      }
      const after = this.#itemEnd(p);
      const repeat = bytes[after];
      if (repeat === STAR) return this.#longest(s, p, after, 0, depth);
      if (repeat === PLUS) return this.#longest(s, p, after, 1, depth);
      if (repeat === MINUS) return this.#shortest(s, p, after, depth);
      const fits = this.#fits(s, p, after);
      if (repeat === QUESTION) {
        const end = fits ? this.#match(s + 1, after + 1, depth + 1) : NO_MATCH;
        if (end !== NO_MATCH) return end;
        p = after + 1;
      } else {
        if (!fits) return NO_MATCH;
        s++;
        p = after;
      }
    }
  }

  /** Where the single item ends that begins at `p`: a character, a class or a set. */
  #itemEnd(p: number): number {
    const bytes = this.#bytes;
    if (bytes[p] === PERCENT) {
      if (bytes[p + 1] === 0) this.#lua.fail("malformed pattern (ends with '%')");
      return p + 2;
    }
    if (bytes[p] !== OPEN_SET) return p + 1;
    let at = p + 1;
    if (bytes[at] === CARET) at++;
    // A bracket that comes first is a member.
    do {
      if (bytes[at] === 0) this.#lua.fail("malformed pattern (missing ']')");
      if (bytes[at++] === PERCENT && bytes[at] !== 0) at++;
    } while (bytes[at] !== CLOSE_SET);
    this.#spend((at - p) >> 2);
    return at + 1;
  }

  #fits(s: number, p: number, after: number): boolean {
    if (s >= this.#end) return false;
    const char = this.#bytes[s] as number;
    const item = this.#bytes[p] as number;
    if (item === DOT) return true;
    if (item === PERCENT) return isInClass(char, this.#bytes[p + 1] as number);
    if (item === OPEN_SET) return this.#isInSet(char, p, after - 1);
    return item === char;
  }

  /** `last` is where the closing bracket stands. */
  #isInSet(char: number, p: number, last: number): boolean {
    const bytes = this.#bytes;
    const negative = bytes[p + 1] === CARET;
    this.#spend((last - p) >> 2);
    for (let at = negative ? p + 2 : p + 1; at < last; at++) {
      const member = bytes[at] as number;
      if (member === PERCENT) {
        at++;
        if (isInClass(char, bytes[at] as number)) return !negative;
      } else if (bytes[at + 1] === MINUS && at + 2 < last) {
        at += 2;
        if (member <= char && char <= (bytes[at] as number)) return !negative;
      } else if (member === char) {
        return !negative;
      }
    }
    return negative;
  }

  #longest(s: number, p: number, after: number, least: number, depth: number): number {
    let count = 0;
    while (this.#fits(s + count, p, after)) {
      count++;
      this.#spend(1);
    }
    for (; count >= least; count--) {
      const end = this.#match(s + count, after + 1, depth + 1);
      if (end !== NO_MATCH) return end;
    }
    return NO_MATCH;
  }

  #shortest(s: number, p: number, after: number, depth: number): number {
    for (let at = s; ; at++) {
      const end = this.#match(at, after + 1, depth + 1);
      if (end !== NO_MATCH) return end;
      if (!this.#fits(at, p, after)) return NO_MATCH;
    }
  }

  #open(s: number, p: number, depth: number): number {
    if (this.captures >= MAX_CAPTURES) this.#lua.fail('too many captures');
    const isPosition = this.#bytes[p] === CLOSE;
    this.#from[this.captures] = s;
    this.#length[this.captures] = isPosition ? POSITION_CAPTURE : OPEN_CAPTURE;
    this.captures++;
    const end = this.#match(s, isPosition ? p + 1 : p, depth + 1);
    if (end === NO_MATCH) this.captures--;
    return end;
  }

  #close(s: number, p: number, depth: number): number {
    let index = this.captures - 1;
    while (index >= 0 && this.#length[index] !== OPEN_CAPTURE) index--;
    if (index < 0) this.#lua.fail('invalid pattern capture');
    this.#length[index] = s - (this.#from[index] as number);
    const end = this.#match(s, p, depth + 1);
    if (end === NO_MATCH) this.#length[index] = OPEN_CAPTURE;
    return end;
  }

  /** `%b()`. */
  #balanced(s: number, p: number): number {
    const bytes = this.#bytes;
    const open = bytes[p];
    const close = bytes[p + 1];
    if (open === 0 || close === 0) this.#lua.fail('unbalanced pattern');
    if (bytes[s] !== open) return NO_MATCH;
    let depth = 1;
    for (let at = s + 1; at < this.#end; at++) {
      this.#spend(1);
      if (bytes[at] === close) {
        if (--depth === 0) return at + 1;
      } else if (bytes[at] === open) {
        depth++;
      }
    }
    return NO_MATCH;
  }

  /** `%f[set]`: the set begins here. Before and after the text are zero bytes. */
  #frontier(s: number, p: number): number {
    if (this.#bytes[p] !== OPEN_SET) this.#lua.fail("missing '[' after '%f' in pattern");
    const last = this.#itemEnd(p) - 1;
    const before = s === this.#start ? 0 : (this.#bytes[s - 1] as number);
    if (this.#isInSet(before, p, last)) return NO_MATCH;
    return this.#isInSet(this.#bytes[s] as number, p, last) ? s : NO_MATCH;
  }

  /** `%1`: the same text as an earlier capture. */
  #repeated(s: number, index: number): number {
    const length = this.#length[index];
    if (index < 0 || index >= this.captures || length === undefined || length === OPEN_CAPTURE) {
      this.#lua.fail('invalid capture index');
    }
    if (length === POSITION_CAPTURE || this.#end - s < length) return NO_MATCH;
    const from = this.#from[index] as number;
    this.#spend(length >> 3);
    return this.#bytes.compare(this.#bytes, from, from + length, s, s + length) === 0
      ? s + length
      : NO_MATCH;
  }

  /** Pushes all captures; returns how many. */
  pushCaptures(x: LuaExports, s: number, end: number, least: number): number {
    const count = Math.max(this.captures, least);
    this.#lua.reserve(count);
    for (let i = 0; i < count; i++) this.pushCapture(x, i, s, end);
    return count;
  }

  /** Without captures, the whole match counts as the first. */
  pushCapture(x: LuaExports, index: number, s: number, end: number): void {
    const isWhole = index === 0 && this.captures === 0;
    if (!isWhole && index >= this.captures) this.#lua.fail('invalid capture index');
    const from = isWhole ? s : (this.#from[index] as number);
    const length = isWhole ? end - s : (this.#length[index] as number);
    if (length === OPEN_CAPTURE) this.#lua.fail('unfinished capture');
    if (length === POSITION_CAPTURE) {
      this.#lua.push(from - this.#start + 1);
    } else {
      this.#spend(length >> 3);
      x.lua_pushlstring(this.#lua.state, from, length);
    }
  }
}

export function isDigit(char: number): boolean {
  return char >= DIGIT_0 && char < DIGIT_0 + 10;
}

function isInClass(char: number, letter: number): boolean {
  const table = CLASSES[letter];
  return table === undefined ? letter === char : table[char] === 1;
}
