import { touches } from '../../../slots/commit/ledger.ts';
import type { Claim } from '../../../slots/commit/lock-table.ts';
import type { SlotRange } from '../../../slots/ranges.ts';
import type { GroupsHost } from '../host.ts';

type Host = Pick<GroupsHost, 'settings' | 'now'>;

/** Election timeouts after which a transaction goes before the moves that are in its way. */
const OVERDUE_ELECTIONS = 0.5;
/** Only the latest are kept. One that is dropped comes back with its next refusal. */
const MAX_CLAIMS = 16;

/** Whether a transaction that has waited for so many milliseconds goes before a move. */
export function isOverdue(settings: Host['settings'], waited: number): boolean {
  return waited >= OVERDUE_ELECTIONS * settings.raftElectionTimeout;
}

/**
 * On a leader: the slots of overdue transactions that a move has made start again. A transaction is planned
 * by one slot map, so one on many slots would otherwise lose against every move of a rebalancing.
 */
export class Overtaken {
  readonly #host: Host;
  #claims: readonly (Claim & { readonly until: number })[] = [];

  constructor(host: Host) {
    this.#host = host;
  }

  /**
   * A move has taken slots from a transaction that began at `since`. If that is overdue, it gets as much time
   * for its next attempt as the earlier ones have taken.
   */
  note({ slots, isShared }: Claim, since: number): void {
    const waited = this.#host.now() - since;
    if (!isOverdue(this.#host.settings, waited)) return;
    const claim = { slots, isShared, until: since + 2 * waited };
    this.#claims = [...this.#claims, claim].slice(-MAX_CLAIMS);
  }

  /** Whether such a transaction is expected back for one of these slots. */
  needsAnyOf(slots: readonly SlotRange[]): boolean {
    this.#claims = this.#claims.filter(({ until }) => this.#host.now() < until);
    return this.#claims.some((claim) => touches(claim, slots));
  }
}
