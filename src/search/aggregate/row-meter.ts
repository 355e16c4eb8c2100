import type { Budget } from '../../budget/budget.ts';
import { flat } from '../../keyspace/flat.ts';
import type { Meter } from '../../keyspace/json/meter.ts';
import { type Cell, isList, JsonMatches, type Value } from './values.ts';

/** The memory of a value besides its chars, with its place in a row, a list or a map. */
const VALUE_BYTES = 48;
const VALUE_STEPS = 100;
const CHAR_STEPS = 3;
/** V8 makes a substring of this length refer to its parent, which then stays alive. */
const SLICED_CHARS = 13;

/**
 * Charges an aggregation to its command's budget. Most rows are garbage before the next one is read, so
 * only the largest of them counts as memory, besides what the steps keep.
 */
export class RowMeter implements Meter {
  readonly budget: Budget;
  #bytes = 0;
  #peak = 0;

  constructor(budget: Budget) {
    this.budget = budget;
  }

  nextRow(): void {
    this.#bytes = 0;
  }

  spendSteps(count: number): void {
    this.budget.spendSteps(count);
  }

  /** Charges memory that the present row is about to take. */
  spendBytes(count: number): void {
    this.#bytes += count;
    if (this.#bytes <= this.#peak) return;
    this.budget.spendBytes(this.#bytes - this.#peak);
    this.#peak = this.#bytes;
  }

  /** Charges a pass over a value, and returns its size. */
  weigh(value: Cell): number {
    let chars = 0;
    if (typeof value === 'string') chars = value.length;
    else if (value instanceof JsonMatches) chars = 2 * value.text.length;
    this.budget.spendSteps(VALUE_STEPS + chars * CHAR_STEPS);
    let bytes = VALUE_BYTES + chars;
    if (isList(value)) for (const element of value) bytes += this.weigh(element);
    return bytes;
  }

  /** Charges for making a key of a value and looking it up, and returns the key. */
  identify<Key>(value: Value, keyOf: (value: Value) => Key): Key {
    const bytes = this.weigh(value);
    this.spendSteps(CHAR_STEPS * bytes);
    // The key is garbage at once, so it counts only while it is made.
    this.spendBytes(bytes);
    this.#bytes -= bytes;
    return keyOf(value);
  }

  /** Charges a value that outlives its row, and returns the copy to keep. */
  keep<T extends Cell>(value: T): T {
    this.budget.spendBytes(this.weigh(value));
    return detached(value);
  }
}

/** Returns an equal value that keeps no larger string alive. */
export function detached<T extends Cell>(value: T): T;
export function detached(value: Cell): Cell {
  if (typeof value === 'string') return value.length < SLICED_CHARS ? value : flat(value);
  if (value instanceof JsonMatches)
    return new JsonMatches(detached(value.first), detached(value.text));
  return isList(value) ? value.map((element: Value) => detached(element)) : value;
}
