/**
 * Rows as they travel between groups: a flat list of strings, each of which begins with its type. JSON
 * itself has no infinity, and a flat list is validated without recursion.
 */

import { formatDouble, parseDouble } from '../../resp/numbers.ts';
import { refuse } from '../errors.ts';
import { malformed, savedNumber, savedString } from './reducers/accumulator.ts';
import type { Row, Run } from './row.ts';
import type { RowMeter } from './row-meter.ts';
import { ROW_BYTES } from './sorting.ts';
import { MAX_STEPS } from './steps.ts';
import { type Cell, isList, JsonMatches, leading, type Value } from './values.ts';

/** Each GROUPBY can nest lists once more, and the state of a reducer adds a few levels. */
const MAX_DEPTH: number = MAX_STEPS + 8;
/** An answer is one string, in which a byte may take six. */
const MAX_ANSWER_BYTES: number = 80 * 1024 ** 2;
/** What a value takes in the answer besides its chars. */
const FRAME_BYTES = 6;

export type WireRow = readonly string[];

/** Writes the rows of one group's answer. */
export class WireWriter {
  readonly #meter: RowMeter;
  #bytes = 0;

  constructor(meter: RowMeter) {
    this.#meter = meter;
  }

  row(cells: readonly Cell[]): WireRow {
    const words: string[] = [];
    for (const cell of cells) this.#write(cell, words);
    return words;
  }

  #write(cell: Cell, words: string[]): void {
    const word = wordOf(cell);
    this.#bytes += FRAME_BYTES + word.length;
    if (this.#bytes > MAX_ANSWER_BYTES)
      refuse(`ERR the rows of one group exceed ${MAX_ANSWER_BYTES} bytes. Use LIMIT, or LOAD less`);
    // The text of the answer has the word once more.
    this.#meter.budget.answer(1, FRAME_BYTES + word.length);
    words.push(this.#meter.keep(word));
    if (cell instanceof JsonMatches)
      for (const part of [cell.first, cell.text]) this.#write(part, words);
    else if (isList(cell)) for (const element of cell) this.#write(element, words);
  }
}

function wordOf(cell: Cell): string {
  if (cell === undefined) return '';
  if (cell === null) return '_';
  if (typeof cell === 'string') return `$${cell}`;
  if (typeof cell === 'number') return `#${formatDouble(cell)}`;
  return isList(cell) ? `*${cell.length}` : 'j';
}

export function readRow(words: WireRow, { budget }: RowMeter): Cell[] {
  let at = 0;
  const present = (depth: number): Value => {
    const cell = next(depth);
    return cell === undefined ? malformed() : cell;
  };
  const next = (depth: number): Cell => {
    const word = words[at++];
    if (word === undefined || depth > MAX_DEPTH) return malformed();
    budget.answer(1);
    const rest = word.slice(1);
    if (word === '') return undefined;
    if (word === '_') return null;
    if (word[0] === '$') return rest;
    if (word[0] === '#') return rest === 'nan' ? Number.NaN : (parseDouble(rest) ?? malformed());
    if (word === 'j')
      return new JsonMatches(leading(present(depth + 1)), savedString(next(depth + 1)));
    if (!/^\*\d+$/.test(word) || Number(rest) > words.length - at) return malformed();
    return Array.from({ length: Number(rest) }, () => present(depth + 1));
  };
  const cells: Cell[] = [];
  while (at < words.length) cells.push(next(0));
  return cells;
}

/** Reads all that any step may need of the documents, because the merging node has none of them. */
export function sendRows(
  rows: Iterable<Row>,
  slots: number,
  run: Run,
  writer: WireWriter,
): WireRow[] {
  return Array.from(rows, (row) => {
    const cells = Array.from({ length: slots }, (_, slot) => run.cell(row, slot));
    return writer.row([row.version, row.key, ...cells]);
  });
}

export function receiveRows(sent: readonly WireRow[], meter: RowMeter): Row[] {
  meter.budget.put(sent.length, ROW_BYTES);
  return sent.map((words) => {
    const [version, key, ...cells] = readRow(words, meter);
    return { version: savedNumber(version), key: savedString(key), place: -1, cells };
  });
}
