import { fail } from '../../base/assert.ts';
import type { FeatureLevel } from '../../base/feature-level.ts';
import type { Field, Schema } from '../schema.ts';
import { ByteLists, putVarint, readVarints, varintBytes } from '../tables/byte-lists.ts';
import { Column, type Meter, NONE } from '../tables/column.ts';
import { Scratch } from '../tables/scratch.ts';
import { PostingLists } from './posting-lists.ts';
import { LANGUAGES, type Language } from './stemmers.ts';
import { Tally } from './tally.ts';
import { Vocabulary } from './vocabulary.ts';
import { WordReader } from './word-reader.ts';

/** In the record of a document, this precedes the number of a field, which the words of one value follow. */
export const VALUE_MARK = 0;
/** So many positions lie between two values of a field, as of a JSON array, so that no phrase spans them. */
export const VALUE_GAP = 99;
/** Postings have a bit for each field before this one, and one for all others. */
export const SHARED_BIT = 27;
/** An occurrence counts at most so many times, whatever the weight of its field. */
const MAX_WEIGHT = 65_536;
/** An occurrence of a stem counts for this part of the field's weight, but at least once. */
const STEM_WEIGHT = 0.2;
/** If a longer record stays as it is, its terms are not told of the document's change one by one. */
const MAX_NOTED_NUMBERS = 10_000;
/** Bytes for each distinct term of a document and each number of its record, as on any node. */
const TERM_WEIGHT = 40;
const NUMBER_WEIGHT = 3;

/** What a document has in one field. */
export interface FieldTexts {
  readonly texts?: readonly string[];
  /** It has what it had before. */
  readonly isUnchanged?: boolean;
}

/** A TEXT field that is indexed. */
export interface TextField {
  readonly field: Field;
  /** Its place among all fields of the schema. */
  readonly place: number;
  readonly bit: number;
  readonly wordWeight: number;
  /** 0: it has no stems. */
  readonly stemWeight: number;
}

/** A document's language, by its place in the list, and then its values. Valid until the next is read. */
export interface WordRecord {
  readonly numbers: Int32Array;
  readonly count: number;
}

const reader: WordReader = new WordReader();
const oldScratch: Scratch = new Scratch();
const newScratch: Scratch = new Scratch();

export function isFullText({ type, flags }: Field): boolean {
  return type === 'TEXT' && !flags.has('NOINDEX');
}

/**
 * The words of all TEXT fields of an index. Besides the posting lists, it keeps each document as the ids of
 * its words, in their order. That record tells which lists a deletion concerns, and spares a search among few
 * documents the long lists.
 */
export class TextIndex {
  readonly fields: readonly TextField[];
  readonly vocabulary: Vocabulary;
  readonly postings: PostingLists;
  /** By document: the sum of the frequencies of its words, and the highest frequency of any term. */
  readonly lengths: Column;
  readonly highestFrequencies: Column;
  /** By document: the number of its words, without stop words. */
  readonly wordCounts: Column;
  /** Of all documents: their lengths, the numbers in their records, and their distinct terms. */
  totalLength = 0;
  totalNumbers = 0;
  terms = 0;
  readonly #level: FeatureLevel;
  readonly #records: ByteLists;
  readonly #counts: Column;
  readonly #weights: Column;
  readonly #changedAt: Column;
  #lastRemovedAt = 0;
  #allChangedAt = 0;

  /** `seed` keeps clients from choosing words with the same hash. */
  constructor(meter: Meter, { fields, language, stopWords, level }: Schema, seed: number) {
    const all = [...fields.values()];
    this.fields = all.filter(isFullText).map((field, number) => ({
      field,
      place: all.indexOf(field),
      bit: 1 << Math.min(number, SHARED_BIT),
      wordWeight: countOf(field.weight),
      stemWeight: field.flags.has('NOSTEM') ? 0 : countOf(Math.fround(field.weight) * STEM_WEIGHT),
    }));
    const hasStems = this.fields.some(({ stemWeight }) => stemWeight > 0);
    this.vocabulary = new Vocabulary(meter, seed, hasStems ? language : null, stopWords, level);
    this.#level = level;
    this.postings = new PostingLists(meter);
    this.lengths = new Column(meter, Float64Array);
    this.highestFrequencies = new Column(meter);
    this.wordCounts = new Column(meter);
    this.#records = new ByteLists(meter);
    this.#counts = new Column(meter);
    this.#weights = new Column(meter);
    this.#changedAt = new Column(meter, Float64Array);
  }

