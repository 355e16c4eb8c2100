import type { DataCommand, LocalCommand } from '../../commands/command.ts';
import { isPart } from '../../commands/cross-group/format.ts';
import { isExec } from '../../commands/transactions/exec.ts';
import { isAudited } from './audit.ts';
import { Distribution } from './distribution.ts';

/** The first calls of a command are all measured; after that, one in {@link ONE_IN} of the short ones. */
const FIRST_CALLS = 256;
const ONE_IN = 64;
/** The time assumed for a command that can be slow and has not run yet. */
const UNKNOWN_MICROSECONDS = 250;
/** The recent time of a command is averaged over about so many calls. */
const RECENT_CALLS = 32;

/** What is known about the calls of one command. */
export class CommandTime {
  /** Whether the command does little for each argument, so that with few of them it cannot take long. */
  readonly isFast: boolean;
  /** Whether the command runs the steps of a transaction. */
  readonly isExec: boolean;
  /** Whether the command is administrative, and so is recorded in the timeline of events. */
  readonly isAudited: boolean;
  calls = 0;
  /** Calls that were answered with an error. */
  failed = 0;
  /** Calls that were refused before they ran. */
  rejected = 0;
  #microseconds = 0;
  #distribution: Distribution | null = null;
  /** Calls since the last one that was measured, and how long that took. */
  #unmeasured = 0;
  #last = 0;
  #recent = 0;

  constructor(command: DataCommand | LocalCommand) {
    this.isExec = isExec(command.name) || isPart(command.name);
    this.isAudited = isAudited(command.name);
    const isCheap = command.flags.includes('fast') || command.complexity === 'O(1)';
    // Only a call that is measured can be audited.
    this.isFast = isCheap && !this.isAudited;
  }

  /** Whether this call is left out of the sample, and assumed to take as long as a measured one. */
  get isTypical(): boolean {
    return this.calls > FIRST_CALLS && (this.calls & (ONE_IN - 1)) !== 0;
  }

  skip(calls = 1): void {
    this.#unmeasured += calls;
  }

  measured(microseconds: number, isDistributed: boolean): void {
    this.#last = microseconds;
    this.#recent += (microseconds - this.#recent) / RECENT_CALLS;
    this.#unmeasured++;
    this.#settle(isDistributed);
  }

  /** Adds the calls that were not measured to the totals, with the time of the last one that was. */
  #settle(isDistributed: boolean): void {
    this.#microseconds += this.#last * this.#unmeasured;
    if (isDistributed) {
      this.#distribution ??= new Distribution();
      this.#distribution.add(this.#last, this.#unmeasured);
    }
    this.#unmeasured = 0;
  }

  get total(): number {
    return this.#microseconds + this.#last * this.#unmeasured;
  }

  /** The microseconds that the next call will probably take. */
  get expected(): number {
    if (this.isFast) return 1;
    return this.calls === 0
      ? UNKNOWN_MICROSECONDS
      : Math.max(this.total / this.calls, this.#recent);
  }

  /** Returns the latency histogram, or null if no call has been tracked. */
  distribution(): Distribution | null {
    if (this.#unmeasured > 0) this.#settle(this.#distribution !== null);
    return this.#distribution;
  }
}
