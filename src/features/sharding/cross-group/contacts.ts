import { CLOCK_TOLERANCE, type Span } from '../../../slots/commit/time.ts';
import { type ClockBounds, narrowed } from '../calls/clock-bounds.ts';
import type { GroupAnswer } from './work.ts';

/** Milliseconds. A coordinator with a shorter round trip counts as near. */
const DISTANT = 20;

/**
 * Remembers what the answers of each group have told this node: whether it commits, how far away it is, and
 * what its clock shows. It is pure, and its own times are by this node's monotonic clock.
 */
export class Contacts {
  readonly #committedAt: Map<string, number> = new Map();
  readonly #clocks: Map<string, ClockBounds> = new Map();
  readonly #roundTrips: Map<string, number> = new Map();

  /** The group has answered a part that waits for its log: a `prepare`, a `decide` or a ping. */
  answered(group: string, { status, reason }: GroupAnswer, now: number): void {
    if (status === 'ok') this.#committedAt.set(group, now);
    else if (reason === 'error') this.#committedAt.delete(group);
  }

  hasCommittedSince(group: string, time: number): boolean {
    return (this.#committedAt.get(group) ?? Number.NEGATIVE_INFINITY) >= time;
  }

  /** A call has taken so many ms. If it may have waited for a lock, that is only an upper bound. */
  took(group: string, milliseconds: number, mayHaveWaited: boolean): void {
    if (milliseconds < DISTANT) this.#roundTrips.delete(group);
    else if (!mayHaveWaited || milliseconds < this.roundTrip(group))
      this.#roundTrips.set(group, Math.round(milliseconds));
  }

  /** In milliseconds; 0 if the group is near, or not known to be distant. */
  roundTrip(group: string): number {
    return this.#roundTrips.get(group) ?? 0;
  }

  /** The group has read its clock between `askedAt` and `now`. One below feature level 4 tells no time. */
  toldTime(group: string, span: Span | undefined, askedAt: number, now: number): void {
    if (span === undefined) {
      this.#clocks.delete(group);
      return;
    }
    // An advance that only some groups have applied so far is no difference of their clocks.
    const time = span.time - (span.timeOffset ?? 0);
    // Clocks are read in whole milliseconds.
    const measured = { low: time - now, high: time + 1 - askedAt, at: now };
    this.#clocks.set(group, narrowed(this.#clocks.get(group), measured));
  }

  /**
   * Returns the milliseconds by which the clock of `group` is ahead of that of `base`, or undefined if one of
   * them tells no time. They count as equal unless they provably differ by much, which no delay can feign.
   */
  offset(group: string, base: string): number | undefined {
    const [one, other] = [this.#clocks.get(group), this.#clocks.get(base)];
    if (one === undefined || other === undefined) return undefined;
    const [least, most] = [one.low - other.high, one.high - other.low];
    return least < CLOCK_TOLERANCE && most > -CLOCK_TOLERANCE ? 0 : Math.round((least + most) / 2);
  }
}
