import {
  asLogIndex,
  asMonotonicMs,
  asNodeId,
  type MonotonicMs,
  type NodeId,
} from '../../../src/base/ids.ts';
import type { Configuration, Member } from '../../../src/raft/configuration.ts';
import type { HardState } from '../../../src/raft/effects.ts';
import type { Message } from '../../../src/raft/message.ts';
import type { Raft } from '../../../src/raft/raft.ts';
import type { LogSizes, RaftOptions, Restored } from '../../../src/raft/setup.ts';
import type { LogPoint } from './chained-log.ts';
import type { Disk } from './disk.ts';
import type { NetworkOptions } from './network.ts';
import type { Observed } from './observed.ts';

/** Bugs to plant outside the core, to verify that the checks find them. */
export interface Sabotage {
  /** Changes the disk of a node that has just died. */
  readonly crash?: (disk: Disk) => void;
  readonly restored?: (restored: Restored) => Restored;
  /** Changes an outgoing message; null: it is not sent. */
  readonly outgoing?: (message: Message, node: SimNode) => Message | null;
  /** Steps are reported as durable when they are queued. */
  readonly persistedEarly?: boolean;
  /** A read trusts the leader at once, without a barrier. */
  readonly readsAtOnce?: boolean;
  /** Configurations are proposed without checking whether that is allowed. */
  readonly changesUnasked?: boolean;
  /** Changes a snapshot that is sent. */
  readonly snapshotSent?: (snapshot: LogPoint) => LogPoint;
  /** Changes the term and vote with which the log begins after a snapshot. */
  readonly snapshotHardState?: (hardState: HardState) => HardState;
  /** Snapshots include everything applied, durable or not. */
  readonly snapshotsAboveDurable?: boolean;
  /** Snapshots are made durable before the newest term. */
  readonly snapshotsBeforeTerm?: boolean;
  /** The core is not told the term in which a snapshot was offered. */
  readonly termsUntold?: boolean;
  /** Entries beyond a snapshot that replaced the log stay in it. */
  readonly keepsSuffix?: boolean;
  /** Messages are accepted while a snapshot replaces the log. */
  readonly takesWhileInstalling?: boolean;
}

/** Times in ms, and probabilities. */
export interface SnapshotOptions {
  readonly writeTime: readonly [number, number];
  readonly transferTime: readonly [number, number];
  readonly loadTime: readonly [number, number];
  /** Time after which a sender gives up. */
  readonly patience: number;
  /** A snapshot, or the answer to it, is lost. */
  readonly loss: number;
  readonly duplicates: number;
  /** The sender reports a lost snapshot as arrived. */
  readonly falseReports: number;
  /** The receiver cannot store the snapshot. */
  readonly failures: number;
}

export interface ClusterOptions {
  /** All followers have clients that wait for commits. */
  readonly awaitsCommits?: boolean;
  /** Two thirds of the nodes say that they replay, in turn. */
  readonly replays?: boolean;
  readonly seed: number;
  /** Nodes 1 to `voters` begin as voters, with one configuration entry that they all have. */
  readonly voters: number;
  /** Those of the first voters that are witnesses. */
  readonly witnesses?: readonly number[];
  readonly raft?: Partial<RaftOptions>;
  readonly network?: Partial<NetworkOptions>;
  readonly diskDelay?: readonly [number, number];
  /** Time between an input and the node's turn. */
  readonly turnDelay?: readonly [number, number];
  /** May be changed while the cluster runs. */
  snapshots: SnapshotOptions;
  readonly sabotage?: Sabotage;
  /** Learners that have caught up are not promoted. */
  readonly keepLearners?: boolean;
  readonly trace?: (line: string) => void;
  /** Clocks run faster or slower by up to this fraction. */
  readonly drift?: number;
}

export interface SimNode extends Observed {
  /** Inputs for the node's next turn. */
  inbox: ((raft: Raft) => void)[];
  diskDelay: readonly [number, number];
  pausedUntil: number;
  /** Speed of its clock. */
  rate: number;
  turnAt: number;
  overdue: number;
  transfersFailed: number;
  removals: NodeId[];
  /** A snapshot is replacing the log. */
  installing: boolean;
  /** Nodes to which a snapshot is being sent. */
  sending: Set<number>;
}

export const RAFT: RaftOptions = {
  electionTimeout: 100,
  heartbeatInterval: 25,
  maxInflightAppends: 4,
  maxAppendBytes: 3,
  leases: false,
  gathers: false,
  mayForget: false,
};
export const NETWORK: NetworkOptions = {
  delay: [1, 1],
  detection: [1, 1],
  reconnect: [2, 2],
  pairs: true,
  strays: 0,
};
export const SNAPSHOTS: SnapshotOptions = {
  writeTime: [1, 1],
  transferTime: [2, 2],
  loadTime: [5, 5],
  patience: 500,
  loss: 0,
  duplicates: 0,
  falseReports: 0,
  failures: 0,
};

/** What the node's clock shows at `time`, and the other way round. */
export function clockOf(node: SimNode, time: number): MonotonicMs {
  return asMonotonicMs(time * node.rate);
}

export function timeOf(node: SimNode, clock: number): number {
  const time = clock / node.rate;
  // Rounding must not put it before: the node would wake too early, for ever.
  return time * node.rate < clock ? time + 1e-6 : time;
}

export function member(id: number, voting: boolean): Member {
  return { id: asNodeId(id), host: `node${id}`, port: 5000 + id, voting };
}

export function votersUpTo(count: number, witnesses: readonly number[] = []): Configuration {
  const members: Member[] = [];
  for (let id = 1; id <= count; id++) {
    const voter = member(id, true);
    members.push(witnesses.includes(id) ? { ...voter, isWitness: true } : voter);
  }
  return { change: null, members };
}

/** Every entry counts as one byte. */
export function sizesOf(node: SimNode): LogSizes {
  return {
    reach: (first, maxBytes) => {
      const last = Math.max(first, Math.min(first + maxBytes - 1, node.log.last));
      return { last: asLogIndex(last), bytes: last - first + 1 };
    },
  };
}
