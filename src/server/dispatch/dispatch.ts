import { assert } from '../../base/assert.ts';
import { NO_NODE } from '../../base/ids.ts';
import type { CommandFlag, DataCommand, LocalCommand } from '../../commands/command.ts';
import { arityError, type CommandTable } from '../../commands/command-table.ts';
import { DATABASE_OUT_OF_RANGE } from '../../commands/errors.ts';
import { Deferred } from '../../commands/local.ts';
import { publishes } from '../../commands/pubsub/publish.ts';
import { onlyReads, withoutUser } from '../../commands/scripting/calls.ts';
import type { Settings } from '../../config/settings.ts';
import type { Replica } from '../../replica/replica.ts';
import { Args } from '../../resp/args.ts';
import { encodeArgs } from '../../resp/command-encoder.ts';
import { parseCommand } from '../../resp/command-parser.ts';
import { isForeignCommand } from '../../resp/foreign.ts';
import { ErrorReply, isError, QUEUED, type Reply } from '../../resp/reply.ts';
import type { World } from '../../world/world.ts';
import { LOADING, NO_LEADER, NOT_RUN_HERE, TRANSFERRING } from '../errors.ts';
import type { ServerContext } from '../local/context.ts';
import type { Node } from '../node/node.ts';
import type { Observer } from '../observe/observer.ts';
import type { ProxyClient } from '../proxy/client.ts';
import { ScriptAdmission } from '../scripts/admission.ts';
import { isForLeader, mayTryOnFollower } from '../scripts/on-follower.ts';
import { isPlanned, type PlannerHost, ScriptPlanner } from '../scripts/planner.ts';
import { BlockReceiver, Explicit, Internal, LoginReceiver } from '../session/internal.ts';
import { REPLY_FROM_ELSEWHERE, REPLY_OF_READ, REPLY_OF_WRITE } from '../session/reply-state.ts';
import type { Session } from '../session/session.ts';
import { PendingReply } from '../session/session.ts';
import { NOT_IN_TRANSACTION } from '../session/transaction.ts';
import { allGates, awaitsEarlier, type GateFacts, internalGates } from './gates.ts';
import { Pause } from './pause.ts';
import { firstKeySlot, type Reads } from './reads.ts';
import { ownCommand } from './returns.ts';
import { Routing, redirect } from './routing.ts';
import { asUser, type DataTask, type Task } from './task.ts';

export interface DispatchHost {
  readonly world: World;
  readonly table: CommandTable;
  readonly settings: Settings;
  readonly node: Node;
  readonly reads: Reads;
  readonly proxy: ProxyClient;
  readonly facts: GateFacts;
  readonly access: PlannerHost['access'] & {
    refuseLate(pending: PendingReply, args: Args): ErrorReply | null;
  };
  readonly statistics: { readonly observer: Observer };
  readonly pubsub: PlannerHost['pubsub'];
  localContext(session: Session): ServerContext;
  readonly sentinel: {
    /** What can be asked on `raft.sentinel-port`. */
    readonly table: CommandTable;
    sendsAway(replica: Replica, session: Session): boolean;
  };
  /** Holds the command until a leader is known; false if it must be refused now. */
  hold(session: Session, args: Args): boolean;
  countError(reply: Reply): void;
  /** Logs a bug in a command and returns the error reply; rethrows if an invariant is broken. */
  onBug(command: string, error: unknown): ErrorReply;
  /** Holds the write while too much is proposed and not applied. */
  holdWrite(session: Session, args: Args): boolean;
  /** The client does not speak the protocol: closes the connection. */
  notClient(session: Session): void;
}

/** Never sent through the log: they answer later, or not at all. */
const NEVER_FORCED: readonly CommandFlag[] = ['admin', 'module', 'no_auth'];

/** Finds out what a command needs and sends it there. */
export class Dispatcher {
  readonly #host: DispatchHost;
  readonly #routing: Routing;
  readonly #planner: ScriptPlanner;
  readonly #admission: ScriptAdmission;
  readonly pause: Pause;

  constructor(host: DispatchHost) {
    this.#host = host;
    this.#routing = new Routing(host);
    this.#planner = new ScriptPlanner(host);
    this.#admission = new ScriptAdmission(host);
    this.pause = new Pause(host.world);
  }

