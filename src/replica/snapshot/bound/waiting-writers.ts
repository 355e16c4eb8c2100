import type { LogBound } from './log-bound.ts';

/** Milliseconds between the entries of a leader whose writers wait. */
const PULSE_MS = 1000;
/** Writers that have waited for so many ms in all cause a warning, at most once in so many. */
const WARN_AFTER_MS = 5000;
const WARN_INTERVAL_MS = 60_000;

/** The time for which a leader's full log holds up its writers. */
export class WaitingWriters {
  readonly #bound: Pick<LogBound, 'holdsWrites' | 'laggard'>;
  readonly #warn: (text: string) => void;
  /** Called when there is room again. Whoever adds one waits for it before adding more. */
  #callbacks: (() => void)[] = [];
  #lookedAt = 0;
  #pulseAt = 0;
  /** Start of the current interval for warnings, and `milliseconds` then. */
  #interval = { at: 0, waited: 0, hasWarned: false };
  /** Since the process started. */
  milliseconds = 0;

  constructor(bound: Pick<LogBound, 'holdsWrites' | 'laggard'>, warn: (text: string) => void) {
    this.#bound = bound;
    this.#warn = warn;
  }

  /** For a writer that is no client: calls back once the log has room, or this node no longer leads. */
  whenRoom(callback: () => void): void {
    if (this.#bound.holdsWrites || this.#callbacks.length > 0) this.#callbacks.push(callback);
    else callback();
  }

  /** Called periodically. */
  look(now: number): void {
    const passed = now - this.#lookedAt;
    this.#lookedAt = now;
    if (this.#bound.holdsWrites) {
      this.#waited(now, passed);
      return;
    }
    this.#pulseAt = now + PULSE_MS;
    if (this.#callbacks.length === 0) return;
    const callbacks = this.#callbacks;
    this.#callbacks = [];
    for (const callback of callbacks) callback();
  }

  /** Whether nothing has been appended for a while, because writers wait. */
  takePulse(now: number): boolean {
    if (now < this.#pulseAt) return false;
    this.#pulseAt = now + PULSE_MS;
    return true;
  }

  #waited(now: number, passed: number): void {
    if (now > this.#interval.at + WARN_INTERVAL_MS) {
      this.#interval = { at: now, waited: this.milliseconds, hasWarned: false };
    }
    this.milliseconds += passed;
    const { waited, hasWarned } = this.#interval;
    if (hasWarned || this.milliseconds - waited < WARN_AFTER_MS) return;
    this.#interval.hasWarned = true;
    const { laggard } = this.#bound;
    const cause =
      laggard?.isBehind === true ? `node ${laggard.id} is catching up` : 'snapshots cannot keep up';
    this.#warn(
      `Writes are slowed down: the Raft log is full, and ${cause}. To trade disk space for speed, ` +
        'raise raft.log-max-file-size',
    );
  }
}
