import { assert } from '../base/assert.ts';
import { advance, NO_NODE, type NodeId } from '../base/ids.ts';
import {
  NOT_LEADER_TEXT,
  ONE_VOTING_CHANGE_TEXT,
  TRANSFERRING_TEXT,
  TRY_AGAIN_TEXT,
} from '../base/protocol-texts.ts';
import {
  type Configuration,
  changesVoters,
  dataVoterIds,
  findMember,
  voterChanges,
  witnessesOf,
} from './configuration.ts';
import type { Progress } from './progress.ts';
import { replicateToAll } from './sending.ts';
import { spareNobody } from './spares.ts';
import type { RaftState } from './state.ts';

export type Refusal =
  | typeof NOT_LEADER_TEXT
  | typeof ONE_VOTING_CHANGE_TEXT
  | typeof TRANSFERRING_TEXT
  | typeof TRY_AGAIN_TEXT
  | 'only witnesses would remain: remove them first';

/** Why a change cannot be appended now; null if it can. */
export function refuseConfiguration(raft: RaftState, next: Configuration): Refusal | null {
  if (raft.role !== 'leader') return NOT_LEADER_TEXT;
  if (raft.transferTarget !== NO_NODE) return TRANSFERRING_TEXT;
  // Without a committed entry of their own, two leaders of different terms could each append a
  // change and find disjoint majorities (the 2015 correction of the dissertation; SPEC, C3).
  if (raft.commit < raft.leadershipStart || raft.isWitness) return TRY_AGAIN_TEXT;
  if (dataVoterIds(next).length === 0 && witnessesOf(next).length > 0) {
    return 'only witnesses would remain: remove them first';
  }
  if (changesVoters(raft.configuration, next) && hasUncommittedVoterChange(raft)) {
    return ONE_VOTING_CHANGE_TEXT;
  }
  return null;
}

function hasUncommittedVoterChange(raft: RaftState): boolean {
  return raft.configurations.hasVoterChangeAfter(raft.commit);
}

/** Appends a configuration entry, which takes effect at once (§4.1). */
export function appendConfiguration(raft: RaftState, configuration: Configuration): void {
  const before = raft.configuration;
  assert(
    before.members.length === 0 || refuseConfiguration(raft, configuration) === null,
    'a configuration is appended only when it may be',
  );
  assert(
    voterChanges(before, configuration) <= 1,
    'a change of one voter leaves every two majorities a node in common',
  );
  assert(
    !configuration.members.some(({ voting, isReader }) => voting && isReader),
    'a reader never votes',
  );
  // New nodes are tracked before the append, which then is their first probe. One that was a member
  // before starts afresh: its old positions say nothing about its current disk.
  for (const { id } of configuration.members) {
    if (id !== raft.self && findMember(before, id) === undefined) raft.track(id);
  }
  const index = advance(raft.log.last, 1);
  raft.appendOwn(index);
  raft.configurations.append({ index, configuration });
  spareNobody(raft);
  replicateToAll(raft);
}

/**
 * Catch-up rounds (§4.2.1): a learner is ready when it received, within one election timeout,
 * everything that was in the log at the start of a round.
 */
export function onCatchUp(raft: RaftState, progress: Progress): void {
  const member = findMember(raft.configuration, progress.id);
  if (member === undefined || member.voting || member.isReader || progress.caughtUp) return;
  const round = progress.round;
  if (round !== null && progress.match < round.target) return;
  if (round !== null && raft.now - round.startedAt < raft.options.electionTimeout) {
    progress.caughtUp = true;
    return;
  }
  progress.round = { target: raft.log.last, startedAt: raft.now };
  if (progress.match >= progress.round.target) progress.caughtUp = true;
}

/** A learner to promote to voter now; 0 if there is none or the rules forbid it. */
export function promotable(raft: RaftState): NodeId {
  if (raft.role !== 'leader' || raft.transferTarget !== NO_NODE || raft.isWitness) return NO_NODE;
  for (const progress of raft.progress.values()) {
    if (!progress.caughtUp || !progress.connected) continue;
    // One that has died since would count in majorities and never answer.
    if (raft.now - progress.lastContact >= raft.options.electionTimeout) continue;
    if (findMember(raft.committedConfiguration, progress.id)?.voting !== false) continue;
    if (hasUncommittedVoterChange(raft) || raft.commit < raft.leadershipStart) return NO_NODE;
    if (findMember(raft.configuration, progress.id)?.voting === false) return progress.id;
  }
  return NO_NODE;
}
