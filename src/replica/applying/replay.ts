import type { LogIndex } from '../../base/ids.ts';

/** More committed entries than this take a noticeable time to apply, however cheap they are. */
const MAX_BACKLOG = 10_000;
/** In ms. Fewer entries count as well if they have waited this long. */
const MAX_DELAY = 250;

/** Tells whether a node has so much to apply that clients would wait for it if it became the leader. */
export class ReplayDetector {
  /** An entry that was ready to be applied at that time. */
  #index = 0;
  #since = 0;
  #isLate = false;

  /** `due` is the last entry that may be applied now. */
  isReplaying(applied: LogIndex, due: LogIndex, now: number): boolean {
    if (applied >= Math.min(this.#index, due)) {
      this.#isLate = applied < due && this.#isLate && now - this.#since > MAX_DELAY;
      this.#index = due;
      this.#since = now;
    } else this.#isLate ||= now - this.#since > MAX_DELAY;
    return this.#isLate || due - applied > MAX_BACKLOG;
  }
}
