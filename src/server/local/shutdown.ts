import { NO_NODE, type NodeId } from '../../base/ids.ts';
import type { Config } from '../../config/config.ts';
import type { Replica } from '../../replica/replica.ts';
import { ErrorReply, type Reply } from '../../resp/reply.ts';
import type { Timer } from '../../world/world.ts';
import type { Access } from '../access/access.ts';
import type { Shared } from '../node/shared.ts';
import { endWaits, type WaitsHost } from '../session/end-waits.ts';
import type { Session } from '../session/session.ts';
import type { InfoSource } from './info-sections.ts';
import { awaitSuccessor } from './successor.ts';

const NOT_STOPPING = new ErrorReply('ERR No shutdown in progress.');
export const NOT_STOPPED: ErrorReply = new ErrorReply('ERR Errors trying to SHUTDOWN. Check logs.');
/** Milliseconds between checks: after the handover, the last replies may still be under way. */
const DRAIN_INTERVAL = 10;
/** Milliseconds in which active clients learn that the leader has changed. */
const FAREWELL = 100;
/** Milliseconds in which a new leader hears from its followers, so that it can choose among them. */
const FIRST_ANSWERS = 200;

/** A client that sent SHUTDOWN: it gets a reply only if the shutdown fails. */
export interface Asker {
  readonly session: Session;
  readonly done: (reply: Reply) => void;
}

export type ShutdownHost = WaitsHost &
  Pick<
    Shared,
    'world' | 'settings' | 'logger' | 'events' | 'node' | 'waiting' | 'services' | 'now'
  > &
  Pick<InfoSource, 'dispatcher' | 'status'>;

/**
 * Graceful stop: leadership goes to a follower in the preferred zone or else the most advanced one, clients
 * get the replies of what is committed, the log is flushed. Whatever takes longer than `shutdown-timeout` is
 * cut short.
 */
export class Shutdown {
  readonly #server: ShutdownHost;
  readonly #close: (archive: boolean) => void;
  #state: 'running' | 'handing-over' | 'stopped' = 'running';
  #deadline: Timer | null = null;
  #drainTimer: Timer | null = null;
  #successorWait: Timer | null = null;
  /** Earliest time to stop: clients with a command under way must still be redirected. */
  #farewell = 0;
  #waitsEndBy: number | null = null;
  /** The offset of the replication stream after the last reply to a client. */
  #finalOffset: number | null = null;
  #askers: Asker[] = [];
  /** It does so only once, or nodes that all stop would keep passing the leadership around. */
  #hasHandedOver = false;

  constructor(server: ShutdownHost, close: (archive: boolean) => void) {
    this.#close = close;
    this.#server = server;
    server.events.leadershipChanged.add((replica) => this.#leadershipChanged(replica));
    server.events.transferFailed.add(() => this.#drain());
  }

  get isUnderWay(): boolean {
    return this.#state !== 'running';
  }

  /** The session waits for this shutdown, and nothing behind SHUTDOWN is answered. */
  isAskedBy(session: Session): boolean {
    return this.#askers.some((asker) => asker.session === session);
  }

  begin(how: 'graceful' | 'now', asker: Asker | null): void {
    if (this.#state === 'stopped') return;
    if (asker !== null) this.#askers.push(asker);
    const { logger, node, world, settings } = this.#server;
    const { replica } = node;
    if (how === 'now' || this.#state === 'handing-over' || node.keyspace === null) {
      this.finish(false);
      return;
    }
    logger.warning('User requested shutdown...');
    this.#state = 'handing-over';
    this.#deadline = world.timers.after(settings.shutdownTimeout * 1000, () => this.#timedOut());
    if (replica !== null && mayHandOver(replica)) this.#handOver(replica);
    else this.#drain();
  }

  #handOver(replica: Replica): void {
    const { world, settings } = this.#server;
    this.#hasHandedOver = true;
    // The other half is for the transfer and the last replies.
    const timeout = (settings.shutdownTimeout * 1000) / 2;
    const wanted = this.#server.status.leaderReturn.successor(replica);
    const request = { world, settings, raft: replica.raft, wanted, timeout };
    this.#successorWait = awaitSuccessor(request, (target) => this.#transfer(replica, target));
  }

  #transfer(replica: Replica, target: NodeId): void {
    const { logger } = this.#server;
    const refusal = target === NO_NODE ? 'no eligible follower' : replica.transfer(target);
    if (refusal === null) {
      logger.notice(`Transferring leadership to node ${target}`);
    } else {
      logger.notice(`Leadership transfer failed: ${refusal}`);
      this.#drain();
    }
  }

  /** The number of clients' commands that may still get a reply, those from other nodes included. */
  get unanswered(): number {
    const { waiting, clients } = this.#server;
    let count = waiting.count('leader', 'slot-map', 'backpressure');
    for (const { session } of clients.all()) {
      if (!this.isAskedBy(session)) count += session.unanswered;
      // The rest of its pipeline runs in the next turn.
      if (session.hasHungUp && session.share.isSpent) count++;
    }
    for (const session of clients.relayed) count += session.unanswered;
    return count;
  }

  #timedOut(): void {
    const { node, logger, settings } = this.#server;
    if (node.replica?.storage.isOnlyCopy !== true) {
      if (this.unanswered > 0)
        logger.warning(
          `Stopping after ${settings.shutdownTimeout} seconds with unanswered commands, which may not run. ` +
            'To give them more time, raise shutdown-timeout',
        );
      this.finish(false);
      return;
    }
    logger.warning(
      'Shutdown cancelled: the files are damaged, and memory has the only copy. Wait for the repair, ' +
        'or accept the loss with SHUTDOWN NOW',
    );
    this.abort();
  }

