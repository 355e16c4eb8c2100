import { NO_NODE } from '../../base/ids.ts';
import type { DataCommand } from '../../commands/command.ts';
import { getKeys } from '../../commands/key-positions.ts';
import type { Replica } from '../../replica/replica.ts';
import type { Args } from '../../resp/args.ts';
import type { ErrorReply } from '../../resp/reply.ts';
import { JOINING, LOADING, NO_CLUSTER, NO_LEADER, NOT_RUN_HERE, TRANSFERRING } from '../errors.ts';
import type { CopyGuard } from '../node/copies/copy-guard.ts';
import type { Shared } from '../node/shared.ts';
import type { ProxyClient } from '../proxy/client.ts';
import { overduePop } from '../proxy/overdue-pops.ts';
import type { Session } from '../session/session.ts';
import { EARLIER_COMMANDS } from '../session/wait.ts';
import type { Demotion } from './demotion.ts';
import type { ElectionHold } from './election-hold.ts';
import type { FairTurns } from './fair-turns.ts';
import { type FollowerParts, mayReadConfirmed, mayReadStale } from './follower-routes.ts';
import { PROXY, type Route, STALE_READ } from './route.ts';
import type { Task } from './task.ts';
import type { WriteBackpressure } from './write-backpressure.ts';

/** A transfer of leadership ends within this many election timeouts. */
const TRANSFER_ELECTIONS = 2;

const HERE: Route = { kind: 'here' };
const FOLLOWER_READ: Route = { kind: 'follower-read' };
const REDIRECT: Route = { kind: 'redirect' };
const BOUNCE: Route = { kind: 'bounce' };
const CLOSE: Route = { kind: 'close' };

export interface RouterHost extends FollowerParts, Pick<Shared, 'node' | 'services'> {
  readonly proxy: ProxyClient;
  readonly copies: CopyGuard;
  readonly demotion: Demotion;
  readonly backpressure: WriteBackpressure;
  readonly held: ElectionHold;
}

/** Chooses the node that runs a dataset command. It sends, holds and answers nothing itself. */
export class Router {
  readonly #host: RouterHost;
  readonly #fairTurns: FairTurns;

  constructor(host: RouterHost, fairTurns: FairTurns) {
    this.#host = host;
    this.#fairTurns = fairTurns;
  }

  route(session: Session, task: Task): Route {
    const { replica, mirror } = this.#host.node;
    if (replica === null)
      return mirror === null ? this.#withoutLog(session, task) : this.#atGateway(session, task);
    if (replica.snapshots.isLoading && (replica.leader === NO_NODE || session.readOnly))
      return this.#whileLoading(replica, session);
    if (task.waits && session.hasHungUp) return CLOSE;
    for (const interceptor of this.#host.interceptors) {
      const route = interceptor.route?.(replica, session, task) ?? null;
      if (route !== null) return route === PROXY ? this.#proxyInOrder(session) : route;
    }
    if (replica.servesReads && (task.isRead || replica.raft.acceptsProposals))
      return this.#onLeader(replica, session, task);
    // The node reacts to a change of leadership before it routes a new command.
    if (replica.isChanging) return this.#host.held.forTurn;
    if (task.command.kind === 'local') return REDIRECT;
    if (replica.isLeader) return this.#untilLeaderIsReady(replica, session);
    return this.#onFollower(replica, session, task, task.command);
  }

