/** SORTBY, and the order of what GROUPBY and TOLIST return. */

import { byPosition, type Row, type Run } from './row.ts';
import { detached, type RowMeter } from './row-meter.ts';
import { identityText, isList, order, type Value } from './values.ts';

/** The memory of a row besides its values. */
export const ROW_BYTES = 200;
/** Rows that are gathered beyond twice the wanted ones before the losers are dropped. */
const SPARE_ROWS = 64;
/** Each comparison follows several references. */
const COMPARE_STEPS = 200;

export interface SortKey {
  readonly slot: number;
  /** 1 for ascending order, and -1 for descending. */
  readonly direction: number;
}

/** Charges for sorting items that take `bytes` together. */
function chargeSort(count: number, bytes: number, { budget }: RowMeter): void {
  budget.spendSteps((count * COMPARE_STEPS + bytes / 4) * (32 - Math.clz32(count)));
}

/** Sorts items by their values. No two items may have values of the same identity. */
export function sortValues<T>(
  items: T[],
  valuesOf: (item: T) => readonly Value[],
  meter: RowMeter,
): T[] {
  const entries = items.map((item) => {
    const values = valuesOf(item);
    // Lists that begin alike are told apart by the rest.
    return { item, values, rest: values.some(isList) ? meter.identify(values, identityText) : '' };
  });
  const bytes = entries.reduce((sum, { values }) => sum + meter.weigh(values), 0);
  chargeSort(items.length, bytes, meter);
  entries.sort((a, b) => {
    for (let at = 0; at < a.values.length; at++) {
      const sign = order(a.values[at] ?? null, b.values[at] ?? null);
      if (sign !== 0) return sign;
    }
    return order(a.rest, b.rest);
  });
  return entries.map(({ item }) => item);
}

/** A missing value comes last in both directions. The direction of the last key also applies to ties. */
function comparison(keys: readonly SortKey[]): (a: Row, b: Row) => number {
  const last = keys.at(-1)?.direction ?? 1;
  return (a, b) => {
    for (const { slot, direction } of keys) {
      const [x, y] = [a.cells[slot], b.cells[slot]];
      const sign =
        x === undefined || y === undefined
          ? Number(x === undefined) - Number(y === undefined)
          : direction * order(x, y);
      if (sign !== 0) return sign;
    }
    return last * byPosition(a, b);
  };
}

/** Returns the first rows in the order of the keys. It holds about twice as many at a time. */
export function topRows(
  rows: Iterable<Row>,
  keys: readonly SortKey[],
  count: number,
  run: Run,
): Row[] {
  const { meter } = run;
  const compare = comparison(keys);
  const held: { readonly row: Row; readonly bytes: number }[] = [];
  let bytes = 0;
  let charged = 0;
  let last: Row | undefined;
  const prune = (): void => {
    chargeSort(held.length, bytes, meter);
    held.sort((a, b) => compare(a.row, b.row));
    for (const loser of held.splice(count)) bytes -= loser.bytes;
    last = held[count - 1]?.row;
  };
  for (const row of rows) {
    for (const { slot } of keys) meter.weigh(run.cell(row, slot));
    if (last !== undefined && compare(row, last) > 0) continue;
    const size = row.cells.reduce<number>(
      (sum, cell) => sum + meter.weigh(cell),
      ROW_BYTES + row.key.length,
    );
    bytes += size;
    meter.budget.spendBytes(Math.max(0, bytes - charged));
    charged = Math.max(charged, bytes);
    row.cells = row.cells.map((cell) => detached(cell));
    if (held.push({ row, bytes: size }) > 2 * count + SPARE_ROWS) prune();
  }
  prune();
  return held.map(({ row }) => row);
}
