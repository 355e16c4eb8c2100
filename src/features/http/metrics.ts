import { addressText } from '../../base/address.ts';
import { DELAY_CAUSES } from '../../base/delay-causes.ts';
import { SLOTS } from '../../slots/key-slot.ts';
import type { CrossGroupStatus, NodeStatus, ShardingStatus } from '../../status/types.ts';
import type { MetricFamily } from '../../world/http/http.ts';
import type { Durations } from './durations.ts';
import { healthMetrics, type OwnHealth } from './health-metrics.ts';
import type { HttpHost } from './host.ts';
import { INFO_SECTIONS, infoMetrics } from './info-metrics.ts';
import { counter, gauge, histogram, states } from './metric-families.ts';
import { type ProcessStatus, redisMetrics } from './redis-metrics.ts';
import { replicationMetrics } from './replication-metrics.ts';

/** All of `/metrics`. No label has a key, a client or a user. */
export function metricFamilies(
  server: HttpHost,
  durations: Durations,
  health: OwnHealth,
  status: NodeStatus,
): MetricFamily[] {
  const { commit, fsync, apply } = durations;
  return [
    ...redisMetrics(server, status),
    ...infoMetrics(server.dataPort.infoFields(INFO_SECTIONS)),
    ...healthMetrics(health),
    removedGroups(server),
    ...servingMetrics(status),
    ...node(status),
    waitingClients(server),
    ...longTurns(server),
    ...consensus(status),
    ...storage(status),
    ...repairs(status),
    ...slots(status),
    ...replicationMetrics(status),
    histogram('balsa_commit_duration_seconds', 'From append to commit of a batch.', commit),
    histogram('balsa_fsync_duration_seconds', 'Syncs of the Raft log.', fsync),
    histogram('balsa_apply_duration_seconds', 'Applying a batch of entries.', apply),
  ].filter(({ values }) => values.length > 0);
}

const seconds = (milliseconds: number | null): number | null =>
  milliseconds === null ? null : milliseconds / 1000;

function waitingClients({ waiting }: HttpHost): MetricFamily {
  const counts = waiting.reasons.map((reason) => [{ reason }, waiting.count(reason)] as const);
  return gauge('balsa_waiting_clients', 'Clients whose next command waits, by its reason.', counts);
}

function longTurns({ statistics }: HttpHost): MetricFamily[] {
  const { sinceStart } = statistics.observer.longTurns;
  const byCause = (field: 'count' | 'total', unit: number) =>
    DELAY_CAUSES.map((cause) => [{ cause }, (sinceStart.get(cause)?.[field] ?? 0) / unit] as const);
  return [
    counter(
      'balsa_long_turns_total',
      'Long turns of the event loop, and slow syncs.',
      byCause('count', 1),
    ),
    counter('balsa_long_turn_seconds_total', 'Time that those took.', byCause('total', 1000)),
  ];
}

/** Returns those of balsa's own metrics that a gateway has too. */
export function servingMetrics({ server, memory, proxy, notReady }: ProcessStatus): MetricFamily[] {
  const { certificates } = server;
  const expiries = certificates.map(({ use, expiresAt }) => [{ use }, expiresAt / 1000] as const);
  return [
    gauge('balsa_ready', 'Whether the node is ready for traffic.', notReady === null),
    gauge('balsa_heap_used_bytes', 'What counts against the heap limit.', memory.heap),
    gauge('balsa_heap_limit_bytes', 'The heap limit.', memory.heapLimit),
    gauge('balsa_heap_and_buffers_bytes', 'Heap and buffers.', memory.heapAndBuffers),
    counter('balsa_proxy_requests_total', 'Commands proxied to another node.', proxy.requests),
    counter('balsa_proxy_failures_total', 'Proxied, outcome unknown.', proxy.failedResponses),
    gauge('balsa_proxy_in_doubt', 'Proxied commands that await their outcome.', proxy.inDoubt),
    gauge('balsa_certificate_expiry_timestamp_seconds', 'When certificates expire.', expiries),
  ];
}

