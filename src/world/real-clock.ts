// The global of this name is a getter, which would run with every look at the clock.
import { performance } from 'node:perf_hooks';
import { asMonotonicMs, asUnixMs, type MonotonicMs, type UnixMs } from '../base/ids.ts';
import { TurnEnds } from './network/turn-ends.ts';
import type { Clock, Timer, Timers } from './world.ts';

export class RealClock implements Clock {
  monotonic(): MonotonicMs {
    return asMonotonicMs(performance.now());
  }

  wall(): UnixMs {
    return asUnixMs(Date.now());
  }

  microseconds(): number {
    return performance.now() * 1000;
  }
}

/** The longest delay that Node's timers support; with a longer one they fire at once. */
const LONGEST_DELAY = 2 ** 31 - 1;
/** From this delay on, being a millisecond late is better than being woken twice. */
const COARSE_DELAY = 50;

export class RealTimers implements Timers {
  readonly turnEnds: TurnEnds = new TurnEnds(new RealClock());

  after(delay: number, callback: () => void): Timer {
    return new RealTimer(delay, callback);
  }

  turnEnd(callback: () => void): void {
    this.turnEnds.add(callback);
  }
}

/**
 * Node's timers count whole milliseconds of a truncated clock, so they may fire almost one early.
 * This one checks the time before it calls back.
 */
class RealTimer implements Timer {
  readonly #due: number;
  readonly #callback: () => void;
  #handle: NodeJS.Timeout;

  constructor(delay: number, callback: () => void) {
    this.#due = performance.now() + delay;
    this.#callback = callback;
    const asked = delay < COARSE_DELAY ? delay : delay + 1;
    this.#handle = setTimeout(RealTimer.#elapsed, Math.min(asked, LONGEST_DELAY), this);
  }

  cancel(): void {
    clearTimeout(this.#handle);
  }

  static #elapsed(this: void, timer: RealTimer): void {
    const left = timer.#due - performance.now();
    if (left <= 0) timer.#callback();
    else timer.#handle = setTimeout(RealTimer.#elapsed, Math.min(left, LONGEST_DELAY), timer);
  }
}
