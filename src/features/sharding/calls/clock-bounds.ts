/** Each of two clocks may be steered by 1 %. */
const MAX_DRIFT = 0.02;

/**
 * What a round trip shows of another group's clock: at the own time `at`, it was ahead of the own clock by at
 * least `low` and at most `high` milliseconds. A delay widens these bounds, but never makes them wrong.
 */
export interface ClockBounds {
  readonly low: number;
  readonly high: number;
  readonly at: number;
}

/** Combines a new measurement with what is known. If they contradict each other, the clock has jumped. */
export function narrowed(known: ClockBounds | undefined, measured: ClockBounds): ClockBounds {
  if (known === undefined) return measured;
  const drift = (measured.at - known.at) * MAX_DRIFT;
  const low = Math.max(measured.low, known.low - drift);
  const high = Math.min(measured.high, known.high + drift);
  return low <= high ? { low, high, at: measured.at } : measured;
}
