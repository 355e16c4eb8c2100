import type { NodeStatus, ReplicaStatus } from '../../status/types.ts';
import type { MetricFamily } from '../../world/http/http.ts';
import { gauge, states } from './metric-families.ts';

const SOURCE_STATES = ['none', 'connecting', 'loading', 'following', 'halted'];

/** Of the server that the cluster follows, and of those that follow this node. */
export function replicationMetrics(status: NodeStatus): MetricFamily[] {
  const state = states('state', SOURCE_STATES, status.replication?.state ?? 'none');
  return [
    gauge('balsa_source_state', 'State of following a Redis.', state),
    ...sourceLink(status),
    ...replicas(status),
    ...cutAges(status),
  ];
}

/** What a disaster would cost: on a standby, and on the node that feeds a standby or an archive. */
function cutAges({ replication, feed }: NodeStatus): MetricFamily[] {
  const oldest = (
    name: string,
    help: string,
    all: readonly ({ cutAgeSeconds?: number | null } | null)[],
  ): MetricFamily[] => {
    const ages = all.flatMap((one) => one?.cutAgeSeconds ?? []);
    return ages.length === 0 ? [] : [gauge(name, help, Math.max(...ages))];
  };
  const copies = feed.replicas.filter(({ cutAgeSeconds }) => typeof cutAgeSeconds === 'number');
  return [
    gauge('balsa_copies', 'Standbys and archives that this node feeds with cuts.', copies.length),
    ...oldest('balsa_source_cut_age_seconds', "Since the source's last cut that is applied.", [
      replication,
    ]),
    ...oldest(
      'balsa_replica_cut_age_seconds',
      'Since the last cut that the slowest standby or archive has stored.',
      copies,
    ),
  ];
}

/** Only on a leader that follows a Redis. */
function sourceLink({ replication: source }: NodeStatus): MetricFamily[] {
  if (!source?.link) return [];
  const { isUp, isSyncing, silentSeconds } = source.link;
  const labels = { master_host: source.host, master_port: source.port };
  const ofSource = (name: string, help: string, value: number | boolean): MetricFamily =>
    gauge(name, help, [[labels, value]]);
  return [
    ofSource('redis_master_link_up', 'Whether the followed Redis is connected.', isUp),
    ofSource('redis_master_sync_in_progress', 'Whether its dataset is loading.', isSyncing),
    ofSource('redis_master_last_io_seconds_ago', 'Since it last sent.', silentSeconds ?? -1),
    ofSource(
      'redis_slave_repl_offset',
      'Its replication offset that is applied.',
      source.offset ?? 0,
    ),
  ];
}

function replicas({ feed }: NodeStatus): MetricFamily[] {
  // Tools announce no port, so two may look alike; the one that is further behind counts.
  const distinct = new Map(
    feed.replicas.toReversed().map((one) => [`${one.host} ${one.port} ${one.state}`, one]),
  );
  const each = (name: string, help: string, field: 'offset' | 'silentSeconds'): MetricFamily =>
    gauge(
      name,
      help,
      [...distinct.values()].map((one) => [labelsOf(one), one[field]]),
    );
  const lag = feed.replicas[0]?.lagBytes ?? 0;
  return [
    gauge('balsa_replicas', 'Servers and tools that follow this node.', feed.replicaCount),
    gauge('balsa_replica_max_lag_bytes', 'What the slowest of them has not acknowledged.', lag),
    each('redis_connected_slave_offset_bytes', 'What a replica has acknowledged.', 'offset'),
    each('redis_connected_slave_lag_seconds', 'Since a replica acknowledged.', 'silentSeconds'),
    gauge('redis_repl_backlog_is_active', 'Whether there is a stream.', feed.offset !== null),
    gauge('redis_repl_backlog_history_bytes', 'What a replica can resume from.', feed.backlogBytes),
    gauge('redis_replica_resyncs_full', 'Full synchronizations served.', feed.fullSyncs),
    gauge('redis_replica_partial_resync_accepted', 'Resumptions served.', feed.partialSyncs),
    gauge('redis_replica_partial_resync_denied', 'Resumptions refused.', feed.refusedPartialSyncs),
  ];
}

function labelsOf({ host, port, state }: ReplicaStatus): Record<string, string | number> {
  return { slave_ip: host, slave_port: port, slave_state: state };
}
