import type { Meter } from './column.ts';

const CHUNK_BITS = 12;
const CHUNK_RECORDS: number = 1 << CHUNK_BITS;
const CHUNK_MASK: number = CHUNK_RECORDS - 1;
const FIRST_RECORDS = 4;

/** A few integers for each id, side by side, so that one access to memory brings them all. */
export class Records {
  readonly #meter: Meter;
  readonly #width: number;
  readonly #chunks: Int32Array[] = [];
  #length = 0;

  constructor(meter: Meter, width: number) {
    this.#meter = meter;
    this.#width = width;
  }

  /** Makes room for the ids up to this one. Arrays that {@link chunk} has returned may be stale after it. */
  reserve(id: number): void {
    while (id >= this.#length) {
      const added = Math.min(this.#length || FIRST_RECORDS, CHUNK_RECORDS);
      const chunk = new Int32Array(Math.min(this.#length + added, CHUNK_RECORDS) * this.#width);
      if (this.#length < CHUNK_RECORDS) chunk.set(this.#chunks.pop() ?? []);
      this.#chunks.push(chunk);
      this.#length += added;
      this.#meter.bytes += added * this.#width * chunk.BYTES_PER_ELEMENT;
    }
  }

  has(id: number): boolean {
    return id < this.#length;
  }

  /** The array in which the record begins at {@link offset}. */
  chunk(id: number): Int32Array {
    return this.#chunks[id >>> CHUNK_BITS] as Int32Array;
  }

  offset(id: number): number {
    return (id & CHUNK_MASK) * this.#width;
  }

  get(id: number, place: number): number {
    return this.chunk(id)[this.offset(id) + place] as number;
  }

  set(id: number, place: number, value: number): void {
    this.chunk(id)[this.offset(id) + place] = value;
  }

  /** Returns the sum. */
  add(id: number, place: number, more: number): number {
    const chunk = this.chunk(id);
    const at = this.offset(id) + place;
    const sum = (chunk[at] as number) + more;
    chunk[at] = sum;
    return sum;
  }
}
