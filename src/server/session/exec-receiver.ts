import { Budget, refusalOf } from '../../budget/budget.ts';
import { Postponed } from '../../commands/local.ts';
import { replyBytes } from '../../resp/encoder.ts';
import { type ErrorReply, isError, NO_REPLY, type Reply } from '../../resp/reply.ts';
import { BAD_REPLY, decoded } from './decoded.ts';
import { LoginReceiver } from './internal.ts';
import type { Receiver } from './receiver.ts';
import { REPLY_FROM_ELSEWHERE } from './reply-state.ts';
import { PendingReply, type Session } from './session.ts';
import type { Queued } from './transaction.ts';

/** Bytes that local commands may answer in one transaction. */
const MAX_LOCAL_REPLY_BYTES: number = 16 * 1024 * 1024;

/** Cost of a local command: see {@link Budget}. */
const LOCAL_STEPS = 10_000;
const LOCAL_STEPS_PER_BYTE = 50;

/** One element of EXEC's array: the reply of the next step, a reply known before, or a local command. */
export type Place = 'step' | ErrorReply | Queued;

export type RunQueued = (session: Session, queued: Queued) => Reply | Postponed;

/** Assembles EXEC's reply from what the leader ran and what this node runs itself. */
export class ExecReceiver implements Receiver {
  readonly #session: Session;
  readonly #places: readonly Place[];
  readonly #runHere: RunQueued;
  /** None of this is in the log, but it still blocks this node's other clients. */
  readonly #budget: Budget = new Budget(MAX_LOCAL_REPLY_BYTES);
  readonly #replies: Reply[] = [];
  #steps: readonly Reply[] = [];
  #nextStep = 0;

  constructor(session: Session, places: readonly Place[], runHere: RunQueued) {
    this.#session = session;
    this.#places = places;
    this.#runHere = runHere;
    session.isExecuting = true;
  }

  receive(reply: Reply): Reply {
    const session = this.#session;
    session.isExecuting = false;
    const steps = decoded(reply);
    if (!Array.isArray(steps)) return steps;
    this.#steps = steps;
    const postponed = this.#fill();
    if (postponed === null) return this.#replies;
    // Nothing is queued behind this EXEC, so its reply can move to a new place at the end.
    const pending = new PendingReply(session, REPLY_FROM_ELSEWHERE);
    pending.receiver = new LoginReceiver(session);
    session.replies.enqueue(pending);
    this.#await(postponed, pending);
    return NO_REPLY;
  }

  /** Goes on until the array is complete, or a command needs other nodes. */
  #fill(): Postponed | null {
    while (this.#replies.length < this.#places.length) {
      const reply = this.#replyAt(this.#places[this.#replies.length] as Place);
      if (reply instanceof Postponed) return reply;
      this.#replies.push(reply);
    }
    return null;
  }

  #await(postponed: Postponed, pending: PendingReply): void {
    const session = this.#session;
    // Never while the entry of the EXEC is being applied.
    session.host.later(() =>
      postponed.start((reply) => {
        this.#replies.push(this.#charged(() => reply) as Reply);
        const next = this.#fill();
        if (next === null) session.finish(pending, this.#replies);
        else this.#await(next, pending);
      }),
    );
  }

  #replyAt(place: Place): Reply | Postponed {
    if (place === 'step') {
      const reply = this.#steps[this.#nextStep++];
      return reply === undefined ? BAD_REPLY : reply;
    }
    return isError(place) ? place : this.#charged(() => this.#runHere(this.#session, place));
  }

  #charged(run: () => Reply | Postponed): Reply | Postponed {
    try {
      this.#budget.spendSteps(LOCAL_STEPS);
      const reply = run();
      const bytes = reply instanceof Postponed ? 0 : replyBytes(reply);
      this.#budget.spendSteps(bytes * LOCAL_STEPS_PER_BYTE);
      this.#budget.spendBytes(bytes);
      return reply;
    } catch (error) {
      return refusalOf(error);
    }
  }
}
