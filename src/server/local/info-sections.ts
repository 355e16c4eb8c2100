import { NO_NODE } from '../../base/ids.ts';
import { REDIS_VERSION, VERSION } from '../../base/version.ts';
import { toByteString } from '../../config/words.ts';
import type { Access } from '../access/access.ts';
import type { ElectionHold } from '../dispatch/election-hold.ts';
import type { NodeFacts } from '../dispatch/facts.ts';
import type { Pause } from '../dispatch/pause.ts';
import type { Reads } from '../dispatch/reads.ts';
import type { Shared } from '../node/shared.ts';
import { announced } from '../policy/announcements.ts';
import type { ProxyClient } from '../proxy/client.ts';
import type { Exchange } from '../pubsub/exchange.ts';
import { REPLY_FROM_ELSEWHERE } from '../session/reply-state.ts';
import type { Admin } from './admin.ts';
import type { Saving } from './saving.ts';

/** Names and values, in display order. */
export type Fields = readonly (readonly [string, string | number])[];

/** What INFO reports on. */
export interface InfoSource extends Shared {
  readonly access: Pick<Access, 'denialCounts'>;
  readonly dispatcher: { readonly pause: Pause };
  readonly admin: Admin;
  readonly held: ElectionHold;
  readonly facts: NodeFacts;
  readonly proxy: ProxyClient;
  readonly pubsub: Exchange;
  readonly reads: Reads;
  readonly saving: Saving;
}

export function server({ world, settings, runId, startedAt, config }: InfoSource): Fields {
  const uptime = Math.floor((world.clock.monotonic() - startedAt) / 1000);
  return [
    ['redis_version', REDIS_VERSION],
    ['balsa_version', VERSION],
    ['redis_git_sha1', '00000000'],
    ['redis_git_dirty', 0],
    ['redis_mode', 'standalone'],
    ['os', world.process.os],
    ['arch_bits', 64],
    ['runtime', world.process.runtime],
    ['process_id', world.process.pid],
    ['run_id', runId],
    ['tcp_port', settings.port || settings.tlsPort],
    ['server_time_usec', Math.floor(world.clock.wall() * 1000)],
    ['uptime_in_seconds', uptime],
    ['uptime_in_days', Math.floor(uptime / 86400)],
    ['hz', Math.round(1000 / settings.raftPeriodicInterval)],
    ['config_file', toByteString(config.file ?? '')],
  ];
}

export function clients(source: InfoSource): Fields {
  const { clients: open, settings, proxy, held, node, pubsub, dispatcher } = source;
  const blocked = node.replica?.blocked.facts();
  let input = 0;
  let output = 0;
  // Their commands wait at the leader.
  let blockedElsewhere = 0;
  let subscribers = 0;
  let watching = 0;
  const watched = new Set<string>();
  for (const connection of open.all()) {
    const { subscriptions, watches } = connection.session;
    if (subscriptions !== null) subscribers++;
    if (watches?.isEmpty === false) watching++;
    for (const { db, key } of watches?.keys ?? []) watched.add(`${db}:${key}`);
    if (connection.session.blockedOn?.state === REPLY_FROM_ELSEWHERE) blockedElsewhere++;
    input = Math.max(input, connection.queryBufferBytes);
    output = Math.max(output, connection.socket.buffered);
  }
  return [
    ['connected_clients', open.count],
    ['cluster_connections', 0],
    ['maxclients', settings.maxclients],
    ['client_recent_max_input_buffer', input],
    ['client_recent_max_output_buffer', output],
    ['blocked_clients', (blocked?.clients ?? 0) + blockedElsewhere + dispatcher.pause.count],
    ['tracking_clients', pubsub.tracking.counts().clients],
    ['pubsub_clients', subscribers],
    ['watching_clients', watching],
    ['total_watched_keys', watched.size],
    ['clients_in_timeout_table', blocked?.withTimeout ?? 0],
    ['total_blocking_keys', blocked?.keys ?? 0],
    ['total_blocking_keys_on_nokey', blocked?.noticing ?? 0],
    ['held_clients', held.count],
    ['proxied_commands_outstanding', proxy.outstanding],
  ];
}

/** Counters that other parts keep, and never reset. */
export function lifetimeCounters({
  node,
  clients,
  access,
}: InfoSource): ReadonlyMap<string, number> {
  const keyspace = node.replica?.keyspace;
  const denied = access.denialCounts;
  return new Map([
    ['expired_keys', keyspace?.expired ?? 0],
    ['expired_subkeys', keyspace?.expiredFields ?? 0],
    ['evicted_keys', keyspace?.evicted ?? 0],
    ['evicted_clients', clients.evicted],
    ['keyspace_hits', keyspace?.hits ?? 0],
    ['keyspace_misses', keyspace?.misses ?? 0],
    ['acl_access_denied_auth', denied.auth],
    ['acl_access_denied_cmd', denied.command],
    ['acl_access_denied_key', denied.key],
    ['acl_access_denied_channel', denied.channel],
  ]);
}

