import { assert } from '../base/assert.ts';
import type { Timer, Timers } from '../world/world.ts';

/** In ms, between periodic tasks on a busy node: while its log is full or grows quickly, and otherwise. */
const CHORES_INTERVAL = 5;
const CALM_CHORES_INTERVAL = 25;

/** A client counts as the only one after so many requests in a row, each sent after the last was answered. */
const LONE_REQUESTS = 32;

/**
 * When a replica ends its turn: after all readable sockets, at a deadline, or right after an event
 * that its leader awaits. Most turns only move commands on; some also do the chores, everything that
 * has to be looked at now and then.
 */
export class Turns {
  readonly #timers: Timers;
  readonly #turn: () => void;
  #timer: Timer | null = null;
  #due = Number.POSITIVE_INFINITY;
  #choresAt = Number.NEGATIVE_INFINITY;
  #awaiting: Set<() => void> | null = null;
  #isWanted = false;
  #hasNews = false;
  #isScheduled = false;
  #isUrgent = false;
  /** Invariant: turns do not nest. */
  #isRunning = false;
  #isStopped = false;
  #lastClient = 0;
  #requestsInRow = 0;
  /** Turns taken so far. */
  count = 0;

  constructor(timers: Timers, turn: () => void) {
    this.#timers = timers;
    this.#turn = turn;
  }

  /** Whether a turn was asked for since the last one began. */
  get isWanted(): boolean {
    return this.#isWanted;
  }

  /** Asks for a turn. */
  request(): void {
    this.#hasNews = true;
    this.requestForCore();
  }

  /** Asks for a turn for input to the core. The server hears of it only if something comes of that. */
  requestForCore(): void {
    this.#isWanted = true;
    if (this.#isScheduled || this.#isUrgent || this.#isStopped) return;
    this.#isScheduled = true;
    this.#timers.turnEnd(this.#run);
  }

  /** Asks for a turn with chores. */
  requestChores(): void {
    this.#choresAt = Number.NEGATIVE_INFINITY;
    this.request();
  }

  /** Calls back once, after the next {@link acknowledged}. Most of those cause no turn. */
  afterAcknowledgement(callback: () => void): void {
    this.#awaiting ??= new Set();
    this.#awaiting.add(callback);
  }

  /** Another node, the disk or a replica may have acknowledged something. */
  acknowledged(): void {
    const awaiting = this.#awaiting;
    if (awaiting === null) return;
    this.#awaiting = null;
    this.#timers.turnEnd(() => {
      if (!this.#isStopped) for (const callback of awaiting) callback();
    });
  }

  /** Whether this turn has to do the chores; if so, they count as done. */
  takeChores(now: number, isCalm: boolean): boolean {
    if (now < this.#choresAt + (isCalm ? CALM_CHORES_INTERVAL : CHORES_INTERVAL)) return false;
    this.#choresAt = now;
    return true;
  }

  /** Whether {@link request} was called since this was last asked. */
  takeNews(): boolean {
    const hasNews = this.#hasNews;
    this.#hasNews = false;
    return hasNews;
  }

  /** Input has arrived from the client with this id, which has `pending` unanswered commands. */
  noteInput(client: number, pending: number): void {
    if (client !== this.#lastClient || pending > 0) this.#requestsInRow = 0;
    else if (this.#requestsInRow < LONE_REQUESTS) this.#requestsInRow++;
    this.#lastClient = client;
  }

  /** Then no other command would join a batch, so all events are urgent. */
  get hasLoneClient(): boolean {
    return this.#requestsInRow === LONE_REQUESTS;
  }

  /**
   * An event begins whose outcome the leader waits for: its message, or an answer of the disk. A leader
   * with several clients gains more by reading them first.
   */
  beginUrgent(): void {
    this.#isUrgent = !this.#isRunning;
  }

  /** If that event alone has asked for a turn, it is taken at once. */
  endUrgent(): void {
    this.#isUrgent = false;
    if (this.#isWanted && !this.#isScheduled) this.#run();
  }

  readonly #run = (): void => {
    this.#isScheduled = false;
    this.#isWanted = false;
    if (this.#isStopped) return;
    assert(!this.#isRunning, 'a turn ends before the next begins');
    this.#isRunning = true;
    this.count++;
    this.#turn();
    this.#isRunning = false;
  };

  /** Makes sure of a turn by `due`. The timer is set again only if that is sooner. */
  arm(due: number, now: number): void {
    if (this.#timer !== null && this.#due <= due) return;
    this.#timer?.cancel();
    this.#due = due;
    this.#timer = this.#timers.after(Math.max(1, Math.ceil(due - now)), this.#elapsed);
  }

  readonly #elapsed = (): void => {
    this.#timer = null;
    this.request();
  };

  stop(): void {
    this.#isStopped = true;
    this.#timer?.cancel();
    this.#timer = null;
  }
}
