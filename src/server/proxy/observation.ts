import { FIRST_LEVEL } from '../../base/feature-level.ts';
import type { Settings } from '../../config/settings.ts';
import { FRAME_PROXY_OBSERVE, type Frame, frameHead } from '../../replica/links/frame.ts';
import { isError } from '../../resp/reply.ts';
import type { Shared } from '../node/shared.ts';
import { clientCommands, decodeCommand } from '../observe/carried.ts';
import type { Exchange } from '../pubsub/exchange.ts';
import { HIDES_OUTAGES, NO_LOOP, TRACK } from '../session/observation.ts';
import type { Session } from '../session/session.ts';
import type { ProxiedCommand } from './client-queue.ts';
import { unpackEvent } from './events.ts';
import type { LeaderConnection } from './leader-connection.ts';
import { packNumbers } from './protocol.ts';

/** A slow log threshold that nothing reaches: half an hour. */
export const NEVER_SLOW: number = 2 ** 31 - 1;

export function slowThreshold({ slowlogLogSlowerThan: threshold }: Settings): number {
  return threshold < 0 ? NEVER_SLOW : Math.min(threshold, NEVER_SLOW);
}

interface Parts
  extends Pick<Shared, 'settings' | 'table' | 'node' | 'clients' | 'statistics' | 'now'> {
  readonly pubsub: Pick<Exchange, 'tracking'>;
}

/**
 * Tracking, MONITOR and the slow log for proxied commands. Only the leader sees what they do, so this
 * follower tells it what to observe, and gets events back.
 */
export class ProxyObservation {
  readonly #host: Parts;

  constructor(host: Parts) {
    this.#host = host;
  }

  /** The command is about to be sent over this connection. */
  announce(connection: LeaderConnection, proxied: ProxiedCommand): void {
    const observation = proxied.pending.observation | outageFlag(proxied.pending.session);
    const isTracked = (observation & TRACK) !== 0;
    if (this.#host.node.level === FIRST_LEVEL) {
      if (isTracked) this.#trackHere(proxied);
      return;
    }
    connection.hasTracked ||= isTracked;
    const slowFrom = slowThreshold(this.#host.settings);
    if (observation === connection.observation && slowFrom === connection.slowFrom) return;
    connection.observation = observation;
    connection.slowFrom = slowFrom;
    tell(connection);
  }

  /** Level 1 has no events: this node tracks the keys that the command names, from now on. */
  #trackHere({ pending, body }: ProxiedCommand): void {
    for (const args of clientCommands(decodeCommand(body))) {
      const command = this.#host.table.resolve(args);
      if (isError(command) || command.kind === 'local') continue;
      if (!command.flags.includes('readonly') && command.group !== 'scripting') continue;
      this.#host.pubsub.tracking.remember(pending.session, command, args);
    }
  }

  /** This node applies the write's entry next. That may have overtaken the leader's event about it. */
  applying({ pending, queue }: ProxiedCommand): void {
    if ((pending.observation & NO_LOOP) === 0) return;
    const { pubsub, node } = this.#host;
    pubsub.tracking.proposed(pending.session, (node.replica?.applied ?? 0) + 1, queue.term);
  }

  /** The leader has run the command. */
  answered({ pending, body }: ProxiedCommand): void {
    this.#host.pubsub.tracking.hasReadElsewhere(pending, this.#host.table, body);
  }

  /** On the standalone port, proxied commands count in the statistics, unless this node applies them. */
  count({ pending, sentAt }: ProxiedCommand, hasFailed: boolean): void {
    if (!pending.session.mode.isStandalone) return;
    // As in Redis, the time for which a command was blocked is not part of its duration.
    const took = pending.isPatient ? 0 : this.#host.now() - sentAt;
    this.#host.statistics.observer.ranElsewhere(pending.command, took, hasFailed);
  }

  received(frame: Frame): void {
    const unpacked = unpackEvent(frame);
    if (unpacked === null) return;
    const session = this.#host.clients.get(unpacked.client)?.session;
    if (session === undefined) return;
    const { event } = unpacked;
    const { observer } = this.#host.statistics;
    const { tracking } = this.#host.pubsub;
    if (event.kind === 'invalidation') tracking.invalidated(session, event.words, event.isEarly);
    else if (event.kind === 'proposed') tracking.proposed(session, event.index, event.term);
    else if (event.kind === 'slow') observer.wasSlow(session, event);
    else observer.monitors.showLine(event.db, 'lua', event.words);
  }

  /** Called periodically. Caches depend on the connection, and only traffic shows that it is dead. */
  probe(connection: LeaderConnection): void {
    if (!connection.hasTracked || connection.link.unansweredSince !== null) return;
    tell(connection);
    connection.link.flush();
  }

  /** No more invalidations will come over this connection. */
  lost(connection: LeaderConnection): void {
    if (connection.hasTracked) this.#host.pubsub.tracking.forgetAll();
  }
}

function tell({ link, observation, slowFrom }: LeaderConnection): void {
  link.send([frameHead(FRAME_PROXY_OBSERVE, packNumbers([observation, slowFrom]), 0)]);
}

/** Asks a leader to hand a command back in an outage. A call counts like the command of its client. */
export function outageFlag({ hidesOutages, holdsLocks }: Session): number {
  return hidesOutages && !holdsLocks ? HIDES_OUTAGES : 0;
}
