import { FIRST_LEVEL } from '../../base/feature-level.ts';
import { NO_NODE } from '../../base/ids.ts';
import type { DataCommand, LocalCommand } from '../../commands/command.ts';
import { getKeys } from '../../commands/key-positions.ts';
import { publishes } from '../../commands/pubsub/publish.ts';
import type { Settings } from '../../config/settings.ts';
import type { Replica } from '../../replica/replica.ts';
import type { Args } from '../../resp/args.ts';
import type { ErrorReply } from '../../resp/reply.ts';
import { JOINING, LOADING, NO_CLUSTER, NO_LEADER, NOT_RUN_HERE, TRANSFERRING } from '../errors.ts';
import type { Groups } from '../groups/groups.ts';
import type { CopyGuard } from '../node/copies/copy-guard.ts';
import type { Node } from '../node/node.ts';
import { isLockedSince } from '../policy/staleness.ts';
import { overduePop } from '../proxy/overdue-pops.ts';
import { mayTryOnFollower } from '../scripts/on-follower.ts';
import type { Session } from '../session/session.ts';
import { EARLIER_COMMANDS, type Wait } from '../session/wait.ts';
import type { ElectionHold } from './election-hold.ts';
import type { FairTurns } from './fair-turns.ts';
import type { GateFacts } from './gates.ts';
import type { Interceptor } from './interceptor.ts';
import type { Reads } from './reads.ts';
import type { Route } from './route.ts';
import { PROXY } from './route.ts';
import { needsAllGroups, refuseQueued, replyOfGuest, routeBySlot } from './slot-routes.ts';
import type { Task } from './task.ts';

/** Election timeouts within which a transfer of leadership has ended. */
const TRANSFER_ELECTIONS = 2;

const HERE: Route = { kind: 'here' };
const STALE_READ: Route = { kind: 'stale-read' };
const FOLLOWER_READ: Route = { kind: 'follower-read' };
const REDIRECT: Route = { kind: 'redirect' };
const CLOSE: Route = { kind: 'close' };

export interface RouterHost {
  readonly node: Node;
  readonly settings: Settings;
  readonly facts: GateFacts;
  readonly reads: Pick<Reads, 'isCaughtUp' | 'needsTime'>;
  readonly proxy: { isFullFor(session: Session): boolean };
  readonly copies: CopyGuard;
  readonly groups: Groups;
  readonly demotion: { readonly isInGrace: boolean };
  readonly backpressure: { readonly isOn: boolean; readonly wait: Wait };
  readonly held: ElectionHold;
  readonly interceptors: readonly Interceptor[];
}

/** Decides where a dataset command goes. It sends, holds and answers nothing itself. */
export class Router {
  readonly #host: RouterHost;
  readonly #fairTurns: FairTurns;

  constructor(host: RouterHost, fairTurns: FairTurns) {
    this.#fairTurns = fairTurns;
    this.#host = host;
  }

