/** What FT.PROFILE notes while a search runs. */

import type { Filter, Query } from '../query/syntax.ts';

/** A query that has run. */
export interface RecordedQuery {
  readonly query: Query;
  readonly matcher: { matches(filter: Filter): Int32Array };
  /** Finds its documents again. */
  find(): Int32Array;
}

export interface Stage {
  /** The name that Redis has for such work. */
  readonly type: string;
  /** The number that it has passed on. */
  rows: number;
  /** Its own milliseconds, without those of the stages that it has taken rows from. */
  time: number;
}

export class Recorder {
  readonly queries: RecordedQuery[] = [];
  /** In the order in which rows pass them. */
  readonly stages: Stage[] = [];
  /** In milliseconds. It stands still in a log entry, whose reply must be the same on all nodes. */
  readonly now: () => number;
  #running: Stage | null = null;
  #since = 0;

  constructor(now: () => number) {
    this.now = now;
  }

  /** A stage that makes all its rows at once. */
  whole<Rows extends { readonly length: number }>(type: string, work: () => Rows): Rows {
    const stage: Stage = { type, rows: 0, time: 0 };
    const rows = this.#as(stage, work);
    stage.rows = rows.length;
    this.stages.push(stage);
    return rows;
  }

  /** A stage that may make its rows as they are asked for. */
  lazy<Row>(type: string, begin: () => Iterable<Row>): Iterable<Row> {
    const stage: Stage = { type, rows: 0, time: 0 };
    this.stages.push(stage);
    return this.#counted(stage, this.#as(stage, begin)[Symbol.iterator]());
  }

  *#counted<Row>(stage: Stage, rows: Iterator<Row>): Iterable<Row> {
    for (;;) {
      const next = this.#as(stage, () => rows.next());
      if (next.done === true) return;
      stage.rows++;
      yield next.value;
    }
  }

  #as<T>(stage: Stage, work: () => T): T {
    const outer = this.#running;
    this.#switchTo(stage);
    const result = work();
    this.#switchTo(outer);
    return result;
  }

  #switchTo(stage: Stage | null): void {
    const now = this.now();
    if (this.#running !== null) this.#running.time += now - this.#since;
    this.#running = stage;
    this.#since = now;
  }
}

/** Does the work, as a stage if there is a recorder. */
export function recorded<Rows extends { readonly length: number }>(
  recorder: Recorder | undefined,
  type: string,
  work: () => Rows,
): Rows {
  return recorder === undefined ? work() : recorder.whole(type, work);
}
