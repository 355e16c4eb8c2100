import { COUNTED, type Counts, countsOf, type Sample } from '../../status/samples.ts';
import type { Durations } from './durations.ts';
import type { HttpHost } from './host.ts';

/** Seconds, by name. */
export const INTERVALS: ReadonlyMap<string, number> = new Map([
  ['1sec', 1],
  ['10sec', 10],
  ['5min', 300],
  ['15min', 900],
  ['1hour', 3600],
  ['12hour', 43_200],
  ['1week', 604_800],
]);
/** Of each interval. */
const MAX_POINTS = 360;

type Totals = Counts & { seconds: number };
const NOTHING: Totals = { ...countsOf(() => 0), seconds: 0 };
const FIELDS: readonly (keyof Totals)[] = [...COUNTED, 'seconds'];

interface Series {
  readonly seconds: number;
  readonly points: Sample[];
  /** Of the interval that is not over yet. */
  sums: Totals;
}

/** This node's figures over time, for charts. They are kept in memory, since the process started. */
export class History {
  readonly #server: HttpHost;
  readonly #durations: Durations;
  readonly #series: Series[] = [...INTERVALS.values()].map((seconds) => {
    return { seconds, points: [], sums: { ...NOTHING } };
  });
  #last: { readonly second: number; readonly totals: Totals } | null = null;

  constructor(server: HttpHost, durations: Durations) {
    this.#server = server;
    this.#durations = durations;
    server.events.tick.add(() => this.#tick());
  }

  /** `from` and `to` are in seconds since the Unix epoch, and included. */
  points(seconds: number, from: number, to: number): Sample[] {
    const points = this.#series.find((series) => series.seconds === seconds)?.points ?? [];
    return points.filter(({ time }) => time >= from && time <= to);
  }

  #tick(): void {
    const second = Math.floor(this.#server.world.clock.wall() / 1000);
    const last = this.#last;
    if (second === last?.second) return;
    const totals = this.#totals();
    this.#last = { second, totals };
    if (last === null) return;
    for (const series of this.#series) {
      const { seconds, points, sums } = series;
      for (const field of FIELDS) {
        // CONFIG RESETSTAT starts a counter over.
        const grown = totals[field] - last.totals[field];
        sums[field] += grown < 0 ? totals[field] : grown;
      }
      const end = second - (second % seconds);
      // The wall clock may have been set back.
      while ((points.at(-1)?.time ?? 0) > second) points.pop();
      if (end <= last.second) continue;
      points.push(this.#point(end, sums));
      if (points.length > MAX_POINTS) points.shift();
      series.sums = { ...NOTHING };
    }
  }

  #totals(): Totals {
    const { statistics, status } = this.#server;
    const { commands, hits, misses, evictedKeys, expiredKeys } = status.counters();
    const { proxiedCommands } = statistics;
    const { count: commits, sum: commitTime } = this.#durations.commit;
    let calls = 0;
    let callTime = 0;
    for (const [, time] of statistics.observer.commands()) {
      calls += time.calls;
      callTime += time.total / 1e6;
    }
    const seconds = this.#server.now() / 1000;
    return {
      seconds,
      commands,
      proxiedCommands,
      calls,
      callTime,
      commits,
      commitTime,
      hits,
      misses,
      evictedKeys,
      expiredKeys,
    };
  }

  #point(time: number, sums: Totals): Sample {
    const { facts, clients, node } = this.#server;
    const keys: Record<string, number> = {};
    for (const [index, { servedSize }] of (node.replica?.keyspace.databases() ?? []).entries()) {
      if (servedSize > 0) keys[index] = servedSize;
    }
    const rates = countsOf((name) => (sums.seconds === 0 ? 0 : sums[name] / sums.seconds));
    return { time, rates, usedMemory: facts.evictor.used, clients: clients.count, keys };
  }
}
