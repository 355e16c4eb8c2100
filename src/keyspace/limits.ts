import { MOST_SPARSE_BYTES } from './string/hyperloglog-format.ts';
import { MAX_STRING_BYTES } from './string/value.ts';

/**
 * Settings that decide what commands do to values, named as their parameters. They are replicated:
 * the leader's values apply on every node.
 */
export interface DataLimits {
  readonly hllSparseMaxBytes: number;
  readonly protoMaxBulkLen: number;
}

/** Redis's defaults. Logs that name no limits are replayed with these, so they must never change. */
export const DEFAULT_LIMITS: DataLimits = {
  hllSparseMaxBytes: 3000,
  protoMaxBulkLen: MAX_STRING_BYTES,
};

/** The most that values can hold. A higher setting acts like this one. */
export const HIGHEST_LIMITS: DataLimits = {
  hllSparseMaxBytes: MOST_SPARSE_BYTES,
  protoMaxBulkLen: MAX_STRING_BYTES,
};

/** Spelled out because the leader asks before every write, and a loop over names is much slower. */
export function areSameLimits(a: DataLimits, b: DataLimits): boolean {
  return a.hllSparseMaxBytes === b.hllSparseMaxBytes && a.protoMaxBulkLen === b.protoMaxBulkLen;
}
