import type { Budget } from '../../budget/budget.ts';
import { temporaryCopy } from '../tables/workspace.ts';
import type { DocumentWords } from '../text/document-words.ts';
import type { TextIndex } from '../text/text-index.ts';
import { PositionStack } from './position-stack.ts';
import { isWithin, spread } from './proximity.ts';
import type { Filter, Intersection, TextFilter } from './syntax.ts';
import { TermPositions } from './term-positions.ts';
import { RECORD_STEPS, type TextTerms, WORD_STEPS } from './text-terms.ts';

export const PART_STEPS = 300;
const STEPS_PER_POSITION = 60;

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
  readonly #lists: PositionStack = new PositionStack();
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

  /** Of the document at this place. Valid until the words of another are read. */
  wordsAt(place: number): DocumentWords {
    return this.#terms.wordsAt(place);
  }

  /** The positions of the words by which the document at this place matches. */
  positionsAt(place: number, filter: Filter): Set<number> {
    const lists = this.#lists;
    this.#moveTo(place);
    this.#push(filter, true);
    return new Set(lists.count === 0 ? [] : lists.numbers.subarray(lists.starts[0], lists.ends[0]));
  }

  /** How far apart the parts stand that the document at this place matches. `areMatches` says that all do. */
  spreadAt(place: number, parts: readonly Filter[], areMatches: boolean): number {
    this.#moveTo(place);
    let matching = 0;
    for (const part of parts) if (this.#push(part, areMatches)) matching++;
    return matching < 2 ? 1 : spread(this.#lists) || matching - 1;
  }

  /** Of the documents, which match all parts, those whose words stand near enough. */
  keepNear(filter: Intersection, into: Int32Array): Int32Array {
    return this.#keep(into, (place) => {
      this.#moveTo(place);
      this.#pushParts(filter, true);
      return this.#isNear(filter, 0);
    });
  }

  /** Of the documents, which have both words, those in which they stand in a row. */
  keepPairs(first: TextTerms, second: TextTerms, into: Int32Array): Int32Array {
    const terms = this.#terms;
    const lists = this.#lists;
    this.#budget.spendSteps(terms.recordSteps);
    return this.#keep(into, (place) => {
      lists.count = 0;
      return (
        terms.push(first, place, lists) &&
        terms.push(second, place, lists) &&
        isWithin(lists, 0, 0, true)
      );
    });
  }

  #keep(into: Int32Array, isKept: (place: number) => boolean): Int32Array {
    let count = 0;
    for (let place = 0; place < this.#documents.length; place++)
      if (isKept(place)) into[count++] = this.#documents[place] as number;
    return into.subarray(0, count);
  }

  #moveTo(place: number): void {
    this.#place = place;
    this.#wordCount = this.#terms.wordCount(place);
    this.#lists.count = 0;
    this.#budget.spendSteps(RECORD_STEPS + this.#wordCount * WORD_STEPS);
  }

  /**
   * Returns whether the present document matches, which `isMatch` may already say. The positions of its
   * matching words are added as one list. Of the terms that fit a pattern, the first counts, as in Redis.
   */
  #push(filter: Filter, isMatch: boolean): boolean {
    const lists = this.#lists;
    const first = lists.count;
    let matches = false;
    this.#budget.spendSteps(PART_STEPS);
    switch (filter.kind) {
      case 'text': {
        const terms = this.#conditions.termsOf(filter);
        terms.chargeFor(this.#wordCount);
        return this.#terms.push(terms, this.#place, lists);
      }
      case 'or':
        matches = this.#pushAlternatives(filter.parts);
        break;
      case 'and':
        matches = this.#pushParts(filter, isMatch) && (isMatch || this.#isNear(filter, first));
        break;
      case 'optional':
        this.#push(filter.part, false);
        return true;
      case 'not':
        matches = isMatch || !this.#push(filter.part, false);
        break;
      default:
        return isMatch || this.#passes(filter);
    }
    if (matches) lists.mergeFrom(first, this.#budget);
    else lists.count = first;
    return matches;
  }

  /** Each that matches adds a list, even an empty one. The charge for merging depends on their number. */
  #pushAlternatives(parts: readonly Filter[]): boolean {
    const lists = this.#lists;
    const first = lists.count;
    for (const part of parts) {
      const before = lists.count;
      if (!this.#push(part, false) || lists.count > before) continue;
      const start = lists.reserve(0);
      lists.push(start, start);
    }
    return lists.count > first;
  }

  /** Adds nothing unless all match. */
  #pushParts({ parts }: Intersection, isMatch: boolean): boolean {
    const first = this.#lists.count;
    for (const part of parts) {
      if (this.#push(part, isMatch)) continue;
      this.#lists.count = first;
      return false;
    }
    return true;
  }

  #passes(filter: Filter): boolean {
    const alone = Int32Array.of(this.#documents[this.#place] as number);
    return this.#conditions.narrow(filter, alone).length > 0;
  }

  /** For the lists from this one on. */
  #isNear({ slop, isInOrder = false }: Intersection, first: number): boolean {
    if (slop === undefined) return true;
    const lists = this.#lists;
    for (let i = first; i < lists.count; i++)
      this.#budget.spendSteps(lists.lengthOf(i) * (lists.count - first) * STEPS_PER_POSITION);
    return isWithin(lists, first, slop, isInOrder);
  }
}