  dispatch(session: Session, args: Args): void {
    if (session.isExecuting) {
      session.transport.hold(args);
      return;
    }
    session.tracking?.begins(session.commands, session.transaction !== null);
    const { statistics } = this.#host;
    const { observer } = statistics;
    const { kind, isForSentinel } = session.transport;
    const table = isForSentinel === true ? this.#host.sentinel.table : this.#host.table;
    const command = kind === 'proxy' ? table.resolveInternal(args) : table.resolve(args);
    if (isError(command)) {
      if (isForeignCommand(args)) this.#host.notClient(session);
      else this.#refused(session, command);
      return;
    }
    const refusal = arityError(command, args) ?? allGates(command, session, this.#host.facts, args);
    if (refusal !== null) {
      observer.refuse(command, false);
      this.#refused(session, command.refused?.(refusal) ?? refusal);
      if (command.refused !== undefined) session.forgetTransaction();
      return;
    }
    if (observer.monitors.isOn) observer.monitors.show(session, command, args);
    session.lastCommand = command.name;
    if (session.transaction !== null && command.immediate !== true) {
      this.#queue(session, command, args);
    } else if (command.kind === 'local') {
      this.#local(session, command, args);
    } else {
      this.#data(session, { command, args, sent: args, internal: null });
    }
  }

  /** Refused before it was queued or run: a transaction that misses a command is aborted. */
  #refused(session: Session, error: ErrorReply): void {
    session.transaction?.abort();
    session.reply(error);
  }

