import { assert } from '../base/assert.ts';
import { NO_INDEX, NO_NODE, type NodeId, type Term } from '../base/ids.ts';
import type { RaftState } from './state.ts';

/**
 * Becomes follower in `term`, the current or a later one. The vote survives within a term: clearing
 * it here would allow two votes (SPEC, S2).
 */
export function becomeFollower(raft: RaftState, term: Term, leader: NodeId, cause: string): void {
  assert(term >= raft.term, 'a term never falls');
  if (term > raft.term) {
    raft.flush();
    raft.term = term;
    raft.vote = NO_NODE;
    raft.matched = NO_INDEX;
    raft.persistHardState();
  }
  raft.transferTarget = NO_NODE;
  if (raft.role !== 'follower') raft.roleCause = cause;
  raft.role = 'follower';
  raft.leader = leader;
  raft.votes.clear();
  raft.progress.clear();
  raft.snapshots = [];
  raft.transferElection = null;
  raft.resetElectionTimer();
}
