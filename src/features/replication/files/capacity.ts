import type { LoadSize } from '../../../commands/load/local-replication.ts';
import type { Settings } from '../../../config/settings.ts';
import type { Replica } from '../../../replica/replica.ts';
import { heapForData } from '../../../server/memory-guard.ts';
import type { MemoryLimits, ProcessFacts } from '../../../world/world.ts';

type Limits = Pick<Settings, 'maxmemory' | 'protoMaxBulkLen' | 'clientQueryBufferLimit'>;

/** Why a node could not take a load, even if it were empty; null: it could. */
export function whyTooLarge(size: LoadSize, settings: Limits, memory: MemoryLimits): string | null {
  const { bytes, heapBytes, pieceBytes } = size;
  const needs = `the data needs about ${bytes} bytes of memory`;
  if (settings.maxmemory > 0 && bytes > settings.maxmemory) {
    return `${needs}, and maxmemory is ${settings.maxmemory}`;
  }
  if (bytes > memory.usable) return `${needs}, and the node may use ${Math.floor(memory.usable)}`;
  const heap = Math.floor(heapForData(memory.heap));
  if (heapBytes > heap) {
    return (
      `the data needs about ${heapBytes} bytes of the heap, which has room for ${heap}: raise ` +
      '--max-old-space-size in NODE_OPTIONS'
    );
  }
  if (pieceBytes <= Math.min(settings.protoMaxBulkLen, settings.clientQueryBufferLimit))
    return null;
  return (
    `the largest element needs a command of ${pieceBytes} bytes: raise proto-max-bulk-len and ` +
    'client-query-buffer-limit'
  );
}

/** Sizes are estimates, and the program, its log cache and its indexes need memory too. */
const PLANNED_PART = 0.75;

/** Whether memory and disk hold a load together with the data that it replaces. */
export function fitsBesideData(
  size: LoadSize,
  { keyspace, snapshots }: Replica,
  facts: ProcessFacts,
): boolean {
  const { replaced, isImporting, cellBytes } = keyspace;
  if (isImporting ? !replaced.areKept : keyspace.size === 0) return true;
  const old = isImporting ? replaced.bytes : keyspace.bytes;
  const oldHeap = Math.min(old, facts.memory().heap + cellBytes);
  const { usable, heap } = facts.limits;
  return (
    old + size.bytes <= PLANNED_PART * Math.min(usable, snapshots.reserve.capacity) &&
    oldHeap + size.heapBytes <= PLANNED_PART * heapForData(heap)
  );
}
