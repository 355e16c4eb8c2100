import type { CommandTime } from '../../server/observe/command-time.ts';
import type { NodeStatus } from '../../status/types.ts';
import type { MetricFamily, MetricValue } from '../../world/http/http.ts';
import type { PortHost } from './host.ts';
import { counter, gauge } from './metric-families.ts';

/** Databases below this number are listed even if empty; of the others, so many that have keys. */
const LISTED_DATABASES = 16;
const MAX_DATABASES = 256;

/** The parts of a status that need neither a log nor a dataset. */
export type ProcessStatus = Pick<
  NodeStatus,
  'server' | 'memory' | 'clients' | 'counters' | 'proxy' | 'notReady'
>;

/** The metrics that redis_exporter has too, under its names and with its labels. */
export function redisMetrics(server: PortHost, status: NodeStatus): MetricFamily[] {
  return [
    ...redisServingMetrics(server, status),
    ...instance(status),
    ...storage(status),
    ...keyspace(server, status),
  ];
}

/** Returns those about the process, its connections and its commands, which a gateway has too. */
export function redisServingMetrics(server: PortHost, status: ProcessStatus): MetricFamily[] {
  return [...ofProcess(status), ...traffic(status), ...commands(server)];
}

function ofProcess({ server, memory }: ProcessStatus): MetricFamily[] {
  const startedAt = Math.floor(server.startedAt / 1000);
  return [
    gauge('redis_up', 'Always 1.', 1),
    gauge('redis_uptime_in_seconds', 'Age of the process.', server.uptimeSeconds),
    gauge('redis_start_time_seconds', 'When the process started.', startedAt),
    counter('redis_cpu_user_seconds_total', 'CPU time in user mode.', server.cpuUserSeconds),
    counter('redis_cpu_sys_seconds_total', 'CPU time in the kernel.', server.cpuSystemSeconds),
    gauge('redis_memory_used_rss_bytes', 'Resident memory of the process.', memory.resident),
    gauge('redis_total_system_memory_bytes', 'Memory of the machine or cgroup.', memory.machine),
  ];
}

function instance({ server, raft, memory, log, replication, feed }: NodeStatus): MetricFamily[] {
  const isLeader = raft.role === 'leader';
  const info = {
    role: isLeader && replication === null ? 'master' : 'slave',
    redis_version: server.redisVersion,
    redis_mode: 'standalone',
    os: server.os,
    maxmemory_policy: memory.policy,
    tcp_port: server.port,
    run_id: server.runId,
    process_id: server.pid,
  };
  const followers = raft.members.filter(({ link }) => isLeader && link?.state === 'connected');
  const offset = feed.offset ?? (isLeader ? log.lastIndex : log.appliedIndex);
  const copies = followers.length + feed.replicaCount;
  return [
    gauge('redis_instance_info', 'Facts about the node. The leader is the master.', [[info, 1]]),
    gauge('redis_connected_slaves', 'Replicas, and the followers of a leader.', copies),
    gauge('redis_master_repl_offset', 'As in INFO replication.', offset),
    gauge('redis_loading_dump_file', 'Whether a snapshot is loading.', raft.state === 'loading'),
  ];
}

function traffic({ clients, counters }: ProcessStatus): MetricFamily[] {
  const { maxInputBuffer, maxOutputBuffer } = clients;
  return [
    gauge('redis_connected_clients', 'Client connections.', clients.connected),
    gauge('redis_blocked_clients', 'Clients that wait in a blocking command.', clients.blocked),
    gauge('redis_tracking_clients', 'Clients with client-side caching.', clients.tracking),
    gauge('redis_pubsub_clients', 'Clients with subscriptions.', clients.subscribed),
    gauge('redis_config_maxclients', 'The maxclients setting.', clients.max),
    gauge('redis_client_recent_max_input_buffer_bytes', 'Largest input buffer.', maxInputBuffer),
    gauge('redis_client_recent_max_output_buffer_bytes', 'Largest output buffer.', maxOutputBuffer),
    counter('redis_connections_received_total', 'Accepted connections.', counters.connections),
    counter('redis_rejected_connections_total', 'Refused ones.', counters.rejectedConnections),
    counter('redis_commands_processed_total', 'Commands received.', counters.commands),
    counter('redis_net_input_bytes_total', 'Bytes from clients.', counters.netInput),
    counter('redis_net_output_bytes_total', 'Bytes to clients.', counters.netOutput),
    counter('redis_acl_access_denied_auth_total', 'Failed logins.', counters.deniedLogins),
  ];
}

