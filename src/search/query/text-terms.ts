import type { Budget } from '../../budget/budget.ts';
import { NONE } from '../tables/column.ts';
import { retain } from '../tables/id-sets.ts';
import { Scratch } from '../tables/scratch.ts';
import { temporary, temporaryCopy } from '../tables/workspace.ts';
import { DocumentWords } from '../text/document-words.ts';
import type { Occurrences } from '../text/posting-lists.ts';
import { SHARED_BIT, type TextField, type TextIndex } from '../text/text-index.ts';
import { STEM_MARK } from '../text/vocabulary.ts';
import { fittingTerms } from './patterns/patterns.ts';
import { isExact, type TextFilter } from './syntax.ts';

/** Steps for a posting, for a word of a document's record, and for finding that record. */
export const POSTING_STEPS = 10;
export const WORD_STEPS = 10;
export const RECORD_STEPS = 300;
/** Postings that a search has kept are gone through so many times faster than others. */
const KEPT_SPEEDUP = 8;

/** A search reads most lists twice, to match and to score. It keeps those that are worth a copy. */
const LEAST_KEPT_POSTINGS = 64;
const MAX_KEPT_POSTINGS = 2_000_000;

/** The number of postings that the terms of one search have kept. */
export interface Kept {
  postings: number;
}

/** For each of some documents, the posting of the first term that it has in the scope. */
export interface Located {
  /** The rank of that term, plus 1; 0 for a document that has none. */
  readonly ranks: Int32Array;
  readonly offsets: Int32Array;
  /** By rank: the memory of its postings. */
  readonly lists: readonly Buffer[];
}

/** By document: not 0 while it is in a list that is being worked on. */
const markScratch: Scratch = new Scratch();

/** Whether the records of so many documents, of `all`, are quicker to read than so many postings. */
export function prefersRecords(
  index: TextIndex,
  documents: number,
  all: number,
  postings: number,
): boolean {
  return documents * meanRecordSteps(index, all) < postings * POSTING_STEPS;
}

/** The steps for reading the record of an average document, of `all`. */
export function meanRecordSteps(index: TextIndex, all: number): number {
  return RECORD_STEPS + (WORD_STEPS * index.totalNumbers) / Math.max(all, 1);
}

export function wordsOf(index: TextIndex, document: number, budget: Budget): DocumentWords {
  const words = new DocumentWords(index, document);
  budget.spendSteps(RECORD_STEPS + words.count * WORD_STEPS);
  return words;
}

/** The documents with any of these terms, which are at most `most`. */
export function documentsWith(all: readonly TextTerms[], most: number, lastId: number): Int32Array {
  const [only] = all;
  if (all.length === 1 && only?.ids.length === 1) {
    const { documents, count } = only.occurrences(0);
    return temporaryCopy(documents, count);
  }
  const marks = markScratch.take(lastId + 1);
  const found = temporary(Int32Array, most + 1);
  let filled = 0;
  try {
    for (const terms of all)
      for (let rank = 0; rank < terms.ids.length; rank++) {
        const { documents, count } = terms.occurrences(rank);
        for (let i = 0; i < count; i++) {
          const document = documents[i] as number;
          found[filled] = document;
          filled += 1 - (marks[document] as number);
          marks[document] = 1;
        }
      }
  } finally {
    for (let i = 0; i < filled; i++) marks[found[i] as number] = 0;
  }
  return found.subarray(0, filled);
}

/** Keeps the documents with any of these terms, in place. */
export function keepWith(
  all: readonly TextTerms[],
  documents: Int32Array,
  lastId: number,
): Int32Array {
  const marks = markScratch.take(lastId + 1);
  for (let i = 0; i < documents.length; i++) marks[documents[i] as number] = 1;
  let kept = 0;
  try {
    for (const terms of all)
      for (let rank = 0; rank < terms.ids.length; rank++) {
        const found = terms.occurrences(rank);
        for (let i = 0; i < found.count; i++) marks[found.documents[i] as number] = 0;
      }
  } finally {
    for (let i = 0; i < documents.length; i++) {
      const document = documents[i] as number;
      documents[kept] = document;
      kept += 1 - (marks[document] as number);
      marks[document] = 0;
    }
  }
  return documents.subarray(0, kept);
}

