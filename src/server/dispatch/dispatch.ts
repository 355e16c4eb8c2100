import { assert, unreachable } from '../../base/assert.ts';
import type { UnixMs } from '../../base/ids.ts';
import type { CommandFlag, DataCommand, LocalCommand } from '../../commands/command.ts';
import { arityError, isAbove, LevelError } from '../../commands/command-table.ts';
import { DATABASE_OUT_OF_RANGE } from '../../commands/errors.ts';
import { Deferred, Postponed } from '../../commands/local.ts';
import { onlyReads } from '../../commands/scripting/calls.ts';
import { notRun, replyInPause } from '../../commands/two-phase.ts';
import type { Replica } from '../../replica/replica.ts';
import type { Args } from '../../resp/args.ts';
import { encodeArgs } from '../../resp/command-encoder.ts';
import { FOREIGN_COMMAND, isForeignCommand } from '../../resp/foreign.ts';
import { ErrorReply, isError, QUEUED, type Reply } from '../../resp/reply.ts';
import { NOT_SENT } from '../errors.ts';
import type { ServerEvents } from '../node/events.ts';
import { redirect } from '../node/redirect.ts';
import type { AdvancingTime, Shared } from '../node/shared.ts';
import { decodeCommand } from '../observe/carried.ts';
import type { StalenessBound } from '../policy/staleness.ts';
import type { Exchange } from '../pubsub/exchange.ts';
import { ScriptAdmission } from '../scripts/admission.ts';
import { type PlannerHost, ScriptPlanner } from '../scripts/planner.ts';
import { Explicit, Internal, ownCommand } from '../session/internal.ts';
import type { Receiver } from '../session/receiver.ts';
import type { PendingReply, Session } from '../session/session.ts';
import { isOfOperator } from '../session/standalone-errors.ts';
import { NOT_IN_TRANSACTION } from '../session/transaction.ts';
import {
  AFTER_EARLIER_COMMANDS,
  EARLIER_COMMANDS,
  isForCluster,
  lastWait,
  type Wait,
} from '../session/wait.ts';
import { CatchUp } from './catch-up.ts';
import type { NodeFacts } from './facts.ts';
import type { FairTurns } from './fair-turns.ts';
import { FollowerReads } from './follower-reads.ts';
import { allGates, awaitsEarlier, internalGates } from './gates.ts';
import { needsLeader } from './interceptor.ts';
import { Pause } from './pause.ts';
import type { Reads } from './reads.ts';
import { firstKeySlot } from './redirect-slot.ts';
import { isRepeatable } from './repeats.ts';
import type { Refusal } from './route.ts';
import { Router, type RouterHost } from './router.ts';
import type { Task } from './task.ts';
import { TaskMaker } from './task-maker.ts';
import { type WaitingList, waitInsteadOf } from './waiting.ts';
import { Writes, type WritesHost } from './writes.ts';

export interface DispatchHost extends RouterHost, WritesHost, PlannerHost {
  readonly staleness: StalenessBound;
  readonly time: AdvancingTime;
  readonly pubsub: Exchange;
  readonly events: ServerEvents;
  readonly reads: Reads;
  readonly facts: NodeFacts;
  readonly waiting: WaitingList;
  readonly access: PlannerHost['access'] &
    WritesHost['access'] & { refuseLate(pending: PendingReply, args: Args): ErrorReply | null };
  later(work: () => void): void;
  readonly clients: Shared['clients'];
  readonly statistics: Shared['statistics'];
}

/** Never sent through the log: they answer later, or not at all. */
const NEVER_FORCED: readonly CommandFlag[] = ['admin', 'module', 'no_auth', 'write'];

/** Looks a command up, passes it through the gates, and sends it where the {@link Router} says. */
export class Dispatcher {
  readonly #host: DispatchHost;
  readonly #router: Router;
  readonly #catchUp: CatchUp;
  readonly #planner: ScriptPlanner;
  readonly #admission: ScriptAdmission;
  readonly #writes: Writes;
  readonly #tasks: TaskMaker;
  readonly #followerReads: FollowerReads;
  readonly pause: Pause;

