import type { LocalCommand } from '../../commands/command.ts';
import { clientTracking } from '../../commands/connection/client-tracking.ts';
import type { Args } from '../../resp/args.ts';
import type { Shared } from '../node/shared.ts';
import { laneOf, type Relay } from '../proxy/lane.ts';
import type { Session } from '../session/session.ts';
import { awaitsEarlier } from './gates.ts';

/** Milliseconds after which a node that lags answers all the same. */
const MAX_WAIT = 250;

export interface CatchUpHost extends Shared {
  readonly proxy: { readonly leaderApplied: number };
  readonly groups: { readonly proxy: { readonly leaderApplied: number } };
}

interface Goal {
  readonly index: number;
  /** Blocking commands have no reply that names their index. */
  readonly blocking: readonly Relay[];
  readonly deadline: number;
}

/**
 * A follower passes the leader's reply on before it has applied the write itself. On the standalone port that
 * must not show: INFO has to count the write, and a later SUBSCRIBE must not hear of it. So such commands
 * wait until this node has applied all that it has answered.
 */
export class CatchUp {
  readonly #host: CatchUpHost;
  readonly #waiting: Map<Session, Goal> = new Map();
  #released: Session | null = null;

  constructor(host: CatchUpHost) {
    this.#host = host;
    host.events.turnEnded.add(() => this.#release());
    host.events.tick.add(() => this.#release());
    host.events.sessionClosed.add((session) => this.#waiting.delete(session));
  }

  /** True if the command waits, and is kept. */
  holds(session: Session, command: LocalCommand, args: Args): boolean {
    // Its own node finds the invalidations for prefixes, and they must precede the reply.
    if (!observesWrites(command) && session.tracking?.options.isBroadcast !== true) return false;
    return this.holdsWhileBehind(session, args, command.name === 'info');
  }

  /** The same for any command. `awaitsBlocking`: other clients' blocking commands must be applied too. */
  holdsWhileBehind(session: Session, args: Args, awaitsBlocking = false): boolean {
    const { node, proxy, groups } = this.#host;
    if (node.replica?.isLeader !== false || session === this.#released) return false;
    const goal = {
      index: Math.max(proxy.leaderApplied, groups.proxy.leaderApplied),
      blocking: awaitsBlocking ? this.#blocking() : [],
      deadline: this.#host.now() + MAX_WAIT,
    };
    if (this.#isReached(goal)) return false;
    node.replica.awaitCommits();
    session.transport.hold(args);
    this.#waiting.set(session, goal);
    return true;
  }

  #blocking(): Relay[] {
    return [...this.#host.clients.engaged()].flatMap(({ session }) => {
      const relay = session.lane === null ? null : laneOf(session).blocked;
      return relay !== null && isUnseen(relay) ? [relay] : [];
    });
  }

  #isReached({ index, blocking }: Goal): boolean {
    return (this.#host.node.replica?.applied ?? index) >= index && !blocking.some(isUnseen);
  }

  #release(): void {
    if (this.#waiting.size === 0) return;
    for (const [session, goal] of [...this.#waiting]) {
      if (!this.#isReached(goal) && this.#host.now() < goal.deadline) continue;
      this.#waiting.delete(session);
      this.#released = session;
      session.transport.release();
      this.#released = null;
    }
  }
}

function observesWrites(command: LocalCommand): boolean {
  return awaitsEarlier(command) || command.group === 'pubsub' || command === clientTracking;
}

/** It is with the leader, and this node has not applied its entry. */
function isUnseen({ sequence, effect, fate }: Relay): boolean {
  return sequence !== 0 && effect === 'traced' && fate === 'unseen';
}
