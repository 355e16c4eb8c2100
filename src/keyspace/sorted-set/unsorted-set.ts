import { ByteReader, Malformed } from '../snapshot/byte-reader.ts';
import type { TableLayout } from '../snapshot/table-parts.ts';

/**
 * The pages of a large sorted set in a snapshot, kept as bytes. An export needs no order, and sorting them
 * would be one long step.
 */
export class UnsortedSet {
  readonly size: number;
  readonly #perPage: number;
  readonly #pages: Buffer[] = [];

  constructor({ count, bits }: TableLayout) {
    this.size = count;
    this.#perPage = 2 ** bits;
  }

  /** Like `ValueLoader.part`. */
  part(part: number, from: ByteReader): void {
    if (part * this.#perPage >= this.size) return;
    if (part !== this.#pages.length) this.#missing();
    this.#pages.push(from.raw(from.remaining));
  }

  finish(): this {
    if (this.#pages.length * this.#perPage < this.size) this.#missing();
    return this;
  }

  /** Visits the elements of one page at each step. Throws `Malformed`. */
  *pages(visit: (member: string, score: number) => void): Generator<void, void> {
    let left = this.size;
    for (const page of this.#pages) {
      const from = new ByteReader(page);
      for (let i = 0; i < this.#perPage && left > 0; i++, left--) visit(from.text(), from.double());
      from.end();
      yield;
    }
  }

  #missing(): never {
    throw new Malformed(`a sorted set lacks its page ${this.#pages.length}`);
  }
}
