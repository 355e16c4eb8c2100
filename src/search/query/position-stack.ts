import type { Budget } from '../../budget/budget.ts';
import { temporary } from '../tables/workspace.ts';

const FIRST_LENGTH = 256;

/**
 * Lists of positions in one document, each ascending, for the parts of a query. They share an array, since
 * one for each part and document would cost more than the work on it.
 */
export class PositionStack {
  /** List `i` is these numbers from `starts[i]` up to `ends[i]`. */
  numbers: Int32Array = temporary(Int32Array, FIRST_LENGTH);
  readonly starts: number[] = [];
  readonly ends: number[] = [];
  /** The number of lists. Lowering it drops the last ones. */
  count = 0;

  /** Makes room for a list of at most so many positions, and returns where it starts. */
  reserve(most: number): number {
    const start = this.count === 0 ? 0 : (this.ends[this.count - 1] as number);
    if (start + most > this.numbers.length) {
      const full = this.numbers;
      this.numbers = temporary(Int32Array, 2 * (start + most));
      this.numbers.set(full);
    }
    return start;
  }

  /** Adds the list that was written into the reserved room. */
  push(start: number, end: number): void {
    this.starts[this.count] = start;
    this.ends[this.count++] = end;
  }

  lengthOf(list: number): number {
    return (this.ends[list] as number) - (this.starts[list] as number);
  }

  /** Replaces the lists from this one on by their union, or by nothing if that is empty. */
  mergeFrom(first: number, budget: Budget): void {
    if (this.count - first > 1) this.#mergeAll(first, this.count, budget);
    this.count = this.count > first && this.lengthOf(first) > 0 ? first + 1 : first;
  }

  #mergeAll(first: number, end: number, budget: Budget): void {
    const middle = (first + end) >> 1;
    if (middle - first > 1) this.#mergeAll(first, middle, budget);
    if (end - middle > 1) this.#mergeAll(middle, end, budget);
    budget.look(this.lengthOf(first) + this.lengthOf(middle));
    this.#merge(first, middle);
  }

  /** The union takes the room of both. It never overtakes the later list, so only the first is copied. */
  #merge(into: number, later: number): void {
    let i = this.reserve(this.lengthOf(into));
    const { numbers, starts, ends } = this;
    const firstEnd = this.#copy(into, i);
    const secondEnd = ends[later] as number;
    let at = starts[into] as number;
    let j = starts[later] as number;
    // It has no branch on the order of the two, which the processor could not predict.
    while (i < firstEnd && j < secondEnd) {
      const a = numbers[i] as number;
      const difference = (numbers[j] as number) - a;
      numbers[at++] = a + (difference & (difference >> 31));
      i += 1 + (difference >> 31);
      j += 1 + ((0 - difference) >> 31);
    }
    while (i < firstEnd) numbers[at++] = numbers[i++] as number;
    while (j < secondEnd) numbers[at++] = numbers[j++] as number;
    ends[into] = at;
  }

  /** Returns where the copy ends. */
  #copy(list: number, start: number): number {
    const { numbers } = this;
    let at = start;
    for (let i = this.starts[list] as number, end = this.ends[list] as number; i < end; i++)
      numbers[at++] = numbers[i] as number;
    return at;
  }
}
