import type { Meter } from '../tables/column.ts';
import { Records } from '../tables/records.ts';

/** A signature has 256 bits, of which a text of 60 words sets a fifth. */
const HASH_BITS = 8;
const WIDTH: number = (1 << HASH_BITS) / 32;

/**
 * A Bloom filter for each document, of the pairs of words that stand in a row. It spares a phrase the records
 * of most short documents. It depends on the ids of words, so no charge may depend on it.
 */
export class PairSignatures {
  readonly #bits: Records;

  constructor(meter: Meter) {
    this.#bits = new Records(meter, WIDTH);
  }

  clear(document: number): void {
    this.#bits.reserve(document);
    for (let place = 0; place < WIDTH; place++) this.#bits.set(document, place, 0);
  }

  add(document: number, first: number, second: number): void {
    const bit = bitOf(first, second);
    this.#bits.set(document, bit >> 5, this.#bits.get(document, bit >> 5) | (1 << (bit & 31)));
  }

  /** Keeps the documents that may have the pair, in place. */
  keepPossible(documents: Int32Array, first: number, second: number): Int32Array {
    const bit = bitOf(first, second);
    let kept = 0;
    for (let i = 0; i < documents.length; i++) {
      const document = documents[i] as number;
      documents[kept] = document;
      kept += (this.#bits.get(document, bit >> 5) >>> (bit & 31)) & 1;
    }
    return documents.subarray(0, kept);
  }
}

function bitOf(first: number, second: number): number {
  return Math.imul(Math.imul(first, 0x85ebca6b) ^ second, 0x9e3779b1) >>> (32 - HASH_BITS);
}
