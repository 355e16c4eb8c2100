import { NONE } from '../tables/column.ts';
import { DocumentWords } from '../text/document-words.ts';
import type { TextIndex } from '../text/text-index.ts';
import type { Positions } from './proximity.ts';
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
/** Postings may take so many times the steps of the records, since those also need the stems of their words. */
const RECORD_FACTOR = 2;

/**
 * Finds where terms stand in some documents: in their postings or, if those are many and the documents few, in
 * the records. A search is charged for the records either way, and the postings never take much longer.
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

  /** Of the first of these terms that the document at this place has in their scope. Null: it has none. */
  of(terms: TextTerms, place: number): Positions | null {
    if (terms.count === 0) return null;
    let located = this.#located.get(terms);
    if (located === undefined) {
      located = this.#locate(terms);
      this.#located.set(terms, located);
    }
    if (located === null) {
      const words = this.wordsAt(place);
      return terms.firstIn(words)?.places.map((one) => words.positions[one] as number) ?? null;
    }
    const term = located.terms[place] as number;
    return term === NONE
      ? null
      : this.#index.postings.positions(term, located.offsets[place] as number);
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
