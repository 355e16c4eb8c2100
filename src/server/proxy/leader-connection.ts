import { NO_TERM, type Term } from '../../base/ids.ts';
import type { PeerLink } from '../../replica/links/peer-link.ts';

/** One connection to a leader, from its first sign of life on. */
export class LeaderConnection {
  readonly link: PeerLink;
  /** Term of the last command sent over it. */
  term: Term = NO_TERM;
  /** User of the last command sent over it. */
  user = '';
  /** What the leader was last told to observe, and the slow log threshold; -1: nothing yet. */
  observation = -1;
  slowFrom = -1;
  /** The leader tracks keys for clients of this node. */
  hasTracked = false;
  /** The connection is gone, but what is still in it may arrive. */
  isBroken = false;
  /** Since when no reply is expected over it, by this node's clock. */
  lostAt: number = Number.POSITIVE_INFINITY;
  /** When commands sent over it are given up, by this node's clock. */
  endsAt: number = Number.POSITIVE_INFINITY;
  #leaderTime: number;
  #at: number;

  constructor(link: PeerLink, leaderTime: number, now: number) {
    this.link = link;
    this.#leaderTime = leaderTime;
    this.#at = now;
  }

  /** The leader sends its clock periodically, since two clocks never run at the same pace. */
  heard(leaderTime: number, now: number): void {
    // A delayed message shows too early a time; clocks drift apart by less than a thousandth.
    const drift = (now - this.#at) / 1000;
    this.#leaderTime = Math.max(leaderTime, this.leaderTime(now) - drift);
    this.#at = now;
  }

  /** The least that the leader's clock shows when this node's shows `now`. */
  leaderTime(now: number): number {
    return this.#leaderTime + now - this.#at;
  }
}
