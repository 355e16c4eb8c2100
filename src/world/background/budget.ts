import { LIMITS } from '../../base/limits.ts';

export type TaskName =
  | 'snapshot-write'
  | 'snapshot-send'
  | 'export'
  | 'expiry'
  | 'eviction'
  | 'indexing'
  | 'slot-move'
  | 'warm-up';

/** The part of a turn's budget that a task may use, and the milliseconds that it then pauses. */
const PACES = {
  /** An eighth of the time, in slices shorter than a commit, for work that shares the disk with the log. */
  gentle: { part: 0.175, pause: 2 },
  steady: { part: 0.5, pause: 3 },
  brisk: { part: 0.75, pause: 1 },
  /** Somebody waits for the result. */
  prompt: { part: 1, pause: 0 },
  /** Writers wait for it, or are about to. Only this exceeds the budget. */
  urgent: { part: 2.5, pause: 0 },
} as const;

export type Pace = keyof typeof PACES;

/** Steps between two readings of the clock. A slice has at least so many. */
const CHECK_INTERVAL = 4;
/** A step counts at least this many microseconds, which also bounds a slice by a coarse clock. */
const MIN_STEP_MICROSECONDS = 2;

/** The time that a task has now. */
export interface Slice {
  /** Counts a short step, and returns whether the task must stop instead of taking it. */
  isOver(): boolean;
  /** Whether there is time for another long step. */
  readonly hasTime: boolean;
  /** Counts work that the task has caused, and that runs later. */
  charge(microseconds: number): void;
}

export interface BackgroundTask {
  readonly name: TaskName;
  pace(): Pace;
  /** Takes at least one step. Returns whether it wants another slice. */
  run(slice: Slice): boolean;
}

// These are parts of `World`, which imports this file.
interface Stopwatch {
  microseconds(): number;
}

interface Scheduling {
  after(delay: number, callback: () => void): { cancel(): void };
  turnEnd(callback: () => void): void;
}

class TimedSlice implements Slice {
  readonly #clock: Stopwatch;
  readonly #length: number;
  readonly start: number;
  #steps = 0;
  #isOver = false;
  charged = 0;

  constructor(clock: Stopwatch, length: number) {
    this.#clock = clock;
    this.#length = length;
    this.start = clock.microseconds();
  }

  get hasTime(): boolean {
    const passed = this.#clock.microseconds() - this.start;
    return Math.max(passed, this.#steps * MIN_STEP_MICROSECONDS) + this.charged < this.#length;
  }

  isOver(): boolean {
    if (this.#steps > 0 && this.#steps % CHECK_INTERVAL === 0) this.#isOver ||= !this.hasTime;
    this.#steps++;
    return this.#isOver;
  }

  charge(microseconds: number): void {
    this.charged += microseconds;
  }
}

/**
 * The time of each turn for work that no command does itself. Tasks run in the order in which they have
 * asked, until the budget is used. Those left over come first in the next turn, so none starves.
 */
export class BackgroundBudget {
  readonly #clock: Stopwatch;
  readonly #timers: Scheduling;
  readonly #ready: Set<BackgroundTask> = new Set();
  readonly #pausing: Map<BackgroundTask, { cancel(): void }> = new Map();
  /** The microseconds used of this turn, and when the last slice ended. */
  #used = 0;
  #endedAt = 0;
  #isScheduled = false;
  #isRunning = false;
  /** Hears how long each slice has taken. */
  onSlice: ((name: TaskName, microseconds: number) => void) | null = null;

  constructor(clock: Stopwatch, timers: Scheduling) {
    this.#clock = clock;
    this.#timers = timers;
  }

  /** Runs the task when its turn comes, after at least `delay` ms. Does nothing if it is waiting already. */
  request(task: BackgroundTask, delay = 0): void {
    if (this.#ready.has(task) || this.#pausing.has(task)) return;
    if (delay > 0) {
      const timer = this.#timers.after(delay, () => {
        this.#pausing.delete(task);
        this.request(task);
      });
      this.#pausing.set(task, timer);
      return;
    }
    this.#ready.add(task);
    this.#schedule();
  }

  /** Like {@link request}, but runs the task before it returns if this turn has time and none is ahead. */
  runSoon(task: BackgroundTask): void {
    if (this.#isRunning || this.#ready.size > 0 || this.#pausing.has(task)) {
      this.request(task);
      return;
    }
    // A callback at the end of every turn would cost more than most of these slices.
    if (this.#clock.microseconds() - this.#endedAt > this.#used) this.#used = 0;
    if (!this.#run(task)) this.request(task);
  }

  cancel(task: BackgroundTask): void {
    this.#ready.delete(task);
    this.#pausing.get(task)?.cancel();
    this.#pausing.delete(task);
  }

  #schedule(): void {
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    this.#timers.turnEnd(this.#turn);
  }

  readonly #turn = (): void => {
    this.#isScheduled = false;
    this.#used = 0;
    for (const task of [...this.#ready]) if (this.#ready.has(task) && !this.#run(task)) break;
    if (this.#ready.size > 0) this.#schedule();
  };

  /** Returns false if less than half of the task's time is left: it would lose its place for too little. */
  #run(task: BackgroundTask): boolean {
    const { part, pause } = PACES[task.pace()];
    const wanted = part * LIMITS.backgroundMicroseconds;
    const left = Math.max(wanted, LIMITS.backgroundMicroseconds) - this.#used;
    if (left < wanted / 2) return false;
    const slice = new TimedSlice(this.#clock, Math.min(wanted, left));
    this.#ready.delete(task);
    this.#isRunning = true;
    const wantsMore = task.run(slice);
    this.#isRunning = false;
    this.#endedAt = this.#clock.microseconds();
    this.#used += this.#endedAt - slice.start + slice.charged;
    this.onSlice?.(task.name, this.#endedAt - slice.start);
    if (wantsMore) this.request(task, pause);
    return true;
  }
}
