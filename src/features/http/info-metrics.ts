/** Metrics that are plain fields of INFO and CLUSTER INFO: those of redis_exporter, and of search. */
import type { MetricFamily } from '../../world/http/http.ts';
import { counter, gauge } from './metric-families.ts';

export const INFO_SECTIONS: readonly string[] = [
  'server',
  'clients',
  'memory',
  'persistence',
  'stats',
  'replication',
  'cluster',
  'search',
];

const SAME_NAME: readonly string[] = [
  ...['aof_enabled', 'aof_rewrite_in_progress', 'aof_rewrite_scheduled', 'aof_last_write_status'],
  ...['aof_last_bgrewrite_status', 'clients_in_timeout_table', 'lazyfree_pending_objects'],
  ...['mem_clients_normal', 'mem_fragmentation_bytes', 'number_of_cached_scripts', 'process_id'],
  ...['pubsub_channels', 'pubsub_patterns', 'pubsubshard_channels', 'tracking_total_keys'],
  ...['tracking_total_items', 'tracking_total_prefixes', 'repl_backlog_first_byte_offset'],
];

/** By field, the exporter's name without `redis_`. It also takes every field that begins with `cluster_`. */
const NAMES: ReadonlyMap<string, string> = new Map([
  ...SAME_NAME.map((name) => [name, name] as const),
  ...['dataset', 'lua', 'overhead', 'scripts', 'startup'].map(
    (part) => [`used_memory_${part}`, `memory_used_${part}_bytes`] as const,
  ),
  ['mem_not_counted_for_evict', 'mem_not_counted_for_eviction_bytes'],
  ['repl_backlog_size', 'replication_backlog_bytes'],
  // Always 0, in any unit: a node never forks.
  ['latest_fork_usec', 'latest_fork_seconds'],
  ['evicted_clients', 'evicted_clients_total'],
  ['expired_subkeys', 'expired_subkeys_total'],
]);

/** By field, the name of a gauge without `balsa_search_`, and its help. */
const SEARCH_GAUGES: ReadonlyMap<string, readonly [string, string]> = new Map([
  ['search_number_of_indexes', ['indexes', 'Search indexes.']],
  ['search_used_memory_indexes', ['memory_bytes', 'What the indexes add to used memory.']],
  ['search_total_num_docs_in_indexes', ['documents', 'Documents of this group in all indexes.']],
  ['search_errors_indexing_failures', ['failed_documents', 'Documents that cannot be indexed.']],
  ['search_keys_left_to_index', ['backlog_keys', 'Keys that the indexes have yet to read.']],
]);

const WORDS: Readonly<Record<string, number>> = { ok: 1, fail: 0, err: 0 };

/** `text`: lines of the form `field:value`. */
export function infoMetrics(text: string): MetricFamily[] {
  return text.split('\r\n').flatMap((line) => {
    const [field = '', value = ''] = line.split(':');
    const search = SEARCH_GAUGES.get(field);
    if (search !== undefined) return [gauge(`balsa_search_${search[0]}`, search[1], Number(value))];
    const name = field.startsWith('cluster_') ? field : NAMES.get(field);
    if (name === undefined) return [];
    const family = name.endsWith('_total') ? counter : gauge;
    return [family(`redis_${name}`, `The field ${field}.`, WORDS[value] ?? Number(value))];
  });
}
