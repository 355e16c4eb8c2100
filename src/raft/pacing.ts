/** A majority is distant if its answers take more than this many pacing intervals. */
const DISTANT_INTERVALS = 4;

/** Whether a wait of `interval` ms for an answer would nearly always end by its timer. */
export function isDistant(roundTrip: number, interval: number): boolean {
  return roundTrip > DISTANT_INTERVALS * interval;
}

/**
 * Limits batches to one in each interval while an earlier one is unanswered (SPEC, R10). With a distant
 * majority it is a token bucket that holds one round trip, so that only a higher average rate causes waits.
 */
export class Pacer {
  /** The next batch may leave one interval after this time. */
  since = 0;

  sent(now: number, interval: number, roundTrip: number): void {
    const credit = isDistant(roundTrip, interval) ? roundTrip : 0;
    this.since = Math.min(now, Math.max(this.since + interval, now - credit));
  }
}
