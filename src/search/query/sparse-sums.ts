import { temporary } from '../tables/workspace.ts';

/** Adds a score to a sum. `takesBest` keeps the higher of both instead. */
export function combined(sum: number, score: number, takesBest: boolean): number {
  return takesBest ? Math.max(sum, score) : sum + score;
}

/**
 * The scores of one word of a query, by the place of each document among the matches. A word that few of
 * them have takes time only for those. No score may be negative.
 */
export class SparseSums {
  readonly #sums: Float64Array;
  /** The places whose sum is not 0. */
  readonly #used: Int32Array;
  readonly #takesBest: boolean;
  #count = 0;

  constructor(places: number, takesBest: boolean) {
    this.#sums = temporary(Float64Array, places);
    this.#used = temporary(Int32Array, places);
    this.#takesBest = takesBest;
  }

  add(place: number, score: number): void {
    const sum = this.#sums[place] as number;
    if (sum === 0 && score !== 0) this.#used[this.#count++] = place;
    this.#sums[place] = combined(sum, score, this.#takesBest);
  }

  /** Adds the weighted sums to `scores`, and starts over. */
  moveTo(scores: Float64Array, weight: number, takesBest: boolean): void {
    const sums = this.#sums;
    const used = this.#used;
    for (let i = 0; i < this.#count; i++) {
      const place = used[i] as number;
      scores[place] = combined(
        scores[place] as number,
        (sums[place] as number) * weight,
        takesBest,
      );
      sums[place] = 0;
    }
    this.#count = 0;
  }
}