function node({ server, raft, memory, clients, gateways }: NodeStatus): MetricFamily[] {
  const { version, address } = server;
  const info = { version, address, group: raft.groupId, node_id: raft.nodeId };
  const { lastBackupAt } = server;
  const backupAt =
    lastBackupAt === null ? null : [[{ group: raft.groupId }, lastBackupAt / 1000] as const];
  const supported = raft.supportedFeatureLevel;
  return [
    gauge('balsa_node_info', 'Release, address, Raft group and id of the node.', [[info, 1]]),
    gauge('balsa_feature_level', 'Feature level of the cluster.', raft.featureLevel),
    gauge('balsa_feature_level_supported', 'Highest feature level of this release.', supported),
    gauge('balsa_writes_refused', 'Whether writes get OOM.', memory.refusesWrites),
    gauge('balsa_held_clients', 'Clients whose command waits for a leader.', clients.held),
    gauge('balsa_slowed_clients', 'Clients whose write waits for room.', clients.slowed),
    gauge('balsa_gateways', 'On the leader: gateways that it lists.', gateways?.total ?? 0),
    gauge('balsa_last_backup_timestamp_seconds', 'When a whole backup was last read.', backupAt),
  ];
}

function consensus({ raft, log }: NodeStatus): MetricFamily[] {
  const voters = raft.members.filter(({ voting }) => voting);
  const reachable = voters.filter(({ link }) => link === null || link.state === 'connected');
  const peers = raft.members.flatMap((member) => {
    const labels = { peer: addressText(member) };
    return member.link === null ? [] : [{ ...member, labels }];
  });
  const links = peers.map(({ labels, link }) => [labels, link?.state === 'connected'] as const);
  const lags = peers.flatMap(({ labels, progress }) =>
    progress === null ? [] : [[labels, Math.max(0, log.commitIndex - progress.match)] as const],
  );
  const silences = peers.flatMap(({ labels, progress }) =>
    progress === null ? [] : [[labels, progress.silentMs / 1000] as const],
  );
  return [
    gauge('balsa_has_leader', 'Whether the node knows a leader.', raft.leaderId !== null),
    gauge('balsa_is_leader', 'Whether the node leads.', raft.role === 'leader'),
    gauge('balsa_term', 'The Raft term.', raft.term),
    counter('balsa_elections_total', 'Elections that this node began.', raft.elections),
    counter('balsa_leader_changes_total', 'Terms whose leader it has known.', raft.leaderChanges),
    gauge('balsa_members', 'Members of the group, learners included.', raft.members.length),
    gauge('balsa_voters', 'Voting members of the group.', voters.length),
    gauge('balsa_voters_reachable', 'Voters that it reaches, itself included.', reachable.length),
    gauge('balsa_peer_up', 'Whether the link to a member is up.', links),
    gauge('balsa_peer_lag_entries', 'On the leader: committed entries that a member lacks.', lags),
    gauge('balsa_peer_silence_seconds', 'On the leader: since a member answered.', silences),
    gauge('balsa_last_index', 'The last entry of the log.', log.lastIndex),
    gauge('balsa_commit_index', 'The last entry known to be committed.', log.commitIndex),
    gauge('balsa_applied_index', 'The last entry in the dataset.', log.appliedIndex),
    gauge('balsa_clock_skew_seconds', "Offset from the nodes' median.", seconds(log.clockSkewMs)),
  ];
}

function slots({ sharding }: NodeStatus): MetricFamily[] {
  const of = (
    field: Exclude<keyof ShardingStatus, 'moves' | 'crossGroup'>,
    unsharded: number,
  ): number => sharding?.[field] ?? unsharded;
  const unreachable = of('unreachableGroups', 0);
  return [
    gauge('balsa_groups', 'Raft groups of the cluster.', of('groups', 1)),
    gauge('balsa_groups_unreachable', 'On the leader: groups that do not answer.', unreachable),
    gauge('balsa_slots_assigned', 'Slots that any group holds.', of('assignedSlots', SLOTS)),
    gauge('balsa_slots_served', 'Slots that this group serves.', of('servedSlots', SLOTS)),
    gauge('balsa_slots_released', 'Slots that wait for their new group.', of('releasedSlots', 0)),
    gauge('balsa_slot_moves', 'On the leader: moves that run or wait.', of('openMoves', 0)),
    counter('balsa_slots_moved_total', 'Slots that this node handed over.', of('movedSlots', 0)),
    ...crossGroup(sharding?.crossGroup),
  ];
}

