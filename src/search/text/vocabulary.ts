import { type FeatureLevel, NEWEST_LEVEL } from '../../base/feature-level.ts';
import { Column, type Meter, NONE } from '../tables/column.ts';
import { Dictionary } from '../tables/dictionary.ts';
import { Records } from '../tables/records.ts';
import { type Language, stemOf } from './stemmers.ts';
import { INLINE_BYTES, WordReader } from './word-reader.ts';

/** Begins the term of a stem, as in Redis. A word has it only by an escape. */
export const STEM_MARK = '+';
/** Shorter words are indexed without a stem. */
const MIN_STEMMED_BYTES = 4;

// The places of a term's record.
const HASH = 0;
const NEXT = 1;
const LENGTH = 2;
const HEAD = 3;
const STEM = 6;
const HOLDERS = 7;
const WIDTH = 8;

/** In place of a stem. */
const STOP_WORD = -1;

const lookup: WordReader = new WordReader();

/**
 * Gives the words and stems of an index their ids. A term lives while something holds it: its posting list,
 * or a word whose stem it is. The hash table grows by one bucket at a time, so it never pauses the node.
 */
export class Vocabulary {
  /** The texts, in order. */
  readonly dictionary: Dictionary;
  readonly #records: Records;
  readonly #buckets: Column;
  readonly #seed: number;
  /** Null: no field is stemmed. */
  readonly #language: Language | null;
  readonly #level: FeatureLevel;
  /** The buckets below `#split` have been divided, and go by one more bit of the hash than the mask has. */
  #mask = 0;
  #split = 0;

  constructor(
    meter: Meter,
    seed: number,
    language: Language | null,
    stopWords: Iterable<string>,
    level: FeatureLevel = NEWEST_LEVEL,
  ) {
    this.dictionary = new Dictionary(meter);
    this.#records = new Records(meter, WIDTH);
    this.#buckets = new Column(meter);
    this.#seed = seed;
    this.#language = language;
    this.#level = level;
    for (const word of stopWords) {
      if (word === '' || word.startsWith(STEM_MARK)) continue;
      const id = this.#add(word);
      this.#records.set(id, STEM, STOP_WORD);
      this.hold(id);
    }
  }

  /** {@link NONE} if the term is unknown. */
  find(term: string): number {
    lookup.load(term);
    return this.#find(lookup);
  }

  /** The id of the reader's word, which the caller must hold if it is new; {@link NONE} for a stop word. */
  internWord(reader: WordReader): number {
    const known = this.#find(reader);
    if (known !== NONE) return this.#records.get(known, STEM) === STOP_WORD ? NONE : known;
    const { word } = reader;
    const id = this.#add(word);
    const stem = this.#language === null ? NONE : this.#internStem(word, this.#language);
    if (stem !== NONE) this.hold(stem);
    this.#records.set(id, STEM, stem);
    return id;
  }

  /** {@link NONE}: the word is its own stem. One in another language than the index's may be new. */
  stem(word: number, language: Language): number {
    if (language === this.#language) return this.#records.get(word, STEM);
    return this.#internStem(this.dictionary.text(word), language);
  }

  /** Like {@link stem} for a range of words. In the shorter loop, reads of memory overlap. */
  putStems(
    words: Int32Array,
    start: number,
    end: number,
    language: Language,
    into: Int32Array,
  ): void {
    const records = this.#records;
    if (language === this.#language)
      for (let i = start; i < end; i++) into[i] = records.get(words[i] as number, STEM);
    else for (let i = start; i < end; i++) into[i] = this.stem(words[i] as number, language);
  }

  hold(id: number): void {
    this.#records.add(id, HOLDERS, 1);
  }

  release(id: number): void {
    const records = this.#records;
    if (records.add(id, HOLDERS, -1) > 0) return;
    const bucket = this.#bucketOf(records.get(id, HASH));
    let before = this.#buckets.get(bucket);
    if (before === id) this.#buckets.set(bucket, records.get(id, NEXT));
    else {
      while (records.get(before, NEXT) !== id) before = records.get(before, NEXT);
      records.set(before, NEXT, records.get(id, NEXT));
    }
    this.dictionary.remove(id);
    if (records.get(id, STEM) !== NONE) this.release(records.get(id, STEM));
  }

  #internStem(word: string, language: Language): number {
    if (word.length < MIN_STEMMED_BYTES || word.startsWith(STEM_MARK)) return NONE;
    const stem = stemOf(word, language, this.#level);
    return stem === word ? NONE : this.find(STEM_MARK + stem) || this.#add(STEM_MARK + stem);
  }

  #hash(reader: WordReader): number {
    const { head, length } = reader;
    let hash = mixed(mixed(this.#seed + length, head[0] as number), head[1] as number);
    hash = mixed(hash, head[2] as number);
    if (length > INLINE_BYTES) {
      const { word } = reader;
      for (let i = INLINE_BYTES; i < length; i++) hash = mixed(hash, word.charCodeAt(i));
    }
    return mixed(hash, this.#seed);
  }

  #bucketOf(hash: number): number {
    const bucket = hash & this.#mask;
    return bucket < this.#split ? hash & (2 * this.#mask + 1) : bucket;
  }

  #find(reader: WordReader): number {
    const { head, length } = reader;
    const hash = this.#hash(reader);
    for (let id = this.#buckets.get(this.#bucketOf(hash)); id !== NONE; ) {
      const record = this.#records.chunk(id);
      const at = this.#records.offset(id);
      const hasSameHead =
        record[at + HASH] === hash &&
        record[at + LENGTH] === length &&
        record[at + HEAD] === head[0] &&
        record[at + HEAD + 1] === head[1] &&
        record[at + HEAD + 2] === head[2];
      if (hasSameHead && (length <= INLINE_BYTES || this.dictionary.text(id) === reader.word))
        return id;
      id = record[at + NEXT] as number;
    }
    return NONE;
  }

  #add(term: string): number {
    const records = this.#records;
    const id = this.dictionary.intern(term);
    lookup.load(term);
    records.reserve(id);
    records.set(id, HASH, this.#hash(lookup));
    records.set(id, LENGTH, term.length);
    records.chunk(id).set(lookup.head, records.offset(id) + HEAD);
    records.set(id, STEM, NONE);
    this.#link(id);
    while (this.#mask + this.#split < 2 * this.dictionary.size) this.#divideBucket();
    return id;
  }

  #link(id: number): void {
    const bucket = this.#bucketOf(this.#records.get(id, HASH));
    this.#records.set(id, NEXT, this.#buckets.get(bucket));
    this.#buckets.set(bucket, id);
  }

  #divideBucket(): void {
    let id = this.#buckets.get(this.#split);
    this.#buckets.set(this.#split++, NONE);
    if (this.#split > this.#mask) {
      this.#mask = 2 * this.#mask + 1;
      this.#split = 0;
    }
    while (id !== NONE) {
      const next = this.#records.get(id, NEXT);
      this.#link(id);
      id = next;
    }
  }
}

function mixed(hash: number, value: number): number {
  const product = Math.imul(hash ^ value, 0x9e3779b1);
  const again = Math.imul(product ^ (product >>> 15), 0x85ebca6b);
  return again ^ (again >>> 13);
}
