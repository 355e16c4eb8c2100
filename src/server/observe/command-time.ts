import type { DataCommand, LocalCommand } from '../../commands/command.ts';
import { isPart } from '../../commands/cross-group/format.ts';
import { isAudited } from './audit.ts';
import { isExec } from './carried.ts';
import { Distribution } from './distribution.ts';

/** So many calls are measured; then, of short ones, one in {@link ONE_IN}. */
const FIRST_CALLS = 256;
const ONE_IN = 64;
/** This is assumed of a command that can be slow and has not run yet. */
const UNKNOWN_MICROSECONDS = 250;
/** The recent time of a command is averaged over about so many calls. */
const RECENT_CALLS = 32;

/** What is known about the calls of one command. */
export class CommandTime {
  /** It does little for each of its arguments, so with few of them it cannot take long. */
  readonly isFast: boolean;
  /** It runs the steps of a transaction. */
  readonly isExec: boolean;
  /** It enters the timeline. */
  readonly isAudited: boolean;
  calls = 0;
  /** Calls that were answered with an error. */
  failed = 0;
  /** Refused before they ran. */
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

  /** Whether this call need not be measured: it is as long as others. */
  get isTypical(): boolean {
    return this.calls > FIRST_CALLS && (this.calls & (ONE_IN - 1)) !== 0;
  }

  skip(): void {
    this.#unmeasured++;
  }

  measured(microseconds: number, isDistributed: boolean): void {
    this.#last = microseconds;
    this.#recent += (microseconds - this.#recent) / RECENT_CALLS;
    this.#unmeasured++;
    this.#settle(isDistributed);
  }

  /** Calls that were not measured count as the one that was. */
  #settle(isDistributed: boolean): void {
    this.#microseconds += this.#last * this.#unmeasured;
    if (isDistributed) {
      this.#distribution ??= new Distribution();
      this.#distribution.add(this.#last, this.#unmeasured);
    }
    this.#unmeasured = 0;
  }

  /** Microseconds of all calls. */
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

  /** Null: there is none. */
  distribution(): Distribution | null {
    if (this.#unmeasured > 0) this.#settle(this.#distribution !== null);
    return this.#distribution;
  }
}