  constructor(host: DispatchHost, fairTurns: FairTurns) {
    this.#host = host;
    this.#catchUp = new CatchUp(host);
    this.#tasks = new TaskMaker(host);
    this.#followerReads = new FollowerReads(host, this.#tasks);
    this.#router = new Router(host, fairTurns);
    this.#planner = new ScriptPlanner(host);
    this.#admission = new ScriptAdmission(host);
    this.#writes = new Writes(host, this.#planner, this.#admission);
    this.pause = new Pause(host.world, () => host.waiting.wake('pause'));
  }

  dispatch(session: Session, args: Args): void {
    const { statistics, node } = this.#host;
    if (lastWait(session) === undefined) statistics.commands++;
    const { replica } = node;
    const isPacing = replica !== null && replica.applied < replica.slowStart.delayedUntil;
    if (isPacing && this.#catchUp.holdsForSlowStart(session, args, replica)) return;
    this.#dispatch(session, args);
    if (session.isMonitor) statistics.observer.monitors.dispatched(session);
  }

  #dispatch(session: Session, args: Args): void {
    if (session.isExecuting) {
      this.#holds(session, args, EARLIER_COMMANDS);
      return;
    }
    session.tracking?.begins(session.commands, session.transaction !== null);
    const { statistics } = this.#host;
    const { observer } = statistics;
    const { table } = session.port;
    const command =
      session.transport.kind === 'proxy' ? table.resolveInternal(args) : table.resolve(args);
    if (isError(command)) {
      this.#unresolved(session, command, args);
      return;
    }
    const repeats = command === session.repeatable;
    if (!repeats) session.repeatable = null;
    const refusal =
      arityError(command, args) ??
      (repeats ? null : allGates(command, session, this.#host.facts, args));
    if (refusal !== null) {
      if (this.#holds(session, args, waitInsteadOf(session, refusal))) return;
      observer.refuse(command, false);
      this.#refused(session, command.refused?.(refusal) ?? notRun(command, refusal));
      if (command.refused !== undefined) session.forgetTransaction();
      return;
    }
    if (observer.monitors.isOn) observer.monitors.show(session, command, args);
    observer.large.received(session, command, args);
    session.lastCommand = command.name;
    if (repeats) {
      const pending = this.#tasks.plainRead(session, command, args);
      session.replies.enqueue(pending);
      this.#run(pending, args, true);
    } else if (session.transaction !== null && command.immediate !== true) {
      this.#queue(session, command, args);
    } else if (command.kind === 'local') {
      this.#local(session, command, args);
    } else {
      this.#data(session, this.#tasks.task(session, command, args, args, null));
    }
  }

  /** Returns false if there is nothing to wait for, or the command has waited long enough and is to go on. */
  #holds(session: Session, args: Args, wait: Wait | null): boolean {
    if (wait === null) return false;
    if (this.#host.waiting.hold(session, args, wait)) return true;
    if (!isForCluster(wait) || !session.hidesOutages || !isError(wait.error)) return false;
    session.giveUp(wait.error);
    session.remote?.handBack();
    // One of this node's own commands still needs its reply.
    return session.transport.kind !== 'own';
  }

  #unresolved(session: Session, error: ErrorReply, args: Args): void {
    const wait = error instanceof LevelError ? this.#host.held.forLevel() : null;
    if (this.#holds(session, args, wait)) return;
    if (isForeignCommand(args)) this.#host.clients.get(session.id)?.fail(FOREIGN_COMMAND);
    else this.#refused(session, wait?.error ?? error);
  }

  #waitOfLocal(session: Session, command: LocalCommand, args: Args): Wait | null {
    const { node, held } = this.#host;
    return (
      (isAbove(command, node.level) ? held.forLevelOf(command) : null) ??
      (session.mode.isStandalone ? this.#waitForOtherNodes(session, command, args) : null) ??
      (this.pause.isOn ? this.pause.waitFor(session, command, args) : null) ??
      (session.pending > 0 && awaitsEarlier(command) ? EARLIER_COMMANDS : null) ??
      (session.mode.isStandalone ? this.#catchUp.waitFor(session, command) : null)
    );
  }

  #waitForOtherNodes(session: Session, command: LocalCommand, args: Args): Wait | null {
    const { facts, held, node } = this.#host;
    const outage = session.port.outageFor?.(command, args) ?? null;
    if (outage === null || session.mode.hidesOutages) return waitInsteadOf(session, outage);
    if (node.state === 'loading') return held.forLeader(outage);
    return facts.clusterIsHealthy ? held.forFirstConnections(outage) : null;
  }

  /** Refused before it was queued or run: a transaction that misses a command is aborted. */
  #refused(session: Session, error: Reply): void {
    session.transaction?.abort();
    session.reply(error);
  }

  /** Keeps a command for EXEC. */
  #queue(session: Session, command: DataCommand | LocalCommand, args: Args): void {
    const refusal =
      this.#router.cannotQueue(session, command, args) ??
      this.#admission.cannotQueue(command, args) ??
      (command.kind === 'local'
        ? command.cannotQueue?.(session.port.localContext(session), args)
        : null) ??
      session.transaction?.queue(command, args);
    if (refusal === null) session.reply(QUEUED);
    else if (refusal !== undefined) this.#refused(session, refusal);
  }

  /** Runs one of this node's own commands, past all gates. */
  runOwn(session: Session, args: Args, receiver: Receiver): void {
    const command = this.#host.table.resolveInternal(args);
    assert(!isError(command) && command.kind !== 'local', 'a node knows its own commands');
    if (session.hasGivenUp) receiver.receive(notRun(command, NOT_SENT));
    else this.#internal(session, ownCommand(command, args, receiver), args);
  }

  #local(session: Session, command: LocalCommand, args: Args): void {
    if (session.mode.hidesOutages && isOfOperator(command.name))
      session.updateMode({ wantsErrors: true });
    const wait = this.#waitOfLocal(session, command, args);
    if (this.#holds(session, args, wait)) return;
    if (wait?.error !== undefined) {
      session.reply(wait.error);
      return;
    }
    const context = session.port.localContext(session);
    const { observer } = this.#host.statistics;
    const startedAt = observer.start(command, true);
    let reply: Reply | Deferred;
    try {
      reply = context.run(command, args);
    } catch (error) {
      reply = this.#host.onBug(command.name, error);
      if (context.finishDeferred(reply)) return;
    }
    if (observer.stop(command, startedAt, reply)) observer.explain(args, session);
    // Outside the `try`: a proposal that fails half way must stop the process.
    if (reply === AFTER_EARLIER_COMMANDS) this.#holds(session, args, EARLIER_COMMANDS);
    else if (reply instanceof Explicit) this.#explicit(session, reply, args);
    else if (reply instanceof Internal) this.#internal(session, reply, args);
    else if (reply instanceof Postponed) reply.start(context.deferAlone());
    else if (!(reply instanceof Deferred)) observer.large.reply(session, command, args, reply);
  }

  /** Dispatches the dataset command that a local one stands for. */
  #internal(session: Session, internal: Internal, sent: Args): void {
    this.#data(session, this.#tasks.task(session, internal.command, internal.args, sent, internal));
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
    else if (!mayBeForced(command)) {
      session.reply(new ErrorReply(`ERR '${command.name}' cannot be sent through the log`));
    } else if (isAbove(command, this.#host.node.level)) {
      session.reply(new LevelError(command, this.#host.node.level));
    } else this.#data(session, this.#tasks.task(session, command, args, whole, null));
  }

  /** Sends a dataset command along its route. */
  #data(session: Session, task: Task): void {
    if (this.pause.isOn && this.#isPaused(session, task)) return;
    const route = this.#router.route(session, task);
    switch (route.kind) {
      case 'here':
        this.#here(session, task);
        break;
      case 'stale-read':
        if (!this.#followerReads.readStale(this.#replica(), session, task))
          this.#data(session, { ...task, needsLeader: true });
        break;
      case 'follower-read':
        this.#followerReads.readConfirmed(session, task);
        break;
      case 'proxy':
        this.#proxy(session, task);
        break;
      case 'delegate':
        route.run(session, task);
        break;
      case 'bounce':
        session.remote?.bounce();
        break;
      case 'redirect':
        this.#redirect(session, task);
        break;
      case 'wait':
        this.#wait(session, task, route);
        break;
      case 'refuse':
        if (!this.#holds(session, task.sent, waitInsteadOf(session, route.reply)))
          this.#answer(session, task, notRun(task.command, route.reply));
        break;
      case 'close':
        session.closeAfterReply();
        break;
      default:
        unreachable(route);
    }
  }

  #replica(): Replica {
    const { replica } = this.#host.node;
    assert(replica !== null, 'only a member of a cluster runs or redirects commands');
    return replica;
  }

  /** A script with the flag `no-writes` counts as a read. */
  #isPaused(session: Session, task: Task): boolean {
    const { transport } = session;
    const { args, sent, internal } = task;
    let { command } = task;
    const keyspace = this.#host.node.replica?.keyspace;
    if (command.kind !== 'local' && command.runsOthers === true && keyspace !== undefined) {
      const request = internal?.request ?? this.#tasks.parse(command, args);
      if (!isError(request) && onlyReads(keyspace, command, request))
        command = { ...command, kind: 'read' };
      // This node may not have applied the SCRIPT LOAD that it has just answered.
      else if (this.#holds(session, sent, this.#catchUp.whileBehind(session))) return true;
      const reply = this.pause.stops(transport, command) ? replyInPause(command, request) : null;
      if (reply !== null) {
        this.#answer(session, task, reply);
        return true;
      }
    }
    return this.#holds(session, sent, this.pause.waitFor(session, command, args));
  }

  #wait(session: Session, task: Task, wait: Wait): void {
    if (this.#holds(session, task.sent, wait)) {
      if (wait === EARLIER_COMMANDS && session.replies.hasWaitingRead)
        this.#host.reads.wait(session);
      return;
    }
    assert(wait.error !== undefined, 'a dataset command that is given up gets an error');
    const isProxied = session.mode.proxies === 'all';
    // Workers exit on an error from a blocking command, but survive a lost connection.
    if (task.waits && session.remote !== null) session.remote.bounce();
    else if (task.waits && isProxied && !session.knowsCluster) session.closeAfterReply();
    else this.#answer(session, task, notRun(task.command, wait.error));
  }

  /** Answers a command at once. */
  #answer(session: Session, { internal }: Task, reply: Reply): void {
    internal?.sent();
    session.reply(internal?.receiver?.().receive(reply) ?? reply);
  }

  #proxy(session: Session, task: Task): void {
    const pending = this.#tasks.pending(session, task);
    session.replies.enqueueRelayed(pending);
    pending.observed ??= pending.sent ?? encodeArgs(task.args);
    this.#host.proxy.forward(pending, pending.observed);
  }

  #redirect(session: Session, task: Task): void {
    const { command, args } = task;
    this.#host.demotion.redirected(session);
    let { slot } = task;
    if (slot < 0) slot = command.kind === 'local' ? 0 : firstKeySlot(command, args);
    this.#answer(session, task, redirect(this.#replica(), session.isSecure, slot));
  }

