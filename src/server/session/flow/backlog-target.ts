const MIN_MICROSECONDS = 3000;
/** The target is at most so many times a commit's duration. */
const MAX_COMMITS = 2.5;
/** The shortest of so many commits counts, so that a few slow syncs admit no large backlog. */
const COMMIT_SAMPLES = 16;
/** The target grows if the leader was idle for more than this part of a commit, and otherwise shrinks. */
const IDLE_PART = 0.1;
const SHRINKAGE = 0.9;

/**
 * How long applying all admitted writes may take. Other clients wait behind them, so it is as short as
 * keeps the leader busy: a slow disk or link needs more entries in flight.
 */
export class BacklogTarget {
  microseconds: number = MIN_MICROSECONDS;
  readonly #commits: number[] = [];

  /** A commit has taken `duration`, of which the leader had nothing to admit or apply for `idle`. */
  committed(duration: number, idle: number): void {
    if (this.#commits.push(duration) > COMMIT_SAMPLES) this.#commits.shift();
    const wanted =
      idle > IDLE_PART * duration ? this.microseconds + idle : this.microseconds * SHRINKAGE;
    const most = MAX_COMMITS * Math.min(...this.#commits);
    this.microseconds = Math.max(MIN_MICROSECONDS, Math.min(wanted, most));
  }
}
