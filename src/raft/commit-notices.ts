import { after, minIndex, NO_NODE } from '../base/ids.ts';
import type { CommitNotice, CommitRequest } from './message.ts';
import type { RaftState } from './state.ts';

/**
 * A follower usually learns of a commit with the next append or heartbeat. One whose clients wait for
 * entries asks for more: every append without delay, and a notice of every commit (SPEC, R15).
 */

/** Milliseconds for which a request holds, and after which a follower that still waits repeats it. */
export const REQUEST_LIFETIME = 500;
const REQUEST_INTERVAL = 150;

/** Follower: returns whether a request was sent. */
export function requestCommits(raft: RaftState): boolean {
  const { self, leader, term, now, commitRequest: last } = raft;
  if (raft.role !== 'follower' || leader === NO_NODE) return false;
  if (last?.term === term && now < last.at + REQUEST_INTERVAL) return false;
  raft.commitRequest = { term, at: now };
  raft.send({ kind: 'commit-request', from: self, to: leader, term });
  return true;
}

/** Follower: whether its last request still holds. */
export function awaitsCommits({ commitRequest, now }: RaftState): boolean {
  return commitRequest !== null && now < commitRequest.at + REQUEST_LIFETIME;
}

export function onCommitRequest(raft: RaftState, { from, term }: CommitRequest): void {
  const progress = raft.progress.get(from);
  if (progress === undefined || term !== raft.term) return;
  progress.awaitsCommitsUntil = after(raft.now, REQUEST_LIFETIME);
}

/** Leader: tells the followers that have asked of a commit that this turn's appends do not carry. */
export function sendCommitNotices(raft: RaftState): void {
  for (const progress of raft.progress.values()) {
    if (!progress.awaitsCommits(raft.now) || progress.state !== 'replicate') continue;
    const commit = minIndex(raft.commit, progress.previous);
    if (commit <= progress.sentCommit || !progress.connected) continue;
    progress.sentCommit = commit;
    raft.send({ kind: 'commit-notice', from: raft.self, to: progress.id, term: raft.term, commit });
  }
}

/** Earlier appends may have been lost, so a notice counts only as far as the logs are known to agree. */
export function onCommitNotice(raft: RaftState, message: CommitNotice): void {
  if (raft.role !== 'follower' || message.term !== raft.term) return;
  const commit = minIndex(message.commit, raft.matched);
  if (commit > raft.commit) raft.commit = commit;
}