  #here(session: Session, task: Task): void {
    const request = task.internal?.request ?? this.#tasks.parse(task.command, task.args);
    const replica = this.#replica();
    const { command } = task;
    let obstacle: Wait | Refusal | null = null;
    for (const interceptor of this.#host.interceptors)
      obstacle ??= interceptor.admit?.(replica, session, task, request) ?? null;
    if (obstacle !== null) {
      if (obstacle.kind === 'wait') this.#wait(session, task, obstacle);
      else this.#answer(session, task, obstacle.reply);
      return;
    }
    const pending = this.#tasks.pending(session, task);
    session.replies.enqueue(pending);
    session.isServed = true;
    pending.request = request;
    this.#run(pending, task.args, task.isRead);
    if (
      task.isRead &&
      session.pending > 1 &&
      isRepeatable(replica, session, task, this.#host.access)
    )
      session.repeatable = command;
  }

  /** Runs a command that was to be proxied, and that no other node has run: this one leads now. */
  runHere(pending: PendingReply, body: Buffer): void {
    const { command, session, isPatient } = pending;
    const args = decodeCommand(body);
    this.#tasks.renewSlot(pending, args);
    const { access, services } = this.#host;
    const refusal = access.refuseLate(pending, args) ?? services.slots?.refuseLate(pending) ?? null;
    if (refusal !== null) {
      session.finish(pending, notRun(command, refusal));
      return;
    }
    pending.request = this.#tasks.parse(command, args);
    this.#run(
      pending,
      args,
      command.kind === 'read' && !isPatient && !this.#tasks.needsEntry(command, pending.slot),
    );
  }

