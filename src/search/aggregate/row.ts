import type { Prng } from '../../base/prng.ts';
import type { Recorder } from '../profile/recorder.ts';
import type { RowMeter } from './row-meter.ts';
import type { Cell } from './values.ts';

/** Where a row stands among those that no SORTBY tells apart: documents are in the order of writing. */
export interface Position {
  /** The version of the document, or the number of a row that GROUPBY has made. */
  readonly version: number;
  /** The key of the document. It is empty after GROUPBY. */
  readonly key: string;
}

export interface Row extends Position {
  /** The place of its document among those of the run, or -1 if all properties are in `cells`. */
  readonly place: number;
  /** The plan gives each property a slot here. */
  cells: Cell[];
}

/** What the steps of one aggregation share while it runs. */
export interface Run {
  readonly meter: RowMeter;
  readonly random: Prng;
  readonly recorder?: Recorder | undefined;
  /** Returns a property of a row, which it may first have to read from the document. */
  cell(row: Row, slot: number): Cell;
}

export function byPosition(a: Position, b: Position): number {
  return a.version - b.version || (a.key < b.key ? -1 : Number(a.key > b.key));
}
