import { NO_TERM, type Term } from '../../base/ids.ts';
import type { PeerLink } from '../../replica/links/peer-link.ts';
import type { RelayLane } from '../session/flow-state.ts';
import type { PendingReply, Session } from '../session/session.ts';

/** One connection to a leader, from its first sign of life on. */
export class Way {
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

/** A command for another node to run. */
export interface Relay {
  readonly pending: PendingReply;
  readonly lane: Lane;
  /** The command in RESP. */
  readonly body: Buffer;
  /** When this node received it. */
  readonly since: number;
  /** Since when it has been waiting to be sent. */
  waitsSince: number;
  /** The connection it was sent over; null: it waits. */
  way: Way | null;
  /** The term whose leader it was sent to. */
  term: Term;
}

/**
 * One session's relayed commands, in order. They are sent over one connection, to one leader; when
 * that changes, or a command is refused, the next ones wait until the fate of all sent ones is
 * known. Otherwise they would overtake those that must be sent again.
 */
export class Lane implements RelayLane {
  readonly session: Session;
  /** In the order of the session's commands. */
  readonly waiting: Relay[] = [];
  /** Commands sent and not answered. */
  sent = 0;
  /** The connection used now, or last. */
  way: Way | null = null;
  attempt = 0;
  isRefused = false;
  #term: Term = NO_TERM;

  constructor(session: Session) {
    this.session = session;
  }

  get isIdle(): boolean {
    return this.sent === 0 && this.waiting.length === 0;
  }

  /** Whether the next command may be sent over this connection now. */
  mayTake(way: Way, term: Term): boolean {
    if (this.sent === 0) return true;
    return this.way === way && this.#term === term && !this.isRefused;
  }

  /** Notes that a command is sent. */
  take(relay: Relay, way: Way, term: Term): void {
    if (this.sent === 0) {
      this.attempt++;
      this.isRefused = false;
      this.way = way;
      this.#term = term;
    }
    this.sent++;
    relay.way = way;
    relay.term = term;
    way.term = term;
  }

  /** Puts a command, new or refused, at its place in the session's order. */
  wait(relay: Relay): void {
    relay.way = null;
    const { waiting } = this;
    let at = waiting.length;
    while (at > 0 && (waiting[at - 1]?.pending.order ?? 0) > relay.pending.order) at--;
    waiting.splice(at, 0, relay);
  }
}

/** The session's lane, created with its first command for another node. */
export function laneOf(session: Session): Lane {
  if (session.lane instanceof Lane) return session.lane;
  const lane = new Lane(session);
  session.lane = lane;
  return lane;
}
