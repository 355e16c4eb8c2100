import { Scratch } from '../tables/scratch.ts';

const MAX_FREQUENCY = 0x7fff_ffff;

const placeScratch: Scratch = new Scratch();
const termScratch: Scratch = new Scratch();
const frequencyScratch: Scratch = new Scratch();
const fieldScratch: Scratch = new Scratch();

/** The distinct terms of one document, each with its frequency and the bits of its fields. */
export class Tally {
  readonly terms: Int32Array;
  readonly frequencies: Int32Array;
  readonly fields: Int32Array;
  count = 0;
  /** The sum of the frequencies of the words, without their stems. */
  length = 0;
  /** A hash table of places in the arrays above, plus 1. */
  readonly #places: Int32Array;
  readonly #mask: number;

  /** It takes over the memory of the previous tally, for at most so many terms. */
  constructor(most: number) {
    this.#mask = -1 >>> Math.clz32(most + (most >> 1) + 1);
    this.#places = placeScratch.take(this.#mask + 1).fill(0, 0, this.#mask + 1);
    this.terms = termScratch.take(most);
    this.frequencies = frequencyScratch.take(most);
    this.fields = fieldScratch.take(most);
  }

  add(term: number, frequency: number, fields: number): void {
    const slot = this.#slotOf(term);
    const place = (this.#places[slot] as number) - 1;
    if (place === -1) {
      this.terms[this.count] = term;
      this.frequencies[this.count] = frequency;
      this.fields[this.count] = fields;
      this.#places[slot] = ++this.count;
      return;
    }
    this.frequencies[place] = Math.min(
      (this.frequencies[place] as number) + frequency,
      MAX_FREQUENCY,
    );
    this.fields[place] = (this.fields[place] as number) | fields;
  }

  #slotOf(term: number): number {
    let slot = (Math.imul(term, 0x9e3779b1) >>> Math.clz32(this.#mask)) & this.#mask;
    for (
      let place = this.#places[slot] as number;
      place !== 0;
      place = this.#places[slot] as number
    ) {
      if (this.terms[place - 1] === term) break;
      slot = (slot + 1) & this.#mask;
    }
    return slot;
  }
}