  /** Runs a proxied read just before the write behind it is applied. Undefined: its keys have left. */
  readHere(pending: PendingReply, body: Buffer, time: UnixMs): Reply | undefined {
    const { command } = pending;
    const { access, reads } = this.#host;
    const args = decodeCommand(body);
    pending.request = access.refuseLate(pending, args) ?? this.#tasks.parse(command, args);
    if (isError(pending.request)) return pending.request;
    if (
      command.kind !== 'local' &&
      needsLeader(this.#host.interceptors, this.#replica(), command, args, false)
    )
      return undefined;
    pending.isRestricted =
      command.kind !== 'local' && command.runsOthers === true && access.restricts(pending);
    pending.time = time;
    this.#tasks.renewSlot(pending, args);
    return this.#host.services.slotReads?.isOutOfReach(this.#replica().keyspace, pending)
      ? undefined
      : reads.run(pending);
  }

  /** On the leader. The command is parsed, and has its place in the session's order. */
  #run(pending: PendingReply, args: Args, isRead: boolean): void {
    const { session, command, request } = pending;
    const replica = this.#replica();
    let refusal: ErrorReply | null = null;
    // SELECT may have accepted any number before this node knew how many databases the cluster has.
    if (pending.db >= replica.keyspace.count) refusal = DATABASE_OUT_OF_RANGE;
    else if (isError(request)) {
      this.#host.statistics.observer.refuse(command, true);
      refusal = request;
    } else if (isRead && command.kind !== 'local') this.#read(pending, command, args);
    else refusal = this.#writes.admit(replica, pending, args);
    if (refusal !== null) session.finish(pending, notRun(command, refusal));
  }

  #read(pending: PendingReply, command: DataCommand, args: Args): void {
    const { reads, settings, access } = this.#host;
    const { session, request } = pending;
    if (command.runsOthers === true) {
      this.#planner.read(this.#replica(), session, { command, request });
      pending.isRestricted = access.restricts(pending);
    }
    const mayMove = session.mode.proxies === 'all' || command.keys === undefined;
    if (mayMove && session.transport.kind !== 'proxy') pending.sent = encodeArgs(args);
    reads.prepare(pending, command, args, settings.raftQuorumReads);
    if (command.twoPhase?.isProbe?.(request) === true) pending.index = this.#replica().raft.last;
    session.replies.addRead(pending);
    if (session.pending === 1 && reads.isReady(pending)) session.replies.drain();
    else reads.wait(session);
  }
}

function mayBeForced({ kind, flags, immediate }: DataCommand | LocalCommand): boolean {
  if (immediate === true) return false;
  return kind !== 'local' || !flags.some((flag) => NEVER_FORCED.includes(flag));
}
