import { characterCode, characterEnd } from './characters.ts';

// These stand among the codes of characters.
const ANY_CHARACTERS = -1;
const ONE_CHARACTER = -2;
const END = -3;

/** A pattern in which `*` stands for any characters, `?` for one, and a backslash escapes the next. */
export class Wildcards {
  /** The text before the first wildcard. */
  readonly prefix: string = '';
  readonly #parts: number[] = [];
  /** The most characters that follow one star. */
  readonly #longestRun: number = 0;

  constructor(pattern: string) {
    const parts = this.#parts;
    let isLiteral = true;
    let afterStar = Number.POSITIVE_INFINITY;
    for (let at = 0, end = 0; at < pattern.length; at = end) {
      const first = pattern[at];
      if (first === '\\' && at + 1 < pattern.length) at++;
      end = characterEnd(pattern, at);
      if (first !== '*')
        parts.push(first === '?' ? ONE_CHARACTER : characterCode(pattern, at, end));
      else if (afterStar !== parts.length) afterStar = parts.push(ANY_CHARACTERS);
      isLiteral &&= first !== '*' && first !== '?';
      if (isLiteral) this.prefix += pattern.slice(at, end);
      this.#longestRun = Math.max(this.#longestRun, parts.length - afterStar);
    }
    parts.push(END);
  }

  /** About how many characters {@link fits} compares at most, for a term of this length. */
  mostComparisons(length: number): number {
    return length * (1 + Math.min(length / 2, this.#longestRun));
  }

  /** After a mismatch, only the last star takes another character. */
  fits(term: string): boolean {
    const parts = this.#parts;
    let next = 0;
    let afterStar = -1;
    let taken = 0;
    for (let at = 0; at < term.length; ) {
      const part = parts[next];
      const end = characterEnd(term, at);
      if (part === ANY_CHARACTERS) {
        afterStar = ++next;
        taken = at;
      } else if (part === ONE_CHARACTER || part === characterCode(term, at, end)) {
        next++;
        at = end;
      } else if (afterStar === -1) return false;
      else {
        next = afterStar;
        taken = characterEnd(term, taken);
        at = taken;
      }
    }
    return parts[parts[next] === ANY_CHARACTERS ? next + 1 : next] === END;
  }
}
