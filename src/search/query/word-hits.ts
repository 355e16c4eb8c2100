import type { Budget } from '../../budget/budget.ts';
import { temporaryCopy } from '../tables/workspace.ts';
import type { DocumentWords } from '../text/document-words.ts';
import type { TextIndex } from '../text/text-index.ts';
import { isWithin, type Positions } from './proximity.ts';
import type { Filter, Intersection, TextFilter } from './syntax.ts';
import { TermPositions } from './term-positions.ts';
import { RECORD_STEPS, type TextTerms, WORD_STEPS } from './text-terms.ts';

export const PART_STEPS = 300;
const STEPS_PER_POSITION = 60;
const NO_POSITIONS: Positions = [];

interface Conditions {
  termsOf(filter: TextFilter): TextTerms;
  narrow(filter: Filter, documents: Int32Array): Int32Array;
}

/** Finds the words by which some documents match a filter, for one of them at a time. */
export class WordHits {
  readonly #documents: Int32Array;
  readonly #terms: TermPositions;
  readonly #conditions: Conditions;
  readonly #budget: Budget;
  #place = 0;
  #wordCount = 0;

  constructor(
    conditions: Conditions,
    budget: Budget,
    index: TextIndex,
    documents: Int32Array,
    lastId: number,
  ) {
    this.#documents = temporaryCopy(documents);
    this.#terms = new TermPositions(index, this.#documents, lastId);
    this.#conditions = conditions;
    this.#budget = budget;
  }

  /** Of the present document. Valid until the words of another are read. */
  get words(): DocumentWords {
    return this.#terms.wordsAt(this.#place);
  }

  /** Turns to the document at this place among all. */
  moveTo(place: number): void {
    this.#place = place;
    this.#wordCount = this.#terms.wordCount(place);
    this.#budget.spendSteps(RECORD_STEPS + this.#wordCount * WORD_STEPS);
  }

  /**
   * Null: the present document does not match. `isMatch`: it is known to.
   * Of the terms that fit a pattern, only the first counts, as in Redis.
   */
  positions(filter: Filter, isMatch: boolean): Positions | null {
    this.#budget.spendSteps(PART_STEPS);
    switch (filter.kind) {
      case 'text': {
        const terms = this.#conditions.termsOf(filter);
        terms.chargeFor(this.#wordCount);
        return this.#terms.of(terms, this.#place);
      }
      case 'or': {
        const lists: Positions[] = [];
        for (const part of filter.parts) {
          const positions = this.positions(part, false);
          if (positions !== null) lists.push(positions);
        }
        return lists.length === 0 ? null : this.#merged(lists, 0, lists.length);
      }
      case 'and': {
        const lists = this.#positionsOfParts(filter, isMatch);
        return lists !== null && (isMatch || this.#isNear(filter, lists))
          ? this.#merged(lists, 0, lists.length)
          : null;
      }
      case 'optional':
        return this.positions(filter.part, false) ?? NO_POSITIONS;
      case 'not':
        return isMatch || this.positions(filter.part, false) === null ? NO_POSITIONS : null;
      default:
        return isMatch || this.#matches(filter) ? NO_POSITIONS : null;
    }
  }

  /** Of the documents, which match all parts, those whose words stand near enough. */
  keepNear(filter: Intersection, into: Int32Array): Int32Array {
    return this.#keep(into, (place) => {
      this.moveTo(place);
      return this.#isNear(filter, this.#positionsOfParts(filter, true) ?? []);
    });
  }

  /** Of the documents, which have both words, those in which they stand in a row. */
  keepPairs(first: TextTerms, second: TextTerms, into: Int32Array): Int32Array {
    const terms = this.#terms;
    this.#budget.spendSteps(terms.recordSteps);
    return this.#keep(into, (place) =>
      isWithin([terms.of(first, place) ?? [], terms.of(second, place) ?? []], 0, true),
    );
  }

  #keep(into: Int32Array, isKept: (place: number) => boolean): Int32Array {
    let count = 0;
    for (let place = 0; place < this.#documents.length; place++)
      if (isKept(place)) into[count++] = this.#documents[place] as number;
    return into.subarray(0, count);
  }

  #matches(filter: Filter): boolean {
    const alone = Int32Array.of(this.#documents[this.#place] as number);
    return this.#conditions.narrow(filter, alone).length > 0;
  }

  #positionsOfParts({ parts }: Intersection, isMatch: boolean): Positions[] | null {
    const lists: Positions[] = [];
    for (const part of parts) {
      const positions = this.positions(part, isMatch);
      if (positions === null) return null;
      if (positions.length > 0) lists.push(positions);
    }
    return lists;
  }

  #isNear({ slop, isInOrder = false }: Intersection, lists: readonly Positions[]): boolean {
    if (slop === undefined) return true;
    for (const { length } of lists)
      this.#budget.spendSteps(length * lists.length * STEPS_PER_POSITION);
    return isWithin(lists, slop, isInOrder);
  }

  #merged(lists: readonly Positions[], start: number, end: number): Positions {
    if (end - start < 2) return lists[start] ?? NO_POSITIONS;
    const middle = (start + end) >> 1;
    const a = this.#merged(lists, start, middle);
    const b = this.#merged(lists, middle, end);
    this.#budget.look(a.length + b.length);
    const all: number[] = [];
    for (let i = 0, j = 0; i < a.length || j < b.length; ) {
      const takesFirst = j === b.length || (i < a.length && (a[i] as number) < (b[j] as number));
      const position = (takesFirst ? a[i++] : b[j++]) as number;
      if (all.length === 0 || position !== all[all.length - 1]) all.push(position);
    }
    return all;
  }
}
