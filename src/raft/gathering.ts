import { type LogIndex, type MonotonicMs, NO_INDEX } from '../base/ids.ts';
import { isDistant, Pacer } from './pacing.ts';

/** Milliseconds to wait for an answer before the next message is sent anyway. */
export const PIPELINE_DELAY = 2;

/** A sync counts as at most this many ms, so that a stalled disk does not hold batches back for long. */
const MAX_DISK_TIME = 40;
/** How much a single sync changes the usual time of the disk. */
const DISK_WEIGHT = 0.2;
/** Clients are waited for this fraction of the disk's time, but at least {@link PIPELINE_DELAY}. */
const RETURN_FRACTION = 0.5;
/** Each client that comes back extends the wait to this many ms from then, up to {@link MAX_RETURN_DELAY}. */
const RETURN_GAP = 1;
export const MAX_RETURN_DELAY = 6;
/** The wait is not extended after a larger batch, whose entries already share the cost of a sync well. */
const MAX_BATCH_EXTENDED = 128;
/** Smaller batches are not worth a wait: with a disk that takes longer than the wait, and with others. */
const MIN_BATCH_SLOW = 4;
const MIN_BATCH_QUICK = 24;
/** If more than this fraction of a batch arrives behind it, clients do not write in a loop. */
const LATE_FRACTION = 0.25;
/** The fraction is lower after an extended wait, which a steady stream of writes would also fill. */
const LATE_FRACTION_EXTENDED = 1 / 16;
/** A wait that was worth it multiplies the backoff by this. */
const BACKOFF_DECAY = 0.75;
/** After waiting in vain, twice as many batches as the last time do not wait, up to this many. */
const MAX_SKIPPED = 256;

/**
 * Decides when a leader's new entries leave, as one batch, for its disk and the other nodes (SPEC, R13).
 *
 * A batch costs every node a sync, whatever its size. So entries gather while the previous batch is under
 * way. Clients that write in a loop then form two groups, each of which waits for the sync of the other. If
 * they are many, or the disk is slow, it pays to let those that were just answered come back first. A client
 * that writes alone, one command at a time, never waits; clients that do not come back are waited for ever
 * more rarely.
 */
export class Gathering {
  /** The end of the newest batch, and when it left. */
  #last: LogIndex = NO_INDEX;
  #leftAt = 0;
  readonly #pacer: Pacer = new Pacer();
  /** When the newest batch left, the majority was too far away to wait for its answers or for clients. */
  isDistant = false;
  /** The end of the batch whose sync is being timed, or 0. */
  #timed: LogIndex = NO_INDEX;
  #timedFrom = 0;
  /** Usual time until a batch is on this node's disk, in ms. */
  #diskTime = 0;
  /** Where the log ends once the answered clients are back; 0: they are not waited for. */
  #expected = 0;
  #expectedBy = 0;
  /** The wait may be extended until then, whenever the log grows beyond {@link #arrived}. */
  #extendsUntil = 0;
  #arrived: LogIndex = NO_INDEX;
  /** When the wait would have ended without extensions. */
  #usualEnd = 0;
  /** The batch under way has waited for the answered clients, and they came. */
  #hasWaited = false;
  #backoff = 0;
  #toSkip = 0;

  /** The log ends at `last`. Answering and reading many clients takes this node itself a while. */
  arrived(now: MonotonicMs, last: LogIndex): void {
    if (last <= this.#arrived) return;
    this.#arrived = last;
    this.#expectedBy = Math.max(this.#expectedBy, Math.min(now + RETURN_GAP, this.#extendsUntil));
  }

  /** Until when the entries up to `last` should wait for more; in the past if they should not. */
  waitsUntil(commit: LogIndex, last: LogIndex): number {
    if (commit < this.#last) return this.#pacer.since + this.#diskTime + PIPELINE_DELAY;
    return last < this.#expected ? this.#expectedBy : 0;
  }

  /** The entries up to `last` leave. A majority answers after `roundTrip` ms. */
  left(now: MonotonicMs, last: LogIndex, roundTrip = 0): void {
    const interval = this.#diskTime + PIPELINE_DELAY;
    this.#pacer.sent(now, interval, roundTrip);
    this.isDistant = isDistant(roundTrip, interval);
    if (last < this.#expected) this.#waitedInVain();
    else if (this.#expected > 0) this.#hasWaited = true;
    this.#expected = 0;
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
    if (commit < this.#last) return;
    const answered = commit - before;
    const waiting = last - commit;
    const late = this.#leftAt > this.#usualEnd ? LATE_FRACTION_EXTENDED : LATE_FRACTION;
    if (this.#hasWaited && waiting > answered * late) this.#waitedInVain();
    else if (this.#hasWaited) this.#backoff = Math.floor(this.#backoff * BACKOFF_DECAY);
    this.#hasWaited = false;
    const least = this.#diskTime > PIPELINE_DELAY ? MIN_BATCH_SLOW : MIN_BATCH_QUICK;
    if (answered + waiting < least || this.isDistant) return;
    if (this.#toSkip > 0) {
      this.#toSkip--;
      return;
    }
    this.#expected = last + answered;
    this.#expectedBy = now + Math.max(PIPELINE_DELAY, this.#diskTime * RETURN_FRACTION);
    this.#usualEnd = this.#expectedBy;
    this.#extendsUntil = answered + waiting > MAX_BATCH_EXTENDED ? 0 : now + MAX_RETURN_DELAY;
  }

  #waitedInVain(): void {
    this.#toSkip = this.#backoff;
    this.#backoff = Math.min(2 * this.#backoff + 1, MAX_SKIPPED);
  }
}
