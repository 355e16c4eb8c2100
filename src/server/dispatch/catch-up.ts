import type { LocalCommand } from '../../commands/command.ts';
import { clientTracking } from '../../commands/connection/client-tracking.ts';
import type { Replica } from '../../replica/replica.ts';
import type { Args } from '../../resp/args.ts';
import type { Shared } from '../node/shared.ts';
import type { ProxyClient } from '../proxy/client.ts';
import { type ProxiedCommand, queueOf } from '../proxy/client-queue.ts';
import type { Session } from '../session/session.ts';
import { lastWait, type Wait } from '../session/wait.ts';
import { awaitsEarlier } from './gates.ts';
import type { WaitingList } from './waiting.ts';

/** Milliseconds after which a node that lags answers all the same. */
const MAX_WAIT = 250;
const MAX_SLOW_START_WAIT = 1000;

interface Parts extends Pick<Shared, 'node' | 'clients' | 'events'> {
  readonly waiting: WaitingList;
  readonly proxy: Pick<ProxyClient, 'leaderApplied' | 'member'>;
}

/**
 * A follower passes the leader's reply on before it has applied the write itself. On the standalone port that
 * must not show: INFO has to count the write, and a later SUBSCRIBE must not hear of it. So such commands
 * wait until this node has applied all that it has answered.
 */
export class CatchUp {
  readonly #host: Parts;

  constructor(host: Parts) {
    this.#host = host;
    host.events.turnEnded.add(() => host.waiting.wake('catch-up'));
  }

  waitFor(session: Session, command: LocalCommand): Wait | null {
    // Its own node finds the invalidations for prefixes, and they must precede the reply.
    if (!observesWrites(command) && session.tracking?.options.isBroadcast !== true) return null;
    return this.whileBehind(session, command.name === 'info');
  }

  /** The same for any command. `awaitsBlocking`: other clients' blocking commands must be applied too. */
  whileBehind(session: Session, awaitsBlocking = false): Wait | null {
    const { node, proxy } = this.#host;
    const hasJustWaited = session.waiter?.wait.reason === 'catch-up';
    if (node.replica?.isLeader !== false || hasJustWaited) return null;
    const index = proxy.leaderApplied;
    // Blocking commands have no reply that names their index.
    const blocking = awaitsBlocking ? this.#blocking() : [];
    const isOver = (): boolean =>
      (node.replica?.applied ?? index) >= index && !blocking.some(isUnseen);
    if (isOver()) return null;
    node.replica.awaitCommits();
    return { kind: 'wait', reason: 'catch-up', isOver, hasExpired: (waited) => waited >= MAX_WAIT };
  }

  /** No client may notice that a follower has paced its entries after a start. */
  holdsForSlowStart(session: Session, args: Args, replica: Replica): boolean {
    const isOver = (): boolean => replica.applied >= replica.slowStart.delayedUntil;
    if (isOver()) return false;
    if (session.transport.kind !== 'socket' || lastWait(session) !== undefined) return false;
    replica.awaitCommits();
    const hasExpired = (waited: number): boolean => waited >= MAX_SLOW_START_WAIT;
    return this.#host.waiting.hold(session, args, {
      kind: 'wait',
      reason: 'catch-up',
      isOver,
      hasExpired,
    });
  }

  #blocking(): ProxiedCommand[] {
    return [...this.#host.clients.engaged()].flatMap(({ session }) => {
      const command = session.proxied === null ? null : queueOf(session).blocked;
      return command?.queue.destination === this.#host.proxy.member && isUnseen(command)
        ? [command]
        : [];
    });
  }
}

function observesWrites(command: LocalCommand): boolean {
  return awaitsEarlier(command) || command === clientTracking;
}

/** It is with the leader, and this node has not applied its entry. */
function isUnseen({ isSent, isTraced, fate }: ProxiedCommand): boolean {
  return isSent && isTraced && fate === 'unseen';
}
