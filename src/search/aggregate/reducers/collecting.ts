/** The reducers that keep values of their rows. */

import { byPosition, type Position, type Row, type Run } from '../row.ts';
import { detached } from '../row-meter.ts';
import { sortValues } from '../sorting.ts';
import { type Cell, identity, isList, order, plain, type Scalar, type Value } from '../values.ts';
import { type Accumulator, savedList, savedNumber, savedString } from './accumulator.ts';

/** TOLIST if `isListed`, and otherwise COUNT_DISTINCT. */
export class Distinct implements Accumulator {
  readonly #isListed: boolean;
  readonly #values: Map<Scalar, Value> = new Map();

  constructor(isListed: boolean) {
    this.#isListed = isListed;
  }

  add(value: Cell, _: Row, run: Run): void {
    if (value === undefined || (value === null && !this.#isListed)) return;
    this.absorb(this.#isListed && isList(value) ? value : [value], run);
  }

  save(): Value[] {
    return [...this.#values.values()];
  }

  absorb(values: readonly Value[], { meter }: Run): void {
    for (const value of values) {
      if (this.#values.has(meter.identify(value, identity))) continue;
      meter.budget.put(1);
      const kept = meter.keep(value);
      this.#values.set(identity(kept), kept);
    }
  }

  result({ meter }: Run): Value {
    return this.#isListed ? sortValues(this.save(), (value) => [value], meter) : this.#values.size;
  }
}

/** FIRST_VALUE's BY: a slot, and 1 for ascending or -1 for descending order. */
export interface FirstBy {
  readonly slot: number;
  readonly direction: number;
}

interface Candidate extends Position {
  readonly value: Value;
  readonly by: Value;
}

export class First implements Accumulator {
  readonly #by: FirstBy | null;
  #best: Candidate | null = null;
  /** The most that it has held. */
  #bytes = 0;

  constructor(by: FirstBy | null) {
    this.#by = by;
  }

  add(value: Cell, row: Row, run: Run): void {
    const by = this.#by === null ? null : (run.cell(row, this.#by.slot) ?? null);
    if (this.#best === null || this.#compare(by, this.#best.by, run) < 0)
      this.#take({ value: value ?? null, by, version: row.version, key: row.key }, run);
  }

  save(): Value[] {
    const best = this.#best;
    return best === null ? [] : [best.value, best.by, best.version, best.key];
  }

  /** The rows of each Raft group came in the order of their positions, so these decide among equals. */
  absorb([value = null, by = null, version, key]: readonly Value[], run: Run): void {
    const other = { value, by, version: savedNumber(version), key: savedString(key) };
    const best = this.#best;
    if (best === null || (this.#compare(by, best.by, run) || byPosition(other, best)) < 0)
      this.#take(other, run);
  }

  result(): Value {
    return this.#best?.value ?? null;
  }

  /** Null comes last in both directions. */
  #compare(a: Value, b: Value, { meter }: Run): number {
    meter.weigh(a);
    const nulls = Number(plain(a) === null) - Number(plain(b) === null);
    return nulls || order(a, b) * (this.#by?.direction ?? 1);
  }

  #take({ value, by, version, key }: Candidate, { meter }: Run): void {
    const bytes = meter.weigh([value, by, key]);
    meter.budget.spendBytes(Math.max(0, bytes - this.#bytes));
    this.#bytes = Math.max(bytes, this.#bytes);
    this.#best = { value: detached(value), by: detached(by), version, key };
  }
}

type Drawn = readonly [lot: number, value: Value];

/** Each value draws a lot, and the lowest lots win. So samples of several Raft groups merge without bias. */
export class Sample implements Accumulator {
  readonly #size: number;
  #drawn: Drawn[] = [];
  /** A lot from this one on has lost already. */
  #losing = 1;

  constructor(size: number) {
    this.#size = size;
  }

  add(value: Cell, _: Row, run: Run): void {
    if (value !== undefined) this.#enter(run.random.float(), value, run);
  }

  save(): Value[] {
    return this.#drawn;
  }

  absorb(state: readonly Value[], run: Run): void {
    for (const [lot, value = null] of state.map(savedList))
      this.#enter(savedNumber(lot), value, run);
  }

  result(run: Run): Value {
    this.#prune(run);
    return this.#drawn.map(([, value]) => value);
  }

  #enter(lot: number, value: Value, run: Run): void {
    if (lot >= this.#losing) return;
    run.meter.budget.put(1);
    this.#drawn.push([lot, run.meter.keep(value)]);
    if (this.#drawn.length > 2 * this.#size) this.#prune(run);
  }

  /** The winners stay in the order of their rows. */
  #prune({ meter }: Run): void {
    if (this.#drawn.length <= this.#size) return;
    meter.budget.sort(this.#drawn.length);
    const ranked = this.#drawn.toSorted(([a], [b]) => a - b);
    const winners = new Set(ranked.slice(0, this.#size));
    this.#losing = ranked[this.#size]?.[0] ?? 1;
    this.#drawn = this.#drawn.filter((one) => winners.has(one));
  }
}
