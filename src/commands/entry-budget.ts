import { FIRST_LEVEL } from '../base/feature-level.ts';
import { type Budget, DEFAULT_ENTRY_BYTES, MIN_ENTRY_BYTES } from '../budget/budget.ts';
import type { Keyspace } from '../keyspace/keyspace.ts';

/** The leader grants a share of memory through the log, 1/16 of its heap. This many make half the heap. */
const SHARES = 8;
/** The smallest share says only that the heap is between 128 and 512 MB. */
const SHARES_OF_SMALL_HEAP = 2;
/** With this factor, one share is left shortly before a node refuses writes because its heap is full. */
const DATASET_FACTOR = 0.7;
const MAX_KEPT_BYTES: number = 4 * 1024 ** 3;

/**
 * Starts the budget of a log entry. At level 1 it has one share of memory; later levels give it
 * what the dataset leaves of half the heap.
 */
export function beginEntry(budget: Budget, keyspace: Keyspace): void {
  const share = keyspace.entryBytes ?? DEFAULT_ENTRY_BYTES;
  const bytes = keyspace.level === FIRST_LEVEL ? share : freeBytes(share, keyspace.bytes);
  budget.isForEntry = true;
  budget.indexUsage = null;
  budget.begin(Math.min(bytes, DEFAULT_ENTRY_BYTES), bytes);
}

function freeBytes(share: number, datasetBytes: number): number {
  const shares = share > MIN_ENTRY_BYTES ? SHARES : SHARES_OF_SMALL_HEAP;
  const taken = Math.round((datasetBytes * DATASET_FACTOR) / share);
  return Math.min(Math.max(1, shares - taken) * share, MAX_KEPT_BYTES);
}
