import { after, NO_NODE, type NodeId } from '../base/ids.ts';
import { NOT_LEADER_TEXT, TRANSFERRING_TEXT, WITNESS_TEXT } from '../base/protocol-texts.ts';
import { dataVoterIds, isReader, isVoter } from './configuration.ts';
import type { ReplayNotice } from './message.ts';
import { becomeFollower } from './roles.ts';
import { replicateToAll } from './sending.ts';
import { spareNobody } from './spares.ts';
import type { RaftState } from './state.ts';

/** A replaying node counts as this many entries behind: sending those is quicker than ending a replay. */
const REPLAY_HANDICAP = 10_000;

/** Tells the transfer target to campaign, once it has the whole log and all of that is committed. */
export function maybeSendTimeoutNow(raft: RaftState): void {
  const target = raft.transferTarget;
  if (raft.role !== 'leader' || target === NO_NODE || raft.timeoutNowSent) return;
  const progress = raft.progress.get(target);
  if (progress === undefined || progress.match < raft.log.last) return;
  if (raft.commit < raft.log.last) return;
  raft.timeoutNowSent = true;
  raft.nameSuccessor(target);
}

export type TransferRefusal =
  | typeof NOT_LEADER_TEXT
  | typeof TRANSFERRING_TEXT
  | 'invalid node id'
  | 'a reader cannot take over'
  | `${typeof WITNESS_TEXT} cannot take over`;

/** Starts a transfer to `target`. Returns why that is not possible, or null. */
export function startTransfer(raft: RaftState, target: NodeId): TransferRefusal | null {
  if (raft.role !== 'leader') return NOT_LEADER_TEXT;
  if (raft.transferTarget !== NO_NODE) return TRANSFERRING_TEXT;
  if (isReader(raft.configuration, target)) return 'a reader cannot take over';
  if (target === raft.self || !isVoter(raft.configuration, target)) return 'invalid node id';
  if (raft.configurations.isWitness(target)) return `${WITNESS_TEXT} cannot take over`;
  raft.transferTarget = target;
  raft.transferDeadline = after(raft.now, raft.options.electionTimeout);
  raft.timeoutNowSent = false;
  spareNobody(raft);
  replicateToAll(raft);
  maybeSendTimeoutNow(raft);
  return null;
}

/** A witness leads only until a voter with state has its whole log (SPEC, W2). */
export function handOverIfWitness(raft: RaftState): void {
  if (!raft.isWitness || raft.role !== 'leader' || raft.transferTarget !== NO_NODE) return;
  if (raft.commit < raft.leadershipStart) return;
  const ready = dataVoterIds(raft.configuration).filter((id) => {
    const progress = raft.progress.get(id);
    return progress?.connected === true && progress.match === raft.log.last;
  });
  // The target is chosen at random, because one that is loading its state would decline every time.
  const idle = ready.filter((id) => raft.progress.get(id)?.isReplaying(raft.now) === false);
  const hasJustFailed = raft.now < raft.transferDeadline + raft.options.electionTimeout;
  const choice = idle.length === 0 || hasJustFailed ? ready : idle;
  const target = choice.length === 0 ? undefined : choice[raft.random.below(choice.length)];
  if (target !== undefined) startTransfer(raft, target);
}

/**
 * Steps down without waiting for a successor to catch up. The best one is told to campaign; if it
 * loses, an ordinary election follows.
 */
export function resign(raft: RaftState, cause: string): void {
  if (raft.role !== 'leader') return;
  const successor = bestSuccessor(raft);
  if (successor !== NO_NODE) raft.nameSuccessor(successor);
  becomeFollower(raft, raft.term, NO_NODE, cause);
}

/**
 * The connected voter with state and the longest log, to take over from a leader; 0: none. The log of one
 * that replays counts as shorter by `handicap`, which by default only breaks a tie.
 */
export function bestSuccessor(raft: RaftState, handicap = 0.5): NodeId {
  let best: NodeId = NO_NODE;
  let longest = Number.NEGATIVE_INFINITY;
  for (const id of dataVoterIds(raft.configuration)) {
    const progress = raft.progress.get(id);
    if (progress?.connected !== true) continue;
    const length = progress.match - (progress.isReplaying(raft.now) ? handicap : 0);
    if (length <= longest) continue;
    best = id;
    longest = length;
  }
  return best;
}

/** Chooses a transfer's target. A node that answers may be behind, since it first gets the whole log. */
export function preferredSuccessor(raft: RaftState): NodeId {
  const preferred = bestSuccessor(raft, REPLAY_HANDICAP);
  const progress = raft.progress.get(preferred);
  if (progress === undefined) return NO_NODE;
  const silence = Math.max(raft.now - progress.lastContact, progress.window.age(raft.now));
  const answers = progress.state === 'replicate' && silence < 2 * raft.options.heartbeatInterval;
  return answers ? preferred : bestSuccessor(raft);
}

/** Follower: tells the leader when a replay begins and ends, and repeats that while it lasts (SPEC, V13). */
export function setReplaying(raft: RaftState, isReplaying: boolean): boolean {
  const isDue = isReplaying && raft.now >= raft.replayToldAt + raft.options.heartbeatInterval;
  if (isReplaying === raft.isReplaying && !isDue) return false;
  raft.isReplaying = isReplaying;
  const { self, leader, term } = raft;
  if (raft.role !== 'follower' || leader === NO_NODE) return false;
  raft.replayToldAt = raft.now;
  raft.send({ kind: 'replay-notice', from: self, to: leader, term, isReplaying });
  return true;
}

export function onReplayNotice(raft: RaftState, { from, term, isReplaying }: ReplayNotice): void {
  const progress = raft.progress.get(from);
  if (progress === undefined || term !== raft.term) return;
  progress.replaysUntil = raft.now + (isReplaying ? raft.options.electionTimeout : 0);
}