function storage({ memory, snapshot }: NodeStatus): MetricFamily[] {
  const { lastSaveSeconds, changesSince, failure } = snapshot;
  const fragmentation = memory.resident / memory.heapAndBuffers;
  return [
    gauge('redis_memory_used_bytes', 'Estimated size of dataset and indexes.', memory.used),
    gauge('redis_memory_used_peak_bytes', 'The peak of that size.', memory.peak),
    gauge('redis_memory_max_bytes', 'The maxmemory setting; 0 is no limit.', memory.max),
    gauge('redis_config_maxmemory', 'The maxmemory setting; 0 is no limit.', memory.max),
    gauge('redis_mem_fragmentation_ratio', 'Resident memory per heap and buffers.', fragmentation),
    gauge('redis_rdb_bgsave_in_progress', 'Whether a snapshot is running.', snapshot.isRunning),
    gauge('redis_rdb_changes_since_last_save', 'Changes since the snapshot.', changesSince),
    gauge('redis_rdb_last_save_timestamp_seconds', 'As LASTSAVE.', lastSaveSeconds),
    gauge('redis_rdb_last_bgsave_status', '0 if the last snapshot failed.', failure === null),
  ];
}

function keyspace(server: PortHost, { databases, counters }: NodeStatus): MetricFamily[] {
  const count = Math.min(LISTED_DATABASES, server.node.replica?.keyspace.count ?? 0);
  const all = new Map(Array.from({ length: count }, (_, i) => [i, { keys: 0, expiring: 0 }]));
  for (const db of databases.slice(0, MAX_DATABASES)) all.set(db.index, db);
  const each = (field: 'keys' | 'expiring'): [{ db: string }, number][] =>
    [...all].map(([index, db]) => [{ db: `db${index}` }, db[field]]);
  return [
    gauge('redis_db_keys', 'Keys, by database.', each('keys')),
    gauge('redis_db_keys_expiring', 'Keys with a TTL, by database.', each('expiring')),
    counter('redis_keyspace_hits_total', 'Lookups that found their key.', counters.hits),
    counter('redis_keyspace_misses_total', 'Lookups that did not.', counters.misses),
    counter('redis_expired_keys_total', 'Keys that expired.', counters.expiredKeys),
    counter('redis_evicted_keys_total', 'Keys evicted for maxmemory.', counters.evictedKeys),
  ];
}

function commands(server: PortHost): MetricFamily[] {
  const { observer, errorCodes } = server.statistics;
  const all = [...observer.commands()];
  const each = (value: (time: CommandTime) => number): [{ cmd: string }, number][] =>
    all.map(([cmd, time]) => [{ cmd }, value(time)]);
  const seconds = each((time) => time.total / 1e6);
  const rejected = each((time) => time.rejected);
  const failed = each((time) => time.failed);
  const calls = each((time) => time.calls);
  const errors = [...errorCodes].map(([err, count]) => [{ err }, count] as const);
  const slow = observer.slowLog.commands;
  const lastSlow = (slow[0]?.amount ?? 0) / 1e6;
  return [
    counter('redis_commands_total', 'Calls that ran here. Every node runs every write.', calls),
    counter('redis_commands_duration_seconds_total', 'Time that they ran.', seconds),
    counter('redis_commands_rejected_calls_total', 'Calls refused before they ran.', rejected),
    counter('redis_commands_failed_calls_total', 'Calls answered with an error.', failed),
    counter('redis_errors_total', 'Error replies, by their first word.', errors),
    percentiles(server, all),
    gauge('redis_slowlog_length', 'Entries in the slow log.', slow.length),
    gauge('redis_slowlog_last_id', 'Id of the newest one.', slow[0]?.id ?? 0),
    gauge('redis_last_slow_execution_duration_seconds', 'Duration of the newest one.', lastSlow),
  ];
}

function percentiles(
  { settings }: PortHost,
  all: readonly (readonly [string, CommandTime])[],
): MetricFamily {
  const name = 'redis_latency_percentiles_usec';
  // Prometheus refuses a series that is listed twice.
  const quantiles = [...new Set(settings.latencyTrackingInfoPercentiles.map(Number))];
  const values = all.flatMap(([cmd, time]): MetricValue[] => {
    const distribution = settings.latencyTracking ? time.distribution() : null;
    if (distribution === null) return [];
    return [
      ...quantiles.map((quantile) => {
        return { labels: { cmd, quantile }, value: distribution.percentile(quantile) };
      }),
      { metricName: `${name}_sum`, labels: { cmd }, value: time.total },
      { metricName: `${name}_count`, labels: { cmd }, value: time.calls },
    ];
  });
  return { name, help: 'Microseconds that calls ran, by percentile.', type: 'summary', values };
}
