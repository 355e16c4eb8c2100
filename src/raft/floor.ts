/**
 * The rules for a node whose disk has lost entries that it may have acknowledged (SPEC, section 12). Its
 * floor is where its log ended before the loss. Until it is back there, it votes as if it had those entries.
 */
import {
  type LogIndex,
  minIndex,
  NO_NODE,
  NO_TERM,
  nextTerm,
  previousIndex,
  type Term,
} from '../base/ids.ts';
import type { EntryBatch } from './message.ts';
import { becomeFollower } from './roles.ts';
import type { Position } from './setup.ts';
import type { RaftState } from './state.ts';
import { termInRuns } from './term-index.ts';

/** The index of a floor if the log may have had any entry of its term. */
export const UNKNOWN_INDEX: LogIndex = Number.MAX_SAFE_INTEGER as LogIndex;

/** Whether a log that ends at `end` is at least as up to date as one that ends at `other`. */
export function reaches(end: Position, other: Position): boolean {
  return end.term > other.term || (end.term === other.term && end.index >= other.index);
}

export function highest(positions: readonly (Position | null)[]): Position | null {
  return positions.reduce((a, b) => (a === null || (b !== null && reaches(b, a)) ? b : a), null);
}

/** Whether a candidate's log has all that this node has, had (D2), or knows to be committed (D8). */
export function isElectable(raft: RaftState, index: LogIndex, term: Term): boolean {
  const least = highest([raft.floor, raft.knownCommit]);
  return raft.log.isUpToDate(index, term) && (least === null || reaches({ index, term }, least));
}

/** A leader knows that this node has acknowledged this entry (D7). */
export function raiseFloor(raft: RaftState, acknowledged: Position): void {
  raft.floor = highest([raft.floor, acknowledged]);
  releaseFloor(raft);
  if (raft.floor !== null) stepDown(raft);
}

/** Notes an entry that is known to be committed. A node whose log lacks it must not lead (D8). */
export function setKnownCommit(raft: RaftState, commit: Position | null): void {
  raft.knownCommit = commit;
  if (raft.lacksKnownCommit) stepDown(raft);
}

function stepDown(raft: RaftState): void {
  if (raft.role !== 'follower') becomeFollower(raft, raft.term, NO_NODE, 'its log lacks entries');
}

/** Drops the floor once the disk has reached it (D4). */
export function releaseFloor(raft: RaftState): void {
  const { floor, durable: index } = raft;
  if (floor === null || !reaches({ index, term: raft.log.term(index) ?? NO_TERM }, floor)) return;
  raft.floor = null;
  if (raft.isOnlyVoter) raft.electionDeadline = raft.now;
}

/** The leader of `end.term` has no entry after `end.index`, so this node never had one (D4). */
export function limitFloor(raft: RaftState, end: Position): void {
  if (raft.floor?.term !== end.term) return;
  raft.floor = { index: minIndex(raft.floor.index, end.index), term: end.term };
  releaseFloor(raft);
}

/**
 * Takes entries that do not come from a leader (D5), and returns false if it refuses them. The caller has
 * checked by their chain that they follow this log's entry before them.
 */
export function refill(raft: RaftState, batch: EntryBatch): boolean {
  const { log, floor } = raft;
  const { first, last, runs } = batch;
  const term = termInRuns(runs, last);
  if (raft.trustsLeader || term > (floor?.term ?? raft.term)) return false;
  if (first <= raft.commit || previousIndex(first) > log.last) return false;
  if (first <= log.last) {
    const isConflict = log.term(first) !== termInRuns(runs, first);
    const isCovered = floor !== null && reaches(floor, { index: log.last, term: log.lastTerm });
    if (!isConflict || !(isCovered || term > log.lastTerm)) return false;
  }
  // A leader of this term may believe that the entries which are replaced are here.
  const next = first <= log.last ? nextTerm(raft.term) : raft.term;
  becomeFollower(raft, next, NO_NODE, 'repairing the log');
  raft.appendForeign(batch, first);
  return true;
}
