import type { Condition } from '../conditions.ts';
import type { Run } from '../run.ts';

/** Largest deviation of the rate of a clock that counts as right. */
export const MAX_DRIFT = 0.0005;
/** The log's time is steered by up to 1 %, and a leader's clock drifts against its successor's. */
const RATE = 0.01 + 2 * MAX_DRIFT;
/** Milliseconds for rounding; and for entries under way and time that a new leader does not know of. */
const EARLY = 5;
const LATE = 400;
/** Wall clocks that count as right differ by this much, which shows when all nodes were down. */
const WALL_ERROR = 100;
/** The log's time may stand still during these. */
const STANDSTILL: readonly Condition[] = ['outage', 'lag', 'full-disk', 'wrong-rate', 'no-holder'];

/** A TTL or a timeout in ms, which began between the start and the end of a command. */
interface Lifetime {
  readonly ttl: number;
  readonly result: { readonly start: number; readonly end: number };
}

/** A call of `advanceTime()`. Each group's time jumps at some moment between its start and its end. */
interface Advance {
  readonly milliseconds: number;
  readonly start: number;
  end: number;
}

export const newAdvances = (): Advance[] => [];

/** The earliest moment at which it may end, if it is looked at until `until`. */
export function earliestEnd(run: Run, { ttl, result: { start } }: Lifetime, until: number): number {
  const held = (condition: Condition): boolean => run.conditions.held([condition], start, until);
  if (held('wrong-rate') || (held('cold-start') && held('wrong-clock'))) return start;
  let end = start + ttl * (1 - RATE) - EARLY - (held('cold-start') ? WALL_ERROR : 0);
  for (const advance of run.state(newAdvances))
    if (advance.end >= start && advance.start < end)
      end = Math.max(advance.start, end - advance.milliseconds * (1 + RATE));
  return end;
}

/** `delays`: other conditions whose time does not count. */
export function latestEnd(
  run: Run,
  { ttl, result }: Lifetime,
  delays: readonly Condition[] = [],
): number {
  const after = (from: number, milliseconds: number): number =>
    run.conditions.elapsed([...STANDSTILL, ...delays], from, milliseconds * (1 + RATE) + LATE);
  const begun = after(result.end, 0);
  let end = after(result.end, ttl);
  for (const advance of run.state(newAdvances))
    if (advance.start > begun && advance.end < end && advance.milliseconds >= ttl)
      end = Math.min(end, after(advance.end, 0));
  return end;
}
