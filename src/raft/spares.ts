import { after } from '../base/ids.ts';
import { findMember, isVoter, voterIds } from './configuration.ts';
import type { Progress } from './progress.ts';
import { majority } from './quorum.ts';
import type { RaftState } from './state.ts';

/**
 * A leader needs only a majority, and it knows which nodes answer quickly. The others are spared: under load
 * they get a little later, and together, what the quick ones get at once. That costs them and the leader a
 * fraction, and if the quick ones fail to answer, nobody waits for longer than that (SPEC, R12).
 */

/** Milliseconds by which a spared node may get an append or a heartbeat later than others. */
export const SPARE_DELAY = 4;
/** The same while commits go on without it, or once this many entries wait: 4 ms would hold few batches. */
export const BULK_SPARE_DELAY = 16;
export const BULK_ENTRIES = 32;

/** A spared node takes the place of one that needs twice as long, and this many ms more. */
const CLEARLY_QUICKER = 1;

/** Leader: chooses the nodes that it can do without, once per heartbeat interval. */
export function chooseSpares(raft: RaftState): void {
  const { configuration } = raft;
  const others =
    majority(voterIds(configuration).length) - (isVoter(configuration, raft.self) ? 1 : 0);
  const quick = [...raft.progress.values()]
    .filter((progress) => isPresent(raft, progress))
    .sort((a, b) => rank(raft, a) - rank(raft, b))
    .slice(0, others);
  const roundTrip = Math.max(0, ...quick.map(({ quickestAnswer }) => quickestAnswer));
  if (Number.isFinite(roundTrip)) raft.quorumRoundTrip = roundTrip;
  for (const progress of raft.progress.values()) {
    progress.isSpared = quick.length === others && !quick.includes(progress);
    progress.quickestAnswer = Number.POSITIVE_INFINITY;
  }
}

/** Until the next choice, everything goes to all nodes at once: it has changed which of them are needed. */
export function spareNobody(raft: RaftState): void {
  for (const progress of raft.progress.values()) progress.isSpared = false;
}

/** Leader: the entries so far, and the next read barrier, go to all nodes at once. */
export function expedite(raft: RaftState): void {
  for (const progress of raft.progress.values()) progress.expedited = raft.log.last;
  raft.sparedSince = after(raft.now, -2 * SPARE_DELAY);
}

/** Whether this node can count on the answers of another one. */
function isPresent(raft: RaftState, { id, state, connected, lastContact }: Progress): boolean {
  if (findMember(raft.configuration, id)?.voting !== true) return false;
  return (
    state === 'replicate' &&
    connected &&
    lastContact > raft.now - 2 * raft.options.heartbeatInterval
  );
}

/** Smaller is better. Small differences change nothing. */
function rank(raft: RaftState, progress: Progress): number {
  const { id, answerTime, isSpared, window } = progress;
  // A node whose disk hangs answers heartbeats as quickly as ever.
  const unanswered = window.age(raft.now);
  const time = unanswered > raft.options.heartbeatInterval ? unanswered : answerTime;
  // The node that could take over should have the newest entries, unless waiting for it costs more.
  const handicap =
    raft.configurations.isWitness(id) || progress.isReplaying(raft.now) ? SPARE_DELAY : 0;
  return (isSpared ? 2 * time + CLEARLY_QUICKER : time) + handicap;
}
