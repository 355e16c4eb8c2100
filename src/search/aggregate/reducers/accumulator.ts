import { refuse } from '../../errors.ts';
import type { Row, Run } from '../row.ts';
import { type Cell, isList, type Value } from '../values.ts';

/** What one reducer has gathered from the rows that agree in the properties of GROUPBY. */
export interface Accumulator {
  /** `value` is the reducer's property in this row. */
  add(value: Cell, row: Row, run: Run): void;
  /** Returns its state, for the node that merges the answers of several Raft groups. */
  save(): readonly Value[];
  absorb(state: readonly Value[], run: Run): void;
  result(run: Run): Value;
}

/** A saved state comes from another node, so these functions check each part of it. */
export function malformed(): never {
  return refuse("ERR a group's answer does not fit the aggregation");
}

export function savedNumber(value: Cell): number {
  return typeof value === 'number' ? value : malformed();
}

export function savedString(value: Cell): string {
  return typeof value === 'string' ? value : malformed();
}

export function savedList(value: Cell): readonly Value[] {
  return isList(value) ? value : malformed();
}
