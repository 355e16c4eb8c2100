import type { SearchLimits } from '../keyspace/limits.ts';
import { refuse } from './errors.ts';

/** The highest offset and count of any LIMIT. */
export const MOST_RESULTS: number = 2 ** 31;

/** A maximum of -1 stands for none. */
export function maximum(setting: number): number {
  return setting < 0 ? MOST_RESULTS : setting;
}

/** Checks a LIMIT against `most` results, and returns the count that ends there. */
export function limitedCount(
  { offset, limit }: { readonly offset: number; readonly limit: number },
  isGiven: boolean,
  most: number,
  { searchMaxSearchResults }: SearchLimits,
): number {
  const highestOffset = maximum(searchMaxSearchResults);
  if (isGiven && limit > most) refuse(`LIMIT exceeds maximum of ${most}`);
  if (offset > highestOffset) refuse(`OFFSET exceeds maximum of ${highestOffset}`);
  return Math.max(0, Math.min(limit, most - offset));
}
