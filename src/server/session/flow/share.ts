import { LIMITS } from '../../../base/limits.ts';

/** A client's share is checked after this many commands in a row, so short pipelines never read the clock. */
const CHECK_INTERVAL = 24;
/** A client may have this many unanswered commands whatever they cost. */
export const MIN_WINDOW = 16;
/** The microseconds that are assumed for a client's scripts until one has run. */
const SCRIPT_COST = 250;
/** After costly commands, the estimate falls by at most this factor with each window. */
const COST_DECAY = 4;
/** Most reads are too short to be timed. They count a microsecond, and one for so many bytes of reply. */
const REPLY_BYTES_PER_MICROSECOND = 256;

/** A client as {@link Scheduler} sees it. */
export interface Sender {
  readonly commands: number;
  readonly pending: number;
  readonly lastWrite: number;
  readonly isNode: boolean;
  readonly transport: { readonly kind: string };
}

/** Divides a node's time among its clients. All times are in microseconds. */
export interface Scheduler<Client> {
  /** The time that one client gets of a turn. */
  readonly slice: number;
  now(): number;
  /** Returns how many unanswered commands the client may have, if each takes `cost` to run. */
  windowOf(client: Client, cost: number): number;
  /** Calls {@link Share.renew} when the other clients have had their turn, and then resumes this one. */
  postpone(client: Client): void;
}

/** One client's share of a turn, and of the entries that are not applied yet. See `../SPEC.md`. */
export class Share<Client extends Sender> {
  readonly #client: Client;
  readonly #scheduler: Scheduler<Client>;
  /** While this is set, none of the client's commands is dispatched and none of its reads runs. */
  isSpent = false;
  /** The last period in which the scheduler has counted this client. */
  countedIn = -1;
  /** The microseconds that the client has used of this turn. */
  #used = 0;
  /** The commands that may be dispatched before the next check. */
  #credit: number = Math.min(MIN_WINDOW, LIMITS.unappliedCommands);
  /** The time of the last check in this turn, or -1. */
  #checkedAt = -1;
  /** The estimated microseconds per command, the time measured since, and the commands answered before. */
  #cost = 0;
  #measured = 0;
  #answered = 0;
  #hasSentScript = false;

  constructor(client: Client, scheduler: Scheduler<Client>) {
    this.#client = client;
    this.#scheduler = scheduler;
  }

  /** Whether another command may be dispatched without a {@link check}. */
  get hasCredit(): boolean {
    return this.#credit > 0;
  }

  /** Uses one credit for a command that is being dispatched. */
  take(): void {
    this.#credit--;
  }

  /** Whether another command may be dispatched. If not, the client's next flush is the time to ask again. */
  check(): boolean {
    if (this.isSpent) return false;
    const client = this.#client;
    const now = this.#scheduler.now();
    const window = this.#scheduler.windowOf(client, this.#estimate());
    if (this.#checkedAt >= 0) this.#spend(Math.ceil(now - this.#checkedAt));
    this.#credit = this.isSpent ? 0 : Math.min(CHECK_INTERVAL, window - client.pending);
    this.#checkedAt = this.#credit > 0 ? now : -1;
    return this.#credit > 0;
  }

  #estimate(): number {
    const answered = this.#client.commands - this.#client.pending;
    const count = answered - this.#answered;
    if (count >= MIN_WINDOW) {
      this.#cost = Math.floor(Math.max(this.#measured / count, this.#cost / COST_DECAY));
      this.#measured = 0;
      this.#answered = answered;
    }
    return Math.max(this.#cost, Math.floor(this.#measured / MIN_WINDOW));
  }

  /** A script may take any time, so a client's first ones are admitted slowly. */
  expectScript(): void {
    if (this.#hasSentScript) return;
    this.#hasSentScript = true;
    this.#cost = SCRIPT_COST;
    this.#answered = this.#client.commands;
  }

  /** Charges the measured time of a command. Every command that can take long is measured. */
  ran(microseconds: number): void {
    const whole = Math.ceil(microseconds);
    this.#measured += whole;
    this.#spend(whole);
  }

  /** Charges an estimate for a read that has been answered. */
  read(replyBytes: number): void {
    this.#spend(1 + Math.floor(replyBytes / REPLY_BYTES_PER_MICROSECOND));
  }

  #spend(microseconds: number): void {
    this.#used += microseconds;
    if (this.#used < this.#scheduler.slice || this.isSpent) return;
    const client = this.#client;
    if (client.isNode || client.transport.kind === 'own') {
      this.#used = 0;
      return;
    }
    this.isSpent = true;
    this.#credit = 0;
    this.#scheduler.postpone(client);
  }

  /** The client's replies have been sent, which ends its turn. */
  flushed(): void {
    if (!this.isSpent) this.renew();
  }

  renew(): void {
    this.isSpent = false;
    this.#used = 0;
    this.#checkedAt = -1;
    this.#credit = Math.min(MIN_WINDOW, LIMITS.unappliedCommands) - this.#client.pending;
  }
}