  #leadershipChanged(replica: Replica): void {
    if (this.#state !== 'handing-over') return;
    if (!replica.isLeader) {
      if (this.#farewell === 0) this.#farewell = this.#server.now() + FAREWELL;
      this.#drain();
    } else if (mayHandOver(replica) && !this.#hasHandedOver) {
      // It was elected while it waited for replies. A leader that takes no commands would stall its group.
      this.#successorWait?.cancel();
      this.#successorWait = this.#server.world.timers.after(FIRST_ANSWERS, () => {
        if (!replica.isLeader) return;
        this.#stopDraining();
        if (this.#state === 'handing-over') this.#handOver(replica);
      });
    }
  }

  #stopDraining(): void {
    this.#farewell = 0;
    this.#drainTimer?.cancel();
    this.#drainTimer = null;
    this.#server.dispatcher.pause.endHoldForStop();
  }

  /**
   * Waits until no client expects a reply that may still come. For a moment new commands are
   * relayed or redirected to the new leader; then no more are accepted, or this would never end.
   */
  #drain(): void {
    if (this.#state !== 'handing-over' || this.#drainTimer !== null) return;
    const { clients, dispatcher, world, node } = this.#server;
    const isOver = this.#server.now() >= this.#farewell;
    if (isOver || node.replica?.isLeader === true) dispatcher.pause.holdForStop(clients.all());
    else dispatcher.pause.endHoldForStop();
    // A command that this has released may have aborted the shutdown.
    if (this.#state !== 'handing-over') return;
    const { unanswered } = this;
    const isDrained = isOver && this.#endWaits() && unanswered === 0;
    if (isDrained && !this.#awaitsReplicas() && !node.replica?.storage.isOnlyCopy) {
      this.finish(false);
      return;
    }
    this.#drainTimer = world.timers.after(DRAIN_INTERVAL, () => {
      this.#drainTimer = null;
      this.#drain();
    });
  }

  /** Returns whether the waits of blocked clients have ended, or that takes too long. */
  #endWaits(): boolean {
    const { settings, node } = this.#server;
    const now = this.#server.now();
    this.#waitsEndBy ??= now + 2 * settings.raftElectionTimeout;
    return endWaits(this.#server) || now >= this.#waitsEndBy || node.replica?.leader === NO_NODE;
  }

  /** A lone server has no successor, but one of its replicas may be promoted, and must have every write. */
  #awaitsReplicas(): boolean {
    const replicas = this.#server.services.replication?.replicas;
    if (!replicas?.isLoneSource || replicas.feed === null) return false;
    const offset = this.#finalOffset ?? replicas.feed.state.offset;
    const lags = replicas
      .servers()
      .some(({ facts }) => facts.state === 'online' && facts.offset < offset);
    if (lags && this.#finalOffset === null)
      this.#server.logger.notice(
        `Waiting for replicas to reach offset ${offset}, at most for shutdown-timeout`,
      );
    this.#finalOffset = offset;
    return lags;
  }

  finish(archive: boolean): void {
    if (this.#state === 'stopped') return;
    this.#state = 'stopped';
    this.#deadline?.cancel();
    this.#successorWait?.cancel();
    this.#drainTimer?.cancel();
    this.#close(archive);
  }

  abort(): ErrorReply | null {
    if (this.#state !== 'handing-over') return NOT_STOPPING;
    this.#state = 'running';
    this.#hasHandedOver = false;
    this.#waitsEndBy = null;
    this.#finalOffset = null;
    this.#deadline?.cancel();
    this.#successorWait?.cancel();
    const askers = this.#askers;
    this.#askers = [];
    for (const { done } of askers) done(NOT_STOPPED);
    this.#stopDraining();
    return null;
  }
}

function mayHandOver({ isLeader, raft }: Replica): boolean {
  return isLeader && raft.configuration.members.length > 1;
}

/**
 * Whether a removed node goes on as an empty server, as in Redis Cluster. Not if it would then found or join
 * a cluster by itself, or be open because its logins were only in the dataset.
 */
export function mayRestartEmpty({ settings, userLines }: Config, access: Access): boolean {
  const { clusterEnabled, raftPeers, raftInit, requirepass, aclfile } = settings;
  const keepsLogins =
    access.isForAll || requirepass !== '' || aclfile !== '' || userLines.length > 0;
  return clusterEnabled && raftPeers === '' && !raftInit && keepsLogins;
}
