import type { Clock } from '../world.ts';

/** A turn ends after at most this many further polls for connections. */
export const MAX_ACCEPT_POLLS = 200;
/** Bounds of the time for those polls, in ms. Between them, accepting gets as much time as all other work. */
export const MIN_ACCEPT_MS = 8;
export const MAX_ACCEPT_MS = 50;

/**
 * Runs the callbacks that end a turn.
 *
 * Node.js accepts only one connection per listener each time it polls, so on a busy node every new
 * client would wait a whole turn for the one before it. While polls keep finding new connections, the
 * end of the turn is therefore put off, within bounds. A poll without that work is cheap.
 */
export class TurnEnds {
  readonly #clock: Pick<Clock, 'monotonic'>;
  /** Invariant: an immediate is scheduled exactly if this is not empty. */
  #callbacks: (() => void)[] = [];
  #hasAccepted = false;
  /** How often this turn's end has been put off, and until when it may be. */
  #polls = 0;
  #deadline = Number.NEGATIVE_INFINITY;
  /** When the last turn reached a bound; null if it found no more connections before that. */
  #stoppedAt: number | null = null;
  /** Follows the callbacks of each turn. */
  onEnded: (() => void) | null = null;

  constructor(clock: Pick<Clock, 'monotonic'>) {
    this.#clock = clock;
  }

  add(callback: () => void): void {
    if (this.#callbacks.push(callback) === 1) setImmediate(this.#polled);
  }

  /** A connection was accepted, so more may be waiting. */
  accepted(): void {
    this.#hasAccepted = true;
  }

  readonly #polled = (): void => {
    if (!this.#hasAccepted) this.#stoppedAt = null;
    else if (this.#takePoll()) {
      setImmediate(this.#polled);
      return;
    }
    this.#polls = 0;
    const callbacks = this.#callbacks;
    this.#callbacks = [];
    for (let i = 0; i < callbacks.length; i++) callbacks[i]?.();
    this.onEnded?.();
  };

  #takePoll(): boolean {
    this.#hasAccepted = false;
    const now = this.#clock.monotonic();
    if (this.#polls === 0) {
      const otherWork = now - (this.#stoppedAt ?? now);
      this.#deadline = now + Math.min(Math.max(otherWork, MIN_ACCEPT_MS), MAX_ACCEPT_MS);
    }
    if (this.#polls++ < MAX_ACCEPT_POLLS && now < this.#deadline) return true;
    this.#stoppedAt = now;
    return false;
  }
}