  /** `mayReadStale`: false for a script that was tried on this follower and needs the leader. */
  route(session: Session, task: Task, mayReadStale: boolean): Route {
    const { node, groups, held } = this.#host;
    const { replica } = node;
    if (replica === null) {
      const reply = replyOfGuest(this.#host.groups, session, task) ?? this.#noCluster;
      const isStarting = reply === LOADING && session.transport.kind === 'socket';
      return isStarting ? held.forLeader(reply) : { kind: 'refuse', reply };
    }
    if (replica.snapshots.isLoading && (replica.leader === NO_NODE || session.readOnly)) {
      return awaitsLeader(session, replica)
        ? held.forLeader(LOADING)
        : { kind: 'refuse', reply: LOADING };
    }
    if (task.waits && session.hasHungUp) return CLOSE;
    const { refusal } = groups.quarantine;
    if (refusal !== null && session.transport.kind !== 'own')
      return { kind: 'refuse', reply: refusal };
    for (const interceptor of this.#host.interceptors) {
      const route = interceptor.route?.(replica, session, task) ?? null;
      if (route !== null) return route;
    }
    const { slots } = replica.keyspace;
    if (slots !== null) {
      const route = routeBySlot(this.#host, replica, slots, session, task);
      if (route === PROXY && mayReadStale && this.#readsOnReader(session, replica, task))
        return STALE_READ;
      if (route !== null) return route === PROXY ? this.#bySlot(session) : route;
    } else if (session.isStandalone && needsAllGroups(this.#host, session, task.command))
      return held.forSlotMap(LOADING);
    else if (groups.store.isSharding && replica.isLeader && (!task.isRead || task.waits))
      return held.forSlotMap(NO_LEADER);
    else if (groups.founding.isPending) {
      groups.founding.look(replica);
      if (groups.founding.isPending && replica.isLeader) return held.forSlotMap(NO_LEADER);
    }
    if (replica.servesReads && (task.isRead || replica.raft.acceptsProposals))
      return this.#onLeader(session, replica, task);
    return this.#elsewhere(session, replica, task, mayReadStale);
  }

  /** The proxy keeps the order only among its own commands, so those that run here must have ended. */
  #bySlot(session: Session): Route {
    const mustWait =
      session.proxied?.isIdle === false ? this.#host.proxy.isFullFor(session) : session.pending > 0;
    return mustWait ? EARLIER_COMMANDS : PROXY;
  }

  #onLeader(session: Session, replica: Replica, { command, args, isRead, waits }: Task): Route {
    const { facts, backpressure, reads } = this.#host;
    // Another leader may still refuse commands of this session, which then must run here first.
    if (session.proxied?.isIdle === false) return EARLIER_COMMANDS;
    // The proxy ends such a pop, as it does on any other node.
    if (waits && session.hidesOutages && overduePop(command, args, session.heldFor) !== null)
      return this.#bySlot(session);
    if (!isRead && this.#fairTurns.holdsWrite(session)) return EARLIER_COMMANDS;
    if (!isRead) return backpressure.isOn && facts.logRefusal === null ? backpressure.wait : HERE;
    if (replica.raft.acceptsProposals || replica.space.isStuck) return HERE;
    const needsEntry = command.kind !== 'local' && reads.needsTime(command, args, session.db);
    return needsEntry ? this.#afterTransfer(session) : HERE;
  }

  /** A command that is proxied by slot waits for its group's leader whatever `raft.election-hold` is. */
  #afterTransfer({ remote }: Session): Route {
    const longest = TRANSFER_ELECTIONS * this.#host.settings.raftElectionTimeout;
    return this.#host.held.forLeader(TRANSFERRING, remote?.isOfAnyGroup ? longest : 0);
  }

  #elsewhere(session: Session, replica: Replica, task: Task, mayReadStale: boolean): Route {
    const { isLeader, leader, raft } = replica;
    // What the node does about a change of leadership comes before any new command.
    if (replica.isChanging) return this.#host.held.forTurn;
    if (task.command.kind === 'local') return REDIRECT;
    if (isLeader) {
      if (raft.transferTarget !== NO_NODE) return this.#afterTransfer(session);
      // A rising feature level is no election: it takes one commit.
      const isRising = replica.levels.isRising(replica.applied);
      const atLeast = isRising ? this.#host.settings.raftElectionTimeout : 0;
      return this.#host.held.forLeader(NO_LEADER, atLeast);
    }
    if (session.transport.kind === 'proxy') return { kind: 'refuse', reply: NOT_RUN_HERE };
    // A replica of Redis serves XREAD BLOCK after READONLY. Here only the leader can begin a wait.
    const waitsAsReplica = session.readOnly && task.waits && task.command.kind === 'read';
    const mayProxy = waitsAsReplica || this.#mayProxy(session, task.command, task.args);
    const servesStale = leader !== NO_NODE || this.#host.settings.replicaServeStaleData;
    if (mayReadStale && servesStale && this.#readsStale(session, replica, task, mayProxy)) {
      return STALE_READ;
    }
    if (leader === NO_NODE) return this.#host.held.forLeader(NO_LEADER);
    if (this.#readsOnFollower(session, replica, task)) return FOLLOWER_READ;
    // The read waits for this node to catch up, or for a write's fate, and must not see later commands.
    if (session.replies.hasWaitingRead) return EARLIER_COMMANDS;
    if (!mayProxy) return REDIRECT;
    return this.#host.proxy.isFullFor(session) ? EARLIER_COMMANDS : PROXY;
  }

  /**
   * READONLY: a read runs on this node's data, unless the session has seen newer data. A session that
   * watches keys has their versions from the leader, so older values could let a transaction pass.
   */
  #readsStale(session: Session, replica: Replica, task: Task, mayProxy: boolean): boolean {
    const { command, internal, waits } = task;
    const { reads, facts } = this.#host;
    if (!session.readOnly || internal !== null || waits) return false;
    if (command.kind === 'local' || publishes(command)) return false;
    if (this.needsLeader(replica, command, task.args, false)) return false;
    const isBehind = replica.applied < session.lastWrite;
    const runsNow = session.pending === 0 && !isBehind;
    if (command.kind === 'write' && !(runsNow && mayTryOnFollower(replica.keyspace, command))) {
      return false;
    }
    if (isBehind && mayProxy) return false;
    if (session.watches?.isEmpty === false || session.proxied?.isIdle === false) return false;
    // Without the other nodes it can never catch up with its own log.
    return reads.isCaughtUp || !facts.clusterIsHealthy;
  }

  /** READONLY, for a client whose commands are proxied by slot. A script may need keys of other groups. */
  #readsOnReader(session: Session, replica: Replica, task: Task): boolean {
    const { raftReader, replicaServeStaleData } = this.#host.settings;
    if (!raftReader || session.tracking !== null || session.pending > 0) return false;
    if (replica.leader === NO_NODE && !replicaServeStaleData) return false;
    const { command, slot } = task;
    if (command.kind !== 'read' || command.runsOthers === true || slot < 0) return false;
    return (
      replica.keyspace.slots?.serves(slot) === true &&
      !isLockedSince(replica, slot, session.lastWrite) &&
      this.#readsStale(session, replica, task, true)
    );
  }

  /** Scripts, and reads that need a time entry or tell of the leader itself, go to the leader. */
  #readsOnFollower(session: Session, replica: Replica, { command, args, isRead }: Task): boolean {
    const { settings, reads } = this.#host;
    if (!settings.raftFollowerReads || !isRead || command.kind === 'local') return false;
    if (session.transport.kind !== 'socket' || session.proxied?.isIdle === false) return false;
    if (command.runsOthers === true || command.isOfNode === true) return false;
    if (!command.flags.includes('readonly') || replica.keyspace.level === FIRST_LEVEL) return false;
    if (replica.snapshots.isLoading || replica.readIndexes.isStalled) return false;
    return (
      !reads.needsTime(command, args, session.db) && !this.needsLeader(replica, command, args, true)
    );
  }

