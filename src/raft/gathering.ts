import { type LogIndex, type MonotonicMs, NO_INDEX } from '../base/ids.ts';

/** Milliseconds to wait for an answer before the next message is sent anyway. */
export const PIPELINE_DELAY = 2;

/** A disk that takes longer than this many ms is not waited for any longer. */
const MAX_DISK_TIME = 40;
/** How much a single sync changes the usual time of the disk. */
const DISK_WEIGHT = 0.2;
/** Clients are waited for this fraction of the disk's time. */
const RETURN_FRACTION = 0.5;
/** Timers cannot keep to a shorter wait, in ms; and a disk that is so quick gains nothing by it. */
const MIN_RETURN_WAIT = 1;
/** After waiting in vain, twice as many batches as the last time do not wait, up to this many. */
const MAX_SKIPPED = 256;

/**
 * When a leader's new entries leave, as one batch, for its disk and the other nodes (SPEC, R13).
 *
 * A batch costs every node a sync, whatever its size. So entries gather while the previous batch is
 * under way. Clients that write in a loop then form two groups, each of which waits for the sync of
 * the other. With a slow disk it pays to let those that were just answered come back first. A lone
 * client is never waited for, and clients that do not come back are waited for ever more rarely.
 */
export class Gathering {
  /** The end of the newest batch, and when it left. */
  #last: LogIndex = NO_INDEX;
  #leftAt = 0;
  /** The batch that measures the disk; 0: none does. */
  #timed: LogIndex = NO_INDEX;
  #timedFrom = 0;
  /** Usual time until a batch is on this node's disk, in ms. */
  #diskTime = 0;
  /** Where the log ends once the answered clients are back; 0: they are not waited for. */
  #expected = 0;
  #expectedBy = 0;
  #skipped = 0;
  #toSkip = 0;

  /** Until when the entries up to `last` should wait for more; in the past if they should not. */
  waitsUntil(commit: LogIndex, last: LogIndex): number {
    if (commit < this.#last) return this.#leftAt + this.#diskTime + PIPELINE_DELAY;
    return last < this.#expected ? this.#expectedBy : 0;
  }

  /** The entries up to `last` leave. */
  left(now: MonotonicMs, last: LogIndex): void {
    if (this.#expected > 0) {
      const wasInVain = last < this.#expected;
      this.#skipped = wasInVain ? Math.min(2 * this.#skipped + 1, MAX_SKIPPED) : this.#skipped >> 1;
      this.#toSkip = wasInVain ? this.#skipped : 0;
      this.#expected = 0;
    }
    this.#last = last;
    this.#leftAt = now;
    if (this.#timed !== NO_INDEX) return;
    this.#timed = last;
    this.#timedFrom = now;
  }

  /** This node's disk has everything up to `durable`. */
  stored(now: MonotonicMs, durable: LogIndex): void {
    if (this.#timed === NO_INDEX || durable < this.#timed) return;
    this.#timed = NO_INDEX;
    // One sync that takes long says little about the next.
    const took = Math.min(now - this.#timedFrom, 2 * this.#diskTime + 1, MAX_DISK_TIME);
    this.#diskTime += (took - this.#diskTime) * DISK_WEIGHT;
  }

  /** The commit index has moved from `before` to `commit`, in a log that ends at `last`. */
  committed(now: MonotonicMs, before: LogIndex, commit: LogIndex, last: LogIndex): void {
    const wait = this.#diskTime * RETURN_FRACTION;
    if (commit < this.#last || wait < MIN_RETURN_WAIT) return;
    if (this.#toSkip > 0) {
      this.#toSkip--;
      return;
    }
    this.#expected = last + (commit - before);
    this.#expectedBy = now + wait;
  }
}
