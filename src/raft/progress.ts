import {
  type LogIndex,
  type MonotonicMs,
  NO_INDEX,
  type NodeId,
  nextIndex,
  previousIndex,
} from '../base/ids.ts';
import { AppendWindow } from './append-window.ts';

/** One catch-up round of a learner (dissertation §4.2.1), which ends when `target` is reached. */
interface Round {
  readonly target: LogIndex;
  readonly startedAt: MonotonicMs;
}

/** How much a single answer changes {@link Progress.answerTime}. */
const ANSWER_WEIGHT = 0.1;

/**
 * What the leader knows about one other node.
 *
 * `probe`: it is not known where the two logs agree; one append at a time. `replicate`: it is, and
 * appends stream ahead of their answers, within a window. `snapshot`: the node needs entries that
 * our log no longer has, and the shell sends it a snapshot.
 *
 * Invariant (SPEC, R3): match < next; match never falls within a term, except by
 * {@link Progress.forget}.
 */
export class Progress {
  readonly id: NodeId;
  /** Up to here, the node's log is durable and equals ours. */
  match: LogIndex = NO_INDEX;
  /** Next entry to send. */
  next: LogIndex;
  state: 'probe' | 'replicate' | 'snapshot' = 'probe';
  /** A probe, sent at `probedAt`, is in flight: no other until it is answered or seems lost. */
  probing = false;
  probedAt: MonotonicMs;
  probeBytes = 0;
  /** The node has reconnected since, so the answer may be lost. */
  isProbeInDoubt = false;
  /** When the newest append in flight was sent. */
  sentAt: MonotonicMs;
  /** The shell has a link to the node. */
  connected = true;
  lastContact: MonotonicMs;
  /** Usual time until the node answers, in ms. */
  answerTime = 0;
  /** The shortest such time since spares were last chosen. */
  quickestAnswer: number = Number.POSITIVE_INFINITY;
  /** The leader can do without the node's answers, so it gets less often what the others get at once. */
  isSpared = false;
  /** Until then the node's clients wait for commits (SPEC, R15). */
  awaitsCommitsUntil: MonotonicMs;
  /** Until then the node counts as replaying its log (SPEC, V13). */
  replaysUntil: number = Number.NEGATIVE_INFINITY;
  /** A client waits until the node has the entries up to here, so they are not held back. */
  expedited: LogIndex = NO_INDEX;
  /** The read barrier whose answer is being timed, and when it was sent; 0: none is. */
  timedRead = 0;
  timedReadAt: MonotonicMs;
  /** Newest read barrier that the node has confirmed. */
  readAcknowledged = 0;
  /** Until when the node elects nobody else, by our clock; 0: it has not promised that. */
  leaseEnd = 0;
  /** Newest commit index sent to the node. */
  sentCommit: LogIndex = NO_INDEX;
  /** When a commit index above `sentCommit` became ready to send; null if there is none. */
  untoldSince: MonotonicMs | null = null;
  round: Round | null = null;
  caughtUp = false;
  readonly window: AppendWindow = new AppendWindow();

  constructor(id: NodeId, last: LogIndex, now: MonotonicMs) {
    this.id = id;
    this.next = nextIndex(last);
    this.lastContact = now;
    this.probedAt = now;
    this.sentAt = now;
    this.timedReadAt = now;
    this.awaitsCommitsUntil = now;
  }

  isReplaying(now: MonotonicMs): boolean {
    return now < this.replaysUntil;
  }

  awaitsCommits(now: MonotonicMs): boolean {
    return now < this.awaitsCommitsUntil;
  }

  get inflightCount(): number {
    return this.window.count;
  }

  get inflightBytes(): number {
    return this.window.bytes;
  }

  /** An append of `bytes` up to `last` has been sent. */
  sent(last: LogIndex, bytes: number, now: MonotonicMs): void {
    if (this.state === 'probe') {
      this.probing = true;
      this.probedAt = now;
      this.probeBytes = bytes;
      this.isProbeInDoubt = false;
      return;
    }
    this.next = nextIndex(last);
    this.sentAt = now;
    this.window.sent(last, bytes, now);
  }

  /** An answer took this many ms. */
  answeredAfter(milliseconds: number): void {
    this.answerTime += (milliseconds - this.answerTime) * ANSWER_WEIGHT;
    this.quickestAnswer = Math.min(this.quickestAnswer, milliseconds);
  }

  /** The node has everything up to `match`. */
  acknowledged(match: LogIndex, now: MonotonicMs): void {
    if (match > this.match) this.match = match;
    if (this.state === 'probe' || this.next <= this.match) this.next = nextIndex(this.match);
    if (this.state === 'snapshot') return;
    this.state = 'replicate';
    this.probing = false;
    const took = this.window.acknowledged(match, now);
    if (took !== null) this.answeredAfter(took);
  }

  /** The node has lost its entries: it does not wait for its disk, and its machine has stopped. */
  forget(): void {
    this.match = NO_INDEX;
  }

  /** Back to probing from `next`: an append was refused, or the link broke. */
  becomeProbe(next: LogIndex): void {
    this.state = 'probe';
    this.probing = false;
    this.next = next > this.match ? next : nextIndex(this.match);
    this.window.clear();
  }

  /** The node needs entries that the log no longer has. */
  becomeSnapshot(): void {
    this.state = 'snapshot';
    this.probing = false;
    this.window.clear();
  }

  /** Everything in flight is lost: restarts after what the node surely has, if that is known. */
  reset(): void {
    // A learner that was disconnected may have fallen behind again.
    this.round = null;
    this.caughtUp = false;
    this.timedRead = 0;
    if (this.state === 'snapshot') return;
    this.becomeProbe(this.state === 'replicate' ? nextIndex(this.match) : this.next);
  }

  get previous(): LogIndex {
    return previousIndex(this.next);
  }
}
