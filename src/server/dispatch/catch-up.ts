import type { LocalCommand } from '../../commands/command.ts';
import { clientTracking } from '../../commands/connection/client-tracking.ts';
import type { Args } from '../../resp/args.ts';
import type { Shared } from '../node/shared.ts';
import type { Session } from '../session/session.ts';
import { awaitsEarlier } from './gates.ts';

/** Milliseconds after which a node that lags answers all the same. */
const MAX_WAIT = 250;

export interface CatchUpHost extends Shared {
  readonly proxy: { readonly leaderApplied: number };
  readonly groups: { readonly proxy: { readonly leaderApplied: number } };
}

/**
 * A follower passes the leader's reply on before it has applied the write itself. On the standalone port that
 * must not show: INFO has to count the write, and a later SUBSCRIBE must not hear of it. So such commands
 * wait until this node has applied all that it has answered.
 */
export class CatchUp {
  readonly #host: CatchUpHost;
  readonly #waiting: Map<Session, { readonly index: number; readonly deadline: number }> =
    new Map();
  #released: Session | null = null;

  constructor(host: CatchUpHost) {
    this.#host = host;
    host.events.turnEnded.add(() => this.#release());
    host.events.tick.add(() => this.#release());
    host.events.sessionClosed.add((session) => this.#waiting.delete(session));
  }

  /** True if the command waits, and is kept. */
  holds(session: Session, command: LocalCommand, args: Args): boolean {
    const { node, proxy, groups } = this.#host;
    const index = Math.max(proxy.leaderApplied, groups.proxy.leaderApplied);
    if (node.replica === null || node.replica.applied >= index || session === this.#released)
      return false;
    // Its own node finds the invalidations for prefixes, and they must precede the reply.
    if (!observesWrites(command) && session.tracking?.options.isBroadcast !== true) return false;
    session.transport.hold(args);
    this.#waiting.set(session, { index, deadline: this.#host.now() + MAX_WAIT });
    return true;
  }

  #release(): void {
    if (this.#waiting.size === 0) return;
    const applied = this.#host.node.replica?.applied ?? Number.POSITIVE_INFINITY;
    for (const [session, { index, deadline }] of [...this.#waiting]) {
      if (applied < index && this.#host.now() < deadline) continue;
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
