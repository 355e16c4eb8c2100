/** The replies of FT.AGGREGATE and FT.CURSOR READ. */

import { MapReply, ProtocolReply, type Reply, SimpleString } from '../../resp/reply.ts';
import { namedValues } from '../results.ts';
import type { Properties } from './properties.ts';
import type { Row, Run } from './row.ts';
import { isList, JsonMatches, numberText, textOf, type Value } from './values.ts';

/** The memory of a row in both forms of the reply, and of each of its properties besides the value. */
const ROW_BYTES = 600;
const PAIR_BYTES = 80;
const ROW_STEPS = 3000;

function valueReply(value: Value): Reply {
  if (typeof value === 'number') return numberText(value);
  if (value instanceof JsonMatches) return value.text;
  return isList(value) ? value.map(valueReply) : value;
}

/** Returns the names and values of each row. A row lacks the properties that it has no value for. */
export function rowReplies(
  rows: Iterable<Row>,
  { slots, wholeSlot }: Properties,
  run: Run,
): MapReply[] {
  const { meter } = run;
  return Array.from(rows, (row) => {
    meter.budget.answer(1, ROW_BYTES);
    meter.spendSteps(ROW_STEPS);
    meter.budget.look(slots.size);
    const pairs: [string, Reply][] = [];
    const add = (name: string, value: Value): void => {
      meter.budget.put(1, PAIR_BYTES + name.length);
      pairs.push([name, valueReply(meter.keep(value))]);
    };
    for (const [name, slot] of slots) {
      const value = run.cell(row, slot);
      if (value !== undefined) add(name, value);
    }
    const whole = wholeSlot === null ? undefined : run.cell(row, wholeSlot);
    for (let at = 0; isList(whole) && at < whole.length; at += 2) {
      const name = textOf(whole[at] ?? null);
      if (!slots.has(name)) add(meter.keep(name), whole[at + 1] ?? null);
    }
    return new MapReply(pairs);
  });
}

/** A row is a map, or its names and values in one list. */
export function aggregateReply(total: number, rows: readonly Reply[]): Reply {
  const results = rows.map((row) => namedValues({ extra_attributes: row, values: [] }));
  const format = new SimpleString('STRING');
  return new ProtocolReply(
    [total, ...rows],
    namedValues({ attributes: [], format, results, total_results: total, warning: [] }),
  );
}
