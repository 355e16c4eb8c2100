import { assert } from '../base/assert.ts';
import {
  after,
  type MonotonicMs,
  NO_INDEX,
  NO_NODE,
  NO_TERM,
  type NodeId,
  nextIndex,
  nextTerm,
  type Term,
} from '../base/ids.ts';
import { voterIds } from './configuration.ts';
import { isElectable } from './floor.ts';
import { Gathering } from './gathering.ts';
import { isBound } from './lease.ts';
import type { TimeoutNow, VoteRequest, VoteResponse } from './message.ts';
import { tally } from './quorum.ts';
import { becomeFollower } from './roles.ts';
import type { RaftState, Requester } from './state.ts';

/** Term of the first node of a cluster, which leads without an election. */
const FIRST_TERM: Term = nextTerm(NO_TERM);

/** Nodes that wait for the same lease to end campaign at random within this share of an election timeout. */
const LEASE_SPREAD = 0.25;

/** Starts an election. Unless somebody requested it, this node first asks whether it could win (pre-vote). */
export function campaign(raft: RaftState, requester: Requester | null): void {
  if (!raft.mayCampaign || raft.role === 'leader') return;
  raft.resetElectionTimer();
  // Only the leader can release this node from its promise to elect nobody during the lease.
  if (requester !== 'leader' && isBound(raft)) {
    const wait = raft.random.float() * raft.options.electionTimeout * LEASE_SPREAD;
    raft.electionDeadline = after(raft.promisedUntil, wait);
    return;
  }
  raft.leader = NO_NODE;
  raft.transferElection = requester;
  raft.votes = new Map([[raft.self, true]]);
  if (requester === null && !raft.isOnlyVoter) {
    raft.role = 'pre-candidate';
    raft.roleCause = 'election timeout, no contact with a leader';
    requestVotes(raft, true);
    return;
  }
  becomeCandidate(
    raft,
    requester === null ? 'it is the only voter' : `requested by the ${requester}`,
  );
}

function becomeCandidate(raft: RaftState, cause: string): void {
  raft.roleCause = cause;
  raft.role = 'candidate';
  raft.term = nextTerm(raft.term);
  raft.vote = raft.self;
  raft.leader = NO_NODE;
  raft.matched = NO_INDEX;
  // The own vote counts, and others are asked, only once it is durable: a candidate that won
  // without it could lead the same term twice across a crash (SPEC, S4).
  raft.votes = new Map();
  raft.resetElectionTimer();
  raft.persistHardState();
}

/** Term and vote of a candidate are durable. */
export function candidacyIsDurable(raft: RaftState): void {
  if (raft.role !== 'candidate' || raft.votes.has(raft.self)) return;
  raft.votes.set(raft.self, true);
  requestVotes(raft, false);
  countVotes(raft);
}

/** The request to `id`, or its answer, may have been lost with a connection (SPEC, V12). */
export function repeatPreVote(raft: RaftState, id: NodeId): void {
  if (raft.role !== 'pre-candidate' || raft.isWitness || raft.votes.has(id)) return;
  requestVotes(raft, true, id);
}

function requestVotes(raft: RaftState, preVote: boolean, only?: NodeId): void {
  for (const to of voterIds(raft.configuration)) {
    if (to === raft.self || (only !== undefined && to !== only)) continue;
    raft.send({
      kind: 'vote-request',
      from: raft.self,
      to,
      term: preVote ? nextTerm(raft.term) : raft.term,
      preVote,
      transfer: raft.transferElection !== null,
      unasked: raft.transferElection === 'operator',
      lastIndex: raft.log.last,
      lastTerm: raft.log.lastTerm,
    });
  }
}

export function onVoteRequest(raft: RaftState, message: VoteRequest): void {
  // The leader has stepped down, so its signs of life must hold up no election (SPEC, V11).
  if (message.from === raft.leader && message.term > raft.term) {
    raft.leaderLost = true;
    raft.leader = NO_NODE;
  }
  const isPromised = isBound(raft) && (!message.transfer || message.unasked);
  const undisturbed = isPromised || (!message.transfer && raft.trustsLeader);
  if (message.preVote) {
    const isUpToDate = isElectable(raft, message.lastIndex, message.lastTerm);
    const granted = !undisturbed && message.term > raft.term && isUpToDate;
    respond(raft, message, granted, granted ? message.term : raft.term);
    // The other node misses its leader, too, and only this one can replace it: no use in waiting.
    if (!undisturbed && !isUpToDate && raft.role === 'follower') raft.electionDeadline = raft.now;
    // Two nodes whose requests cross would both become candidates, and split the vote (SPEC, V10).
    if (granted && raft.role === 'pre-candidate' && message.from < raft.self)
      giveUp(raft, `node ${message.from} campaigns, too`);
    return;
  }
  if (message.term < raft.term) {
    respond(raft, message, false, raft.term);
    return;
  }
  if (message.term > raft.term) {
    if (undisturbed) return;
    const cause =
      raft.transferTarget === message.from ? 'leadership transfer to' : 'vote request from';
    becomeFollower(raft, message.term, NO_NODE, `${cause} node ${message.from}`);
  }
  const free = raft.vote === NO_NODE || raft.vote === message.from;
  const granted =
    free &&
    !isPromised &&
    raft.role !== 'leader' &&
    raft.leader === NO_NODE &&
    isElectable(raft, message.lastIndex, message.lastTerm);
  if (granted && raft.vote === NO_NODE) {
    raft.vote = message.from;
    raft.persistHardState();
  }
  if (granted) {
    // If this node was about to campaign itself, it lets the other go first.
    if (raft.role !== 'follower') raft.roleCause = `voted for node ${message.from}`;
    raft.role = 'follower';
    raft.resetElectionTimer();
  }
  respond(raft, message, granted, raft.term);
}

