import { unreachable } from '../../base/assert.ts';
import { recorded } from '../profile/recorder.ts';
import { Grouping } from './grouping.ts';
import type { ArrangeStep, Plan, Step } from './plan.ts';
import { byPosition, type Row, type Run } from './row.ts';
import { topRows } from './sorting.ts';
import { isTrue } from './values.ts';
import { readRow, receiveRows, sendRows, type WireRow, WireWriter } from './wire.ts';

const ROW_STEPS = 60;

/** What one group has computed. */
export interface PipelinePart {
  readonly matches: number;
  readonly dropped: number;
  /** Rows of documents, or the saved buckets of GROUPBY. */
  readonly rows: readonly WireRow[];
}

/**
 * One run of a plan. APPLY, FILTER and LIMIT pass rows on as they are asked for; SORTBY and GROUPBY take
 * all of theirs first.
 *
 * Across groups, each group runs the steps up to the first that needs the rows of all, and its share of that
 * one: it sends its first rows, or the states of its reducers. The merging node goes on from there.
 */
export class Pipeline {
  readonly #plan: Plan;
  readonly #run: Run;
  readonly #countsFiltered: boolean;
  /** The matches, or the rows that the last GROUPBY has made; and how many of them FILTER has dropped. */
  #made = 0;
  #dropped = 0;

  /** `countsFiltered`: the total leaves out what FILTER drops, so LIMIT must not spare it any row. */
  constructor(plan: Plan, run: Run, countsFiltered: boolean) {
    this.#plan = plan;
    this.#run = run;
    this.#countsFiltered = countsFiltered;
  }

  /** It is known when all rows have been taken. */
  get total(): number {
    return this.#made - (this.#countsFiltered ? this.#dropped : 0);
  }

  /** `rows` are all `count` matches, in the order of their positions. */
  whole(rows: Iterable<Row>, count: number): Iterable<Row> {
    this.#made = count;
    return this.#through(this.#plan.steps, rows);
  }

  part(matches: Iterable<Row>, count: number): PipelinePart {
    const { steps, inputs } = this.#plan;
    const cut = steps[this.#cut];
    const before = this.#through(steps.slice(0, this.#cut), matches);
    const writer = new WireWriter(this.#run.meter);
    let rows: WireRow[];
    if (cut?.kind === 'group')
      rows = recorded(this.#run.recorder, stageOf(cut), () =>
        this.#grouped(new Grouping(cut, this.#run), before).save(),
      ).map((bucket) => writer.row(bucket));
    else if (cut?.kind === 'arrange') {
      const front = { ...cut, offset: 0, limit: cut.offset + cut.limit };
      rows = sendRows(this.#through([front], before), inputs.length, this.#run, writer);
    } else rows = sendRows(before, inputs.length, this.#run, writer);
    return { matches: count, dropped: this.#dropped, rows };
  }

  merge(parts: readonly PipelinePart[]): Iterable<Row> {
    const { steps } = this.#plan;
    const cut = steps[this.#cut];
    for (const { matches, dropped } of parts) {
      this.#made += matches;
      this.#dropped += dropped;
    }
    const sent = parts.flatMap(({ rows }) => rows);
    if (cut?.kind !== 'group') {
      this.#run.meter.budget.sort(sent.length);
      const rows = receiveRows(sent, this.#run.meter).sort(byPosition);
      return this.#through(steps.slice(this.#cut), this.listed(rows));
    }
    const grouping = new Grouping(cut, this.#run);
    for (const bucket of sent) {
      this.#run.meter.nextRow();
      grouping.absorb(readRow(bucket, this.#run.meter));
    }
    return this.#through(steps.slice(this.#cut + 1), this.#bucketRows(grouping));
  }

  /** The first step that needs the rows of all groups, or the end. */
  get #cut(): number {
    const { steps } = this.#plan;
    const at = steps.findIndex(({ kind }) => kind === 'group' || kind === 'arrange');
    return at === -1 ? steps.length : at;
  }

  #through(steps: readonly Step[], first: Iterable<Row>): Iterable<Row> {
    const { recorder } = this.#run;
    return steps.reduce(
      (rows: Iterable<Row>, step) =>
        recorder?.lazy(stageOf(step), () => this.#step(step, rows)) ?? this.#step(step, rows),
      first,
    );
  }

  #step(step: Step, rows: Iterable<Row>): Iterable<Row> {
    switch (step.kind) {
      case 'apply':
      case 'filter':
        return this.#evaluated(step, rows);
      case 'group':
        return this.#bucketRows(this.#grouped(new Grouping(step, this.#run), rows));
      case 'arrange':
        return this.#arranged(step, rows);
      default:
        return unreachable(step);
    }
  }

  *#evaluated(
    step: Extract<Step, { kind: 'apply' | 'filter' }>,
    rows: Iterable<Row>,
  ): Iterable<Row> {
    for (const row of rows) {
      this.#run.meter.spendSteps(ROW_STEPS);
      const value = step.evaluate(row, this.#run);
      if (step.kind === 'apply') row.cells[step.slot] = value;
      if (step.kind === 'apply' || isTrue(value)) yield row;
      else this.#dropped++;
    }
  }

  #grouped(grouping: Grouping, rows: Iterable<Row>): Grouping {
    for (const row of rows) grouping.add(row);
    return grouping;
  }

  #bucketRows(grouping: Grouping): Iterable<Row> {
    const rows = grouping.rows();
    this.#made = rows.length;
    this.#dropped = 0;
    return this.listed(rows);
  }

  #arranged({ keys, offset, limit, isNearest }: ArrangeStep, rows: Iterable<Row>): Iterable<Row> {
    if (keys.length === 0 || limit === 0) return this.#page(rows, offset, offset + limit);
    const first = topRows(rows, keys, offset + limit, this.#run);
    if (isNearest === true) this.#made = first.length;
    return this.listed(first.slice(offset));
  }

  *#page(rows: Iterable<Row>, start: number, end: number): Iterable<Row> {
    if (end === 0 && !this.#countsFiltered) return;
    let seen = 0;
    for (const row of rows) {
      if (seen >= start && seen < end) yield row;
      if (++seen >= end && !this.#countsFiltered) return;
    }
  }

  /** Passes on copies, so that what later steps add to a row is garbage afterwards. */
  *listed(rows: readonly Row[]): Iterable<Row> {
    const { meter } = this.#run;
    for (const row of rows) {
      meter.nextRow();
      meter.spendSteps(ROW_STEPS + row.cells.length);
      yield { ...row, cells: [...row.cells] };
    }
  }
}

/** What FT.PROFILE calls a step. */
function stageOf(step: Step): string {
  if (step.kind === 'arrange') return step.keys.length > 0 ? 'Sorter' : 'Pager/Limiter';
  return { apply: 'Projector', filter: 'Filter', group: 'Grouper' }[step.kind];
}
