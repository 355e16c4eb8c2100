/** Milliseconds between two polls of the cluster. */
export const POLL = 50;

interface Period {
  readonly from: number;
  to: number;
}

/** Records when each of some named states held. */
export class Periods<Name extends string = string> {
  readonly #now: () => number;
  readonly #aftermath: (name: Name) => number;
  readonly #periods: Map<Name, Period[]> = new Map();
  readonly #polled: Map<Name, () => void> = new Map();

  /** `aftermath` gives the milliseconds for which a state still counts after it has ended. */
  constructor(now: () => number, aftermath: (name: Name) => number) {
    this.#now = now;
    this.#aftermath = aftermath;
  }

  /** Returns a function that ends it. */
  begin(name: Name, from: number = this.#now()): () => void {
    const period = { from, to: Number.POSITIVE_INFINITY };
    this.#periods.set(name, [...(this.#periods.get(name) ?? []), period]);
    const aftermath = this.#aftermath(name);
    return () => {
      period.to = Math.min(period.to, this.#now() + aftermath);
    };
  }

  /** For an event, such as a crash. */
  mark(name: Name): void {
    this.begin(name)();
  }

  async during<T>(name: Name, task: () => Promise<T>): Promise<T> {
    const end = this.begin(name);
    try {
      return await task();
    } finally {
      end();
    }
  }

  /** Takes the result of a poll. It may have held since the last one. */
  observe(name: Name, holds: boolean): void {
    const end = this.#polled.get(name);
    if (holds && end === undefined) this.#polled.set(name, this.begin(name, this.#now() - POLL));
    if (holds || end === undefined) return;
    end();
    this.#polled.delete(name);
  }

  /** How often they have begun. */
  count(names: readonly Name[]): number {
    return names.reduce((sum, name) => sum + (this.#periods.get(name)?.length ?? 0), 0);
  }

  /** They excuse nothing from now on, until they hold again. */
  forget(names: readonly Name[]): void {
    for (const name of names) {
      this.#periods.delete(name);
      this.#polled.delete(name);
    }
  }

  /** Whether one of them held at some time between `from` and `to`. */
  held(names: readonly Name[], from: number, to: number = this.#now()): boolean {
    return names.some((name) =>
      this.#periods.get(name)?.some((period) => period.from <= to && from <= period.to),
    );
  }

  /** When `needed` ms without any of these have passed since `time`. */
  elapsed(names: readonly Name[], time: number, needed: number): number {
    const periods = names.flatMap((name) => this.#periods.get(name) ?? []);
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

  /** Whether it held at the last poll. */
  isObserved(name: Name): boolean {
    return this.#polled.has(name);
  }

  /** For how many ms between `from` and `to` at least one of them held. */
  time(names: readonly Name[], from: number, to: number): number {
    const periods = names.flatMap((name) => this.#periods.get(name) ?? []);
    let [sum, countedTo] = [0, from];
    for (const period of periods.sort((a, b) => a.from - b.from)) {
      sum += Math.max(0, Math.min(period.to, to) - Math.max(period.from, countedTo));
      countedTo = Math.max(countedTo, period.to);
    }
    return sum;
  }
}
