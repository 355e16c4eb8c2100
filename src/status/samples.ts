/** Figures over time, in a form in which those of several nodes can be added. */
import type { DatabaseSeries, StatsPoint } from './api-types.ts';

/** What a node counts. Times are in seconds. */
export const COUNTED = [
  'commands',
  'proxiedCommands',
  'calls',
  'callTime',
  'commits',
  'commitTime',
  'hits',
  'misses',
  'evictedKeys',
  'expiredKeys',
] as const;

export type Counts = Record<(typeof COUNTED)[number], number>;

/** Every member of a group counts the same ones. */
const OF_DATASET: readonly (keyof Counts)[] = ['evictedKeys', 'expiredKeys'];

/** One interval, which ends at `time`. */
export interface Sample {
  /** Seconds since the Unix epoch. */
  readonly time: number;
  /** Per second. */
  readonly rates: Counts;
  readonly usedMemory: number;
  readonly clients: number;
  /** By the index of a database that has any. */
  readonly keys: Readonly<Record<string, number>>;
}

export function countsOf(value: (name: keyof Counts) => number): Counts {
  return Object.fromEntries(COUNTED.map((name) => [name, value(name)])) as Counts;
}

/** A group's samples from those of its members: each holds a copy of the same dataset. */
export function ofGroup(members: readonly (readonly Sample[])[]): Sample[] {
  return merged(members, (values) => Math.max(...values));
}

/** The cluster's samples from those of its groups: each holds a part of the dataset. */
export function ofCluster(groups: readonly (readonly Sample[])[]): Sample[] {
  return merged(groups, sum);
}

function merged(
  parts: readonly (readonly Sample[])[],
  combine: (values: readonly number[]) => number,
): Sample[] {
  // An interval that only some have ended yet would look like a drop.
  const end = Math.min(...parts.map((part) => part.at(-1)?.time ?? Number.POSITIVE_INFINITY));
  const byTime = new Map<number, Sample[]>();
  for (const sample of parts.flat()) {
    if (sample.time <= end) byTime.set(sample.time, [...(byTime.get(sample.time) ?? []), sample]);
  }
  const all = [...byTime].map(([time, samples]): Sample => {
    const keysIn = (db: string): number => combine(samples.map(({ keys }) => keys[db] ?? 0));
    const rates = countsOf((name) => {
      // Older releases count less.
      const values = samples.map((sample) => sample.rates[name] ?? 0);
      return OF_DATASET.includes(name) ? combine(values) : sum(values);
    });
    return {
      time,
      rates: { ...rates, commands: rates.commands - rates.proxiedCommands, proxiedCommands: 0 },
      usedMemory: combine(samples.map(({ usedMemory }) => usedMemory)),
      clients: sum(samples.map(({ clients }) => clients)),
      keys: Object.fromEntries(databasesIn(samples).map((db) => [db, keysIn(db)])),
    };
  });
  return all.sort((a, b) => a.time - b.time);
}

export function pointOf({ time, rates, usedMemory, clients, keys }: Sample): StatsPoint {
  return {
    time,
    commandsPerSecond: ratio(rates.commands, 1) ?? 0,
    commandSeconds: ratio(rates.callTime, rates.calls),
    commitSeconds: ratio(rates.commitTime, rates.commits),
    hitRatio: ratio(rates.hits, rates.hits + rates.misses),
    evictedPerSecond: ratio(rates.evictedKeys ?? 0, 1) ?? 0,
    expiredPerSecond: ratio(rates.expiredKeys ?? 0, 1) ?? 0,
    usedMemory,
    clients,
    keys: sum(Object.values(keys)),
  };
}

/** A series for each database that has had keys. */
export function byDatabase(samples: readonly Sample[]): DatabaseSeries[] {
  return databasesIn(samples).map((db) => ({
    id: Number(db),
    points: samples.map(({ time, keys }) => ({ time, keys: keys[db] ?? 0 })),
  }));
}

function databasesIn(samples: readonly Sample[]): string[] {
  const all = new Set(samples.flatMap(({ keys }) => Object.keys(keys)));
  return [...all].sort((a, b) => Number(a) - Number(b));
}

function sum(values: readonly number[]): number {
  return values.reduce((total, value) => total + value, 0);
}

function ratio(part: number, whole: number): number | null {
  return whole === 0 ? null : Number((part / whole).toPrecision(4));
}