  #onLeader(replica: Replica, session: Session, { command, args, isRead, waits }: Task): Route {
    const { reads } = this.#host;
    // A former leader may still refuse commands of this session, which then must run here first.
    if (session.proxied?.isIdle === false) return EARLIER_COMMANDS;
    // The proxy ends a blocking pop whose timeout has passed in an outage, as it does on a follower.
    // For another node's client `heldFor` is 0, because that node keeps the time.
    if (waits && session.hidesOutages && overduePop(command, args, session.heldFor) !== null)
      return this.#proxyInOrder(session);
    if (!isRead) return this.#fairTurns.holdsWrite(session) ? EARLIER_COMMANDS : HERE;
    if (replica.raft.acceptsProposals || replica.space.isStuck) return HERE;
    // A leader that is handing over cannot append the entry that expires a key for this read.
    const needsEntry = command.kind !== 'local' && reads.needsTime(command, args, session.db);
    return needsEntry ? this.#afterTransfer(session) : HERE;
  }

  /** On the leader: returns what keeps a command that needs an entry from being appended now, or null. */
  beforeAppend({ remote }: Session): Route | null {
    const { facts, backpressure } = this.#host;
    // If the earlier reply were lost, no log could tell it, and this entry would forbid a second try.
    if (remote?.mayAppend === false) return BOUNCE;
    return backpressure.isOn && facts.logRefusal === null ? backpressure.wait : null;
  }

  #onFollower(replica: Replica, session: Session, task: Task, command: DataCommand): Route {
    const host = this.#host;
    // A command is proxied once. The node that has sent it here looks for the new leader.
    if (session.transport.kind === 'proxy') return { kind: 'refuse', reply: NOT_RUN_HERE };
    // A replica of Redis serves XREAD BLOCK after READONLY. Here only the leader can begin a wait.
    const waitsAsReplica = session.readOnly && task.waits && command.kind === 'read';
    const mayProxy = waitsAsReplica || this.#mayProxy(session, command, task.args);
    if (mayReadStale(host, replica, session, task, mayProxy)) return STALE_READ;
    if (replica.leader === NO_NODE) return host.held.forLeader(NO_LEADER);
    if (mayReadConfirmed(host, replica, session, task)) return FOLLOWER_READ;
    // A read that still waits on this node must not see the commands behind it.
    if (session.replies.hasWaitingRead) return EARLIER_COMMANDS;
    if (!mayProxy) return REDIRECT;
    return host.proxy.isFullFor(session) ? EARLIER_COMMANDS : PROXY;
  }

  /** Commands without keys may arrive anywhere: cluster clients do not follow redirects for them. */
  #mayProxy({ mode, knowsCluster }: Session, command: DataCommand, args: Args): boolean {
    if (mode.proxies === 'all' || (mode.proxies === 'reads' && command.kind === 'read'))
      return true;
    return (!knowsCluster && this.#host.demotion.isInGrace) || getKeys(command, args).length === 0;
  }

  /** The proxy keeps the order only among its own commands, so those that run here must have ended. */
  #proxyInOrder(session: Session): Route {
    const mustWait =
      session.proxied?.isIdle === false ? this.#host.proxy.isFullFor(session) : session.pending > 0;
    return mustWait ? EARLIER_COMMANDS : PROXY;
  }

  /** This leader is handing over, or has yet to apply its first entry or a new feature level. */
  #untilLeaderIsReady({ raft, levels, applied }: Replica, session: Session): Route {
    if (raft.transferTarget !== NO_NODE) return this.#afterTransfer(session);
    // A new feature level takes one commit and is no election, so `raft.election-hold` does not limit it.
    const atLeast = levels.isRising(applied) ? this.#host.settings.raftElectionTimeout : 0;
    return this.#host.held.forLeader(NO_LEADER, atLeast);
  }

  /** A command from another group waits for the new leader, whatever `raft.election-hold` is. */
  #afterTransfer({ remote }: Session): Route {
    const longest = TRANSFER_ELECTIONS * this.#host.settings.raftElectionTimeout;
    return this.#host.held.forLeader(TRANSFERRING, remote?.isOfAnyGroup ? longest : 0);
  }

  /** A node that restarts hears in a moment who leads, and needs no data to send its client there. */
  #whileLoading({ raft }: Replica, { transport, readOnly }: Session): Route {
    const mayWait =
      transport.kind === 'socket' && !readOnly && raft.configuration.members.length > 1;
    return mayWait ? this.#host.held.forLeader(LOADING) : { kind: 'refuse', reply: LOADING };
  }

  #atGateway(session: Session, task: Task): Route {
    if (task.waits && session.hasHungUp) return CLOSE;
    for (const interceptor of this.#host.interceptors) {
      const route = interceptor.routeAtGateway?.(session, task) ?? null;
      if (route !== null) return route;
    }
    return this.#proxyInOrder(session);
  }

  /** This node is still opening its files, or is no member of a cluster. */
  #withoutLog(session: Session, { command, args }: Task): Route {
    const { services, held } = this.#host;
    const reply = services.slots?.replyWithoutLog(session, command, args) ?? this.#noCluster;
    const isStarting = reply === LOADING && session.transport.kind === 'socket';
    return isStarting ? held.forLeader(reply) : { kind: 'refuse', reply };
  }

  /** Returns why MULTI cannot queue a command here, or null. A follower can, because EXEC is proxied. */
  cannotQueue(session: Session, command: Task['command'], args: Args): ErrorReply | null {
    const { services, node } = this.#host;
    const refusal = services.slots?.refuseQueued(session, command, args) ?? null;
    if (refusal !== null || command.kind === 'local' || node.keyspace !== null) return refusal;
    // In these cases EXEC waits for the cluster.
    return node.state === 'loading' || session.mode.hidesOutages ? null : this.#noCluster;
  }

  get #noCluster(): ErrorReply {
    const { state } = this.#host.node;
    if (state === 'loading') return this.#host.copies.refusal ?? LOADING;
    return state === 'joining' ? JOINING : NO_CLUSTER;
  }
}
