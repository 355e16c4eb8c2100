import { assert } from '../base/assert.ts';
import { type LogIndex, NO_INDEX } from '../base/ids.ts';
import type { Persist } from './effects.ts';
import type { Message } from './message.ts';

interface Pending {
  readonly sequence: number;
  /** Entries up to here are durable once this step is. Lowered when they are truncated (ABA). */
  last: LogIndex;
}

interface Held {
  readonly sequence: number;
  readonly message: Message;
}

/** Steps on their way to the disk, in order, and the messages that wait for them. */
export class DiskQueue {
  /** Steps that the shell has not taken yet. */
  steps: Persist[] = [];
  #sequence = 0;
  #persisted = 0;
  /** Newest step that changed term or vote. */
  #hardStateSequence = 0;
  readonly #pending: Pending[] = [];
  readonly #held: Held[] = [];

  /** Queues a step, after which the log ends at `last`. */
  push(step: Omit<Persist, 'sequence'>, last: LogIndex): void {
    this.#sequence++;
    this.#pending.push({ sequence: this.#sequence, last });
    const { hardState, truncateFrom, batch, first } = step;
    const sequence = this.#sequence;
    this.steps.push({ sequence, hardState, truncateFrom, batch, first, last: step.last });
  }

  /** The newest step has a new term or vote, which no message may mention before it is durable. */
  hardStateChanged(): void {
    this.#hardStateSequence = this.#sequence;
  }

  get hardStateIsDurable(): boolean {
    return this.#hardStateSequence <= this.#persisted;
  }

  /**
   * Holds a message until the current term and vote are durable. Replaces an older one that it
   * makes redundant: a disk may stall for long while other nodes keep asking.
   */
  hold(message: Message): void {
    const older = this.#held.findIndex((held) => isSaidBy(held.message, message));
    if (older >= 0) this.#held.splice(older, 1);
    this.#held.push({ sequence: this.#hardStateSequence, message });
  }

  /** Entries after `last` are gone: the steps that wrote them prove nothing about their successors. */
  truncated(last: LogIndex): void {
    for (const pending of this.#pending) if (pending.last > last) pending.last = last;
  }

  /** The newest step ever pushed. */
  get newest(): number {
    return this.#sequence;
  }

  /** All steps up to `sequence` are durable. Returns the last entry they make durable, 0 if not new. */
  complete(sequence: number): LogIndex {
    assert(sequence <= this.#sequence, 'only what was asked for can become durable');
    if (sequence > this.#persisted) this.#persisted = sequence;
    let durable = NO_INDEX;
    let done = 0;
    for (const pending of this.#pending) {
      if (pending.sequence > sequence) break;
      durable = pending.last;
      done++;
    }
    this.#pending.splice(0, done);
    return durable;
  }

  /** Messages that no longer have to wait, oldest first. */
  released(): Message[] {
    if (this.#held.length === 0) return [];
    let count = 0;
    for (const held of this.#held) {
      if (held.sequence > this.#persisted) break;
      count++;
    }
    return this.#held.splice(0, count).map((held) => held.message);
  }
}

/** Whether `later` makes an older answer redundant. */
function isSaidBy(older: Message, later: Message): boolean {
  if (older.kind !== later.kind || older.to !== later.to) return false;
  switch (older.kind) {
    case 'heartbeat-response':
      return true;
    case 'append-response':
      return later.kind === 'append-response' && older.success === later.success;
    case 'vote-response':
      return later.kind === 'vote-response' && older.preVote === later.preVote;
    default:
      return false;
  }
}
