import { assert } from '../base/assert.ts';
import {
  type LogIndex,
  maxIndex,
  NO_NODE,
  type NodeId,
  nextIndex,
  type Term,
} from '../base/ids.ts';
import { releaseFloor } from './floor.ts';
import { acknowledge } from './follower.ts';
import { becomeFollower } from './roles.ts';
import { replicateTo } from './sending.ts';
import type { ConfigurationAt } from './setup.ts';
import type { RaftState } from './state.ts';

/** What a snapshot contains: the state after the entry at `index`, which has `term`. */
export interface SnapshotPoint {
  readonly index: LogIndex;
  readonly term: Term;
  /** The configuration in force at that point. */
  readonly configuration: ConfigurationAt;
}

/**
 * `needed`: this node's log does not lead to that point. `known`: the log has the entry, and will
 * get there without the snapshot. `stale`: this node is already there, or is the leader.
 */
export type SnapshotVerdict = 'needed' | 'known' | 'stale';

/** Entries up to `base` are in a durable snapshot here, and no longer in the log. */
export function compact(raft: RaftState, base: LogIndex): void {
  assert(base <= raft.commit && base <= raft.durable, 'only what is safe and durable is dropped');
  raft.log.compact(base);
  raft.configurations.compact(base);
  // Unsent appends may refer to entries that can no longer be read: restart with those nodes.
  const late = raft.dropAppends(base);
  for (const id of late) raft.progress.get(id)?.reset();
}

/** Leader: the node has received a snapshot up to `index`; 0: it has not, or does not need it. */
export function snapshotSent(raft: RaftState, id: NodeId, index: LogIndex): void {
  const progress = raft.progress.get(id);
  if (progress === undefined || progress.state !== 'snapshot') return;
  // Whether that is true shows when the node accepts the next entries, or says so itself.
  progress.becomeProbe(nextIndex(maxIndex(progress.match, index)));
  progress.probedAt = raft.now;
  replicateTo(raft, progress);
}

/**
 * Whether a snapshot of the point `snapshot`, from a node that leads or led `term`, would advance
 * this node. Acknowledges what the two have in common, so that no snapshot is offered forever.
 */
export function offerSnapshot(
  raft: RaftState,
  snapshot: SnapshotPoint,
  term: Term,
): SnapshotVerdict {
  // The snapshot was committed in that term or before it. A leader of an older term may have other
  // entries there, and must not be told that this node has them (SPEC, I3).
  if (term > raft.term) becomeFollower(raft, term, NO_NODE, 'a snapshot came with a higher term');
  if (raft.role === 'leader') return 'stale';
  const isStale = snapshot.index <= raft.commit;
  // Equal index and term: the logs are equal up to there (SPEC, L1), and all of it is committed.
  if (!isStale && raft.log.term(snapshot.index) !== snapshot.term) return 'needed';
  raft.matched = maxIndex(raft.matched, snapshot.index);
  acknowledge(raft);
  return isStale ? 'stale' : 'known';
}

/** The shell has replaced state and log with the snapshot; both are durable. */
export function installSnapshot(raft: RaftState, snapshot: SnapshotPoint): void {
  assert(snapshot.term <= raft.term, 'the shell has told the term in which a snapshot was offered');
  assert(
    snapshot.configuration.index <= snapshot.index,
    'a snapshot has its configuration from before it',
  );
  const verdict = offerSnapshot(raft, snapshot, raft.term);
  assert(verdict === 'needed', 'a snapshot is put in place where it is needed');
  raft.configurations.reset(snapshot.configuration);
  raft.beginAfter(snapshot.index, snapshot.term);
  endCampaign(raft);
  raft.resetElectionTimer();
  releaseFloor(raft);
  acknowledge(raft);
}

function endCampaign(raft: RaftState): void {
  if (raft.role !== 'follower') raft.roleCause = 'loading a snapshot';
  raft.role = 'follower';
  raft.votes.clear();
}

/** Whether the state up to the commit index is being loaded; meanwhile this node must not lead. */
export function setLoading(raft: RaftState, on: boolean): void {
  assert(!on || raft.role !== 'leader', 'a leader has its state');
  if (on) endCampaign(raft);
  if (!on && raft.isLoading) {
    raft.resetElectionTimer();
    if (raft.isOnlyVoter) raft.electionDeadline = raft.now;
  }
  raft.isLoading = on;
}
