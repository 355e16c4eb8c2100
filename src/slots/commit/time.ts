/** A transaction has one time in all its groups. These are the rules for it: see "Time" in SPEC.md. */

/**
 * Clocks that differ by fewer milliseconds count as equal. A transaction may hold its locks for that long
 * while it waits for the slower clock, so this must stay far below a lock's timeout.
 */
export const CLOCK_TOLERANCE = 200;

/** The times at which a part's keys are as the part has found them, unless a command changes them. */
export interface Span {
  /** The group's clock when the part ran. */
  readonly time: number;
  /** The first deadline among the keys and their fields. It is absent if none has any. */
  readonly until?: number | undefined;
  /** How much of `time` is due to `advanceTime()`. It is absent if that has never been called. */
  readonly timeOffset?: number | undefined;
}

/** What a part is told about the other parts' spans. Its times are by the clock of the receiving group. */
export interface Timing extends Span {
  /** All groups hold their locks, and the transaction runs at exactly `time`. */
  readonly isFixed?: boolean;
  /** Milliseconds by which other groups' clocks are ahead. Clocks that count as equal are left out. */
  readonly offsets?: Readonly<Record<string, number>>;
}

export function hasEnded({ until }: Pick<Span, 'until'>, time: number): boolean {
  return until !== undefined && until <= time;
}

/** Returns the times that all spans contain. If there are none, the result has ended at its own start. */
export function overlap(spans: readonly Span[]): Span {
  let time = 0;
  let until: number | undefined;
  for (const span of spans) {
    time = Math.max(time, span.time);
    if (span.until !== undefined) until = Math.min(until ?? span.until, span.until);
  }
  return { time, until };
}

export function shifted({ time, until }: Span, by: number): Span {
  return { time: time + by, until: until === undefined ? until : until + by };
}

/**
 * Returns the time at which a part runs, or why it cannot run. `own` begins at its group's clock. It ends
 * with the span of the part's keys, which for a fixed time is the one that their lock has recorded.
 */
export function timeOfPart(timing: Timing, own: Span): number | 'busy' | 'expired' {
  // A transaction must not see a key as expired while the key's own group would still serve it.
  if (timing.isFixed === true)
    return own.time < timing.time && hasEnded(own, timing.time) ? 'busy' : timing.time;
  const common = overlap([timing, own]);
  return hasEnded(common, common.time) ? 'expired' : common.time;
}

/** Returns the home's `time` by the clock of each of these groups. */
export function timesIn(
  groups: readonly string[],
  time: number,
  { offsets }: Timing,
): Record<string, number> {
  const times: Record<string, number> = {};
  for (const group of groups) times[group] = Math.max(0, time + (offsets?.[group] ?? 0));
  return times;
}
