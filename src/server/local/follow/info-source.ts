import { type FollowState, followState, phaseOf } from '../../../commands/follow/state.ts';
import { printable } from '../../../redis-files/problem.ts';
import type { Fields, InfoSource } from '../info-sections.ts';

/** INFO replication while the cluster follows a Redis: its leader is that one's replica. */
export function withSource(source: InfoSource, fields: Fields): Fields {
  const { replica } = source.node;
  const state = replica === null ? null : followState(replica.keyspace);
  if (replica === null || state === null) return fields;
  const { host, port, position, halt } = state;
  const replicated: Fields = [
    ['source_host', host],
    ['source_port', port],
    ['source_state', phaseOf(replica.keyspace, state)],
    ['source_replid', position?.id ?? '?'],
    ['source_offset', position?.offset ?? -1],
  ];
  const { following } = source.saving.files;
  const problem = halt ?? (replica.isLeader ? following.problem || following.shortage : '');
  const why: Fields = problem === '' ? [] : [['source_problem', printable(problem)]];
  if (!replica.isLeader) return [...fields, ...replicated, ...why];
  // Monitors compare these with the source's. A cluster with replicas of its own shows what those compare.
  const shown: Readonly<Record<string, string | number>> =
    position === null || replica.keyspace.feed !== null
      ? {}
      : { master_replid: position.id, master_repl_offset: position.offset };
  return [
    ...asReplica(source, state),
    ...fields
      .filter(([name]) => name !== 'role')
      .map(([name, value]) => [name, shown[name] ?? value] as const),
    ...replicated,
    ['source_sync_full', following.count('full')],
    ['source_sync_partial_ok', following.count('partial')],
    ...why,
  ];
}

function asReplica(source: InfoSource, { host, port, position }: FollowState): Fields {
  const { linkState, heardAt, upAt } = source.saving.files.following;
  const downFor = upAt === null ? -1 : Math.floor((source.now() - upAt) / 1000);
  const down: Fields =
    linkState === 'connected' ? [] : [['master_link_down_since_seconds', downFor]];
  return [
    ['role', 'slave'],
    ['master_host', host],
    ['master_port', port],
    ['master_link_status', linkState === 'connected' ? 'up' : 'down'],
    [
      'master_last_io_seconds_ago',
      heardAt === null ? -1 : Math.floor((source.now() - heardAt) / 1000),
    ],
    ['master_sync_in_progress', linkState === 'sync' ? 1 : 0],
    ['slave_repl_offset', position?.offset ?? 0],
    ...down,
    // The source's Sentinels must not promote it.
    ['slave_priority', 0],
    ['slave_read_only', 1],
  ];
}
