import { HIGHEST_PRODUCER_LIMITS, UNUSED_FACTS } from './stream/producers.ts';
import { MOST_SPARSE_BYTES } from './string/hyperloglog-format.ts';
import { MAX_STRING_BYTES } from './string/value.ts';
import { MAX_PACKED_ELEMENT } from './tables/packed.ts';

/** The {@link DataLimits} of the types that Redis has in modules. They exist from feature level 3 on. */
export interface ModuleLimits {
  readonly bfErrorRate: number;
  readonly bfInitialSize: number;
  readonly bfExpansionFactor: number;
  readonly jsonMaxPathLimit: number;
  /** 0 stands for the size in {@link HIGHEST_LIMITS}. */
  readonly jsonMaxDocumentSize: number;
}

export const DEFAULT_MODULE_LIMITS: ModuleLimits = {
  bfErrorRate: 0.01,
  bfInitialSize: 100,
  bfExpansionFactor: 2,
  jsonMaxPathLimit: 128,
  jsonMaxDocumentSize: 0,
};

/** The {@link DataLimits} of searches. They exist from feature level 5 on. */
export interface SearchLimits {
  readonly searchDefaultDialect: number;
  /** For this limit and the next, -1 means unlimited. */
  readonly searchMaxSearchResults: number;
  readonly searchMaxAggregateResults: number;
  readonly searchMinPrefix: number;
}

export const DEFAULT_SEARCH_LIMITS: SearchLimits = {
  searchDefaultDialect: 1,
  searchMaxSearchResults: 1_000_000,
  searchMaxAggregateResults: -1,
  searchMinPrefix: 1,
};

/** The {@link DataLimits} of `XADD IDMP`. They exist from feature level 5 on. */
export interface IdempotenceLimits {
  readonly streamIdmpDuration: number;
  readonly streamIdmpMaxsize: number;
}

const DEFAULT_IDEMPOTENCE_LIMITS: IdempotenceLimits = {
  streamIdmpDuration: UNUSED_FACTS.duration,
  streamIdmpMaxsize: UNUSED_FACTS.maxSize,
};

/** All {@link DataLimits} that exist from feature level 5 on. */
export const DEFAULT_LEVEL_5_LIMITS: SearchLimits &
  IdempotenceLimits &
  Pick<DataLimits, 'listMaxListpackSize'> = {
  ...DEFAULT_SEARCH_LIMITS,
  ...DEFAULT_IDEMPOTENCE_LIMITS,
  listMaxListpackSize: -2,
};

/**
 * Settings that decide what commands do to values, named as their parameters. They are replicated:
 * the leader's values apply on every node.
 */
export interface DataLimits extends ModuleLimits, SearchLimits, IdempotenceLimits {
  readonly hashMaxListpackEntries: number;
  readonly hashMaxListpackValue: number;
  readonly setMaxIntsetEntries: number;
  readonly setMaxListpackEntries: number;
  readonly setMaxListpackValue: number;
  readonly zsetMaxListpackEntries: number;
  readonly zsetMaxListpackValue: number;
  readonly listMaxListpackSize: number;
  readonly hllSparseMaxBytes: number;
  readonly protoMaxBulkLen: number;
}

/** Redis's defaults. Logs that name no limits are replayed with these, so they must never change. */
export const DEFAULT_LIMITS: DataLimits = {
  hashMaxListpackEntries: 512,
  hashMaxListpackValue: 64,
  setMaxIntsetEntries: 512,
  setMaxListpackEntries: 128,
  setMaxListpackValue: 64,
  zsetMaxListpackEntries: 128,
  zsetMaxListpackValue: 64,
  hllSparseMaxBytes: 3000,
  protoMaxBulkLen: MAX_STRING_BYTES,
  ...DEFAULT_MODULE_LIMITS,
  ...DEFAULT_LEVEL_5_LIMITS,
};

/**
 * Settings above these values are capped. Small encodings are searched and copied whole at a fixed charge, so
 * they must stay small.
 */
export const HIGHEST_LIMITS: DataLimits = {
  hashMaxListpackEntries: 1024,
  hashMaxListpackValue: MAX_PACKED_ELEMENT,
  setMaxIntsetEntries: 2048,
  setMaxListpackEntries: 1024,
  setMaxListpackValue: MAX_PACKED_ELEMENT,
  zsetMaxListpackEntries: 1024,
  zsetMaxListpackValue: MAX_PACKED_ELEMENT,
  listMaxListpackSize: 2 ** 31,
  hllSparseMaxBytes: MOST_SPARSE_BYTES,
  protoMaxBulkLen: MAX_STRING_BYTES,
  bfErrorRate: 0.25,
  bfInitialSize: 2 ** 30,
  bfExpansionFactor: 32768,
  jsonMaxPathLimit: 512,
  jsonMaxDocumentSize: 256 * 1024 * 1024,
  searchDefaultDialect: 4,
  searchMaxSearchResults: 2 ** 31,
  searchMaxAggregateResults: 2 ** 31,
  searchMinPrefix: 2 ** 31,
  streamIdmpDuration: HIGHEST_PRODUCER_LIMITS.duration,
  streamIdmpMaxsize: HIGHEST_PRODUCER_LIMITS.maxSize,
};

/** No packed set or sorted set takes a new member beyond this size, because its charge is fixed too. */
export const MAX_LISTPACK_BYTES: number = 16 * 1024;

/** The leader calls this before every write, so it is spelled out: a loop over names is much slower. */
export function areSameLimits(a: DataLimits, b: DataLimits): boolean {
  return (
    a.hashMaxListpackEntries === b.hashMaxListpackEntries &&
    a.hashMaxListpackValue === b.hashMaxListpackValue &&
    a.setMaxIntsetEntries === b.setMaxIntsetEntries &&
    a.setMaxListpackEntries === b.setMaxListpackEntries &&
    a.setMaxListpackValue === b.setMaxListpackValue &&
    a.zsetMaxListpackEntries === b.zsetMaxListpackEntries &&
    a.zsetMaxListpackValue === b.zsetMaxListpackValue &&
    a.listMaxListpackSize === b.listMaxListpackSize &&
    a.hllSparseMaxBytes === b.hllSparseMaxBytes &&
    a.protoMaxBulkLen === b.protoMaxBulkLen &&
    a.bfErrorRate === b.bfErrorRate &&
    a.bfInitialSize === b.bfInitialSize &&
    a.bfExpansionFactor === b.bfExpansionFactor &&
    a.jsonMaxPathLimit === b.jsonMaxPathLimit &&
    a.jsonMaxDocumentSize === b.jsonMaxDocumentSize &&
    a.streamIdmpDuration === b.streamIdmpDuration &&
    a.streamIdmpMaxsize === b.streamIdmpMaxsize &&
    areSameSearchLimits(a, b)
  );
}

export function areSameSearchLimits(a: SearchLimits, b: SearchLimits): boolean {
  return (
    a.searchDefaultDialect === b.searchDefaultDialect &&
    a.searchMaxSearchResults === b.searchMaxSearchResults &&
    a.searchMaxAggregateResults === b.searchMaxAggregateResults &&
    a.searchMinPrefix === b.searchMinPrefix
  );
}
