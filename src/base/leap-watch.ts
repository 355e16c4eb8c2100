/** Ms by which the distance between the two clocks may change between two looks. */
const MAX_LEAP = 10;

/**
 * Notices when the wall clock leaps against the monotonic clock. That is the only sign that a virtual
 * machine was suspended: its monotonic clock stood still, and its wall clock is set right afterwards.
 */
export class LeapWatch {
  /** By how much the wall clock was ahead at the last look. */
  #ahead = Number.POSITIVE_INFINITY;

  /** Whether it has leapt since the last look. True at the first one. */
  look(wall: number, monotonic: number): boolean {
    const before = this.#ahead;
    this.#ahead = wall - monotonic;
    return Math.abs(this.#ahead - before) > MAX_LEAP;
  }
}
