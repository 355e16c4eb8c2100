import { VERSION } from '../../base/version.ts';
import { skippedEntries } from '../../replica/skips/skip-entry.ts';
import { logStatus, raftStatus } from '../status/raft-status.ts';
import { proxyStatus } from '../status/server-status.ts';
import type { Fields, InfoSource } from './info-sections.ts';

const NONE = -1;

export function raftVersion(source: InfoSource): Fields {
  const raft = raftStatus(source);
  return [
    ['raft_version', VERSION],
    ['raft_git_sha1', '00000000'],
    ['raft_feature_level', raft.featureLevel],
    ['raft_feature_level_supported', raft.supportedFeatureLevel],
    ['raft_feature_level_blocked_by', source.node.member?.levels.blockers.join(',') ?? ''],
  ];
}

export function raftGeneral(source: InfoSource): Fields {
  const raft = raftStatus(source);
  const voters = raft.members.filter(({ voting }) => voting);
  const isVoting = voters.some(({ id }) => id === raft.nodeId) ? 'yes' : 'no';
  const rows: (readonly [string, string | number])[] = [
    ['raft_dbid', raft.clusterId],
    ['raft_node_id', raft.nodeId],
    ['raft_state', raft.state],
    ['raft_role', raft.role ?? '(none)'],
    ['raft_is_voting', raft.role === null ? '-' : isVoting],
    ['raft_voted_for', raft.votedFor ?? NONE],
    ['raft_leader_id', raft.leaderId ?? NONE],
    ['raft_current_term', raft.term],
    ['raft_num_nodes', raft.members.length],
    ['raft_num_voting_nodes', voters.length],
  ];
  for (const [i, { id, host, port, voting, isWitness, isReader, link }] of raft.members.entries()) {
    if (link === null) continue;
    rows.push([
      `raft_node${i}`,
      `id=${id},state=${link.state},voting=${voting ? 'yes' : 'no'},addr=${host},port=${port},` +
        `last_conn_secs=${link.connectedSecondsAgo ?? NONE},conn_errors=${link.errors},` +
        `conn_oks=${link.connects}${isWitness ? ',witness=yes' : ''}${isReader ? ',reader=yes' : ''}`,
    ]);
  }
  return rows;
}

export function raftLog(source: InfoSource): Fields {
  const { member: replica } = source.node;
  const log = logStatus(source);
  const cache = replica?.store.cache;
  const fsync = replica?.store.log.fsyncStats;
  const average =
    fsync === undefined || fsync.count === 0 ? 0 : fsync.totalMicroseconds / fsync.count;
  return [
    ['raft_log_entries', log.entries],
    ['raft_current_index', log.lastIndex],
    ['raft_commit_index', log.commitIndex],
    ['raft_last_applied_index', log.appliedIndex],
    ['raft_file_size', log.bytes],
    ['raft_cache_memory_size', cache?.bytes ?? 0],
    ['raft_cache_entries', cache?.count ?? 0],
    ['raft_client_attached_entries', replica?.proposals.count ?? 0],
    ['raft_fsync_count', fsync?.count ?? 0],
    ['raft_fsync_max_microseconds', Math.round(fsync?.maxMicroseconds ?? 0)],
    ['raft_fsync_avg_microseconds', Math.round(average)],
    ['raft_clock_skew_ms', log.clockSkewMs],
    ['raft_log_time_offset_ms', replica?.clock.lead ?? 0],
    ['raft_log_status', log.disk],
    ['raft_space_status', log.room?.state ?? 'ok'],
    ['raft_space_refuses', log.room?.refuses ?? 'none'],
    ['raft_disk_free', log.space?.free ?? -1],
    ['raft_disk_reserve', log.room?.reserveBytes ?? 0],
    ['raft_disk_ballast', log.room?.ballastBytes ?? 0],
    ['raft_checksum_status', log.checksum],
    ['raft_checksum_verified_index', log.verifiedIndex],
    ['raft_divergences', log.divergences],
    ['raft_storage_status', log.storage?.state ?? 'ok'],
    ['raft_storage_damages', log.storage?.damages ?? 0],
    ['raft_storage_repairs', log.storage?.repairs ?? 0],
    ['raft_scrub_passes', log.storage?.scrubPasses ?? 0],
    [
      'raft_skipped_entries',
      replica?.snapshots.isLoading === false ? skippedEntries(replica.keyspace) : '',
    ],
  ];
}

export function raftClients(source: InfoSource): Fields {
  const { reads } = source;
  const proxy = proxyStatus(source);
  return [
    ['raft_clients_waiting_to_read', reads.waiting],
    ['raft_proxy_reqs', proxy.requests],
    ['raft_proxy_failed_reqs', proxy.failedRequests],
    ['raft_proxy_failed_responses', proxy.failedResponses],
    ['raft_proxy_outstanding_reqs', proxy.outstanding],
    ['raft_proxy_in_doubt_reqs', proxy.inDoubt],
    ['raft_proxy_resent_reqs', proxy.resent],
    ['raft_proxy_recovered_replies', proxy.recovered],
    ['raft_follower_reads', reads.onFollower],
    ['raft_gateways', source.services.gateways?.list().length ?? 0],
  ];
}

export function raftStats({ node, status }: InfoSource): Fields {
  const stats = node.member?.stats;
  return [
    ['raft_appendreq_received', stats?.appends ?? 0],
    ['raft_appendreq_with_entry_received', stats?.appendsWithEntries ?? 0],
    ['raft_snapshotreq_received', node.member?.snapshots.receiver.stats.chunks ?? 0],
    ['raft_exec_throttled', stats?.throttled ?? 0],
    ['raft_num_sessions', 0],
    ['raft_elections', status.timeline.elections],
    ['raft_leader_changes', status.timeline.leaderChanges],
    ['raft_readiness', status.readiness.problem ?? 'ready'],
  ];
}