/**
 * The terms of the index that a word or pattern of a query stands for. Their documents are found in their
 * posting lists or, among few documents, in the records of those.
 */
export class TextTerms {
  /** In the order of their texts. Each has documents. */
  readonly ids: Int32Array;
  /** The postings of all of them, in any field. */
  readonly count: number;
  readonly #index: TextIndex;
  readonly #budget: Budget;
  readonly #allKept: Kept;
  /** By rank. */
  readonly #kept: Occurrences[] = [];
  /** The postings that it has not kept, and would have to read again. */
  #unkept: number;
  readonly #ranks: Map<number, number> = new Map();
  /** By the number of a field. */
  readonly #isInScope: readonly boolean[];
  readonly #bits: number = 0;
  /** The scope has only some of the fields that share a bit. */
  readonly #needsRecords: boolean;
  readonly hasStems: boolean;

  constructor(index: TextIndex, { pattern, scope }: TextFilter, budget: Budget, kept: Kept) {
    const { vocabulary, postings, fields } = index;
    this.#index = index;
    this.#budget = budget;
    this.#allKept = kept;
    budget.look(fields.length * (scope?.length ?? 1));
    this.#isInScope = fields.map(({ field }) => scope?.includes(field) ?? true);
    for (const [i, { bit }] of fields.entries()) if (this.#isInScope[i]) this.#bits |= bit;
    this.#needsRecords = new Set(this.#isInScope.slice(SHARED_BIT)).size > 1;
    const fitting = isExact(pattern)
      ? Int32Array.of(vocabulary.find(pattern.text))
      : fittingTerms(vocabulary.dictionary, pattern, budget);
    // Redis finds the ends of words among stems too, unless it has a suffix trie.
    const skipsStems =
      (pattern.anyStart || pattern.hasWildcards === true) &&
      fields.some(({ field }) => field.flags.has('WITHSUFFIXTRIE'));
    const isStem = (id: number): boolean => vocabulary.dictionary.text(id).startsWith(STEM_MARK);
    this.ids = retain(
      fitting,
      (id) =>
        id !== NONE && this.#bits !== 0 && postings.count(id) > 0 && !(skipsStems && isStem(id)),
    );
    budget.put(this.ids.length);
    for (const id of this.ids) this.#ranks.set(id, this.#ranks.size);
    this.count = this.ids.reduce((sum, id) => sum + postings.count(id), 0);
    this.#unkept = this.count;
    this.hasStems = this.ids.some(isStem);
  }

  /** The work of going through all their postings once more, in postings that have to be read. */
  get rereading(): number {
    return this.#unkept + this.count / KEPT_SPEEDUP;
  }

  /** The documents of the term with this rank. */
  occurrences(rank: number): Occurrences {
    const id = this.ids[rank] as number;
    const postings = this.#index.postings.count(id);
    this.#budget.spendSteps(postings * POSTING_STEPS);
    const known = this.#kept[rank];
    if (known !== undefined) return known;
    const found = this.#read(id, rank);
    if (postings < LEAST_KEPT_POSTINGS || this.#allKept.postings + postings > MAX_KEPT_POSTINGS)
      return found;
    const { documents, frequencies, offsets, count } = found;
    this.#allKept.postings += postings;
    this.#unkept -= postings;
    this.#kept[rank] = {
      documents: temporaryCopy(documents, count),
      frequencies: temporaryCopy(frequencies, count),
      offsets: temporaryCopy(offsets, count),
      count,
    };
    return found;
  }

  /** It charges nothing, and keeps no list. Null: the postings cannot tell what is in the scope. */
  locate(documents: Int32Array, lastId: number): Located | null {
    if (this.#needsRecords) return null;
    const ranks = temporary(Int32Array, documents.length);
    const offsets = temporary(Int32Array, documents.length);
    const places = markScratch.take(lastId + 1);
    for (let i = 0; i < documents.length; i++) places[documents[i] as number] = i + 1;
    for (let rank = this.ids.length - 1; rank >= 0; rank--) {
      const id = this.ids[rank] as number;
      const found = this.#kept[rank] ?? this.#index.postings.read(id, this.#bits);
      for (let i = 0; i < found.count; i++) {
        const place = (places[found.documents[i] as number] as number) - 1;
        if (place === -1) continue;
        ranks[place] = rank + 1;
        offsets[place] = found.offsets[i] as number;
      }
    }
    for (let i = 0; i < documents.length; i++) places[documents[i] as number] = 0;
    return { ranks, offsets, lists: Array.from(this.ids, (id) => this.#index.postings.bytes(id)) };
  }

  #read(id: number, rank: number): Occurrences {
    const found = this.#index.postings.read(id, this.#bits);
    if (!this.#needsRecords) return found;
    const { documents, frequencies, offsets } = found;
    let count = 0;
    for (let i = 0; i < found.count; i++) {
      documents[count] = documents[i] as number;
      frequencies[count] = frequencies[i] as number;
      offsets[count] = offsets[i] as number;
      const words = wordsOf(this.#index, documents[i] as number, this.#budget);
      this.chargeFor(words.count);
      if (this.#placesIn(words).has(rank)) count++;
    }
    return { documents, frequencies, offsets, count };
  }

  /**
   * By the rank of each term that the document has in the scope: its places among the document's words. As
   * in Redis, those in other fields count too.
   */
  #placesIn(document: DocumentWords): Map<number, number[]> {
    const places = new Map<number, number[]>();
    const { count, words } = document;
    const stems = this.hasStems ? document.stems : null;
    for (let place = 0; place < count; place++) {
      this.#collect(words[place] as number, place, places);
      if (stems !== null) this.#collect(stems[place] as number, place, places);
    }
    for (const [rank, some] of places)
      if (!some.some((place) => this.#isInScope[document.fields[place] as number]))
        places.delete(rank);
    return places;
  }

  /** Charges for finding the terms among so many words. */
  chargeFor(words: number): void {
    if (this.ids.length > 0) this.#budget.spendSteps(words * WORD_STEPS);
  }

  /** Of the terms that the document has in the scope, the one with the lowest rank. See {@link chargeFor}. */
  firstIn(document: DocumentWords): { rank: number; places: number[] } | null {
    if (this.ids.length <= 1) return this.ids.length === 0 ? null : this.#onlyIn(document);
    let first: { rank: number; places: number[] } | null = null;
    for (const [rank, places] of this.#placesIn(document))
      if (first === null || rank < first.rank) first = { rank, places };
    return first;
  }

  /** The frequency of the term with this rank, which stands at these places. */
  frequency(document: DocumentWords, rank: number, places: readonly number[]): number {
    let sum = 0;
    for (const place of places) {
      const field = this.#index.fields[document.fields[place] as number] as TextField;
      sum += document.words[place] === this.ids[rank] ? field.wordWeight : field.stemWeight;
    }
    return Math.min(sum, 2 ** 31 - 1);
  }

  #onlyIn(document: DocumentWords): { rank: number; places: number[] } | null {
    const { count, fields, words } = document;
    const id = this.ids[0] as number;
    const stems = this.hasStems ? document.stems : words;
    const places: number[] = [];
    let isInScope = false;
    for (let place = 0; place < count; place++) {
      if (words[place] !== id && stems[place] !== id) continue;
      places.push(place);
      isInScope ||= this.#isInScope[fields[place] as number] as boolean;
    }
    return isInScope ? { rank: 0, places } : null;
  }

  #collect(term: number, place: number, into: Map<number, number[]>): void {
    const rank = this.#ranks.get(term);
    if (rank === undefined) return;
    const places = into.get(rank);
    if (places === undefined) into.set(rank, [place]);
    else places.push(place);
  }
}
