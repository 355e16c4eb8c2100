import { NO_NODE } from '../../base/ids.ts';
import type { Replica } from '../../replica/replica.ts';
import type { Timer } from '../../world/world.ts';
import type { Shared } from '../node/shared.ts';
import type { Session } from '../session/session.ts';

/**
 * Milliseconds between the new leader and the end of connections to the old one. Some clients end
 * them themselves when they hear of the switch, and give up for ever if they were looking for the
 * leader just then.
 */
const FAREWELL = 300;
/** Milliseconds that a load balancer gets to notice. HAProxy's defaults need six seconds. */
const BALANCER_GRACE = 10_000;
/** Milliseconds in which two health checks show that there is a load balancer. */
const CHECK_WINDOW = 30_000;

/**
 * Sends the plain clients of a deposed leader away, if it does not proxy. Programs that found it by a
 * Sentinel or a load balancer do not understand MOVED; they look for the new leader when their connection
 * ends, as it does when Sentinel demotes a Redis. Without a sign of either, a client may be one that follows
 * MOVED, and gets it first.
 */
export class Demotion {
  readonly #host: Shared;
  #hasLed = false;
  #lastCheck: number = Number.NEGATIVE_INFINITY;
  #checkBefore: number = Number.NEGATIVE_INFINITY;
  #deposedAt: number = Number.NEGATIVE_INFINITY;
  readonly #leaving: WeakSet<Session> = new WeakSet();
  #grace: Timer | null = null;

  constructor(host: Shared) {
    this.#host = host;
    host.events.leadershipChanged.add((replica) => this.#leadershipChanged(replica));
    host.events.closing.add(() => this.#grace?.cancel());
  }

  /** A load balancer may still take this node for the leader, so plain clients are proxied. */
  get isInGrace(): boolean {
    return this.#grace !== null;
  }

  /** Somebody has asked for `INFO replication`, as a `role:master` check does. */
  roleChecked(): void {
    this.#checkBefore = this.#lastCheck;
    this.#lastCheck = this.#host.now();
  }

  get #isChecked(): boolean {
    return this.#checkBefore >= this.#host.now() - CHECK_WINDOW;
  }

  #leadershipChanged(replica: Replica): void {
    if (replica.isLeader) {
      this.#hasLed = true;
      this.#grace?.cancel();
      this.#grace = null;
    }
    if (!this.#hasLed || replica.isLeader || replica.leader === NO_NODE) return;
    this.#hasLed = false;
    const { settings, world } = this.#host;
    if (settings.raftFollowerProxy) return;
    this.#deposedAt = this.#host.now();
    if (settings.raftSentinelPort > 0) this.#dismissAll();
    else if (this.#isChecked) {
      this.#grace = world.timers.after(BALANCER_GRACE, () => {
        this.#grace = null;
        this.#dismissAll();
      });
    }
  }

  /** The client is told MOVED. If it has taken this node for the leader, it is disconnected soon. */
  redirected(session: Session): void {
    const { isServed, mode } = session;
    const mayBeMisled =
      isServed || this.#isChecked || this.#host.now() < this.#deposedAt + BALANCER_GRACE;
    if (mayBeMisled && mode.expectsLeader) this.#closeSoon([session]);
  }

  #dismissAll(): void {
    const plain = [...this.#host.clients.all()].filter(
      ({ role, session }) => role === 'client' && session.mode.expectsLeader,
    );
    for (const connection of plain) connection.sendAway();
    this.#closeSoon(plain.map(({ session }) => session));
  }

  #closeSoon(given: readonly Session[]): void {
    const sessions = given.filter((session) => !this.#leaving.has(session));
    if (sessions.length === 0) return;
    for (const session of sessions) this.#leaving.add(session);
    this.#host.world.timers.after(FAREWELL, () => {
      for (const session of sessions) session.closeAfterReply();
    });
  }
}
