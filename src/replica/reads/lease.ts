import type { MonotonicMs } from '../../base/ids.ts';
import { LeapWatch } from '../../base/leap-watch.ts';
import type { Raft } from '../../raft/raft.ts';
import type { Clock } from '../../world/world.ts';

/**
 * Whether this leader may answer reads without asking the others (`raft.quorum-reads lease`).
 *
 * A lease is only as good as the clock that measures it. That of a suspended virtual machine stands still;
 * the wall clock tells of it, where it is set right when the machine goes on.
 */
export class Lease {
  readonly #raft: Raft;
  readonly #clock: Clock;
  readonly #leaps = new LeapWatch();

  constructor(raft: Raft, clock: Clock) {
    this.#raft = raft;
    this.#clock = clock;
  }

  /** Whether it holds at this moment: what has arrived before it can be read now. */
  get isHeld(): boolean {
    const now = this.#clock.monotonic();
    this.look(now);
    return this.#raft.holdsLease(now);
  }

  /** To be called before the answers of other nodes are taken into account. */
  look(now: MonotonicMs): void {
    if (this.#leaps.look(this.#clock.wall(), now)) {
      this.#raft.advanceTo(now);
      this.#raft.distrustClock();
    }
  }
}
