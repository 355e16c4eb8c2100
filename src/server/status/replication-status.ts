import { followState, phaseOf } from '../../commands/follow/state.ts';
import type { FeedStatus, ReplicaStatus, ReplicationStatus } from '../../status/types.ts';
import type { StatusSource } from './source.ts';

const MAX_LISTED_REPLICAS = 64;

/** Null: the cluster follows no Redis. */
export function replicationStatus(source: StatusSource): ReplicationStatus | null {
  const { replica } = source.node;
  const followed = replica === null ? null : followState(replica.keyspace);
  if (replica === null || followed === null) return null;
  const { host, port, position, halt } = followed;
  const { linkState, heardAt, problem } = source.saving.files.following;
  const link = {
    isUp: linkState === 'connected',
    isSyncing: linkState === 'sync',
    silentSeconds: heardAt === null ? null : Math.floor((source.now() - heardAt) / 1000),
  };
  return {
    host,
    port,
    state: phaseOf(replica.keyspace, followed),
    offset: position?.offset ?? null,
    problem: halt ?? (replica.isLeader && problem !== '' ? problem : null),
    link: replica.isLeader ? link : null,
  };
}

export function feedStatus({ saving }: StatusSource): FeedStatus {
  const { replicas } = saving.files;
  const { feed, syncs } = replicas;
  const end = feed?.state.offset ?? null;
  const all = replicas.list().map(({ host, port, state, offset, lag }): ReplicaStatus => {
    const lagBytes = state === 'online' && end !== null ? Math.max(0, end - offset) : null;
    return { host, port, state, offset, silentSeconds: lag, lagBytes };
  });
  all.sort((a, b) => (b.lagBytes ?? 0) - (a.lagBytes ?? 0));
  return {
    offset: end,
    backlogBytes: feed === null ? 0 : feed.backlog.end - feed.backlog.start,
    fullSyncs: syncs.full,
    partialSyncs: syncs.partialOk,
    refusedPartialSyncs: syncs.partialErr,
    replicaCount: all.length,
    replicas: all.slice(0, MAX_LISTED_REPLICAS),
  };
}
