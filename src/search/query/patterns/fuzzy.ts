/** Finds the terms of a dictionary within a Levenshtein distance of a word. */

import type { Budget } from '../../../budget/budget.ts';
import type { Dictionary } from '../../tables/dictionary.ts';
import { characterCode, characterEnd } from './characters.ts';

/** Sorts behind every text that begins like the one that it is appended to. */
const BEYOND = '\u0100';
/** The steps for reaching a term, and for comparing one of its characters with the word. */
const SEEK_STEPS = 1500;
const ROW_STEPS = 60;
/** By the number of edits: about how many terms of a large vocabulary a word is compared with. */
const USUAL_VISITS: readonly number[] = [0, 500, 8000, 50_000];

/** Estimates the work of {@link similarTerms}. */
export function fuzzySteps({ size }: Dictionary, edits: number): number {
  return Math.min(size / 8, USUAL_VISITS[edits] as number) * SEEK_STEPS;
}

/**
 * Neighbours in the dictionary share the rows of their common beginning, and all terms with a beginning that
 * is too far from the word are skipped together.
 */
export function similarTerms(
  dictionary: Dictionary,
  word: string,
  edits: number,
  budget: Budget,
): Int32Array {
  budget.answer(word.length);
  const distances = new Distances(word, edits);
  const found: number[] = [];
  dictionary.walk((id) => {
    const term = dictionary.text(id);
    const end = distances.follow(term);
    budget.spendSteps(SEEK_STEPS + end * ROW_STEPS);
    if (end < term.length) return skipTo(term, end, distances.nextCharacter());
    if (distances.isMatch) found.push(id);
    return '';
  });
  return Int32Array.from(found);
}

/** A term may have a truncated character before `end`. Those that complete it must not be skipped. */
function skipTo(term: string, end: number, next: string): string {
  const mayBeTruncated = end > 0 && term.charCodeAt(end - 1) >= 0x80 && term.charCodeAt(end) < 0x80;
  return term.slice(0, end) + (mayBeTruncated && next > '\x80' ? '\x80' : next);
}

/**
 * The distances between the beginnings of a term and those of a word. A row stands for the first `depth`
 * characters of the term. It has cells only for the beginnings of the word that are at most `edits`
 * characters longer or shorter, and one more at its end that is always too far.
 */
class Distances {
  readonly #characters: string[] = [];
  readonly #codes: number[] = [];
  readonly #edits: number;
  readonly #width: number;
  readonly #cells: number[];
  /** The codes of the term's characters, up to the first that is too far. */
  readonly #term: number[] = [];
  #depth = 0;

  constructor(word: string, edits: number) {
    for (let at = 0, end = 0; at < word.length; at = end) {
      end = characterEnd(word, at);
      this.#characters.push(word.slice(at, end));
      this.#codes.push(characterCode(word, at, end));
    }
    const { length } = this.#codes;
    this.#edits = edits;
    this.#width = 2 * edits + 2;
    this.#cells = new Array<number>((length + edits + 2) * this.#width).fill(edits + 1);
    for (let i = 0; i <= Math.min(edits, length); i++) this.#cells[edits + i] = i;
  }

  /**
   * Whether the characters that {@link follow} has taken are near the whole word. As in Redis, it is enough
   * if they are without the last one, so `tabel` is one edit from `table`.
   */
  get isMatch(): boolean {
    const { length } = this.#codes;
    return (
      this.#isNear(this.#depth, length) ||
      (this.#depth > 0 && this.#isNear(this.#depth - 1, length))
    );
  }

  /** Takes the characters of a term while they are near a beginning of the word, and returns their bytes. */
  follow(term: string): number {
    let known = this.#depth;
    let depth = 0;
    let at = 0;
    for (; at < term.length; depth++) {
      const end = characterEnd(term, at);
      const code = characterCode(term, at, end);
      if (depth >= known || code !== this.#term[depth]) {
        known = 0;
        this.#term[depth] = code;
        if (!this.#fillRow(depth + 1, code)) break;
      }
      at = end;
    }
    this.#depth = depth;
    return at;
  }

  /**
   * {@link follow} has stopped, so all edits are used up, and only a character of the word can come next.
   * Returns the first such character behind the one that the term has.
   */
  nextCharacter(): string {
    const codes = this.#codes;
    const refused = this.#term[this.#depth] as number;
    const last = Math.min(codes.length - 1, this.#depth + this.#edits);
    let best = -1;
    for (let i = Math.max(0, this.#depth - this.#edits); i <= last; i++) {
      const code = codes[i] as number;
      if (
        code > refused &&
        this.#isNear(this.#depth, i) &&
        (best === -1 || code < (codes[best] as number))
      )
        best = i;
    }
    return best === -1 ? BEYOND : (this.#characters[best] as string);
  }

  /** Whether a row is near the first `length` characters of the word. */
  #isNear(depth: number, length: number): boolean {
    const edits = this.#edits;
    const longer = length - depth;
    if (Math.abs(longer) > edits) return false;
    return (this.#cells[depth * this.#width + edits + longer] as number) <= edits;
  }

  /** Returns whether any cell of the row is near. */
  #fillRow(depth: number, code: number): boolean {
    const cells = this.#cells;
    const codes = this.#codes;
    const edits = this.#edits;
    const width = this.#width;
    const last = Math.min(codes.length, depth + edits);
    let least = edits + 1;
    for (let length = Math.max(0, depth - edits); length <= last; length++) {
      const at = depth * width + edits + length - depth;
      const isSame = length > 0 && codes[length - 1] === code;
      const distance = Math.min(
        (cells[at - width] as number) + (isSame ? 0 : 1),
        (cells[at - width + 1] as number) + 1,
        (cells[at - 1] as number) + 1,
      );
      cells[at] = distance;
      least = Math.min(least, distance);
    }
    return least <= edits;
  }
}
