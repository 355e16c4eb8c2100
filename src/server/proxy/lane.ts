import { assert } from '../../base/assert.ts';
import { NO_TERM, type Term } from '../../base/ids.ts';
import { Queue } from '../../base/queue.ts';
import { publishes } from '../../commands/pubsub/publish.ts';
import type { PeerLink } from '../../replica/links/peer-link.ts';
import type { Reply } from '../../resp/reply.ts';
import type { PendingReply, Session } from '../session/session.ts';
import { ClientQueue } from './client-queue.ts';
import type { UnblockWhy } from './protocol.ts';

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

/**
 * What running a command twice would do. `none`: nothing. `traced`: its entry names this node as its
 * origin, so the log tells whether it ran. `untraced`: only the leader's reply tells.
 */
type Effect = 'none' | 'traced' | 'untraced';

/** What this node has seen of a command in its own log. `unknown`: it may have run, unseen. */
type Fate = 'unseen' | 'parked' | 'ended' | 'unknown';

/** A command for another node to run. */
export class Relay {
  readonly pending: PendingReply;
  readonly lane: Lane;
  /** The command in RESP. */
  body: Buffer;
  /** When it was sent, or began to wait for that. */
  since: number;
  /** The connection it was sent over; null: it waits, or this node appended it. */
  way: Way | null = null;
  /** The term whose leader it was sent to. */
  term: Term = NO_TERM;
  /** Of its present attempt; 0 while it waits, and when it is settled. */
  sequence = 0;
  attempts = 0;
  /** It is not sent again before this node has applied this entry. */
  resendsAfter = 0;
  effect: Effect = 'none';
  fate: Fate = 'unseen';
  /** Once its fate is `ended`. */
  reply: Reply = null;
  /** Set once its client wants a blocking command to end. */
  unblocked: UnblockWhy | null = null;

  constructor(pending: PendingReply, body: Buffer, now: number) {
    this.pending = pending;
    this.lane = laneOf(pending.session);
    this.body = body;
    this.since = now;
    if (pending.isPatient) this.lane.blocked = this;
  }
}

/**
 * One session's relayed commands, in order. They are sent over one connection, to one leader; when
 * that changes, or a command is refused, the next ones wait until the fate of all sent ones is
 * known. Otherwise they would overtake those that must be sent again.
 */
export class Lane extends ClientQueue<Relay> {
  /** The sent reads, in order; a settled one stays until it is the first. */
  readonly reads: Queue<Relay> = new Queue();
  /** The connection used now, or last. */
  way: Way | null = null;
  #term: Term = NO_TERM;

  /** Whether the next command may be sent over this connection now. */
  mayTake(way: Way, term: Term): boolean {
    if (this.sent === 0) return true;
    return this.way === way && this.#term === term && !this.isRefused;
  }

  /** Notes that a command is sent; without a `way`, that it was under way on this node. */
  take(relay: Relay, way: Way | null, term: Term): void {
    assert(relay.sequence !== 0, 'a command that is sent has a sequence number');
    assert(
      way === null || this.mayTake(way, term),
      "a client's commands go to one leader at a time",
    );
    if (this.countSent()) {
      this.way = way;
      this.#term = term;
    }
    relay.way = way;
    relay.term = term;
    relay.fate = 'unseen';
    if (way !== null) way.term = term;
    if (relay.effect === 'none' && !publishes(relay.pending.command)) this.reads.push(relay);
  }

  override settle(relay: Relay): void {
    super.settle(relay);
    while (this.reads.first?.sequence === 0) this.reads.shift();
  }

  override wait(relay: Relay): void {
    super.wait(relay);
    relay.way = null;
  }
}

/** The session's lane, created with its first command for another node. */
export function laneOf(session: Session): Lane {
  if (session.lane instanceof Lane) return session.lane;
  const lane = new Lane(session);
  session.lane = lane;
  return lane;
}