export function stats(source: InfoSource): Fields {
  const { statistics, pubsub, facts } = source;
  const tracked = pubsub.tracking.counts();
  return [
    ['total_connections_received', statistics.connections],
    ['total_commands_processed', statistics.commands],
    ['instantaneous_ops_per_sec', statistics.commandsPerSecond],
    ['total_net_input_bytes', statistics.netInput],
    ['total_net_output_bytes', statistics.netOutput],
    ['instantaneous_input_kbps', (statistics.inputRate.perSecond / 1024).toFixed(2)],
    ['instantaneous_output_kbps', (statistics.outputRate.perSecond / 1024).toFixed(2)],
    ['rejected_connections', statistics.rejectedConnections],
    ...statistics.sinceReset(lifetimeCounters(source)),
    ['total_eviction_exceeded_time', facts.evictor.totalExceededTime],
    ['current_eviction_exceeded_time', facts.evictor.exceededTime],
    ['pubsub_channels', pubsub.subscriptions.names('channel').length],
    ['pubsub_patterns', pubsub.subscriptions.names('pattern').length],
    ['pubsubshard_channels', pubsub.subscriptions.names('shard').length],
    ['latest_fork_usec', 0],
    ['total_forks', 0],
    ['migrate_cached_sockets', 0],
    ['tracking_total_keys', tracked.keys],
    ['tracking_total_items', tracked.items],
    ['tracking_total_prefixes', tracked.prefixes],
    ['total_error_replies', statistics.errors],
  ];
}

export function replication({ node, settings }: InfoSource): Fields {
  const { replica } = node;
  // A load balancer must not take a node without a cluster for the leader.
  if (replica === null) {
    return [
      ['role', 'slave'],
      ['master_host', '?'],
      ['master_port', 0],
      ['master_link_status', 'down'],
      ['connected_slaves', 0],
      ['master_repl_offset', 0],
    ];
  }
  if (replica.isLeader) {
    const followers = [...replica.raft.progress()];
    return [
      ['role', 'master'],
      [
        'connected_slaves',
        followers.filter((p) => replica.peers.link(p.id)?.connected === true).length,
      ],
      ...followers.map((progress, i) => {
        const listed = replica.member(progress.id);
        const member = listed && announced({ node, settings }, listed);
        const lag = Math.max(0, Math.floor((replica.now - progress.lastContact) / 1000));
        return [
          `slave${i}`,
          `ip=${member?.host},port=${member?.port},state=${replica.peers.link(progress.id)?.connected === true ? 'online' : 'wait_bgsave'},` +
            `offset=${progress.match},lag=${lag}`,
        ] as const;
      }),
      ['master_replid', `${replica.clusterId}00000000`],
      ['master_repl_offset', replica.raft.last],
    ];
  }
  const leader = replica.leader === NO_NODE ? undefined : replica.member(replica.leader);
  return [
    ['role', 'slave'],
    ['master_host', leader?.host ?? '?'],
    ['master_port', leader?.port ?? 0],
    ['master_link_status', leader === undefined ? 'down' : 'up'],
    ['master_last_io_seconds_ago', leader === undefined ? -1 : 0],
    ['master_sync_in_progress', 0],
    ['slave_repl_offset', replica.applied],
    ['slave_priority', 100],
    ['slave_read_only', 1],
    ['connected_slaves', 0],
    ['master_replid', `${replica.clusterId}00000000`],
    ['master_repl_offset', replica.applied],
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
  return [['module', 'name=raft,ver=1,api=1,filters=1,usedby=[],using=[],options=[]']];
}

export function errorStats({ statistics }: InfoSource): Fields {
  return [...statistics.errorCodes].map(([code, count]) => [`errorstat_${code}`, `count=${count}`]);
}

export function cluster(): Fields {
  return [['cluster_enabled', 1]];
}

export function keyspace({ node }: InfoSource): Fields {
  const { replica } = node;
  if (replica === null) return [];
  const rows: [string, string][] = [];
  for (const [index, db] of replica.keyspace.databases().entries()) {
    if (db.size > 0) {
      rows.push([`db${index}`, `keys=${db.size},expires=${db.deadlines},avg_ttl=0`]);
    }
  }
  return rows;
}
