/**
 * How much memory indexing may take. A search in a script or transaction runs on every member, so these
 * limits follow from replicated state alone: the share of its heap that the leader grants to an entry.
 */
import { FOURTH_LEVEL } from '../../base/feature-level.ts';
import {
  type Budget,
  DEFAULT_ENTRY_BYTES,
  HEAP_PART,
  MIN_ENTRY_BYTES,
} from '../../budget/budget.ts';
import type { Keyspace } from '../../keyspace/keyspace.ts';

export const UNLIMITED: number = Number.POSITIVE_INFINITY;
/** The memory guard keeps three shares free, but only one of the smallest heaps. */
const DOCUMENT_SHARES = 2;
const LEAST_INDEX_SHARES = 4;

/** Entries below level 4 must answer as they always did, whatever memory that takes. */
export function isUnlimited({ level }: Keyspace, { isForEntry }: Budget): boolean {
  return isForEntry && level < FOURTH_LEVEL;
}

/** A document whose values take more bytes to read is an indexing failure. */
export function documentLimit({ entryBytes = DEFAULT_ENTRY_BYTES }: Keyspace): number {
  if (entryBytes <= MIN_ENTRY_BYTES) return MIN_ENTRY_BYTES;
  return Math.min(DOCUMENT_SHARES * entryBytes, DEFAULT_ENTRY_BYTES);
}

/** The size up to which a search may build its index without a break: what the dataset leaves of the heap. */
export function indexLimit({ entryBytes = DEFAULT_ENTRY_BYTES, bytes }: Keyspace): number {
  // The largest share does not tell the size of the heap, and neither does the smallest.
  if (entryBytes >= DEFAULT_ENTRY_BYTES) return UNLIMITED;
  if (entryBytes <= MIN_ENTRY_BYTES) return LEAST_INDEX_SHARES * MIN_ENTRY_BYTES;
  return Math.max(LEAST_INDEX_SHARES, HEAP_PART - Math.round(bytes / entryBytes)) * entryBytes;
}
