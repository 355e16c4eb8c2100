import { programStats } from '../../commands/scripting/program-stats.ts';
import { EMPTY_BYTES } from '../../keyspace/state.ts';
import { memoryStatus } from '../status/server-status.ts';
import type { Fields, InfoSource } from './info-sections.ts';

type Programs = ReturnType<typeof programStats>;

const NO_PROGRAMS: Programs = {
  scripts: 0,
  scriptBytes: 0,
  libraries: 0,
  functions: 0,
  libraryBytes: 0,
};

export function memory(source: InfoSource): Fields {
  const { node, clients, statistics } = source;
  const status = memoryStatus(source);
  const { used, peak, resident, heapAndBuffers: total } = status;
  const programs = node.replica === null ? NO_PROGRAMS : programStats(node.replica.keyspace);
  const overhead = Math.min(used, EMPTY_BYTES + programs.scriptBytes + programs.libraryBytes);
  const datasetShare = (used - overhead) / Math.max(1, used - EMPTY_BYTES);
  let clientBytes = 0;
  for (const { heldBytes } of clients.active()) clientBytes += heldBytes;
  return [
    ...withHuman('used_memory', used),
    ...withHuman('used_memory_rss', resident),
    ...withHuman('used_memory_peak', peak),
    ['used_memory_peak_perc', `${((100 * used) / peak).toFixed(2)}%`],
    ['used_memory_overhead', overhead],
    ['used_memory_startup', EMPTY_BYTES],
    ['used_memory_dataset', used - overhead],
    ['used_memory_dataset_perc', `${(100 * datasetShare).toFixed(2)}%`],
    ...withHuman('total_system_memory', status.machine),
    ...scripting(source, programs),
    ...withHuman('maxmemory', status.max),
    ['maxmemory_policy', status.policy],
    ['mem_fragmentation_ratio', (resident / total).toFixed(2)],
    ['mem_fragmentation_bytes', resident - total],
    // `used_memory` has no buffers that eviction would have to leave out.
    ['mem_not_counted_for_evict', 0],
    ['mem_clients_normal', clientBytes],
    ['mem_allocator', 'v8'],
    // A deleted value goes straight to the garbage collector.
    ['lazyfree_pending_objects', 0],
    ['lazyfreed_objects', statistics.observer.lazilyFreed],
    ['heap_used', status.heap],
    ['heap_and_buffers_used', total],
    ['heap_limit', status.heapLimit],
    ['writes_refused', status.refusesWrites ? 1 : 0],
  ];
}

/** One Lua VM runs scripts and functions. It starts when it is first needed. */
function scripting({ world, node, statistics }: InfoSource, programs: Programs): Fields {
  const lua = statistics.observer.hasUsedLua ? world.scripts(node.level) : null;
  const heap = lua?.memoryBytes ?? 0;
  const scripts = programs.scriptBytes + (lua?.cacheBytes ?? 0);
  return [
    ...withHuman('used_memory_lua', heap),
    ['used_memory_vm_eval', heap],
    ['used_memory_scripts_eval', scripts],
    ['number_of_cached_scripts', programs.scripts],
    ['number_of_functions', programs.functions],
    ['number_of_libraries', programs.libraries],
    ['used_memory_vm_functions', heap],
    ...withHuman('used_memory_vm_total', heap),
    ['used_memory_functions', programs.libraryBytes],
    ...withHuman('used_memory_scripts', scripts + programs.libraryBytes),
  ];
}

function withHuman(name: string, bytes: number): Fields {
  return [
    [name, bytes],
    [`${name}_human`, human(bytes)],
  ];
}

const UNITS = ['B', 'K', 'M', 'G', 'T'];

function human(bytes: number): string {
  let value = bytes;
  let unit = 0;
  while (value >= 1024 && unit < UNITS.length - 1) {
    value /= 1024;
    unit++;
  }
  return unit === 0 ? `${bytes}B` : `${value.toFixed(2)}${UNITS[unit]}`;
}
