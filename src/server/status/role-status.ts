import { NO_NODE } from '../../base/ids.ts';
import type { ReplicaFacts } from '../../commands/feed/local-replicas.ts';
import type { Replica } from '../../replica/replica.ts';
import type { FeedStatus, ReplicationStatus } from '../../status/types.ts';
import type { ReplicationService } from '../node/services/replication.ts';
import type { Shared } from '../node/shared.ts';
import { announced } from '../policy/announcements.ts';
import type { StatusSource } from './source.ts';

const NO_REPLICAS: Replicas = { feed: null, list: () => [], offsetOf: (index) => index };
const NO_FEED: FeedStatus = {
  offset: null,
  isNeeded: false,
  crc: null,
  backlogBytes: 0,
  fullSyncs: 0,
  partialSyncs: 0,
  refusedPartialSyncs: 0,
  replicaCount: 0,
  replicas: [],
};

type Replicas = Pick<ReplicationService['replicas'], 'feed' | 'list' | 'offsetOf'>;

export function replicasOf({ services }: Pick<Shared, 'services'>): Replicas {
  return services.replication?.replicas ?? NO_REPLICAS;
}

export function feedOf({ services }: StatusSource): FeedStatus {
  return services.replication?.feedStatus() ?? NO_FEED;
}

export function followedOf({ services }: StatusSource): ReplicationStatus | null {
  return services.replication?.status() ?? null;
}

/** Where a node gets its data from: its leader or, for the leader, the Redis that the cluster follows. */
export interface MasterStatus {
  readonly host: string;
  readonly port: number;
  readonly isUp: boolean;
  readonly isSyncing: boolean;
  /** Null: it has never been heard. */
  readonly silentSeconds: number | null;
  /** How long a link to a Redis has been down; -1: it was never up. Null for any other link. */
  readonly downSeconds: number | null;
  readonly offset: number;
  /** 0 keeps Sentinels from promoting the node. */
  readonly priority: number;
}

/** A member of a cluster in the terms of Redis's replication. */
export interface RoleStatus {
  /** Null: the node is a master. */
  readonly master: MasterStatus | null;
  /** The leader's followers, then the servers and tools that follow this node with PSYNC. */
  readonly replicas: readonly ReplicaFacts[];
  readonly connectedReplicas: number;
  /** The history that the node has, and how much of it. */
  readonly id: string;
  readonly offset: number;
}

/**
 * Offsets are those that an operator would compare: the replication stream's while there is one, else
 * on the leader the followed Redis's, else log indexes.
 */
export function roleStatus(source: StatusSource, replica: Replica): RoleStatus {
  const replicas = replicasOf(source);
  const followed = replica.isLeader ? followedOf(source) : null;
  const followers = replica.isLeader ? followersOf(source, replica) : [];
  const attached = replicas.list();
  const id = replicas.feed?.state.id ?? followed?.id ?? `${replica.clusterId}00000000`;
  const index = replica.isLeader ? replica.raft.last : replica.applied;
  const offset = replicas.feed?.state.offset ?? followed?.offset ?? index;
  return {
    master: replica.isLeader ? followedMaster(source, followed) : leaderOf(replica, offset),
    replicas: [...followers, ...attached],
    connectedReplicas: followers.filter(({ state }) => state === 'online').length + attached.length,
    id,
    offset,
  };
}

/** The whole group as one server: it is a replica only while it follows a Redis. */
export function standaloneRole(source: StatusSource): RoleStatus {
  const { replica } = source.node;
  const replicas = replicasOf(source);
  const followed = followedOf(source);
  const attached = replicas.list();
  return {
    master: followedMaster(
      source,
      followed && { ...followed, link: followed.link ?? linkOf(followed) },
    ),
    replicas: attached,
    connectedReplicas: attached.length,
    id: replicas.feed?.state.id ?? followed?.id ?? (replica?.clusterId ?? '').padEnd(40, '0'),
    offset: replicas.feed?.state.offset ?? followed?.offset ?? replica?.applied ?? 0,
  };
}

/** What a follower knows of the leader's link: only what the log says. */
function linkOf({ state }: ReplicationStatus): ReplicationStatus['link'] {
  const times = { silentSeconds: null, downSeconds: null, fullSyncs: 0, partialSyncs: 0 };
  return { isUp: state === 'following', isSyncing: state === 'loading', ...times };
}

function followersOf(source: StatusSource, replica: Replica): ReplicaFacts[] {
  return replica.raft.dataProgress().map(({ id, match, lastContact }) => {
    const listed = replica.member(id);
    const member = listed && announced(source, listed);
    return {
      host: member?.host ?? '?',
      port: member?.port ?? 0,
      state: replica.peers.link(id)?.connected === true ? 'online' : 'wait_bgsave',
      offset: replicasOf(source).offsetOf(match),
      lag: Math.max(0, Math.floor((replica.now - lastContact) / 1000)),
    };
  });
}

function leaderOf(replica: Replica, offset: number): MasterStatus {
  const leader = replica.leader === NO_NODE ? undefined : replica.member(replica.leader);
  return {
    host: leader?.host ?? '?',
    port: leader?.port ?? 0,
    isUp: leader !== undefined,
    isSyncing: false,
    silentSeconds: leader === undefined ? null : 0,
    downSeconds: null,
    offset,
    // A source's Sentinels go on watching a node that has led, and cannot promote it.
    priority: 0,
  };
}

function followedMaster(
  source: StatusSource,
  followed: ReplicationStatus | null,
): MasterStatus | null {
  if (followed === null || followed.link === null) return null;
  const { host, port, offset, link } = followed;
  const { isUp, isSyncing, silentSeconds } = link;
  const downSeconds = isUp ? null : (link.downSeconds ?? -1);
  return {
    host,
    port,
    isUp,
    isSyncing,
    silentSeconds,
    downSeconds,
    offset: offset ?? 0,
    priority: source.services.replication?.failover.priority ?? 0,
  };
}
