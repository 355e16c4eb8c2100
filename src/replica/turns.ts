import { assert } from '../base/assert.ts';
import type { Timer, Timers } from '../world/world.ts';
import type { Idleness } from './idle/idleness.ts';

/**
 * The least milliseconds between periodic tasks. `quick` holds while the log is full or grows quickly. With
 * `idle` they run once for each heartbeat, although a leader also wakes to check its quorum.
 */
const PERIODIC_INTERVALS = { quick: 5, calm: 25, idle: 150 } as const;

/** A client counts as the only one after so many requests in a row, each sent after the last was answered. */
const LONE_REQUESTS = 32;

/**
 * Decides when a replica ends its turn: after all readable sockets, at a deadline, or right after an event
 * that the leader waits for. Most turns only move commands on; some also run the periodic tasks ("chores").
 */
export class Turns {
  readonly #timers: Timers;
  readonly #turn: () => void;
  readonly #idleness: Pick<Idleness, 'stayAwake'>;
  #timer: Timer | null = null;
  #deadline = Number.POSITIVE_INFINITY;
  #periodicAt = Number.NEGATIVE_INFINITY;
  #awaiting: Set<() => void> | null = null;
  #isWanted = false;
  #isRequested = false;
  #isScheduled = false;
  #isUrgent = false;
  /** Invariant: turns do not nest. */
  #isRunning = false;
  #isStopped = false;
  #lastClient = 0;
  #requestsInRow = 0;
  count = 0;

  constructor(timers: Timers, turn: () => void, idleness: Pick<Idleness, 'stayAwake'>) {
    this.#idleness = idleness;
    this.#timers = timers;
    this.#turn = turn;
  }

  /** Whether a turn was asked for since the last one began. */
  get isWanted(): boolean {
    return this.#isWanted;
  }

  /** Asks for a turn, of whose end the server is told in any case. */
  request(): void {
    this.#idleness.stayAwake();
    this.#isRequested = true;
    this.requestForCore();
  }

  /** Asks for a turn for input to the core. The server's features hear of it only if it makes progress. */
  requestForCore(): void {
    this.#isWanted = true;
    if (this.#isScheduled || this.#isUrgent || this.#isStopped) return;
    this.#isScheduled = true;
    this.#timers.turnEnd(this.#run);
  }

  /** Asks for a turn that also runs the periodic tasks. */
  requestChores(): void {
    this.#periodicAt = Number.NEGATIVE_INFINITY;
    this.request();
  }

  /** Calls back once, after the next {@link acknowledged}. Most acknowledgements cause no turn. */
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

  /** Whether this turn has to run the periodic tasks. If so, their interval begins again. */
  takeChores(now: number, pace: keyof typeof PERIODIC_INTERVALS): boolean {
    if (now < this.#periodicAt + PERIODIC_INTERVALS[pace]) return false;
    this.#periodicAt = now;
    return true;
  }

  /** Whether {@link request} was called since this was last asked. */
  takeNews(): boolean {
    const isRequested = this.#isRequested;
    this.#isRequested = false;
    return isRequested;
  }

  /** Input has arrived from the client with this id, which has `pending` unanswered commands. */
  noteInput(client: number, pending: number): void {
    if (client !== this.#lastClient || pending > 0) this.#requestsInRow = 0;
    else if (this.#requestsInRow < LONE_REQUESTS) this.#requestsInRow++;
    this.#lastClient = client;
  }

  /** Whether one client sends one command at a time. No batch could then grow, so all events are urgent. */
  get hasLoneClient(): boolean {
    return this.#requestsInRow === LONE_REQUESTS;
  }

  /**
   * Begins an event whose outcome the leader waits for: a message, or an answer of the disk. A leader with
   * several clients does not call this, because it gains more by reading them first.
   */
  beginUrgent(): void {
    this.#isUrgent = !this.#isRunning;
  }

  /** Ends the urgent event. If nothing else has asked for a turn, the event's turn is taken at once. */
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

  /** Makes sure of a turn by `deadline`. The timer is set again only if that is sooner. */
  arm(deadline: number, now: number): void {
    if (this.#timer !== null && this.#deadline <= deadline) return;
    this.#timer?.cancel();
    this.#deadline = deadline;
    this.#timer = this.#timers.after(Math.max(1, Math.ceil(deadline - now)), this.#elapsed);
  }

  readonly #elapsed = (): void => {
    this.#timer = null;
    this.#isRequested = true;
    this.requestForCore();
  };

  stop(): void {
    this.#isStopped = true;
    this.#timer?.cancel();
    this.#timer = null;
  }
}
