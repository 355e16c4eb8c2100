import type { Prng } from '../../../src/base/prng.ts';

/** Undefined if there are none. */
export function pick<T>(random: Prng, items: readonly T[]): T {
  return items[random.below(Math.max(1, items.length))] as T;
}

export function between(random: Prng, least: number, most: number): number {
  return least + random.below(most - least + 1);
}

/** Each order of magnitude is equally likely. Short races and long outages both matter. */
export function anyScale(random: Prng, least: number, most: number): number {
  return Math.round(least * (most / least) ** random.float());
}

export function shuffled<T>(random: Prng, items: readonly T[]): T[] {
  const keyed = items.map((item) => ({ item, key: random.float() }));
  return keyed.sort((a, b) => a.key - b.key).map(({ item }) => item);
}