  /** Keeps a command for EXEC. */
  #queue(session: Session, command: DataCommand | LocalCommand, args: Args): void {
    const refusal =
      this.#routing.cannotQueue(command) ??
      this.#admission.cannotQueue(command, args) ??
      session.transaction?.queue(command, args);
    if (refusal === null) session.reply(QUEUED);
    else if (refusal !== undefined) this.#refused(session, refusal);
  }

  /** Runs one of this node's own commands, past all gates. */
  runOwn(session: Session, args: Args, receive: (reply: Reply) => void): void {
    const command = this.#host.table.resolveInternal(args);
    assert(!isError(command) && command.kind !== 'local', 'a node knows its own commands');
    this.#internal(session, ownCommand(command, args, receive), args);
  }

  #local(session: Session, command: LocalCommand, args: Args): void {
    if (this.pause.isOn && this.pause.holds(session.transport, command, args)) return;
    if (session.pending > 0 && awaitsEarlier(command)) {
      session.holdUntilIdle(args);
      return;
    }
    const context = this.#host.localContext(session);
    const { observer } = this.#host.statistics;
    const startedAt = observer.start(command, true);
    let reply: Reply | Deferred;
    try {
      reply = command.run(context, args);
    } catch (error) {
      reply = this.#host.onBug(command.name, error);
      if (context.finishDeferred(reply)) return;
    }
    if (observer.stop(command, startedAt, reply)) observer.explain(args, session);
    // Outside the `try`: a proposal that fails half way must stop the process.
    if (reply instanceof Explicit) this.#explicit(session, reply, args);
    else if (reply instanceof Internal) this.#internal(session, reply, args);
    else if (!(reply instanceof Deferred)) session.reply(reply);
  }

  /** Dispatches the dataset command that a local one stands for. */
  #internal(session: Session, internal: Internal, sent: Args): void {
    const { command, args } = internal;
    this.#data(session, { command, args, sent, internal });
  }

  /** A dataset command: runs here if this node leads, otherwise elsewhere or later. */
  #data(session: Session, given: DataTask): void {
    const isOfLimited =
      given.command.runsOthers === true && this.#host.facts.access.rights(session) !== null;
    const task = isOfLimited ? asUser(this.#host.table, session.user, given) : given;
    if (this.pause.isOn && this.#isPaused(session, task)) return;
    const { replica } = this.#host.node;
    if (replica === null) {
      const { noCluster } = this.#routing;
      const isStarting = noCluster === LOADING && session.transport.kind === 'socket';
      if (!isStarting || !this.#host.hold(session, task.sent)) {
        this.#answer(session, task, noCluster);
      }
      return;
    }
    if (replica.snapshots.isLoading && (replica.leader === NO_NODE || session.readOnly)) {
      if (!this.#awaitsLeader(session, replica) || !this.#host.hold(session, task.sent)) {
        this.#answer(session, task, LOADING);
      }
      return;
    }
    const waits = task.command.blocking !== undefined && this.#waits(task);
    if (waits && session.hasHungUp) {
      session.closeAfterReply();
      return;
    }
    // A command that waits must be parked on every node, so it is an entry even if it only reads.
    const isRead = task.command.kind === 'read' && !waits;
    if (!replica.servesReads || !(isRead || replica.raft.acceptsProposals)) {
      this.#notServing(session, replica, task);
      return;
    }
    // Another leader may still refuse commands of this session, which then must run here first.
    if (session.lane?.isIdle === false) {
      session.transport.hold(task.sent);
      return;
    }
    // SELECT may have accepted any number before this node knew how many databases the cluster has.
    if (session.db >= replica.keyspace.count) {
      this.#answer(session, task, DATABASE_OUT_OF_RANGE);
      return;
    }
    const { logRefusal } = this.#host.facts;
    if (!isRead && logRefusal !== null) {
      this.#answer(session, task, logRefusal);
      return;
    }
    if (!isRead && this.#host.holdWrite(session, task.sent)) return;
    const request = task.internal?.request ?? this.#parse(task.command, task.args);
    if (isError(request)) {
      this.#host.statistics.observer.refuse(task.command, true);
      this.#answer(session, task, request);
    } else if (isRead) this.#read(session, replica, task, request);
    else if (isPlanned(task.command)) this.#proposePlanned(session, replica, task, request);
    else this.#propose(session, replica, task, request);
  }

  /** A script with the flag `no-writes` counts as a read. */
  #isPaused({ transport }: Session, { command, args, sent, internal }: DataTask): boolean {
    const keyspace = this.#host.node.replica?.keyspace;
    if (command.runsOthers === true && keyspace !== undefined) {
      const request = internal?.request ?? this.#parse(command, args);
      if (!isError(request) && onlyReads(keyspace, command, request)) {
        return this.pause.holds(transport, { ...command, kind: 'read' }, sent);
      }
    }
    return this.pause.holds(transport, command, sent);
  }

  /** A node that comes back hears in a moment who leads, and need not have its data to tell that. */
  #awaitsLeader({ transport, readOnly }: Session, { raft }: Replica): boolean {
    return transport.kind === 'socket' && !readOnly && raft.configuration.members.length > 1;
  }

  #proposePlanned(session: Session, replica: Replica, task: DataTask, request: unknown): void {
    const { command, args, sent, internal } = task;
    const given = { command, args, request };
    const refusal = this.#admission.refusal(replica.keyspace, given);
    if (refusal !== null) {
      this.#host.statistics.observer.refuse(withoutUser(given).command, false);
      this.#answer(session, task, refusal);
      return;
    }
    const entry = this.#planner.entry(replica, session, session.db, given);
    const planned = { command: entry.command, args: entry.args, sent, internal };
    this.#propose(session, replica, planned, entry.request);
  }

  /** Whether a blocking command would wait if it found nothing. */
  #waits({ command, args, internal }: DataTask): boolean {
    if (internal !== null) return false;
    const request = this.#parse(command, args);
    return !isError(request) && command.blocking?.waits(request) === true;
  }

  /** Answers a command at once. */
  #answer(session: Session, { internal }: Task, reply: Reply): void {
    internal?.sent();
    session.reply(internal?.receiver?.().receive(reply) ?? reply);
  }

  /** The place of a command's reply, which arrives later. */
  #pending(session: Session, task: Task, kind: number, request: unknown): PendingReply {
    const pending = new PendingReply(session, kind, task.command, request);
    this.#host.statistics.observer.prepare(pending, task.args);
    if (task.internal !== null) {
      task.internal.sent();
      pending.receiver = task.internal.receiver?.() ?? null;
    } else if (task.command.kind !== 'local' && task.command.blocking !== undefined) {
      pending.isPatient = kind !== REPLY_OF_READ && this.#waits({ ...task, command: task.command });
      if (pending.isPatient) {
        pending.receiver = new BlockReceiver(session, pending);
        pending.sent = encodeArgs(task.args);
      }
    } else if (task.command.kind !== 'local' && task.command.changesUsersFor !== undefined) {
      if (session.transport.kind === 'socket') pending.receiver = new LoginReceiver(session);
    }
    return pending;
  }

  #parse(command: DataCommand, args: Args): unknown {
    try {
      return command.parse(args);
    } catch (error) {
      return this.#host.onBug(command.name, error);
    }
  }

  /** Appends the command as an entry; it is answered when applied. */
  #propose(session: Session, replica: Replica, task: Task, request: unknown): void {
    const pending = this.#pending(session, task, REPLY_OF_WRITE, request);
    session.enqueue(pending);
    session.lastWrite = replica.propose(pending, task.args);
  }

  #read(session: Session, replica: Replica, task: DataTask, request: unknown): void {
    const { reads, settings } = this.#host;
    const { command, args } = task;
    const mayWait = !replica.raft.acceptsProposals && !replica.space.isStuck;
    if (mayWait && reads.needsTime(command, args, session.db)) {
      if (!this.#host.hold(session, task.sent)) this.#answer(session, task, TRANSFERRING);
      return;
    }
    if (command.runsOthers === true) this.#planner.read(replica, session, { command, request });
    const pending = this.#pending(session, task, REPLY_OF_READ, request);
    const mayMove = settings.raftFollowerProxy || command.keys === undefined;
    if (mayMove && session.transport.kind === 'socket') pending.sent = encodeArgs(args);
    reads.prepare(pending, command, args, settings.raftQuorumReads);
    session.enqueue(pending);
    if (session.pending === 1 && reads.isReady(pending)) session.drain();
    else reads.wait(session);
  }

  /** Explicit form `RAFT <cmd>`: reads as reads, everything else through the log. */
  #explicit(session: Session, { args, isInternal }: Explicit, whole: Args): void {
    const { table } = this.#host;
    const command = isInternal ? table.resolveInternal(args) : table.resolve(args);
    if (isError(command)) {
      session.reply(command);
      return;
    }
    const gates = isInternal ? internalGates : allGates;
    const refusal = arityError(command, args) ?? gates(command, session, this.#host.facts, args);
    if (refusal !== null) session.reply(refusal);
    else if (session.transaction !== null) this.#refused(session, NOT_IN_TRANSACTION);
    else if (command.immediate === true) session.reply(cannotBeForced(command));
    else if (command.kind === 'local') this.#force(session, command, { args, whole });
    else this.#data(session, { command, args, sent: whole, internal: null });
  }

  /** Appends an entry for a connection command, which runs when the entry is applied. */
  #force(session: Session, command: LocalCommand, given: { args: Args; whole: Args }): void {
    const { node, facts } = this.#host;
    const { replica } = node;
    if (command.flags.some((flag) => NEVER_FORCED.includes(flag))) {
      session.reply(cannotBeForced(command));
    } else if (replica === null) {
      session.reply(this.#routing.noCluster);
    } else if (!replica.servesReads || !replica.raft.acceptsProposals) {
      session.reply(redirect(replica, session.isSecure));
    } else if (facts.logRefusal !== null) {
      session.reply(facts.logRefusal);
    } else if (!this.#host.holdWrite(session, given.whole)) {
      const { args } = given;
      const task: Task = { command, args, sent: given.whole, internal: null };
      this.#propose(session, replica, task, args.copy());
    }
  }

  #notServing(session: Session, replica: Replica, task: DataTask): void {
    const { proxy, reads } = this.#host;
    const { command, args, sent } = task;
    const isTransferring = replica.isLeader && replica.raft.transferTarget !== NO_NODE;
    if (session.transport.kind === 'proxy' && !replica.isLeader) {
      session.reply(NOT_RUN_HERE);
    } else if (!replica.isLeader && replica.leader !== NO_NODE) {
      if (this.#host.sentinel.sendsAway(replica, session)) return;
      if (this.#readStale(session, replica, task)) return;
      if (session.hasWaitingRead) {
        // The read waits for this node to catch up, or for a write's fate, and must not see later commands.
        session.transport.hold(sent);
        reads.wait(session);
        return;
      }
      if (session.transport.kind === 'own' || this.#routing.mayRelay(command, args, session)) {
        const pending = this.#pending(session, task, REPLY_FROM_ELSEWHERE, null);
        session.enqueueRelayed(pending);
        proxy.forward(pending, encodeArgs(args));
      } else {
        const slot = firstKeySlot(command, args);
        this.#answer(session, task, redirect(replica, session.isSecure, slot));
      }
    } else if (this.#mayReadAlone(session, replica) && this.#readStale(session, replica, task)) {
      return;
    } else if (!this.#host.hold(session, sent)) {
      this.#answer(session, task, isTransferring ? TRANSFERRING : NO_LEADER);
    }
  }

  /** READONLY, and no leader is known: the client accepts the data that is here. */
  #mayReadAlone(session: Session, replica: Replica): boolean {
    return session.readOnly && !replica.isLeader && this.#host.settings.replicaServeStaleData;
  }

  /**
   * READONLY: runs a read on this node's data, unless the session has seen newer data. A session
   * that watches keys has their versions from the leader, so older values could let a transaction
   * pass.
   */
  #readStale(session: Session, replica: Replica, task: DataTask): boolean {
    const { command, args, internal } = task;
    const { reads, facts } = this.#host;
    if (!session.readOnly || internal !== null || publishes(command)) return false;
    const isBehind = replica.applied < session.lastWrite;
    const runsNow = session.pending === 0 && !isBehind;
    const mayWrite = command.kind === 'write';
    if (mayWrite && !(runsNow && mayTryOnFollower(replica.keyspace, command))) return false;
    if (isBehind && this.#routing.mayRelay(command, args, session)) return false;
    if (session.watches?.isEmpty === false || session.lane?.isIdle === false) return false;
    // Without the other nodes it can never catch up with its own log.
    if (!reads.isCaughtUp && facts.clusterIsHealthy) return false;
    if (command.blocking !== undefined && this.#waits(task)) return false;
    const request = this.#parse(command, args);
    if (isError(request)) session.reply(request);
    else if (runsNow) {
      const { observer } = this.#host.statistics;
      observer.enterNow(session, command, args);
      const reply = reads.runStale(command, request, session);
      observer.leave();
      if (mayWrite && isForLeader(reply)) return false;
      session.reply(reply);
    } else {
      const pending = this.#pending(session, task, REPLY_OF_READ, request);
      reads.prepareStale(pending);
      session.enqueue(pending);
      reads.wait(session);
    }
    return true;
  }

  /** Runs a command that was to be relayed, and that no other node has run: this one leads now. */
  runHere(pending: PendingReply, body: Buffer): void {
    const { reads, settings, node, facts } = this.#host;
    const { session, command } = pending;
    const { replica } = node;
    const args = new Args();
    if (replica === null || command.kind === 'local') return;
    parseCommand(body, 0, body.length, args);
    const request = this.#host.access.refuseLate(pending, args) ?? this.#parse(command, args);
    pending.request = request;
    if (isError(request)) session.finish(pending, request);
    else if (command.kind === 'read' && !pending.isPatient) {
      if (command.runsOthers === true) this.#planner.read(replica, session, { command, request });
      reads.prepare(pending, command, args, settings.raftQuorumReads);
      session.addRead(pending);
      reads.wait(session);
    } else {
      const given = { command, args, request };
      const refusal = facts.logRefusal ?? this.#admission.refusal(replica.keyspace, given);
      if (refusal !== null) {
        session.finish(pending, refusal);
        return;
      }
      const entry = this.#planner.entry(replica, session, pending.db, given);
      pending.command = entry.command;
      pending.request = entry.request;
      pending.state = REPLY_OF_WRITE;
      session.lastWrite = replica.propose(pending, entry.args);
    }
  }
}

function cannotBeForced({ name }: DataCommand | LocalCommand): ErrorReply {
  return new ErrorReply(`ERR '${name}' cannot be sent through the log`);
}
