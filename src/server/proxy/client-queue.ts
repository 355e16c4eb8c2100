import { assert } from '../../base/assert.ts';
import { LIMITS } from '../../base/limits.ts';
import type { RelayLane } from '../session/flow-state.ts';
import type { PendingReply, Session } from '../session/session.ts';

interface Proxied {
  readonly pending: PendingReply;
  /** Of its present attempt; 0 while it waits, and when it is settled. */
  sequence: number;
}

/** One session's proxied commands, in order. A subclass says where they go, and when the next may be sent. */
export class ClientQueue<T extends Proxied> implements RelayLane {
  readonly session: Session;
  /** In the order of the session's commands. */
  readonly waiting: T[] = [];
  /** Commands sent and not settled. */
  sent = 0;
  /** Its latest blocking command. No other command follows one until it has ended. */
  blocked: T | null = null;
  /** Rises whenever a command is sent while no other is under way. */
  attempt = 0;
  /** The receiver has refused a command of this attempt, and so refuses those behind it. */
  isRefused = false;
  /** Of the commands that were added since it was last idle. */
  #bytes = 0;

  constructor(session: Session) {
    this.session = session;
  }

  get isIdle(): boolean {
    return this.sent === 0 && this.waiting.length === 0;
  }

  get isFull(): boolean {
    return this.#bytes > LIMITS.proxiedBytes;
  }

  /** Counts a new command, before it waits or is sent. */
  count(bytes: number): void {
    this.#bytes = (this.isIdle ? 0 : this.#bytes) + bytes;
  }

  /** Puts a command, new or refused, at its place in the session's order. */
  wait(command: T): void {
    assert(command.sequence === 0, 'a command is not sent again while its fate is open');
    const { waiting } = this;
    let at = waiting.length;
    while (at > 0 && (waiting[at - 1]?.pending.order ?? 0) > command.pending.order) at--;
    waiting.splice(at, 0, command);
  }

  /** A command that was sent is answered, refused or given up. */
  settle(command: T): void {
    assert(command.sequence !== 0 && this.sent > 0, 'a command is settled once per attempt');
    command.sequence = 0;
    this.sent--;
  }

  /** Counts a command as sent. Returns whether it begins an attempt. */
  protected countSent(): boolean {
    if (this.sent++ > 0) return false;
    this.attempt++;
    this.isRefused = false;
    return true;
  }
}
