import { asLogIndex, type LogIndex, NO_INDEX } from '../../base/ids.ts';
import { LIMITS } from '../../base/limits.ts';
import { USER_COMMAND } from '../../commands/acl/internal-users.ts';
import { DEFINITIONS } from '../../commands/definitions/merge.ts';
import { setSettings } from '../../commands/policy/settings.ts';

/** The rate in entries a second starts at `FIRST_RATE`, and each applied entry adds `RATE_PER_ENTRY`. */
const FIRST_RATE = 200;
const RATE_PER_ENTRY = 0.7;
/** The rate is also high enough to apply the backlog within so many seconds. */
const BACKLOG_SECONDS = 3;
const MAX_BACKLOG = 4096;
/** V8 has optimized the code after so many entries. */
const WARM_ENTRIES = 16_384;
/** After this many ms without a commit the CPU counts as free, and the backlog is applied at once. */
const IDLE_TIME = 100;
/** These commands can change who may log in. */
const ACCESS_COMMANDS: readonly string[] = [USER_COMMAND, DEFINITIONS, setSettings.name];

/**
 * Paces the first entries that a follower applies. Until V8 has optimized its code, applying costs several
 * times as much, and takes the CPU from the acknowledgements, the compiler, and a leader on the same machine.
 * So the rate starts low and doubles every second. Pacing ends for good as soon as it would delay anybody.
 */
export class SlowStart {
  /** The last entry that has been held back. Clients of this node wait until it is applied. */
  delayedUntil: LogIndex = NO_INDEX;
  #isOver = false;
  /** The end of the last append that may change users. */
  #usersChangeAt: LogIndex = NO_INDEX;
  /** The last entry that may be applied, and how many entries have been allowed since the start. */
  #allowed = 0;
  #count = 0;
  #credit = 0;
  #at: number = Number.NEGATIVE_INFINITY;
  #commit = 0;
  #committedAt = 0;

  get isOver(): boolean {
    return this.#isOver;
  }

  /** Notes whether an append may change users. A false match in a value only suspends the pacing. */
  received(records: Buffer, last: LogIndex): void {
    if (this.#isOver && this.delayedUntil === NO_INDEX) return;
    if (ACCESS_COMMANDS.some((name) => records.includes(name))) this.#usersChangeAt = last;
  }

  /** Whether delayed entries must be applied at once, because logins must not miss a change of users. */
  mustCatchUp(applied: LogIndex): boolean {
    if (applied >= this.delayedUntil) this.delayedUntil = NO_INDEX;
    return applied < this.delayedUntil && applied < this.#usersChangeAt;
  }

  /** Returns the last entry to apply now. Without `mayDelay`, that is `commit`. */
  limit(applied: LogIndex, commit: LogIndex, now: number, mayDelay: boolean): LogIndex {
    if (commit !== this.#commit) this.#committedAt = now;
    this.#commit = commit;
    const from = Math.min(Math.max(this.#allowed, applied), commit);
    const backlog = commit - from;
    const isPaced =
      mayDelay &&
      applied >= this.#usersChangeAt &&
      !this.#isOver &&
      now - this.#committedAt < IDLE_TIME;
    const count = isPaced ? Math.max(this.#take(backlog, now), backlog - MAX_BACKLOG) : backlog;
    this.#count += count;
    this.#isOver ||= this.#count > WARM_ENTRIES;
    this.#allowed = from + count;
    if (count < backlog) this.delayedUntil = commit;
    return asLogIndex(this.#allowed);
  }

  #take(backlog: number, now: number): number {
    const rate = Math.max(FIRST_RATE + RATE_PER_ENTRY * this.#count, backlog / BACKLOG_SECONDS);
    const burst = LIMITS.unpacedEntries * (1 + this.#count / 1000);
    this.#credit = Math.min(burst, this.#credit + (rate * (now - this.#at)) / 1000);
    this.#at = now;
    const count = Math.min(Math.floor(this.#credit), backlog);
    this.#credit -= count;
    return count;
  }

  end(): void {
    this.#isOver = true;
  }
}
