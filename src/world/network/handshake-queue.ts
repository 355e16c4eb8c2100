import type { Timers } from '../world.ts';

/** One handshake costs as much CPU time as hundreds of commands. */
export const MAX_HANDSHAKES_PER_TURN = 2;

/**
 * Begins only a few TLS handshakes in each turn, oldest first, so that established clients are served
 * between them. It has at most one entry for each open connection, so `maxclients` bounds it.
 */
export class HandshakeQueue {
  readonly #timers: Pick<Timers, 'turnEnd'>;
  readonly #waiting: Set<() => void> = new Set();
  #isScheduled = false;

  constructor(timers: Pick<Timers, 'turnEnd'>) {
    this.#timers = timers;
  }

  /** Adding the same callback again keeps its position. */
  add(begin: () => void): void {
    this.#waiting.add(begin);
    this.#schedule();
  }

  remove(begin: () => void): void {
    this.#waiting.delete(begin);
  }

  #schedule(): void {
    if (this.#isScheduled || this.#waiting.size === 0) return;
    this.#isScheduled = true;
    this.#timers.turnEnd(this.#run);
  }

  readonly #run = (): void => {
    let left = MAX_HANDSHAKES_PER_TURN;
    for (const begin of this.#waiting) {
      if (left-- === 0) break;
      this.#waiting.delete(begin);
      begin();
    }
    this.#isScheduled = false;
    this.#schedule();
  };
}
