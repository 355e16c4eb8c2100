import { after, type LogIndex, NO_NODE, type NodeId } from '../base/ids.ts';
import { dataVoterIds, isVoter } from './configuration.ts';
import { becomeFollower } from './roles.ts';
import { replicateToAll } from './sending.ts';
import { spareNobody } from './spares.ts';
import type { RaftState } from './state.ts';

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
  | 'not leader'
  | 'leader transfer is in progress'
  | 'invalid node id'
  | 'a witness cannot take over';

/** Starts a transfer to `target`. Returns why that is not possible, or null. */
export function startTransfer(raft: RaftState, target: NodeId): TransferRefusal | null {
  if (raft.role !== 'leader') return 'not leader';
  if (raft.transferTarget !== NO_NODE) return 'leader transfer is in progress';
  if (target === raft.self || !isVoter(raft.configuration, target)) return 'invalid node id';
  if (raft.configurations.isWitness(target)) return 'a witness cannot take over';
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
  // At random, because the same one might decline every time: it may be loading its state.
  const target = ready.length === 0 ? undefined : ready[raft.random.below(ready.length)];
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

/** The connected voter with state and the longest log, to take over from a leader; 0: none. */
export function bestSuccessor(raft: RaftState): NodeId {
  let best: NodeId = NO_NODE;
  let match: LogIndex | -1 = -1;
  for (const id of dataVoterIds(raft.configuration)) {
    const progress = raft.progress.get(id);
    if (progress?.connected && progress.match > match) {
      best = id;
      match = progress.match;
    }
  }
  return best;
}
