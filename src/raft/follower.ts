import { assert } from '../base/assert.ts';
import {
  type LogIndex,
  maxIndex,
  minIndex,
  NO_INDEX,
  NO_NODE,
  type NodeId,
  nextIndex,
} from '../base/ids.ts';
import { promise } from './lease.ts';
import type { Append, Heartbeat } from './message.ts';
import { becomeFollower } from './roles.ts';
import type { RaftState } from './state.ts';
import { termInRuns } from './term-index.ts';

/** Whether the sender leads the current term; a stale leader is told the newer term. */
function acceptLeader(raft: RaftState, message: Append | Heartbeat): boolean {
  if (message.term < raft.term) {
    answerHeartbeat(raft, message.from, 0, 0);
    return false;
  }
  assert(
    raft.role !== 'leader' || message.term > raft.term,
    'a term has at most one leader (election safety)',
  );
  if (message.term > raft.term || raft.role !== 'follower' || raft.leader !== message.from) {
    becomeFollower(raft, message.term, message.from, `node ${message.from} is the leader`);
  }
  raft.leaderHeard = raft.now;
  raft.leaderLost = false;
  raft.resetElectionTimer();
  return true;
}

export function onAppend(raft: RaftState, message: Append): void {
  if (!acceptLeader(raft, message)) return;
  const batch = message.entries;
  assert(batch !== null, 'an append that arrives carries its entries');
  assert(batch.first === message.previousIndex + 1, 'the entries of an append follow its previous');
  assert(batch.last >= batch.first, 'an append has entries');
  if (batch.last <= raft.commit) {
    raft.matched = maxIndex(raft.matched, raft.commit);
    acknowledge(raft);
    return;
  }
  const here = raft.log.term(message.previousIndex);
  if (message.previousIndex > raft.commit && here !== message.previousTerm) {
    refuse(raft, message);
    return;
  }
  let first = maxIndex(batch.first, nextIndex(raft.commit));
  while (first <= batch.last && raft.log.term(first) === termInRuns(batch.runs, first)) {
    first = nextIndex(first);
  }
  if (first <= batch.last) raft.appendForeign(batch, first);
  raft.matched = maxIndex(raft.matched, batch.last);
  commitTo(raft, minIndex(message.commit, batch.last));
  // New entries are acknowledged once they are durable.
  if (first > batch.last) acknowledge(raft);
}

function refuse(raft: RaftState, message: Append): void {
  const hintIndex = raft.log.agreement(message.previousIndex, message.previousTerm);
  const hintTerm = raft.log.term(hintIndex);
  assert(hintTerm !== undefined, 'the hint is in the log');
  raft.sendWhenHardStateDurable({
    kind: 'append-response',
    from: raft.self,
    to: message.from,
    term: raft.term,
    success: false,
    match: NO_INDEX,
    refused: message.previousIndex,
    hintIndex,
    hintTerm,
    mayForget: raft.options.mayForget || raft.floor !== null,
  });
}

/** Tells the leader how much of its log is durable here, once the two logs are known to agree. */
export function acknowledge(raft: RaftState): void {
  if (raft.role !== 'follower' || raft.leader === NO_NODE || raft.matched === NO_INDEX) return;
  raft.sendWhenHardStateDurable({
    kind: 'append-response',
    from: raft.self,
    to: raft.leader,
    term: raft.term,
    success: true,
    match: minIndex(raft.durable, raft.matched),
    refused: NO_INDEX,
    hintIndex: NO_INDEX,
    hintTerm: raft.log.lastTerm,
    mayForget: false,
  });
}

export function onHeartbeat(raft: RaftState, message: Heartbeat): void {
  if (!acceptLeader(raft, message)) return;
  commitTo(raft, minIndex(message.commit, trustedEnd(raft)));
  answerHeartbeat(raft, message.from, message.readSequence, promise(raft, message));
  // The leader may not know how much is here: an answer was lost with a connection, or withheld
  // while this node campaigned (SPEC, R6).
  if (minIndex(raft.durable, raft.matched) > message.commit) acknowledge(raft);
}

/** A damaged log may have other entries than those that the leader knows of (SPEC, D3). */
function trustedEnd(raft: RaftState): LogIndex {
  return raft.floor === null ? raft.log.last : maxIndex(raft.matched, raft.commit);
}

function answerHeartbeat(
  raft: RaftState,
  to: NodeId,
  readSequence: number,
  leaseEnd: number,
): void {
  raft.sendWhenHardStateDurable({
    kind: 'heartbeat-response',
    from: raft.self,
    to,
    term: raft.term,
    readSequence,
    leaseEnd,
    lastIndex: trustedEnd(raft),
    mayForget: raft.options.mayForget || raft.floor !== null,
  });
}

/** Follower: the leader has committed everything up to `index`. */
function commitTo(raft: RaftState, index: LogIndex): void {
  if (index > raft.commit) raft.commit = index;
  assert(raft.commit <= raft.log.last, 'what is committed is in the log');
}
