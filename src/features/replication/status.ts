import { SkippedList } from '../../commands/follow/skipped.ts';
import { followState, phaseOf } from '../../commands/follow/state.ts';
import type { Shared } from '../../server/node/shared.ts';
import { SLOTS } from '../../slots/key-slot.ts';
import { countSlots, formatRanges } from '../../slots/ranges.ts';
import type { FeedStatus, ReplicaStatus, ReplicationStatus } from '../../status/types.ts';
import type { Replicas } from './feed/replicas.ts';
import type { Following } from './follow/following.ts';
import { groupTime } from './group-time.ts';

const MAX_LISTED_REPLICAS = 64;

/** Null: the cluster follows no Redis. */
export function replicationStatus(source: Shared, following: Following): ReplicationStatus | null {
  const { replica } = source.node;
  const followed = replica === null ? null : followState(replica.keyspace);
  if (replica === null || followed === null) return null;
  const { host, port, halt, coverage } = followed;
  // Of several copies that have halted, the operator must be able to choose the newest.
  const position = followed.position ?? (halt === null ? null : followed.former);
  const { linkState, heardAt, upAt } = following;
  const problem = following.problem || following.shortage;
  const secondsSince = (time: number | null): number | null =>
    time === null ? null : Math.floor((source.now() - time) / 1000);
  const link = {
    isUp: linkState === 'connected',
    isSyncing: linkState === 'sync',
    silentSeconds: secondsSince(heardAt),
    downSeconds: linkState === 'connected' ? null : secondsSince(upAt),
    fullSyncs: following.count('full'),
    partialSyncs: following.count('partial'),
  };
  const { skippedWrites = null } = followed;
  const { size } = SkippedList.of(replica.keyspace);
  return {
    host,
    port,
    state: phaseOf(replica.keyspace, followed),
    id: position?.id ?? null,
    offset: position?.offset ?? null,
    cutAgeSeconds: ageOf(source, position?.time ?? null),
    slots: coverage && countSlots(coverage.slots) < SLOTS ? formatRanges(coverage.slots) : null,
    skippedKeys: skippedWrites === null && size === 0 ? null : size,
    skippedWrites,
    problem: halt ?? (replica.isLeader && problem !== '' ? problem : null),
    link: replica.isLeader ? link : null,
  };
}

function ageOf(source: Shared, time: number | null): number | null {
  return time === null ? null : Math.max(0, Math.round(groupTime(source) - time)) / 1000;
}

export function feedStatus(source: Shared, replicas: Replicas): FeedStatus {
  const { feed, syncs } = replicas;
  const all = replicas
    .list()
    .map(({ host, port, state, offset, lag, end, cutTime, hasAllGroups }): ReplicaStatus => {
      const lagBytes = state === 'online' ? Math.max(0, end - offset) : null;
      return {
        host,
        port,
        state,
        offset,
        silentSeconds: lag,
        lagBytes,
        hasAllGroups,
        cutAgeSeconds: ageOf(source, cutTime),
      };
    });
  all.sort((a, b) => (b.lagBytes ?? 0) - (a.lagBytes ?? 0));
  return {
    offset: feed?.state.offset ?? null,
    isNeeded: (feed?.state.neededFrom ?? null) !== null,
    crc: feed?.state.crc ?? null,
    backlogBytes: feed === null ? 0 : feed.backlog.end - feed.backlog.start,
    fullSyncs: syncs.full,
    partialSyncs: syncs.partialOk,
    refusedPartialSyncs: syncs.partialErr,
    replicaCount: all.length,
    replicas: all.slice(0, MAX_LISTED_REPLICAS),
  };
}
