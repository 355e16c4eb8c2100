import { asMonotonicMs, asUnixMs, type MonotonicMs, type UnixMs } from '../../../src/base/ids.ts';
import type { Clock } from '../../../src/world/world.ts';

/** The epoch time at which every simulation starts. */
const START_OF_TIME = 1_700_000_000_000;
/** Rounding error of drifting clocks, in milliseconds; timers fire this much later. */
const ROUNDING = 1e-6;

export interface ClockSkew {
  /** Milliseconds that this machine's clocks are ahead of true time when it starts. */
  readonly offset: number;
  /** Local milliseconds per true millisecond, minus one: 0.001 is 1 ms per second too fast. */
  readonly drift: number;
}

/**
 * The clocks of one machine: a monotonic one with its own rate, and a wall clock that adds an
 * offset, which may be stepped. They outlive the machine's processes.
 */
export class SimClock {
  #rate: number;
  #localBase: number;
  #trueBase: number;
  #wallOffset: number;
  #stopped: { readonly since: number; drift: number } | null = null;

  constructor(skew: ClockSkew, bootTime: number) {
    this.#rate = 1 + skew.drift;
    this.#trueBase = 0;
    this.#localBase = bootTime;
    this.#wallOffset = START_OF_TIME + skew.offset - bootTime;
  }

  /** What the monotonic clock shows at a true time. */
  localAt(trueTime: number): number {
    return this.#localBase + (trueTime - this.#trueBase) * this.#rate;
  }

  wallAt(trueTime: number): number {
    return Math.floor(this.localAt(trueTime) + this.#wallOffset);
  }

  /** The true time at which the monotonic clock will show `local`, or slightly later. */
  trueAt(local: number): number {
    return this.#trueBase + (local - this.#localBase) / this.#rate + ROUNDING;
  }

  /** Changes the clocks' rate from the true time `now` on. */
  setDrift(drift: number, now: number): void {
    if (this.#stopped !== null) {
      this.#stopped.drift = drift;
      return;
    }
    this.#setRate(1 + drift, now);
  }

  #setRate(rate: number, now: number): void {
    this.#localBase = this.localAt(now);
    this.#trueBase = now;
    this.#rate = rate;
  }

  /** The monotonic clock stands still, as that of a suspended virtual machine. */
  stop(now: number): void {
    if (this.#stopped !== null) return;
    this.#stopped = { since: now, drift: this.#rate - 1 };
    this.#setRate(0, now);
  }

  /** It goes on, and the wall clock is set right. */
  go(now: number): void {
    if (this.#stopped === null) return;
    const { since, drift } = this.#stopped;
    this.#stopped = null;
    this.setDrift(drift, now);
    this.stepWall(now - since);
  }

  /** The monotonic clock restarts at `bootTime`, as when a machine is switched on. */
  reboot(bootTime: number, now: number): void {
    this.#wallOffset += this.localAt(now) - bootTime;
    this.#localBase = bootTime;
    this.#trueBase = now;
  }

  /** From the true time `now` on, the wall clock has no error. */
  makeExact(now: number): void {
    this.setDrift(0, now);
    this.#wallOffset = START_OF_TIME + now - this.localAt(now);
  }

  /** Steps only the wall clock. */
  stepWall(milliseconds: number): void {
    this.#wallOffset += milliseconds;
  }
}

/** What {@link ProcessClock} needs from its process. */
export interface ClockReader {
  readonly clock: SimClock;
  /** True time at this point of the process's turn. */
  localNow(): number;
  /** Takes a moment, so that a loop that waits for the clock ends. */
  clockRead(): void;
}

/** The clock as one process sees it. */
export class ProcessClock implements Clock {
  readonly #reader: ClockReader;

  constructor(reader: ClockReader) {
    this.#reader = reader;
  }

  monotonic(): MonotonicMs {
    this.#reader.clockRead();
    return asMonotonicMs(this.#reader.clock.localAt(this.#reader.localNow()));
  }

  wall(): UnixMs {
    this.#reader.clockRead();
    return asUnixMs(this.#reader.clock.wallAt(this.#reader.localNow()));
  }

  microseconds(): number {
    return this.monotonic() * 1000;
  }
}
