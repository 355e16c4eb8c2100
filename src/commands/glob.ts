import { Budget } from '../budget/budget.ts';

/** Redis gives up on patterns with more stars than this. */
const MAX_STARS = 1000;

const STAR = 42;
const QUESTION = 63;
const OPEN = 91;
const BACKSLASH = 92;
const CLOSE = 93;
const CARET = 94;
const DASH = 45;

/** Parts of a pattern other than the 256 chars. Classes are numbered from the last of these on. */
const ANY = 256;
const ANY_TEXT = 257;
const FIRST_CLASS = 258;

/** A class has one bit per char. */
const CLASS_WORDS = 8;
const BYTES_OF_A_CLASS = 128;
const BYTES_OF_A_PART = 16;
const STEPS_OF_A_PART = 10;
/** Chars compared between charges to the budget. */
const STRETCH = 65536;

/**
 * A Redis glob: `*`, `?`, `[abc]`, `[^a-z]`, and `\` before a char that stands for itself. Pattern
 * and texts are latin1. The pattern is parsed once, so that comparing a char costs the same
 * whatever it contains.
 */
export class Glob {
  readonly #parts: number[] = [];
  readonly #classes: number[] = [];
  readonly #isEmpty: boolean;
  readonly #budget: Budget;

  /** Charges all work to `budget`. */
  constructor(pattern: string, budget: Budget) {
    this.#budget = budget;
    this.#isEmpty = pattern.length === 0;
    budget.spendSteps(pattern.length * STEPS_OF_A_PART);
    budget.spendBytes(pattern.length * BYTES_OF_A_PART);
    for (let p = 0; p < pattern.length; ) p = this.#read(pattern, p);
  }

  /** Reads the part at `p` and returns where the next begins. */
  #read(pattern: string, p: number): number {
    const code = pattern.charCodeAt(p);
    if (code === OPEN) return this.#readClass(pattern, p + 1);
    if (code === STAR) {
      // Several in a row mean the same as one.
      if (this.#parts[this.#parts.length - 1] !== ANY_TEXT) this.#parts.push(ANY_TEXT);
    } else if (code === QUESTION) {
      this.#parts.push(ANY);
    } else {
      const literal = code === BACKSLASH && p + 1 < pattern.length ? p + 1 : p;
      this.#parts.push(pattern.charCodeAt(literal));
      return literal + 1;
    }
    return p + 1;
  }

  /** The same for a class, whose first char after `[` is at `start`. A missing `]` is tolerated. */
  #readClass(pattern: string, start: number): number {
    this.#budget.spendBytes(BYTES_OF_A_CLASS);
    const bits = new Int32Array(CLASS_WORDS);
    const negated = pattern.charCodeAt(start) === CARET;
    let p = negated ? start + 1 : start;
    while (p < pattern.length) {
      const code = pattern.charCodeAt(p);
      if (code === BACKSLASH && p + 1 < pattern.length) {
        p++;
        addRange(bits, pattern.charCodeAt(p), pattern.charCodeAt(p));
      } else if (code === CLOSE) {
        break;
      } else if (p + 2 < pattern.length && pattern.charCodeAt(p + 1) === DASH) {
        addRange(bits, code, pattern.charCodeAt(p + 2));
        p += 2;
      } else {
        addRange(bits, code, code);
      }
      p++;
    }
    this.#parts.push(FIRST_CLASS + this.#classes.length);
    for (const word of bits) this.#classes.push(negated ? ~word : word);
    return p + 1;
  }

  /** The codes of chars that stand for themselves, in runs. A text that matches contains each run. */
  literalRuns(): number[][] {
    const runs: number[][] = [[]];
    for (const part of this.#parts) {
      if (part < ANY) runs.at(-1)?.push(part);
      else runs.push([]);
    }
    return runs.filter((run) => run.length > 0);
  }

  /**
   * After a mismatch only the last star is extended: if the rest is not found after it, a longer
   * match of an earlier star would not help. The work is therefore at most pattern × text.
   */
  matches(text: string): boolean {
    // In Redis only the empty pattern matches the empty text; stars do not.
    if (text.length === 0) return this.#isEmpty;
    const parts = this.#parts;
    let p = 0;
    let t = 0;
    let stars = 0;
    /** Where pattern and text resume if the last star must take one more char; -1 before any star. */
    let retryPart = -1;
    let retryText = 0;
    let compared = 0;
    while (t < text.length) {
      if (parts[p] === ANY_TEXT) {
        if (p + 1 === parts.length) return this.#charge(compared + p, true);
        if (++stars > MAX_STARS) return this.#charge(compared + p, false);
        retryPart = ++p;
        retryText = t;
      }
      if (p < parts.length && this.#fits(parts[p] as number, text.charCodeAt(t))) {
        p++;
        t++;
        continue;
      }
      compared += p - Math.max(retryPart, 0) + 1;
      if (retryPart === -1) return this.#charge(compared, false);
      if (compared > STRETCH) {
        this.#charge(compared, false);
        compared = 0;
      }
      p = retryPart;
      t = ++retryText;
    }
    if (parts[p] === ANY_TEXT) p++;
    return this.#charge(compared + p, p === parts.length);
  }

  #charge(compared: number, result: boolean): boolean {
    this.#budget.spendSteps(compared * STEPS_OF_A_PART);
    return result;
  }

  #fits(part: number, char: number): boolean {
    if (part < ANY) return part === char;
    if (part === ANY) return true;
    const word = this.#classes[part - FIRST_CLASS + (char >>> 5)] as number;
    return ((word >>> (char & 31)) & 1) === 1;
  }
}

/** Adds the chars between `a` and `b`, which may be in either order. */
function addRange(bits: Int32Array, a: number, b: number): void {
  const [low, high] = signed(a) <= signed(b) ? [signed(a), signed(b)] : [signed(b), signed(a)];
  for (let code = low; code <= high; code++) {
    const char = code & 0xff;
    bits[char >>> 5] = (bits[char >>> 5] as number) | (1 << (char & 31));
  }
}

/** Redis compares ranges as signed C chars, so bytes from 128 on come before the others. */
function signed(byte: number): number {
  return byte > 127 ? byte - 256 : byte;
}

/** Far longer than any name of a command or a parameter. */
const MAX_PATTERN_OF_NAMES = 4096;

/** Whether the name of a command or a parameter matches `pattern`. */
export function globMatches(pattern: string, name: string): boolean {
  return pattern.length <= MAX_PATTERN_OF_NAMES && new Glob(pattern, new Budget()).matches(name);
}
