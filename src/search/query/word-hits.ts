import type { Budget } from '../../budget/budget.ts';
import type { DocumentWords } from '../text/document-words.ts';
import { isWithin } from './proximity.ts';
import type { Filter, Intersection, TextFilter } from './syntax.ts';
import type { TextTerms } from './text-terms.ts';

export const PART_STEPS = 300;
const STEPS_PER_PLACE = 60;
const NO_PLACES: readonly number[] = [];

interface Conditions {
  termsOf(filter: TextFilter): TextTerms;
  narrow(filter: Filter, documents: Int32Array): Int32Array;
}

/** Finds the words of one document by which it matches a filter. */
export class WordHits {
  readonly words: DocumentWords;
  readonly #document: number;
  readonly #conditions: Conditions;
  readonly #budget: Budget;

  constructor(conditions: Conditions, budget: Budget, document: number, words: DocumentWords) {
    this.words = words;
    this.#document = document;
    this.#conditions = conditions;
    this.#budget = budget;
  }

  /**
   * Their places among the document's words, ascending. Null: it does not match. `isMatch`: it is known to.
   * Of the terms that fit a pattern, only the first counts, as in Redis.
   */
  places(filter: Filter, isMatch: boolean): readonly number[] | null {
    this.#budget.spendSteps(PART_STEPS);
    switch (filter.kind) {
      case 'text':
        return this.#conditions.termsOf(filter).firstIn(this.words)?.places ?? null;
      case 'or': {
        const lists: (readonly number[])[] = [];
        for (const part of filter.parts) {
          const places = this.places(part, false);
          if (places !== null) lists.push(places);
        }
        return lists.length === 0 ? null : this.#merged(lists);
      }
      case 'and': {
        const lists = this.#placesOfParts(filter, isMatch);
        return lists !== null && (isMatch || this.#isNear(filter, lists))
          ? this.#merged(lists)
          : null;
      }
      case 'optional':
        return this.places(filter.part, false) ?? NO_PLACES;
      case 'not':
        return isMatch || this.places(filter.part, false) === null ? NO_PLACES : null;
      default:
        return isMatch || this.#conditions.narrow(filter, Int32Array.of(this.#document)).length > 0
          ? NO_PLACES
          : null;
    }
  }

  /** For a document that matches all parts: whether their words stand near enough. */
  keepsSlop(filter: Intersection): boolean {
    return this.#isNear(filter, this.#placesOfParts(filter, true) ?? []);
  }

  positions(places: readonly number[]): number[] {
    return places.map((place) => this.words.positions[place] as number);
  }

  #placesOfParts({ parts }: Intersection, isMatch: boolean): (readonly number[])[] | null {
    const lists: (readonly number[])[] = [];
    for (const part of parts) {
      const places = this.places(part, isMatch);
      if (places === null) return null;
      if (places.length > 0) lists.push(places);
    }
    return lists;
  }

  #isNear({ slop, isInOrder = false }: Intersection, lists: (readonly number[])[]): boolean {
    if (slop === undefined) return true;
    for (const { length } of lists)
      this.#budget.spendSteps(length * lists.length * STEPS_PER_PLACE);
    const positions = lists.map((places) => this.positions(places));
    return isWithin(positions, slop, isInOrder);
  }

  #merged(lists: readonly (readonly number[])[]): readonly number[] {
    if (lists.length < 2) return lists[0] ?? NO_PLACES;
    const middle = lists.length >> 1;
    const a = this.#merged(lists.slice(0, middle));
    const b = this.#merged(lists.slice(middle));
    this.#budget.look(a.length + b.length);
    const all: number[] = [];
    for (let i = 0, j = 0; i < a.length || j < b.length; ) {
      const takesFirst = j === b.length || (i < a.length && (a[i] as number) < (b[j] as number));
      const place = (takesFirst ? a[i++] : b[j++]) as number;
      if (all.length === 0 || place !== all[all.length - 1]) all.push(place);
    }
    return all;
  }
}
