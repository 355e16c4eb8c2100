import { DocumentWords } from '../text/document-words.ts';
import { mostPositions, readPositions } from '../text/posting-lists.ts';
import type { TextIndex } from '../text/text-index.ts';
import type { PositionStack } from './position-stack.ts';
import {
  type Located,
  POSTING_STEPS,
  RECORD_STEPS,
  type TextTerms,
  WORD_STEPS,
} from './text-terms.ts';

/** The steps for noting where a document's posting is, and the most such notes at a time. */
const LOCATING_STEPS = 10;
const MAX_LOCATED = 8_000_000;
/** Postings may take so many times the steps of the records, which also have to look up stems. */
const RECORD_FACTOR = 2;

/**
 * Finds where terms stand in some documents: in their postings or, if those are many and the documents few,
 * in the records. A search is charged for the records either way, and the postings never take much longer.
 */
export class TermPositions {
  /** The charge for reading all of their records. */
  readonly recordSteps: number;
  readonly #index: TextIndex;
  readonly #documents: Int32Array;
  readonly #lastId: number;
  /** Null: by the records. */
  readonly #located: Map<TextTerms, Located | null> = new Map();
  #stepsLeft: number;
  #notesLeft: number = MAX_LOCATED;
  #words: DocumentWords | null = null;
  #placeOfWords = -1;

  /** While it is in use, the documents must stay as they are, and nothing else may read a record. */
  constructor(index: TextIndex, documents: Int32Array, lastId: number) {
    this.#index = index;
    this.#documents = documents;
    this.#lastId = lastId;
    this.recordSteps = documents.length * RECORD_STEPS + index.recordWords(documents) * WORD_STEPS;
    this.#stepsLeft = RECORD_FACTOR * this.recordSteps;
  }

  /** The number of words of the document at this place. */
  wordCount(place: number): number {
    return this.#index.wordCounts.get(this.#documents[place] as number);
  }

  wordsAt(place: number): DocumentWords {
    if (this.#words === null || this.#placeOfWords !== place)
      this.#words = new DocumentWords(this.#index, this.#documents[place] as number);
    this.#placeOfWords = place;
    return this.#words;
  }

  /** Adds the positions of the first term that the document at this place has in the scope, if it has any. */
  push(terms: TextTerms, place: number, lists: PositionStack): boolean {
    if (terms.count === 0) return false;
    let located = this.#located.get(terms);
    if (located === undefined) {
      located = this.#locate(terms);
      this.#located.set(terms, located);
    }
    if (located === null) return this.#pushFromRecord(terms, place, lists);
    const rank = (located.ranks[place] as number) - 1;
    if (rank === -1) return false;
    const bytes = located.lists[rank] as Buffer;
    const offset = located.offsets[place] as number;
    const start = lists.reserve(mostPositions(bytes, offset));
    lists.push(start, readPositions(bytes, offset, lists.numbers, start));
    return true;
  }

  #pushFromRecord(terms: TextTerms, place: number, lists: PositionStack): boolean {
    const words = this.wordsAt(place);
    const places = terms.firstIn(words)?.places;
    if (places === undefined) return false;
    const start = lists.reserve(places.length);
    let end = start;
    for (const one of places) lists.numbers[end++] = words.positions[one] as number;
    lists.push(start, end);
    return true;
  }

  #locate(terms: TextTerms): Located | null {
    const { length } = this.#documents;
    const steps = terms.rereading * POSTING_STEPS + length * LOCATING_STEPS;
    if (steps > this.#stepsLeft || length > this.#notesLeft) return null;
    this.#stepsLeft -= steps;
    this.#notesLeft -= length;
    return terms.locate(this.#documents, this.#lastId);
  }
}
