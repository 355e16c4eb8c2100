import { type ClockBounds, narrowed } from '../calls/clock-bounds.ts';

/** Milliseconds of a round trip that is good enough, and how often a slower one is repeated. */
const QUICK = 5;
const MAX_TRIES = 3;
/** A measurement serves for so many of its round trips, within these bounds in milliseconds. */
const ROUND_TRIPS = 20;
const MIN_AGE = 250;
const MAX_AGE = 1000;

/** How far the log's time of another group is ahead of this group's. All own times are of the log. */
export class ClockOffset {
  #best: ClockBounds = { low: 0, high: 0, at: 0 };
  #tries = 0;
  #freshUntil: number = Number.NEGATIVE_INFINITY;

  isFresh(now: number): boolean {
    return now < this.#freshUntil;
  }

  /** The other group has read `theirs` between `askedAt` and `now`. */
  observe(askedAt: number, theirs: number, now: number): void {
    const measured = { low: theirs - now, high: theirs - askedAt, at: now };
    this.#best = narrowed(this.#tries++ === 0 ? undefined : this.#best, measured);
    const least = this.#best.high - this.#best.low;
    if (least > QUICK && this.#tries < MAX_TRIES) return;
    this.#tries = 0;
    this.#freshUntil = now + Math.min(MAX_AGE, Math.max(MIN_AGE, ROUND_TRIPS * least));
  }

  /**
   * What to add to a deadline. In doubt it lasts longer. Clocks that a quick round trip cannot tell
   * apart count as equal, so that deadlines stay exactly as they are.
   */
  get shift(): number {
    const { low, high } = this.#best;
    // Clocks are read in whole milliseconds.
    return low <= 1 && high >= -1 && high <= QUICK ? 0 : Math.ceil(high);
  }

  /** A time that the other clock has certainly reached when this one shows `time`. */
  reached(time: number): number {
    return Math.max(0, time + Math.min(Math.floor(this.#best.low), this.shift));
  }
}
