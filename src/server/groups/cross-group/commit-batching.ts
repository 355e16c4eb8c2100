import type { Timer } from '../../../world/world.ts';
import type { GroupsHost } from '../host.ts';

/** Milliseconds in which a client that writes in a loop sends its next command. */
const TURNAROUND = 1;

/**
 * Lets the `commit` of an answered transaction share a batch with the next one's `prepare`, which would
 * otherwise wait for its sync. That prolongs locks, so it is only for a lone client that comes back at once.
 */
export class CommitBatching {
  readonly #host: GroupsHost;
  #held: { readonly send: () => void; readonly timer: Timer } | null = null;
  #running = 0;
  #answeredAt = Number.NEGATIVE_INFINITY;
  #isLooping = false;

  constructor(host: GroupsHost) {
    this.#host = host;
  }

  /** A transaction begins. {@link end} must follow. */
  begin(): void {
    this.#running++;
    this.#isLooping = this.#host.now() - this.#answeredAt < TURNAROUND;
    this.#flush();
  }

  end(): void {
    this.#running--;
  }

  commit(send: () => void): void {
    this.#answeredAt = this.#host.now();
    if (!this.#isLooping || this.#running > 1 || this.#held !== null) send();
    // A timer may fire up to a millisecond early.
    else
      this.#held = {
        send,
        timer: this.#host.world.timers.after(TURNAROUND + 1, () => this.#flush()),
      };
  }

  #flush(): void {
    if (this.#held === null) return;
    const { send, timer } = this.#held;
    this.#held = null;
    timer.cancel();
    send();
    this.#host.touch();
  }
}
