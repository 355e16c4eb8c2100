import type { LogIndex, NodeId, Term } from '../base/ids.ts';
import type { Configuration } from './configuration.ts';

interface Envelope {
  readonly from: NodeId;
  readonly to: NodeId;
  /** The sender's term; for a pre-vote, the term it would campaign in. */
  readonly term: Term;
}

/** A run of entries with one term: from `first` up to the next run's `first`. */
export interface TermRun {
  readonly first: LogIndex;
  readonly term: Term;
}

export interface ConfigurationEntry {
  readonly index: LogIndex;
  readonly configuration: Configuration;
}

/**
 * Entries `first` to `last` as the core sees them: terms and configurations. Their content stays
 * with the shell, in `body`, which the core returns untouched.
 */
export interface EntryBatch {
  readonly first: LogIndex;
  readonly last: LogIndex;
  /** Ascending; `runs[0].first === first`. */
  readonly runs: readonly TermRun[];
  readonly configurations: readonly ConfigurationEntry[];
  readonly body: unknown;
}

export interface VoteRequest extends Envelope {
  readonly kind: 'vote-request';
  readonly preVote: boolean;
  /** The leader requested this election: voters need not wait for it to fall silent. */
  readonly transfer: boolean;
  /** An operator, and not the leader, requested it: voters still keep what they have promised. */
  readonly unasked: boolean;
  readonly lastIndex: LogIndex;
  readonly lastTerm: Term;
}

export interface VoteResponse extends Envelope {
  readonly kind: 'vote-response';
  readonly preVote: boolean;
  readonly granted: boolean;
}

/**
 * In outgoing messages `entries` is null, and the shell adds `first`..`last`; incoming ones are
 * complete.
 */
export interface Append extends Envelope {
  readonly kind: 'append';
  readonly previousIndex: LogIndex;
  readonly previousTerm: Term;
  readonly commit: LogIndex;
  readonly first: LogIndex;
  readonly last: LogIndex;
  readonly entries: EntryBatch | null;
}

export interface AppendResponse extends Envelope {
  readonly kind: 'append-response';
  readonly success: boolean;
  /** success: up to here, the sender's log is durable and equals the leader's. */
  readonly match: LogIndex;
  /** failure: the refused `previousIndex`. */
  readonly refused: LogIndex;
  /** failure: the sender's newest index that may agree, and its term there. */
  readonly hintIndex: LogIndex;
  readonly hintTerm: Term;
  /** failure: the sender does not wait for its disk, and may have lost entries it had acknowledged. */
  readonly mayForget: boolean;
}

export interface Heartbeat extends Envelope {
  readonly kind: 'heartbeat';
  /** Never beyond what the receiver is known to have. */
  readonly commit: LogIndex;
  /** The newest read barrier; the answer confirms it and all earlier ones. */
  readonly readSequence: number;
  /** For this many ms the receiver is to elect nobody else; 0: no promise is wanted. */
  readonly lease: number;
  /** When that is over by the sender's clock: the answer repeats it. */
  readonly leaseEnd: number;
}

export interface HeartbeatResponse extends Envelope {
  readonly kind: 'heartbeat-response';
  readonly readSequence: number;
  /** That of the heartbeat; 0: nothing is promised. */
  readonly leaseEnd: number;
  /** End of the sender's log, durable or not. */
  readonly lastIndex: LogIndex;
  /** As in {@link AppendResponse}. */
  readonly mayForget: boolean;
}

export interface TimeoutNow extends Envelope {
  readonly kind: 'timeout-now';
}

/** The sender's clients wait for entries to be committed. */
export interface CommitRequest extends Envelope {
  readonly kind: 'commit-request';
}

export interface CommitNotice extends Envelope {
  readonly kind: 'commit-notice';
  /** Never beyond what was sent to the receiver, which may not have got it. */
  readonly commit: LogIndex;
}

/** Whether the sender has much to apply before it could serve clients. */
export interface ReplayNotice extends Envelope {
  readonly kind: 'replay-notice';
  readonly isReplaying: boolean;
}

export type Message =
  | VoteRequest
  | VoteResponse
  | Append
  | AppendResponse
  | Heartbeat
  | HeartbeatResponse
  | TimeoutNow
  | CommitRequest
  | CommitNotice
  | ReplayNotice;
