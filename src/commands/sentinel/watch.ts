import { NO_NODE, type NodeId } from '../../base/ids.ts';
import type { Reply } from '../../resp/reply.ts';
import type { LocalContext } from '../command.ts';
import type { ClusterNode } from '../local.ts';

/** What a node knows and does as a Sentinel, besides the facts about its cluster. */
export interface LocalSentinel {
  /** The names that lists have: see `raft.sentinel-names`. */
  readonly names: readonly string[];
  /** Any name stands for this cluster, unless `raft.sentinel-names` is set. */
  knows(name: string): boolean;
  /** A program asks for this name: from now on subscribers hear of the leader under it, too. */
  note(name: string): void;
  /** A client is told that this node is the master. If that is or becomes wrong, subscribers hear of it. */
  noteMaster(id: NodeId): void;
  /** The last leader that is known here. */
  readonly lastLeader: NodeId;
  /** Milliseconds without a leader after which another one is elected. */
  readonly patienceMs: number;
  /** Calls back when a leader is known, or has been missing for too long. */
  whenLed(done: () => void): void;
  /** Lets another node lead. */
  failover(done: (reply: Reply) => void): void;
}

/** The cluster as Sentinels see it. */
export interface Watched {
  readonly master: ClusterNode;
  /** There is no leader: `master` was the last one. */
  readonly isDown: boolean;
  readonly replicas: readonly ClusterNode[];
  /** Nodes, without this one, that programs can ask as well. */
  readonly others: readonly ClusterNode[];
}

/** Null: this node is in no cluster. */
export function watched({ node, session }: LocalContext, sentinel: LocalSentinel): Watched | null {
  const { lastLeader } = sentinel;
  const { nodes } = node.cluster(session.isSecure);
  const leader = nodes.find((each) => each.leader);
  const last = lastLeader === NO_NODE ? undefined : nodes.find(({ id }) => id === lastLeader);
  const master = leader ?? last ?? nodes[0];
  if (master === undefined) return null;
  sentinel.noteMaster(master.id);
  return {
    master,
    isDown: leader === undefined,
    replicas: nodes.filter((each) => each !== master),
    others: nodes.filter((each) => !each.myself && each.sentinelPort > 0),
  };
}
