/** Decides whether storage admits a write, makes it wait, or refuses it. SPEC.md has the rules. */

import { assert } from '../../base/assert.ts';
import { NO_NODE, type NodeId } from '../../base/ids.ts';
import { UNWRITABLE_TEXT } from '../../base/protocol-texts.ts';
import { ErrorReply } from '../../resp/reply.ts';
import type { SpaceState } from './budget.ts';
import type { SpaceReport } from './reports.ts';

export const LOG_FULL: ErrorReply = new ErrorReply(
  `MISCONF The Raft log ${UNWRITABLE_TEXT}: No space left on device. ` +
    'Writes are refused until there is space again.',
);
export const LOG_HANGS: ErrorReply = new ErrorReply(
  `MISCONF The Raft log ${UNWRITABLE_TEXT}: the disk does not answer. ` +
    'Writes are refused until it does.',
);
export const SNAPSHOTS_FAIL: ErrorReply = new ErrorReply(
  'MISCONF The Raft log is full, and snapshots fail. Writes are refused until one succeeds ' +
    '(stop-writes-on-bgsave-error). See the server log.',
);
export const DISK_LOW: ErrorReply = new ErrorReply(
  'MISCONF Disk space is down to raft.disk-reserve. Commands that add data are refused until keys ' +
    'are deleted or space is freed.',
);
export const NO_SPACE_FOR_ENTRY: ErrorReply = new ErrorReply(
  'MISCONF The command is too large for the free disk space. Split it, or free some space.',
);

/** The share of the log's limit for entries that are not applied, which no compaction can drop. */
export const UNAPPLIED: number = 1 / 4;

/** The storage of another member, as its leader sees it. */
export interface PeerStorage {
  readonly id: NodeId;
  readonly match: number;
  readonly isVoter: boolean;
  readonly isWitness: boolean;
  /** The member is connected, has answered lately and is not slow, so commits can rely on it. */
  readonly isAvailable: boolean;
  readonly report: SpaceReport;
}

export interface Measurements {
  readonly own: SpaceReport;
  /** A leader that is being removed does not vote, and its storage is then no part of a majority. */
  readonly isVoter: boolean;
  /** The other members, or null if this node does not lead. */
  readonly peers: readonly PeerStorage[] | null;
  readonly logLimit: number;
  readonly isLogFull: boolean;
  /** The disk has hung for longer than clients wait for a leader. */
  readonly hasDiskTimedOut: boolean;
}

export interface Verdict {
  /** The errors for all writes, and for writes that add data. Null admits those writes. */
  readonly refusal: ErrorReply | null;
  readonly growthRefusal: ErrorReply | null;
  /** Admitted writes wait while `mustWait` is set, or more than `maxUnapplied` bytes are not applied. */
  readonly mustWait: boolean;
  readonly maxUnapplied: number;
  /** A write is refused if it exceeds `largestEntry`, or deletes less than `leastGain` times its size. */
  readonly largestEntry: number;
  readonly leastGain: number;
  /** The members whose disk is low or whose snapshots fail, and that the leader commits without. */
  readonly excused: readonly NodeId[];
  /** A member that could take the writes which this leader refuses, or 0 if there is none. */
  readonly successor: NodeId;
}

export function storageVerdict(measured: Measurements): Verdict {
  const { own, peers } = measured;
  const voters = peers?.filter(({ isVoter }) => isVoter) ?? [];
  const states = voters.map(({ isAvailable, report }) => (isAvailable ? report.state : null));
  const ofGroup = verdictOf(measured.isVoter ? [own.state, ...states] : states);
  const shortage = isShort(own.state) && ofGroup !== 'failing' ? own.state : ofGroup;
  const reports = [...(measured.isVoter ? [own] : []), ...voters.map(({ report }) => report)];
  const allowed = (of: (report: SpaceReport) => number): number =>
    Math.min(of(own), ofMajority(reports.map(of)));
  const excused = shortage === 'none' ? peers?.filter(({ report }) => isShort(report.state)) : [];
  const successors = shortage === ofGroup ? [] : voters.filter(canLead);
  const verdict: Verdict = {
    refusal: peers === null ? null : refusalOf(measured, shortage === 'failing'),
    growthRefusal: peers !== null && shortage === 'low' ? DISK_LOW : null,
    mustWait: peers !== null && measured.isLogFull,
    maxUnapplied: UNAPPLIED * allowed(({ limit }) => Math.min(limit, measured.logLimit)),
    largestEntry: allowed(({ largestEntry }) => largestEntry),
    // A lower gain allows more, so it is negated to be compared like the other limits.
    leastGain: -allowed(({ leastGain }) => -leastGain),
    excused: excused?.map(({ id }) => id) ?? [],
    successor: successors.sort((a, b) => b.match - a.match)[0]?.id ?? NO_NODE,
  };
  const excusedVoters = voters.filter((one) => one.isAvailable && excused?.includes(one));
  assert(2 * excusedVoters.length <= voters.length, 'only a minority is excused');
  assert(verdict.successor === NO_NODE || isShort(own.state), 'only a short leader hands over');
  const refusesData = verdict.refusal !== null || verdict.growthRefusal !== null;
  const isForShortage = verdict.refusal === SNAPSHOTS_FAIL || verdict.growthRefusal !== null;
  assert(peers !== null || !(refusesData || verdict.mustWait), 'only a leader holds up writes');
  assert(peers === null || !isShort(own.state) || refusesData, 'a short leader takes no data');
  assert(!isForShortage || verdict.excused.length === 0, 'a refusal for a shortage excuses nobody');
  return verdict;
}

function refusalOf({ own, hasDiskTimedOut }: Measurements, isFailing: boolean): ErrorReply | null {
  if (own.disk === 'full') return LOG_FULL;
  if (hasDiskTimedOut) return LOG_HANGS;
  return isFailing ? SNAPSHOTS_FAIL : null;
}

function canLead({ isAvailable, isWitness, report }: PeerStorage): boolean {
  return isAvailable && !isWitness && !isShort(report.state);
}

/** Whether a node in this state must not store more data. */
export function isShort(state: SpaceState | null): state is 'low' | 'failing' {
  return state === 'low' || state === 'failing';
}

/**
 * Returns the group's shortage, given the states of all voters; null stands for an unavailable one. A group
 * goes on without nodes that are low on space only if a majority has ample space. Equal volumes fill
 * together, and a node that was left behind just before could not store the snapshot that it then needs.
 */
export function verdictOf(voters: readonly (SpaceState | null)[]): 'none' | 'low' | 'failing' {
  const isMajority = (...states: (SpaceState | null)[]): boolean =>
    2 * voters.filter((state) => states.includes(state)).length > voters.length;
  if (voters.includes('failing') && !isMajority('ample', 'tight', 'low')) return 'failing';
  return voters.includes('low') && !isMajority('ample') ? 'low' : 'none';
}

/** The largest value that a majority reaches. */
export function ofMajority(values: readonly number[]): number {
  return [...values].sort((a, b) => b - a)[values.length >> 1] ?? Number.POSITIVE_INFINITY;
}

/**
 * What a refusal of the log means for an entry that ends a lock or a move, or updates the slot map. Reads
 * and other groups depend on these, and they are few, so they pass while only the snapshots fail.
 */
export function forBookkeeping(refusal: ErrorReply | null): ErrorReply | null {
  return refusal === SNAPSHOTS_FAIL ? null : refusal;
}
