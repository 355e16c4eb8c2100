import { logarithm } from './logarithm.ts';

/** Bits of {@link Layout.options}, as Redis stores them. Without the first, sizes are powers of two. */
const EXACT_SIZES = 1;
const HASH_64 = 4;
const NON_SCALING = 8;

/** Redis's values to the last digit, because the size of a sub-filter depends on them. */
// biome-ignore lint/suspicious/noApproximativeNumericConstant: Math.LN2 is another double.
const LN_2 = 0.693147180559945;
const LN_2_SQUARED = 0.480453013918201;

/** Of all sub-filters. With its layout, a filter then fits into one argument of a command. */
export const MAX_FILTER_BYTES: number = 511 * 1024 * 1024;
/** A double can be halved less often. So no filter has more sub-filters, or hashes in one. */
export const MAX_HALVINGS = 1100;

export interface SubFilter {
  readonly capacity: number;
  readonly errorRate: number;
  readonly hashes: number;
  readonly bitsPerItem: number;
  readonly bytes: number;
  /** It has two to this power of bits. 0: it was not rounded up to such a size. */
  readonly power: number;
  readonly items: number;
}

/** All of a filter but its bits. */
export interface Layout {
  readonly options: number;
  /** A new sub-filter has so many times the capacity of the last. */
  readonly expansion: number;
  readonly subFilters: readonly SubFilter[];
}

/** What a user chooses for a new filter. */
export interface Sizing {
  readonly capacity: number;
  readonly errorRate: number;
  readonly expansion: number;
  readonly isScaling: boolean;
}

export function isScaling({ options }: Layout): boolean {
  return (options & NON_SCALING) === 0;
}

export function total(
  { subFilters }: Layout,
  of: 'bytes' | 'capacity' | 'hashes' | 'items',
): number {
  let sum = 0;
  for (const sub of subFilters) sum += sub[of];
  return sum;
}

/**
 * Each sub-filter of a scaling filter has half the error rate of the one before, so that their sum
 * stays below the chosen one. Undefined: that is too small to be halved.
 */
export function newLayout({
  capacity,
  errorRate,
  expansion,
  isScaling,
}: Sizing): Layout | undefined {
  const options = EXACT_SIZES | HASH_64 | (isScaling ? 0 : NON_SCALING);
  const first = newSubFilter(capacity, isScaling ? errorRate / 2 : errorRate, options);
  return first && { options, expansion, subFilters: [first] };
}

/** With one more sub-filter; undefined if there can be none. */
export function expanded({ options, expansion, subFilters }: Layout): Layout | undefined {
  if (subFilters.length >= MAX_HALVINGS) return undefined;
  const last = subFilters.at(-1) as SubFilter;
  const next = newSubFilter(last.capacity * expansion, last.errorRate / 2, options);
  return next && { options, expansion, subFilters: [...subFilters, next] };
}

function newSubFilter(wanted: number, errorRate: number, options: number): SubFilter | undefined {
  if (wanted === 0 || errorRate === 0) return undefined;
  const bitsPerItem = -logarithm(errorRate) / LN_2_SQUARED;
  const needed = wanted * bitsPerItem;
  let bits = Math.max(1, Math.floor(needed));
  let capacity = wanted;
  let power = 0;
  if ((options & EXACT_SIZES) === 0) {
    for (bits = 1; bits <= needed; bits *= 2) power++;
    capacity += Math.floor(Math.floor(bits - needed) / bitsPerItem);
  }
  const bytes = 8 * Math.ceil(bits / 64);
  return {
    capacity,
    errorRate,
    hashes: hashesFor(bitsPerItem),
    bitsPerItem,
    bytes,
    power,
    items: 0,
  };
}

function hashesFor(bitsPerItem: number): number {
  return Math.ceil(LN_2 * bitsPerItem);
}

/** How many of its bits a sub-filter uses. */
export function usedBits({ bytes, power }: SubFilter): number {
  return power === 0 ? 8 * bytes : (1 << power) >>> 0;
}

/** What is wrong with a layout from outside, which claims to have so many items; null: nothing. */
export function problemOf(layout: Layout, items: number): string | null {
  const { options, expansion, subFilters } = layout;
  if (total(layout, 'bytes') > MAX_FILTER_BYTES) return 'a Bloom filter of more than 511 MB';
  if (options <= EXACT_SIZES) return 'a Bloom filter with the 32-bit hashes of RedisBloom 1';
  const isSound =
    options <= (EXACT_SIZES | HASH_64 | NON_SCALING) &&
    (options & ~(EXACT_SIZES | NON_SCALING)) === HASH_64 &&
    expansion === expansion >>> 0 &&
    subFilters.length > 0 &&
    subFilters.every(isSoundSubFilter) &&
    total(layout, 'items') === items;
  return isSound ? null : 'a damaged Bloom filter';
}

/** Far above what fits, and low enough for exact sums. */
const MAX_COUNT = 1e12;

function isSoundSubFilter(sub: SubFilter): boolean {
  return (
    sub.errorRate > 0 &&
    sub.errorRate < 1 &&
    sub.hashes === hashesFor(sub.bitsPerItem) &&
    sub.hashes > 0 &&
    sub.hashes <= MAX_HALVINGS &&
    sub.bytes > 0 &&
    sub.power < 32 &&
    usedBits(sub) <= 8 * sub.bytes &&
    Math.max(sub.capacity, sub.items) <= MAX_COUNT
  );
}
