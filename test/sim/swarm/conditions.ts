/**
 * What may excuse an error, or the lack of an answer.
 *
 * - `outage`: a leader, a majority or a link may be missing.
 * - `lag`: messages take long.
 * - `full-disk`, `slow-disk`, `memory`: a node lacks space, or waits for its disk.
 * - `full-log`: writes wait for room in a node's log.
 * - `failing-snapshots`: a node's snapshots fail.
 * - `shortage`: after such a fault, a node is at its disk reserve or cannot compact its full log.
 * - `load`, `following`: a group loads a dataset, or is a replica of another server.
 * - `min-replicas`: a node wants more followers than it can have.
 * - `no-holder`: some slots have no living group, or a group does not know of another.
 * - `moving`: slots change their group.
 * - `wrong-clock`: a wall clock is off. `wrong-rate`: a monotonic clock runs at a wrong rate.
 * - `cold-start`: a group has no running majority, so it may forget the log's time.
 * - `old-level`: the settings have kept a group below feature level 3.
 * - `degraded`: a server is down, or is not the member that it should be.
 */
export type Condition =
  | 'outage'
  | 'lag'
  | 'full-disk'
  | 'slow-disk'
  | 'full-log'
  | 'failing-snapshots'
  | 'shortage'
  | 'memory'
  | 'load'
  | 'following'
  | 'min-replicas'
  | 'no-holder'
  | 'moving'
  | 'wrong-clock'
  | 'wrong-rate'
  | 'cold-start'
  | 'old-level'
  | 'degraded';

/**
 * Milliseconds for which an outage goes on after its cause: a lost connection request is repeated
 * after one second and again after two, and an election takes up to two more.
 */
const OUTAGE_AFTERMATH = 5000;
/** For the others: followers apply later than their leader, and conditions are polled. */
const AFTERMATH = 300;
/** Milliseconds between two looks at the cluster. */
export const POLL = 50;

interface Period {
  readonly from: number;
  to: number;
}

/** Records when each condition held. */
export class Conditions {
  readonly #now: () => number;
  readonly #periods: Map<Condition, Period[]> = new Map();
  readonly #polled: Map<Condition, () => void> = new Map();

  constructor(now: () => number) {
    this.#now = now;
  }

  /** Returns a function that ends it. */
  begin(condition: Condition, from: number = this.#now()): () => void {
    const period = { from, to: Number.POSITIVE_INFINITY };
    this.#periods.set(condition, [...(this.#periods.get(condition) ?? []), period]);
    const aftermath = ['outage', 'cold-start'].includes(condition) ? OUTAGE_AFTERMATH : AFTERMATH;
    return () => {
      period.to = Math.min(period.to, this.#now() + aftermath);
    };
  }

  /** For an event, such as a crash. */
  mark(condition: Condition): void {
    this.begin(condition)();
  }

  async during<T>(condition: Condition, task: () => Promise<T>): Promise<T> {
    const end = this.begin(condition);
    try {
      return await task();
    } finally {
      end();
    }
  }

  /** Takes the result of a look. It may have held since the last one. */
  observe(condition: Condition, holds: boolean): void {
    const end = this.#polled.get(condition);
    if (holds && end === undefined)
      this.#polled.set(condition, this.begin(condition, this.#now() - POLL));
    if (holds || end === undefined) return;
    end();
    this.#polled.delete(condition);
  }

  /** They excuse nothing from now on, until they hold again. */
  forget(conditions: readonly Condition[]): void {
    for (const condition of conditions) {
      this.#periods.delete(condition);
      this.#polled.delete(condition);
    }
  }

  /** Whether one of them held at some time between `from` and `to`. */
  held(conditions: readonly Condition[], from: number, to: number = this.#now()): boolean {
    return conditions.some((condition) =>
      this.#periods.get(condition)?.some((period) => period.from <= to && from <= period.to),
    );
  }

  /** When `needed` ms without any of these conditions have passed since `time`. */
  elapsed(conditions: readonly Condition[], time: number, needed: number): number {
    const periods = conditions.flatMap((condition) => this.#periods.get(condition) ?? []);
    let from = time;
    let left = needed;
    for (const period of periods.sort((a, b) => a.from - b.from)) {
      if (period.to <= from) continue;
      if (period.from >= from + left) break;
      left -= Math.max(0, period.from - from);
      from = period.to;
    }
    return from + left;
  }
}
