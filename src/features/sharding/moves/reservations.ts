import type { GroupsHost } from '../host.ts';
import type { SlotStore } from '../slot-store.ts';

/** Milliseconds for which a move counts as running while the slot map shows none, as between its batches. */
const LINGER = 1000;

interface Reservation {
  readonly bytes: number;
  readonly at: number;
}

/** On a leader: the memory that the moves it has admitted still need, so that no other is promised it. */
export class Reservations {
  readonly #host: Pick<GroupsHost, 'now'>;
  readonly #store: SlotStore;
  readonly #bySource: Map<string, Reservation> = new Map();

  constructor(host: Pick<GroupsHost, 'now'>, store: SlotStore) {
    this.#host = host;
    this.#store = store;
  }

  /** Replaces what that source has reserved before. */
  make(source: string, bytes: number): void {
    this.#bySource.set(source, { bytes, at: this.#host.now() });
  }

  /** So many bytes are in the dataset now. */
  use(source: string, bytes: number): void {
    const reservation = this.#bySource.get(source);
    if (reservation !== undefined) this.make(source, Math.max(0, reservation.bytes - bytes));
  }

  /** What is still to come from all other sources. */
  besides(own: string): number {
    const arrivals = this.#store.view?.state.arrivals ?? [];
    let sum = 0;
    for (const [source, { bytes, at }] of this.#bySource) {
      const isRunning =
        this.#host.now() < at + LINGER || arrivals.some((one) => one.source === source);
      if (!isRunning) this.#bySource.delete(source);
      else if (source !== own) sum += bytes;
    }
    return sum;
  }
}