function crossGroup(status: CrossGroupStatus | undefined): MetricFamily[] {
  const total = (name: string, help: string, value = 0): MetricFamily =>
    counter(`balsa_cross_group_${name}_total`, help, value);
  const now = (name: string, help: string, value = 0): MetricFamily =>
    gauge(`balsa_cross_group_${name}`, help, value);
  return [
    total('reads', 'Reads in several groups that this node coordinated.', status?.reads),
    total('writes', 'Writes in several groups that this node coordinated.', status?.writes),
    total('retries', 'Further attempts that commands across slots needed.', status?.retries),
    total('failures', 'Such commands that were refused or timed out.', status?.failures),
    total('lent_bytes', 'Bytes of values that they copied between groups.', status?.lentBytes),
    total('lock_waits', 'On the leader: commands that waited for a lock.', status?.waits),
    total('inquiries', 'On the leader: questions about overdue locks.', status?.inquiries),
    now('locks', 'Transactions that hold locks in this group.', status?.locks),
    now('waiting', 'On the leader: commands that wait for a lock.', status?.waiting),
    now('oldest_lock_seconds', 'Age of the oldest lock.', (status?.oldestLock?.ageMs ?? 0) / 1000),
  ];
}

/** It lets an alert rule tell a group that has left from one that has failed. */
function removedGroups({ node }: HttpHost): MetricFamily {
  const keyspace = node.replica?.keyspace;
  const groups = (keyspace?.slots ?? keyspace?.formerSlots)?.state.groups ?? [];
  const removed = groups.filter(({ status }) => status === 'forgotten');
  const values = removed.map(({ id }) => [{ group: id }, 1] as const);
  return gauge(
    'balsa_group_removed',
    'Groups that have left the cluster, or were given up.',
    values,
  );
}

function storage({ log, snapshot }: NodeStatus): MetricFamily[] {
  const disk = states('state', ['ok', 'full', 'hangs'], log.disk);
  const checksum = states('state', ['ok', 'unchecked', 'disputed', 'diverged'], log.checksum);
  const { durationSeconds, received } = snapshot;
  const { state = 'ok', refuses = 'none', reserveBytes = 0 } = log.room ?? {};
  const room = states('state', ['ok', 'low', 'failing'], state);
  const refused = states('writes', ['none', 'adding', 'all'], refuses);
  return [
    gauge('balsa_disk_state', "State of the log's disk.", disk),
    gauge('balsa_disk_free_bytes', "Free space on the log's disk.", log.space?.free ?? null),
    gauge('balsa_disk_size_bytes', "Size of the log's disk.", log.space?.total ?? null),
    gauge('balsa_disk_reserve_bytes', 'Space kept for deletions and snapshots.', reserveBytes),
    gauge('balsa_space_state', 'Whether the node can store more data.', room),
    gauge('balsa_space_refuses', 'On the leader: writes refused for lack of storage.', refused),
    gauge('balsa_log_entries', 'Entries that are in no snapshot.', log.entries),
    gauge('balsa_log_size_bytes', 'Size of the log file.', log.bytes),
    gauge('balsa_log_max_size_bytes', 'The raft.log-max-file-size setting.', log.compactAtBytes),
    counter('balsa_log_full_seconds_total', 'Time that writers waited for room.', log.fullSeconds),
    gauge('balsa_checksum_state', 'How the dataset compares with the majority.', checksum),
    counter('balsa_divergences_total', 'Times that the dataset diverged.', log.divergences),
    gauge('balsa_snapshot_index', 'The last entry in the snapshot.', snapshot.index),
    gauge('balsa_snapshot_size_bytes', 'Size of the snapshot.', snapshot.bytes),
    gauge('balsa_snapshot_duration_seconds', 'Duration of the last snapshot.', durationSeconds),
    counter('balsa_snapshots_created_total', 'Snapshots taken.', snapshot.created),
    counter('balsa_snapshots_received_total', 'Snapshots received from a peer.', received),
  ];
}

function repairs({ log }: NodeStatus): MetricFamily[] {
  if (log.storage === undefined) return [];
  const { damages, repairs, lastDamage, scrubPasses } = log.storage;
  const state = states('state', ['ok', 'repairing', 'stalled'], log.storage.state);
  const foundAt = seconds(lastDamage?.at ?? 0);
  return [
    gauge('balsa_storage_state', 'Whether log and snapshot are sound.', state),
    counter('balsa_storage_damages_total', 'Times that damaged files were found.', damages),
    counter('balsa_storage_repairs_total', 'Times that they were repaired.', repairs),
    gauge('balsa_storage_damage_timestamp_seconds', 'When that last was; 0: never.', foundAt),
    counter('balsa_scrub_passes_total', 'Times that all files were verified.', scrubPasses),
  ];
}
