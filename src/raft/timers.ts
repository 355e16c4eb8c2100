import { after, type MonotonicMs, NO_NODE } from '../base/ids.ts';
import { sendCommitNotices } from './commit-notices.ts';
import { campaign, checkQuorum } from './election.ts';
import { announceReads, broadcastHeartbeat } from './heartbeat.ts';
import { release, replicateToAll, trackUntoldCommits } from './sending.ts';
import { chooseSpares } from './spares.ts';
import type { RaftState } from './state.ts';

/** A follower without waiting clients learns of a commit at most this many ms late. */
const COMMIT_NOTICE_DELAY = 20;

/** When the next {@link tick} is due. */
export function nextDeadline(raft: RaftState): MonotonicMs {
  if (raft.role !== 'leader') return raft.electionDeadline;
  let deadline = raft.heartbeatDeadline;
  if (raft.quorumDeadline < deadline) deadline = raft.quorumDeadline;
  if (raft.transferTarget !== NO_NODE && raft.transferDeadline < deadline) {
    deadline = raft.transferDeadline;
  }
  if (raft.wakeDeadline !== null && raft.wakeDeadline < deadline) deadline = raft.wakeDeadline;
  const notice = raft.commitNoticeDeadline;
  return notice !== null && notice < deadline ? notice : deadline;
}

export function tick(raft: RaftState): void {
  if (raft.role === 'leader') tickLeader(raft);
  else if (raft.now >= raft.electionDeadline) {
    // A candidate whose vote is not durable yet would only overtake itself.
    if (raft.mayCampaign && raft.hardStateIsDurable) campaign(raft, null);
    else raft.resetElectionTimer();
  }
}

function tickLeader(raft: RaftState): void {
  if (raft.transferTarget !== NO_NODE && raft.now >= raft.transferDeadline) {
    raft.transferTarget = NO_NODE;
    raft.transferFailed = true;
  }
  const notice = raft.commitNoticeDeadline;
  if (notice !== null && raft.now >= notice) {
    raft.commitNoticeDeadline = null;
    if (trackUntoldCommits(raft) !== null) broadcastHeartbeat(raft);
  }
  if (raft.now >= raft.heartbeatDeadline) broadcastHeartbeat(raft);
  if (raft.now >= raft.quorumDeadline) {
    checkQuorum(raft);
    chooseSpares(raft);
  }
}

/** Postpones all deadlines for other nodes by the time in which this node could not hear them. */
export function stoodStill(raft: RaftState, milliseconds: number): void {
  raft.leaderHeard = after(raft.leaderHeard, milliseconds);
  raft.electionDeadline = after(raft.electionDeadline, milliseconds);
  raft.transferDeadline = after(raft.transferDeadline, milliseconds);
  for (const progress of raft.progress.values()) {
    progress.lastContact = after(progress.lastContact, milliseconds);
  }
}

/** What a leader sends at the end of a turn: new entries, and heartbeats for the turn's reads. */
export function endTurn(raft: RaftState): void {
  if (raft.role !== 'leader') return;
  raft.wakeDeadline = null;
  release(raft);
  replicateToAll(raft);
  announceReads(raft);
  sendCommitNotices(raft);
  const since = trackUntoldCommits(raft);
  raft.commitNoticeDeadline = since === null ? null : after(since, COMMIT_NOTICE_DELAY);
}