  /** No document that has or had the term was indexed after this entry. */
  changedAt(term: string): number {
    const id = this.vocabulary.find(term);
    const isUsed = id !== NONE && this.postings.count(id) > 0;
    return Math.max(this.#allChangedAt, isUsed ? this.#changedAt.get(id) : this.#lastRemovedAt);
  }

  record(document: number): WordRecord {
    const numbers = oldScratch.take(this.#records.length(document));
    return { numbers, count: readVarints(this.#records, document, numbers) };
  }

  /** The number of words in the records of these documents, with two more for each value. */
  recordWords(documents: Int32Array): number {
    let sum = 0;
    for (let i = 0; i < documents.length; i++) sum += this.#counts.get(documents[i] as number);
    return sum;
  }

  /**
   * Replaces the words of a document. `values` are in the order of the schema. Returns about the bytes that
   * it takes, which is the same number on every node.
   */
  set(document: number, values: readonly FieldTexts[], language: Language, entry: number): number {
    const old = this.record(document);
    const record = this.#recordOf(values, language, old);
    if (!isSame(old, record)) {
      // The new postings come first, so that terms of both revisions stay.
      this.#add(document, record, entry);
      this.#remove(old, entry);
      this.#store(document, record);
    } else if (record.count > MAX_NOTED_NUMBERS) this.#allChangedAt = entry;
    else {
      const { terms, count } = this.#tally(record);
      for (let i = 0; i < count; i++) this.#changedAt.set(terms[i] as number, entry);
    }
    return this.#weights.get(document);
  }

  #recordOf(values: readonly FieldTexts[], language: Language, old: WordRecord): WordRecord {
    let most = 1 + old.count;
    for (const { place } of this.fields)
      for (const text of values[place]?.texts ?? []) most += 3 + (text.length >> 1);
    const numbers = newScratch.take(most);
    numbers[0] = LANGUAGES.indexOf(language);
    let count = 1;
    this.fields.forEach(({ field, place }, number) => {
      if (values[place]?.isUnchanged === true) count = copyField(old, number, numbers, count);
      for (const text of values[place]?.texts ?? []) {
        numbers[count++] = VALUE_MARK;
        numbers[count++] = number;
        count = this.#putWords(text, numbers, count);
        if (text !== '' || !field.flags.has('INDEXEMPTY')) continue;
        reader.load('');
        numbers[count++] = this.vocabulary.internWord(reader);
      }
    });
    return { numbers, count: count === 1 ? 0 : count };
  }

  /** Returns where they end. */
  #putWords(text: string, numbers: Int32Array, start: number): number {
    let count = start;
    for (let at = 0; reader.read(text, at, this.#level); at = reader.end) {
      const word = this.vocabulary.internWord(reader);
      if (word !== NONE) numbers[count++] = word;
    }
    return count;
  }

  #tally(record: WordRecord): Tally {
    // Stems in another language than the index's may be new to the vocabulary.
    const tally = new Tally(2 * Math.min(record.count, this.vocabulary.dictionary.size));
    this.#forEachWord(record, (word, stem, position, { bit, wordWeight, stemWeight }) => {
      tally.add(word, position, wordWeight, bit);
      tally.length += wordWeight;
      if (stem !== NONE) tally.add(stem, position, stemWeight, bit);
    });
    return tally;
  }

  #forEachWord(
    { numbers, count }: WordRecord,
    visit: (word: number, stem: number, position: number, field: TextField) => void,
  ): void {
    const language = LANGUAGES[numbers[0] as number] as Language;
    let last: TextField | null = null;
    for (let i = 1, position = 0; i < count; ) {
      const field = this.fields[numbers[i + 1] as number] ?? fail('a value begins with its field');
      if (field === last) position += VALUE_GAP;
      last = field;
      for (i += 2; i < count && numbers[i] !== VALUE_MARK; i++) {
        const word = numbers[i] as number;
        const stem = field.stemWeight === 0 ? NONE : this.vocabulary.stem(word, language);
        visit(word, stem, ++position, field);
      }
    }
  }

  #add(document: number, record: WordRecord, entry: number): void {
    const tally = this.#tally(record);
    const { terms, frequencies, count, length } = tally;
    let words = 0;
    tally.beginPositions();
    this.#forEachWord(record, (word, stem, position) => {
      words++;
      tally.addPosition(word, position);
      if (stem !== NONE) tally.addPosition(stem, position);
    });
    const revision = this.postings.revise(document, count);
    let highest = 0;
    for (let i = 0; i < count; i++) {
      const term = terms[i] as number;
      const frequency = frequencies[i] as number;
      if (this.postings.add(revision, tally, i) === 1) {
        this.vocabulary.hold(term);
        this.terms++;
      }
      this.#changedAt.set(term, entry);
      if (frequency > highest) highest = frequency;
    }
    this.totalLength += length - this.lengths.get(document);
    this.totalNumbers += record.count;
    this.lengths.set(document, length);
    this.highestFrequencies.set(document, highest);
    this.wordCounts.set(document, words);
    this.#counts.set(document, record.count);
    this.#weights.set(document, count * TERM_WEIGHT + record.count * NUMBER_WEIGHT);
  }

  #remove(record: WordRecord, entry: number): void {
    if (record.count === 0) return;
    const { terms, count } = this.#tally(record);
    this.totalNumbers -= record.count;
    for (let i = 0; i < count; i++) {
      const term = terms[i] as number;
      this.#changedAt.set(term, entry);
      if (this.postings.remove(term) > 0) continue;
      this.vocabulary.release(term);
      this.terms--;
      this.#lastRemovedAt = entry;
    }
  }

  #store(document: number, { numbers, count }: WordRecord): void {
    const records = this.#records;
    let length = 0;
    for (let i = 0; i < count; i++) length += varintBytes(numbers[i] as number);
    records.resize(document, 0);
    records.resize(document, length);
    records.setLength(document, length);
    const bytes = records.bytes(document);
    for (let i = 0, at = records.start(document); i < count; i++)
      at = putVarint(bytes, at, numbers[i] as number);
  }
}

/** As in Redis, frequencies are whole numbers, so a weight below 2 counts as 1. */
function countOf(weight: number): number {
  return Math.min(Math.max(1, Math.floor(Math.fround(weight))), MAX_WEIGHT);
}

function isSame(a: WordRecord, b: WordRecord): boolean {
  if (a.count !== b.count) return false;
  for (let i = 0; i < a.count; i++) if (a.numbers[i] !== b.numbers[i]) return false;
  return true;
}

/** Appends the values of one field to `into`, and returns where they end. */
function copyField(from: WordRecord, field: number, into: Int32Array, start: number): number {
  const { numbers, count } = from;
  let end = start;
  for (let i = 1; i < count; ) {
    const first = i;
    for (i += 2; i < count && numbers[i] !== VALUE_MARK; ) i++;
    if (numbers[first + 1] !== field) continue;
    into.set(numbers.subarray(first, i), end);
    end += i - first;
  }
  return end;
}
