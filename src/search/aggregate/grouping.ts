import { type Accumulator, savedList } from './reducers/accumulator.ts';
import type { Reducer } from './reducers/reducers.ts';
import type { Row, Run } from './row.ts';
import { ROW_BYTES, sortValues } from './sorting.ts';
import { type Cell, identity, isList, type Scalar, type Value } from './values.ts';

export const REDUCE_STEPS = 200;
/** A bucket lives long, so the garbage collector moves it. */
const STEPS_PER_BYTE = 3;

/** The rows that it makes have the properties in the first slots, and then the results of the reducers. */
export interface GroupStep {
  readonly kind: 'group';
  readonly slots: readonly number[];
  readonly reducers: readonly Reducer[];
}

/** The rows that agree in the properties of GROUPBY. The word "group" is taken by Raft groups. */
interface Bucket {
  readonly values: readonly Value[];
  readonly accumulators: readonly Accumulator[];
}

/** One run of GROUPBY. */
export class Grouping {
  readonly #step: GroupStep;
  readonly #run: Run;
  readonly #buckets: Map<Scalar, Bucket> = new Map();

  constructor(step: GroupStep, run: Run) {
    this.#step = step;
    this.#run = run;
  }

  /** A row with lists counts once for each combination of their elements. */
  add(row: Row): void {
    const values = this.#step.slots.map((slot) => this.#run.cell(row, slot) ?? null);
    if (!values.some(isList)) {
      this.#reduce(values, row);
      return;
    }
    const choices = values.map((value) => (isList(value) ? value : [value]));
    const count = choices.reduce((product, { length }) => product * Math.max(1, length), 1);
    this.#run.meter.budget.find(count);
    for (let combination = 0; combination < count; combination++) {
      let rest = combination;
      const chosen = choices.map((elements) => {
        const radix = Math.max(1, elements.length);
        const element = elements[rest % radix] ?? null;
        rest = Math.floor(rest / radix);
        return element;
      });
      this.#reduce(chosen, row);
    }
  }

  /** Returns the values of each bucket, followed by the states of its accumulators. */
  save(): Value[][] {
    return Array.from(this.#buckets.values(), ({ values, accumulators }) => [
      ...values,
      ...accumulators.map((accumulator) => accumulator.save()),
    ]);
  }

  /** Adds a bucket that another Raft group has saved. */
  absorb(saved: readonly Cell[]): void {
    const { slots } = this.#step;
    const { accumulators } = this.#bucket(slots.map((_, at) => saved[at] ?? null));
    for (const [at, accumulator] of accumulators.entries())
      accumulator.absorb(savedList(saved[slots.length + at]), this.#run);
  }

  /** Returns a row for each bucket, in the order of their values. */
  rows(): Row[] {
    const run = this.#run;
    const sorted = sortValues([...this.#buckets.values()], ({ values }) => values, run.meter);
    return sorted.map(({ values, accumulators }, version) => ({
      version,
      key: '',
      place: -1,
      cells: [...values, ...accumulators.map((accumulator) => accumulator.result(run))],
    }));
  }

  #reduce(values: readonly Value[], row: Row): void {
    const run = this.#run;
    const { accumulators } = this.#bucket(values);
    run.meter.spendSteps(REDUCE_STEPS * accumulators.length);
    this.#step.reducers.forEach(({ slot }, at) => {
      const value = slot === null ? undefined : run.cell(row, slot);
      if (typeof value !== 'number' && value !== undefined) run.meter.weigh(value);
      accumulators[at]?.add(value, row, run);
    });
  }

  #bucket(found: readonly Value[]): Bucket {
    const { meter } = this.#run;
    const known = this.#buckets.get(meter.identify(keyOf(found), identity));
    if (known !== undefined) return known;
    const { reducers } = this.#step;
    const bytes = reducers.reduce((sum, reducer) => sum + reducer.bytes, 2 * ROW_BYTES);
    meter.budget.put(1, bytes + meter.weigh(found));
    meter.spendSteps(STEPS_PER_BYTE * bytes);
    const values = meter.keep(found);
    const bucket = { values, accumulators: reducers.map((reducer) => reducer.create()) };
    this.#buckets.set(identity(keyOf(values)), bucket);
    return bucket;
  }
}

function keyOf(values: readonly Value[]): Value {
  return values.length <= 1 ? (values[0] ?? null) : values;
}
