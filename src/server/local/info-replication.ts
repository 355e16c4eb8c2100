import { printable } from '../../redis-files/problem.ts';
import type { FeedStatus, ReplicationStatus } from '../../status/types.ts';
import {
  feedOf,
  followedOf,
  type MasterStatus,
  type RoleStatus,
  replicasOf,
  roleStatus,
} from '../status/role-status.ts';
import type { Fields, InfoSource } from './info-sections.ts';

/** A load balancer must not take a node without a cluster for the leader. */
const WITHOUT_CLUSTER: Fields = [
  ['role', 'slave'],
  ['master_host', '?'],
  ['master_port', 0],
  ['master_link_status', 'down'],
  ['slave_priority', 0],
  ['connected_slaves', 0],
  ['master_repl_offset', 0],
];

export function replication(source: InfoSource, shown?: RoleStatus): Fields {
  const { replica } = source.node;
  const role = shown ?? (replica === null ? null : roleStatus(source, replica));
  return [
    ...(role === null ? WITHOUT_CLUSTER : roleFields(role)),
    ...backlogFields(feedOf(source), source.settings.replBacklogSize),
    ...sourceFields(followedOf(source)),
  ];
}

function roleFields({ master, replicas, connectedReplicas, id, offset }: RoleStatus): Fields {
  return [
    ['role', master === null ? 'master' : 'slave'],
    ...(master === null ? [] : masterFields(master)),
    ['connected_slaves', connectedReplicas],
    ...replicas.map(({ host, port, state, offset, lag }, i): Fields[number] => [
      `slave${i}`,
      `ip=${host},port=${port},state=${state},offset=${offset},lag=${lag}`,
    ]),
    ['master_replid', id],
    ['master_repl_offset', offset],
  ];
}

function masterFields(master: MasterStatus): Fields {
  return [
    ['master_host', master.host],
    ['master_port', master.port],
    ['master_link_status', master.isUp ? 'up' : 'down'],
    ['master_last_io_seconds_ago', master.silentSeconds ?? -1],
    ['master_sync_in_progress', Number(master.isSyncing)],
    ['slave_repl_offset', master.offset],
    ...optional('master_link_down_since_seconds', master.downSeconds),
    ['slave_priority', master.priority],
    ['slave_read_only', 1],
  ];
}

function backlogFields({ offset, backlogBytes, crc }: FeedStatus, size: number): Fields {
  return [
    ['repl_backlog_active', Number(offset !== null)],
    ['repl_backlog_size', size],
    ['repl_backlog_first_byte_offset', offset === null ? 0 : offset - backlogBytes + 1],
    ['repl_backlog_histlen', backlogBytes],
    ...optional('master_repl_crc', crc),
  ];
}

/** The Redis that the cluster follows. */
function sourceFields(followed: ReplicationStatus | null): Fields {
  if (followed === null) return [];
  const { link, problem } = followed;
  return [
    ['source_host', followed.host],
    ['source_port', followed.port],
    ['source_state', followed.state],
    ['source_replid', followed.id ?? '?'],
    ['source_offset', followed.offset ?? -1],
    ...optional('source_cut_age_seconds', followed.cutAgeSeconds ?? null),
    ...optional('source_slots', followed.slots ?? null),
    ...optional('source_skipped_keys', followed.skippedKeys ?? null),
    ...optional('source_skipped_writes', followed.skippedWrites ?? null),
    ...optional('source_sync_full', link?.fullSyncs ?? null),
    ...optional('source_sync_partial_ok', link?.partialSyncs ?? null),
    ...optional('source_problem', problem === null ? null : printable(problem)),
  ];
}

function optional(name: string, value: string | number | null): Fields {
  return value === null ? [] : [[name, value]];
}

/** For INFO stats. */
export function syncCounts(source: InfoSource): Fields {
  const feed = feedOf(source);
  return [
    ['sync_full', feed.fullSyncs],
    ['sync_partial_ok', feed.partialSyncs],
    ['sync_partial_err', feed.refusedPartialSyncs],
  ];
}

/** For INFO memory. */
export function backlogMemory(source: InfoSource): Fields {
  return [['mem_replication_backlog', replicasOf(source).feed?.backlog.memory ?? 0]];
}
