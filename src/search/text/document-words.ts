import { NONE } from '../tables/column.ts';
import { Scratch } from '../tables/scratch.ts';
import { LANGUAGES, type Language } from './stemmers.ts';
import { type TextField, type TextIndex, VALUE_GAP, VALUE_MARK } from './text-index.ts';

const wordScratch: Scratch = new Scratch();
const stemScratch: Scratch = new Scratch();
const fieldScratch: Scratch = new Scratch();
const positionScratch: Scratch = new Scratch();

/** The words of one document in their order, without stop words. Valid until the next one is made. */
export class DocumentWords {
  readonly words: Int32Array;
  /** The number of each word's field. */
  readonly fields: Int32Array;
  readonly positions: Int32Array;
  readonly count: number;
  readonly #index: TextIndex;
  readonly #language: Language;
  #stems: Int32Array | null = null;

  constructor(index: TextIndex, document: number) {
    const { numbers, count } = index.record(document);
    const words = wordScratch.take(count);
    const fields = fieldScratch.take(count);
    const positions = positionScratch.take(count);
    let filled = 0;
    for (let i = 1, field = -1, position = 0; i < count; i++) {
      if (numbers[i] === VALUE_MARK) {
        if (numbers[++i] === field) position += VALUE_GAP;
        field = numbers[i] as number;
        continue;
      }
      words[filled] = numbers[i] as number;
      fields[filled] = field;
      positions[filled++] = ++position;
    }
    this.words = words;
    this.fields = fields;
    this.positions = positions;
    this.count = filled;
    this.#index = index;
    this.#language = LANGUAGES[numbers[0] as number] as Language;
  }

  /** The stem of each word, or {@link NONE}. */
  get stems(): Int32Array {
    if (this.#stems !== null) return this.#stems;
    const { fields, vocabulary } = this.#index;
    const stems = stemScratch.take(this.count);
    for (let start = 0, end = 0; start < this.count; start = end) {
      const field = this.fields[start] as number;
      while (end < this.count && this.fields[end] === field) end++;
      if ((fields[field] as TextField).stemWeight === 0) stems.fill(NONE, start, end);
      else vocabulary.putStems(this.words, start, end, this.#language, stems);
    }
    this.#stems = stems;
    return stems;
  }
}
