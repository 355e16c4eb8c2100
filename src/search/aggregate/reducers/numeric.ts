/** The reducers that compute a number. They skip values that are not numbers. */

import { product } from '../../../geo/double-double.ts';
import type { Row, Run } from '../row.ts';
import { type Cell, isList, numberOf, plain, type Value } from '../values.ts';
import { type Accumulator, savedList, savedNumber } from './accumulator.ts';
import { ExactSum } from './exact-sum.ts';

const PART_STEPS = 10;
/** A growing array is copied, and so are the numbers when they are sorted. */
const NUMBER_BYTES = 24;

/** STDDEV and QUANTILE also take the elements of a list. */
function forEachNumber(value: Cell, visit: (number: number) => void): void {
  for (const element of isList(value) ? value : [plain(value)]) {
    const number = numberOf(element);
    if (number !== undefined) visit(number);
  }
}

function addTo(sum: ExactSum, term: number, { meter }: Run): void {
  meter.spendSteps(PART_STEPS * sum.size);
  sum.add(term);
}

function addProduct(sum: ExactSum, a: number, b: number, run: Run): void {
  const { hi, lo } = product({ hi: a, lo: 0 }, { hi: b, lo: 0 });
  addTo(sum, hi, run);
  addTo(sum, lo, run);
}

export class Count implements Accumulator {
  #count = 0;

  add(): void {
    this.#count++;
  }

  save(): Value[] {
    return [this.#count];
  }

  absorb([count]: readonly Value[]): void {
    this.#count += savedNumber(count);
  }

  result(): number {
    return this.#count;
  }
}

/** SUM or AVG. Without any number, both are NaN. */
export class Total implements Accumulator {
  readonly #isAverage: boolean;
  readonly #sum: ExactSum = new ExactSum();
  #count = 0;

  constructor(isAverage: boolean) {
    this.#isAverage = isAverage;
  }

  add(value: Cell, _: Row, run: Run): void {
    const number = numberOf(value);
    if (number === undefined) return;
    this.#count++;
    addTo(this.#sum, number, run);
  }

  save(): Value[] {
    return [this.#count, this.#sum.save()];
  }

  absorb([count, sum]: readonly Value[]): void {
    this.#count += savedNumber(count);
    this.#sum.absorb(savedList(sum).map(savedNumber));
  }

  result(): number {
    if (this.#count === 0) return Number.NaN;
    return this.#isAverage ? this.#sum.value / this.#count : this.#sum.value;
  }
}

/** MAX if the sign is 1, and MIN if it is -1. Both skip NaN. */
export class Extreme implements Accumulator {
  readonly #sign: number;
  #best: number = Number.NEGATIVE_INFINITY;

  constructor(sign: 1 | -1) {
    this.#sign = sign;
  }

  add(value: Cell): void {
    const number = this.#sign * (numberOf(value) ?? Number.NaN);
    if (!Number.isNaN(number)) this.#best = Math.max(this.#best, number);
  }

  save(): Value[] {
    return [this.result()];
  }

  absorb([best]: readonly Value[]): void {
    this.add(savedNumber(best));
  }

  result(): number {
    return this.#sign * this.#best;
  }
}

/** The standard deviation of a sample. Exact sums lose nothing when their difference is taken. */
export class Deviation implements Accumulator {
  readonly #sum: ExactSum = new ExactSum();
  readonly #squares: ExactSum = new ExactSum();
  #count = 0;

  add(value: Cell, _: Row, run: Run): void {
    forEachNumber(value, (number) => {
      this.#count++;
      addTo(this.#sum, number, run);
      addProduct(this.#squares, number, number, run);
    });
  }

  save(): Value[] {
    return [this.#count, this.#sum.save(), this.#squares.save()];
  }

  absorb([count, sum, squares]: readonly Value[]): void {
    this.#count += savedNumber(count);
    this.#sum.absorb(savedList(sum).map(savedNumber));
    this.#squares.absorb(savedList(squares).map(savedNumber));
  }

  result(run: Run): number {
    const count = this.#count;
    if (count < 2) return 0;
    const spread = new ExactSum();
    for (const digit of this.#squares.digits()) addProduct(spread, digit, count, run);
    const digits = this.#sum.digits();
    for (const a of digits) for (const b of digits) addProduct(spread, -a, b, run);
    return Math.sqrt(Math.max(0, spread.value) / (count * (count - 1)));
  }
}

/** The least number that is at least as large as this share of all. */
export class Quantile implements Accumulator {
  readonly #share: number;
  readonly #numbers: number[] = [];

  constructor(share: number) {
    this.#share = share;
  }

  add(value: Cell, _: Row | null, { meter }: Run): void {
    forEachNumber(value, (number) => {
      meter.budget.spendBytes(NUMBER_BYTES);
      this.#numbers.push(number);
    });
  }

  save(): Value[] {
    return this.#numbers;
  }

  absorb(numbers: readonly Value[], run: Run): void {
    this.add(numbers, null, run);
  }

  result({ meter }: Run): number {
    meter.budget.sort(this.#numbers.length);
    const sorted = Float64Array.from(this.#numbers).sort();
    return sorted[Math.max(0, Math.ceil(this.#share * sorted.length) - 1)] ?? Number.NaN;
  }
}
