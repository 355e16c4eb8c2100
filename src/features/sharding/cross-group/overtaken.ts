import { touches } from '../../../slots/commit/ledger.ts';
import type { Claim } from '../../../slots/commit/lock-table.ts';
import type { SlotRange } from '../../../slots/ranges.ts';
import type { GroupsHost } from '../host.ts';

type Parts = Pick<GroupsHost, 'settings' | 'now'>;

interface Expected extends Claim {
  /** When the transaction began, by this node's monotonic clock. */
  readonly since: number;
  readonly until: number;
}

/** Election timeouts after which a transaction goes before the moves that are in its way. */
const OVERDUE_ELECTIONS = 0.5;
/** Election timeouts for which a move waits for such transactions, at most. */
const MAX_WAIT_ELECTIONS = 2;
/** Election timeouts by which the parts of one transaction may differ about its start, as delays vary. */
const JITTER_ELECTIONS = 0.05;
/** Only the latest are kept. One that is dropped comes back with its next refusal. */
const MAX_EXPECTED = 64;

/** Whether a transaction that has waited for so many milliseconds goes before a move. */
export function isOverdue(settings: Parts['settings'], waited: number): boolean {
  return waited >= OVERDUE_ELECTIONS * settings.raftElectionTimeout;
}

/**
 * On a leader: the overdue transactions that a move has made start again. A transaction is planned by one
 * slot map, so one on many slots would otherwise lose against every move of a rebalancing. Each attempt has
 * another id, so a transaction is known by when it began. A mistake in that only changes who goes first.
 */
export class Overtaken {
  readonly #host: Parts;
  #expected: readonly Expected[] = [];

  constructor(host: Parts) {
    this.#host = host;
  }

  get #maxWait(): number {
    return MAX_WAIT_ELECTIONS * this.#host.settings.raftElectionTimeout;
  }

  /** A part has found a slot moved. Its next attempt gets as much time as the earlier ones have taken. */
  refused({ slots, isShared }: Claim, since: number): void {
    const now = this.#host.now();
    if (!isOverdue(this.#host.settings, now - since)) return;
    this.forget(since);
    const until = now + Math.min(now - since, this.#maxWait);
    this.#expected = [...this.#expected, { slots, isShared, since, until }].slice(-MAX_EXPECTED);
  }

  /** No move need wait any longer for the transaction that began then. */
  forget(since: number): void {
    const jitter = JITTER_ELECTIONS * this.#host.settings.raftElectionTimeout;
    this.#expected = this.#expected.filter((one) => Math.abs(one.since - since) > jitter);
  }

  /** Whether a move that began at `startedAt` must leave these slots here for now. */
  holdsBack(slots: readonly SlotRange[], startedAt: number): boolean {
    this.#expected = this.#expected.filter(({ until }) => this.#host.now() < until);
    const isNeeded = this.#expected.some((one) => touches(one, slots));
    return isNeeded && this.#host.now() - startedAt < this.#maxWait;
  }
}
