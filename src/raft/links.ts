import { after, NO_NODE, type NodeId } from '../base/ids.ts';
import { repeatPreVote } from './election.ts';
import { replicateToAll } from './sending.ts';
import { spareNobody } from './spares.ts';
import type { RaftState } from './state.ts';

/** Average wait for a leader after the link to it broke, as a fraction of the election timeout. */
const LEADER_LOST_FRACTION = 0.25;

/** Messages to `id` arrive again; earlier ones may have been lost. */
export function linkIsUp(raft: RaftState, id: NodeId): void {
  raft.unreachable.delete(id);
  raft.commitRequest = null;
  raft.replayToldAt = Number.NEGATIVE_INFINITY;
  repeatPreVote(raft, id);
  const progress = raft.progress.get(id);
  if (progress === undefined) return;
  progress.connected = true;
  progress.reset();
  replicateToAll(raft);
}

/** `id` has opened a new link to this node; what it sent before may have been lost. */
export function peerHasReconnected(raft: RaftState, id: NodeId): void {
  repeatPreVote(raft, id);
  const progress = raft.progress.get(id);
  if (progress !== undefined) progress.isProbeInDoubt = true;
}

export function linkIsDown(raft: RaftState, id: NodeId, isPlanned: boolean): void {
  raft.unreachable.add(id);
  const progress = raft.progress.get(id);
  if (progress !== undefined) {
    progress.connected = false;
    progress.reset();
    spareNobody(raft);
  }
  if (raft.role === 'follower' && raft.leader === id && !isPlanned) leaderIsUnreachable(raft);
}

/** Gives the leader only a little more time. */
function leaderIsUnreachable(raft: RaftState): void {
  raft.leaderLost = true;
  raft.leader = NO_NODE;
  if (raft.isWitness) return;
  const { electionTimeout, isHasty } = raft.options;
  const wait = (electionTimeout * LEADER_LOST_FRACTION) / (isHasty === true ? 4 : 1);
  const soon = after(raft.now, ((raft.isReplaying ? 2 : 0.5) + raft.random.float()) * wait);
  if (soon < raft.electionDeadline) raft.electionDeadline = soon;
}

/**
 * `id` is alive although its heartbeats or answers are late: they are stuck behind a long message
 * or a long command.
 */
export function nodeIsAlive(raft: RaftState, id: NodeId): void {
  const progress = raft.progress.get(id);
  if (progress !== undefined) progress.lastContact = raft.now;
  if (raft.role !== 'follower' || raft.leader !== id) return;
  raft.leaderHeard = raft.now;
  raft.resetElectionTimer();
}
