import type { Budget } from '../../budget/budget.ts';
import { BloomFilter, FILTER_BYTES } from '../../keyspace/bloom/filter.ts';
import { encodeHeader } from '../../keyspace/bloom/header.ts';
import {
  expanded,
  isScaling,
  type Layout,
  MAX_FILTER_BYTES,
  newLayout,
  type Sizing,
  type SubFilter,
  total,
} from '../../keyspace/bloom/layout.ts';
import { HIGHEST_LIMITS } from '../../keyspace/limits.ts';
import { ErrorReply } from '../../resp/reply.ts';
import type { Call, RunContext } from '../command.ts';
import { limitsOf } from '../limits/stored.ts';
import { type Items, spendItems } from './common.ts';

const LIMIT = `a filter takes at most ${MAX_FILTER_BYTES} bytes. Spread the items over several keys`;
const TOO_LARGE: ErrorReply = new ErrorReply(`ERR Insufficient memory to create filter: ${LIMIT}`);
const WOULD_BE_TOO_LARGE: ErrorReply = new ErrorReply(
  `ERR problem inserting into filter: ${LIMIT}`,
);
const CANNOT_CREATE: ErrorReply = new ErrorReply('ERR could not create filter');
const CANNOT_GROW: ErrorReply = new ErrorReply(
  'ERR problem inserting into filter: it can have no more sub-filters. Use a greater capacity or expansion',
);

/** Most of it is for the logarithm. */
const SUB_FILTER_STEPS = 20_000;

/** What a command says about a filter that it may create. The `bf-` parameters decide the rest. */
export type SizingOptions = { -readonly [Name in keyof Sizing]?: Sizing[Name] };

export function isErrorRate(rate: number): boolean {
  return rate > 0 && rate < 1;
}

export function isCapacity(capacity: number): boolean {
  return capacity >= 1 && capacity <= HIGHEST_LIMITS.bfInitialSize;
}

export function isExpansion(expansion: number): boolean {
  return expansion >= 0 && expansion <= HIGHEST_LIMITS.bfExpansionFactor;
}

/** An empty filter, which is not stored yet. */
export function createFilter(
  { keyspace, budget }: RunContext,
  options: SizingOptions,
): BloomFilter | ErrorReply {
  const limits = limitsOf(keyspace);
  const expansion = options.expansion ?? limits.bfExpansionFactor;
  budget.spendSteps(SUB_FILTER_STEPS);
  const layout = newLayout({
    capacity: options.capacity ?? limits.bfInitialSize,
    errorRate: Math.min(options.errorRate ?? limits.bfErrorRate, HIGHEST_LIMITS.bfErrorRate),
    expansion,
    isScaling: options.isScaling !== false && expansion > 0,
  });
  if (layout === undefined) return CANNOT_CREATE;
  return total(layout, 'bytes') > MAX_FILTER_BYTES ? TOO_LARGE : allocate(budget, layout);
}

export function allocate(budget: Budget, layout: Layout): BloomFilter {
  budget.spendBytes(FILTER_BYTES);
  budget.raw(total(layout, 'bytes'));
  return new BloomFilter(layout);
}

/** Charges for the sub-filters that the items may need. Returns why the filter cannot get them, or null. */
export function spendGrowth(budget: Budget, filter: BloomFilter, items: Items): ErrorReply | null {
  const { hashes } = items;
  if (hashes.count <= filter.room || !isScaling(filter.layout)) return null;
  let excess = -filter.room;
  for (let i = 0; i < hashes.count; i++) if (!filter.has(hashes, i)) excess++;
  if (excess <= 0) return null;
  let { layout } = filter;
  while (excess > 0) {
    budget.spendSteps(SUB_FILTER_STEPS);
    const next = expanded(layout);
    if (next === undefined) return CANNOT_GROW;
    if (total(next, 'bytes') > MAX_FILTER_BYTES) return WOULD_BE_TOO_LARGE;
    layout = next;
    excess -= (layout.subFilters.at(-1) as SubFilter).capacity;
  }
  spendItems(budget, items, total(layout, 'hashes'));
  budget.raw(total(layout, 'bytes'));
  return null;
}

/** Sends replicas the filter that a command has just created, but empty. Their defaults may differ. */
export function sendCreation(call: Call): void {
  const key = call.keys[0] as string;
  const { layout } = call.db.peek(key) as BloomFilter;
  const subFilters = [{ ...(layout.subFilters[0] as SubFilter), items: 0 }];
  call.send(['BF.LOADCHUNK', key, '1', encodeHeader({ ...layout, subFilters })]);
}
