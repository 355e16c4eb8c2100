import { MODULE_OF_GROUP, MODULE_VERSION } from '../../commands/server/module.ts';
import { toByteString } from '../../config/words.ts';
import type { Wait } from '../../replica/blocked-commands.ts';
import type { DatabaseStatus } from '../../status/types.ts';
import type { Reads } from '../dispatch/reads.ts';
import { decodeCommand } from '../observe/carried.ts';
import { REPLY_FROM_ELSEWHERE } from '../session/reply-state.ts';
import {
  clientsStatus,
  counters,
  databasesStatus,
  lifetimeCounters,
  serverStatus,
} from '../status/server-status.ts';
import type { StatusSource } from '../status/source.ts';
import type { Status } from '../status/status.ts';
import type { Admin } from './admin.ts';
import type { Saving } from './saving.ts';

/** Names and values, in display order. */
export type Fields = readonly (readonly [string, string | number])[];

/** What sections of INFO show, by their names. */
export type SectionFields = Readonly<Record<string, (source: InfoSource) => Fields>>;

/** What INFO reports on. */
export interface InfoSource extends StatusSource {
  readonly admin: Admin;
  readonly reads: Reads;
  readonly saving: Saving;
  readonly status: Status;
  readonly features: readonly { readonly info?: SectionFields }[];
}

/** Like RedisRaft, a single group calls itself standalone: a client with one address can use all keys. */
export function modeOf({ services }: InfoSource): 'standalone' | 'cluster' {
  return services.sharding?.store.view ? 'cluster' : 'standalone';
}

export function server(source: InfoSource): Fields {
  const { world, settings, config } = source;
  const status = serverStatus(source);
  return [
    ['redis_version', status.redisVersion],
    ['balsa_version', status.version],
    ['redis_git_sha1', '00000000'],
    ['redis_git_dirty', 0],
    ['redis_mode', modeOf(source)],
    ['os', status.os],
    ['arch_bits', 64],
    ['runtime', status.runtime],
    ['process_id', status.pid],
    ['run_id', status.runId],
    ['tcp_port', status.port],
    ['http_port', status.httpPort],
    ['server_time_usec', Math.floor((world.clock.wall() + source.time.offset) * 1000)],
    ['uptime_in_seconds', status.uptimeSeconds],
    ['uptime_in_days', Math.floor(status.uptimeSeconds / 86400)],
    ['hz', Math.round(1000 / settings.raftPeriodicInterval)],
    ['config_file', toByteString(config.file ?? '')],
    ['availability_zone', settings.availabilityZone.replace(/[\r\n]/g, ' ')],
  ];
}

/** The waits of this node's clients that its log does not have: those in other groups, and proxied reads. */
function waitsElsewhere({ clients, services }: InfoSource): Wait[] {
  const view = services.sharding?.store.view;
  return [...clients.engaged()].flatMap(({ session: { blockedOn } }) => {
    if (blockedOn?.sent == null) return [];
    const { command, db, sent, arrivedAt, slot, state } = blockedOn;
    const isProxiedRead = command.kind === 'read' && state === REPLY_FROM_ELSEWHERE;
    if (view?.serves(slot) !== false && !isProxiedRead) return [];
    if (command.kind === 'local' || command.blocking === undefined) return [];
    const request = command.parse(decodeCommand(sent));
    const deadline = arrivedAt + (command.blocking.timeout(request) || Number.POSITIVE_INFINITY);
    return { db, command, keys: command.blocking.keys(request), deadline };
  });
}

export function clients(source: InfoSource, ofWholeGroup = false): Fields {
  const status = clientsStatus(source);
  const blocked = source.node.replica?.blocked.facts(
    ofWholeGroup,
    ofWholeGroup ? waitsElsewhere(source) : [],
  );
  let watching = 0;
  const watched = new Set<string>();
  for (const { session } of source.clients.engaged()) {
    const { watches } = session;
    if (watches?.isEmpty === false) watching++;
    for (const { db, key } of watches?.keys ?? []) watched.add(`${db}:${key}`);
  }
  return [
    ['connected_clients', status.connected],
    ['cluster_connections', 0],
    ['maxclients', status.max],
    ['client_recent_max_input_buffer', status.maxInputBuffer],
    ['client_recent_max_output_buffer', status.maxOutputBuffer],
    ['blocked_clients', status.blocked],
    ['tracking_clients', status.tracking],
    ['pubsub_clients', status.subscribed],
    ['watching_clients', watching],
    ['total_watched_keys', watched.size],
    ['clients_in_timeout_table', blocked?.withTimeout ?? 0],
    ['total_blocking_keys', blocked?.keys ?? 0],
    ['total_blocking_keys_on_nokey', blocked?.noticing ?? 0],
    ['held_clients', status.held],
    ['proxied_commands_outstanding', source.proxy.outstanding],
  ];
}

export function stats(source: InfoSource): Fields {
  const { statistics, pubsub, facts } = source;
  const counted = counters(source);
  const tracked = pubsub.tracking.counts();
  return [
    ['total_connections_received', counted.connections],
    ['total_commands_processed', counted.commands],
    ['instantaneous_ops_per_sec', counted.commandsPerSecond],
    ['total_net_input_bytes', counted.netInput],
    ['total_net_output_bytes', counted.netOutput],
    ['instantaneous_input_kbps', (statistics.inputRate.perSecond / 1024).toFixed(2)],
    ['instantaneous_output_kbps', (statistics.outputRate.perSecond / 1024).toFixed(2)],
    ['rejected_connections', counted.rejectedConnections],
    ...statistics.sinceReset(lifetimeCounters(source)),
    ['total_eviction_exceeded_time', facts.evictor.totalExceededTime],
    ['current_eviction_exceeded_time', facts.evictor.exceededTime],
    ['pubsub_channels', pubsub.subscriptions.nameCount('channel')],
    ['pubsub_patterns', pubsub.subscriptions.nameCount('pattern')],
    ['pubsubshard_channels', pubsub.subscriptions.nameCount('shard')],
    ['latest_fork_usec', 0],
    ['total_forks', 0],
    ['migrate_cached_sockets', source.services.sharding?.migrations.cachedSockets ?? 0],
    ['tracking_total_keys', tracked.keys],
    ['tracking_total_items', tracked.items],
    ['tracking_total_prefixes', tracked.prefixes],
    ['total_error_replies', counted.errors],
  ];
}

export function cpu({ world }: InfoSource): Fields {
  const { user, system } = world.process.cpu();
  return [
    ['used_cpu_sys', system.toFixed(6)],
    ['used_cpu_user', user.toFixed(6)],
  ];
}

export function modules(): Fields {
  return [
    ['module', 'name=raft,ver=1,api=1,filters=1,usedby=[],using=[],options=[]'],
    ...dataModules(),
  ];
}

export function dataModules(): Fields {
  return Object.values(MODULE_OF_GROUP).map((name) => [
    'module',
    `name=${name},ver=${MODULE_VERSION},api=1,filters=0,usedby=[],using=[],options=[]`,
  ]);
}

export function errorStats({ statistics }: InfoSource): Fields {
  return [...statistics.errorCodes].map(([code, count]) => [`errorstat_${code}`, `count=${count}`]);
}

export function cluster(): Fields {
  return [['cluster_enabled', 1]];
}

export function keyspace(
  source: InfoSource,
  databases: readonly DatabaseStatus[] = databasesStatus(source),
): Fields {
  return databases.map(({ index, keys, expiring }) => [
    `db${index}`,
    `keys=${keys},expires=${expiring},avg_ttl=0`,
  ]);
}
