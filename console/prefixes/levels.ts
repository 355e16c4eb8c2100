/** The key browser shows one level of prefixes at a time. Names and patterns have the API's escapes. */
import type { KeyView, PrefixPage, PrefixView } from '../../src/status/api-data-types.ts';

export type Level = Pick<PrefixPage, 'items' | 'prefixes'>;

/** A scan of a level waits for the user once it has so many rows, or has counted so many keys. */
const MAX_ROWS = 500;
const MAX_COUNTED = 100_000;

export const collator: Intl.Collator = new Intl.Collator('en', { numeric: true });

/** Returns the pattern that matches exactly this name. */
export function literalPattern(name: string): string {
  return name.replace(/[*?[]/g, '\\$&');
}

/** Returns the prefixes that all matches of a pattern have, from the shortest to the longest. */
export function prefixesOf(pattern: string, separator: string): string[] {
  const [literal = ''] = pattern.split(/[*?[\\]/, 1);
  const parts = literal.split(separator).slice(0, -1);
  return parts.map((_, i) => parts.slice(0, i + 1).join(separator) + separator);
}

/** Adds up the counts of two stretches of a scan. */
export function addedPrefixes(
  known: readonly PrefixView[],
  added: readonly PrefixView[],
): PrefixView[] {
  const all = new Map(known.map((one) => [one.prefix, one]));
  for (const one of added) {
    const other = all.get(one.prefix);
    // SCAN may return a key twice.
    const isNew = other === undefined || (one.only !== null && one.only.key === other.only?.key);
    all.set(
      one.prefix,
      isNew ? one : { prefix: one.prefix, keys: one.keys + other.keys, only: null },
    );
  }
  return [...all.values()];
}

export function keysIn({ items, prefixes }: Level): number {
  return prefixes.reduce((sum, { keys }) => sum + keys, items.length);
}

/** Returns how much of the bounds a level takes: 1 when it has reached one of them. */
export function fullness(level: Level): number {
  return Math.max(
    (level.items.length + level.prefixes.length) / MAX_ROWS,
    keysIn(level) / MAX_COUNTED,
  );
}

/** Returns the prefixes and then the keys, each by name. A prefix with only one key gives way to that key. */
export function rowsOf({ items, prefixes }: Level): (PrefixView | KeyView)[] {
  const shared = prefixes.filter(({ only }) => only === null);
  const keys = [...items, ...prefixes.flatMap(({ only }) => only ?? [])];
  return [
    ...shared.sort((a, b) => collator.compare(a.prefix, b.prefix)),
    ...keys.sort((a, b) => collator.compare(a.key, b.key)),
  ];
}