function respond(raft: RaftState, to: VoteRequest, granted: boolean, term: Term): void {
  raft.sendWhenHardStateDurable({
    kind: 'vote-response',
    from: raft.self,
    to: to.from,
    term,
    preVote: to.preVote,
    granted,
  });
}

export function onVoteResponse(raft: RaftState, message: VoteResponse): void {
  if (!message.granted && message.term > raft.term) {
    becomeFollower(raft, message.term, NO_NODE, `node ${message.from} has a higher term`);
    return;
  }
  if (raft.role !== (message.preVote ? 'pre-candidate' : 'candidate')) return;
  // A granted pre-vote carries the future term; a refusal, the term of its sender.
  const current = message.preVote
    ? !message.granted || message.term === nextTerm(raft.term)
    : message.term === raft.term;
  if (!current) return;
  raft.votes.set(message.from, message.granted);
  countVotes(raft);
}

function countVotes(raft: RaftState): void {
  const outcome = tally(voterIds(raft.configuration), raft.votes);
  if (outcome === 'lost') {
    giveUp(raft, 'a majority refused its vote');
    return;
  }
  if (outcome === 'pending') return;
  if (raft.role === 'pre-candidate') becomeCandidate(raft, 'won the pre-vote');
  else if (raft.votes.get(raft.self) === true) becomeLeader(raft, 'won the election');
}

/** Ends a campaign. The election timer runs on, so this node tries again if nobody wins. */
function giveUp(raft: RaftState, cause: string): void {
  raft.roleCause = cause;
  raft.role = 'follower';
  raft.votes.clear();
}

/** Becomes leader; the shell must now propose the first entry of the term (a no-op). */
function becomeLeader(raft: RaftState, cause: string): void {
  raft.roleCause = cause;
  raft.role = 'leader';
  raft.leader = raft.self;
  raft.leaderLost = false;
  raft.transferTarget = NO_NODE;
  raft.transferElection = null;
  raft.hasNamedSuccessor = false;
  raft.gathering = new Gathering();
  raft.leadershipStart = nextIndex(raft.log.last);
  raft.readConfirmed = raft.readSequence;
  raft.readAnnounced = raft.readSequence;
  raft.progress.clear();
  for (const member of raft.configuration.members) {
    if (member.id !== raft.self) raft.track(member.id);
  }
  raft.heartbeatDeadline = raft.now;
  raft.quorumDeadline = after(raft.now, raft.options.heartbeatInterval);
}

/** The first node of a new cluster is the whole majority, and leads term 1 without an election. */
export function bootstrap(raft: RaftState): void {
  // A log created for this already holds term 1 and the own vote.
  assert(raft.term <= FIRST_TERM && raft.log.last === NO_INDEX, 'a cluster begins with a new node');
  raft.term = FIRST_TERM;
  raft.vote = raft.self;
  raft.persistHardState();
  becomeLeader(raft, 'it created the cluster');
}

export function onTimeoutNow(raft: RaftState, message: TimeoutNow): void {
  if (message.term < raft.term) return;
  campaign(raft, 'leader');
}

/**
 * A leader that has not heard from a majority for 2T may have been replaced without knowing. It
 * steps down, so that its clients get an answer (check quorum, §6.2).
 */
export function checkQuorum(raft: RaftState): void {
  raft.quorumDeadline = after(raft.now, raft.options.heartbeatInterval);
  const limit = (raft.now - 2 * raft.options.electionTimeout) as MonotonicMs;
  const votes = new Map<NodeId, boolean>([[raft.self, true]]);
  for (const progress of raft.progress.values()) {
    votes.set(progress.id, progress.lastContact > limit);
  }
  const voters = voterIds(raft.configuration);
  if (voters.length > 0 && tally(voters, votes) === 'lost') {
    becomeFollower(
      raft,
      raft.term,
      NO_NODE,
      `no quorum for ${2 * raft.options.electionTimeout} ms`,
    );
  }
}