  needsLeader(
    replica: Replica,
    command: DataCommand,
    args: Args,
    isLinearizable: boolean,
  ): boolean {
    return this.#host.interceptors.some((one) =>
      one.needsLeader?.(replica, command, args, isLinearizable),
    );
  }

  /** Commands without keys may arrive anywhere: cluster clients do not follow redirects for them. */
  #mayProxy(
    { mode: { proxies }, knowsCluster }: Session,
    command: DataCommand,
    args: Args,
  ): boolean {
    if (proxies === 'all' || (proxies === 'reads' && command.kind === 'read')) return true;
    return (!knowsCluster && this.#host.demotion.isInGrace) || getKeys(command, args).length === 0;
  }

  /**
   * Why MULTI cannot queue a command here; null if it can. Another node's leadership is no reason:
   * EXEC has no keys of its own and is proxied. Clients do not follow redirects for keys of several
   * slots.
   */
  cannotQueue(
    session: Session,
    command: DataCommand | LocalCommand,
    args: Args,
  ): ErrorReply | null {
    const { groups, node } = this.#host;
    const { replica, state } = node;
    const { transaction } = session;
    if (replica?.keyspace.slots)
      return refuseQueued(groups, replica.keyspace, session, command, args);
    if (transaction !== null)
      transaction.slot = groups.noteQueued(
        command,
        args,
        transaction.db ?? session.db,
        transaction.slot,
      );
    const holdsExec = state === 'loading' || session.mode.hidesOutages;
    return command.kind === 'local' || replica !== null || holdsExec ? null : this.#noCluster;
  }

  get #noCluster(): ErrorReply {
    const { state } = this.#host.node;
    if (state === 'loading') return this.#host.copies.refusal ?? LOADING;
    return state === 'joining' ? JOINING : NO_CLUSTER;
  }
}

/** A node that comes back hears in a moment who leads, and need not have its data to tell that. */
function awaitsLeader({ transport, readOnly }: Session, { raft }: Replica): boolean {
  return transport.kind === 'socket' && !readOnly && raft.configuration.members.length > 1;
}
