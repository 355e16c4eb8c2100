import { putVarint, varintBytes } from '../tables/byte-lists.ts';
import { Scratch } from '../tables/scratch.ts';

const MAX_FREQUENCY = 0x7fff_ffff;

const placeScratch: Scratch = new Scratch();
const termScratch: Scratch = new Scratch();
const frequencyScratch: Scratch = new Scratch();
const fieldScratch: Scratch = new Scratch();
const lastScratch: Scratch = new Scratch();
const sizeScratch: Scratch = new Scratch();
const endScratch: Scratch = new Scratch();
const byteScratch: Scratch = new Scratch();
const NO_BYTES: Buffer = Buffer.alloc(0);

/**
 * The distinct terms of one document, each with its frequency, the bits of its fields, and its positions.
 * Those take a second pass over the document, after the first has measured them.
 */
export class Tally {
  readonly terms: Int32Array;
  readonly frequencies: Int32Array;
  readonly fields: Int32Array;
  /** The positions of a term are so many bytes, which end there. Each is a varint of its distance. */
  readonly positionSizes: Int32Array;
  readonly positionEnds: Int32Array;
  positions: Buffer = NO_BYTES;
  count = 0;
  /** The sum of the frequencies of the words, without their stems. */
  length = 0;
  /** A hash table of places in the arrays above, plus 1. */
  readonly #places: Int32Array;
  readonly #mask: number;
  readonly #lastPositions: Int32Array;

  /** It takes over the memory of the previous tally, for at most so many terms. */
  constructor(most: number) {
    this.#mask = -1 >>> Math.clz32(most + (most >> 1) + 1);
    this.#places = placeScratch.take(this.#mask + 1).fill(0, 0, this.#mask + 1);
    this.terms = termScratch.take(most);
    this.frequencies = frequencyScratch.take(most);
    this.fields = fieldScratch.take(most);
    this.positionSizes = sizeScratch.take(most);
    this.positionEnds = endScratch.take(most);
    this.#lastPositions = lastScratch.take(most);
  }

  add(term: number, position: number, frequency: number, fields: number): void {
    const slot = this.#slotOf(term);
    const place = (this.#places[slot] as number) - 1;
    if (place === -1) {
      this.terms[this.count] = term;
      this.frequencies[this.count] = frequency;
      this.fields[this.count] = fields;
      this.positionSizes[this.count] = varintBytes(position);
      this.#lastPositions[this.count] = position;
      this.#places[slot] = ++this.count;
      return;
    }
    this.frequencies[place] = Math.min(
      (this.frequencies[place] as number) + frequency,
      MAX_FREQUENCY,
    );
    this.fields[place] = (this.fields[place] as number) | fields;
    this.positionSizes[place] =
      (this.positionSizes[place] as number) + varintBytes(this.#stepTo(place, position));
  }

  /** Begins the second pass, which calls {@link addPosition} as the first called {@link add}. */
  beginPositions(): void {
    let size = 0;
    for (let place = 0; place < this.count; place++) {
      this.positionEnds[place] = size;
      this.#lastPositions[place] = 0;
      size += this.positionSizes[place] as number;
    }
    this.positions = Buffer.from(
      byteScratch.take(Math.ceil(size / Int32Array.BYTES_PER_ELEMENT)).buffer,
    );
  }

  addPosition(term: number, position: number): void {
    const place = (this.#places[this.#slotOf(term)] as number) - 1;
    const end = this.positionEnds[place] as number;
    this.positionEnds[place] = putVarint(this.positions, end, this.#stepTo(place, position));
  }

  #stepTo(place: number, position: number): number {
    const step = position - (this.#lastPositions[place] as number);
    this.#lastPositions[place] = position;
    return step;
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
