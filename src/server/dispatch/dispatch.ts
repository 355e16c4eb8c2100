import { assert, unreachable } from '../../base/assert.ts';
import { NO_INDEX, type UnixMs } from '../../base/ids.ts';
import type { DataCommand } from '../../commands/command.ts';
import { arityError, LevelError } from '../../commands/command-table.ts';
import { DATABASE_OUT_OF_RANGE } from '../../commands/errors.ts';
import { mayOnlyRead, onlyReads } from '../../commands/scripting/calls.ts';
import { notRun, replyInPause } from '../../commands/two-phase.ts';
import type { Replica } from '../../replica/replica.ts';
import type { Args } from '../../resp/args.ts';
import { encodeArgs } from '../../resp/command-encoder.ts';
import { FOREIGN_COMMAND, isForeignCommand } from '../../resp/foreign.ts';
import { type ErrorReply, isError, QUEUED, type Reply, WaitReply } from '../../resp/reply.ts';
import type { Access } from '../access/access.ts';
import { NOT_SENT } from '../errors.ts';
import { redirect } from '../node/redirect.ts';
import type { Shared } from '../node/shared.ts';
import { decodeCommand } from '../observe/carried.ts';
import type { StalenessBound } from '../policy/staleness.ts';
import type { Exchange } from '../pubsub/exchange.ts';
import { ScriptAdmission } from '../scripts/admission.ts';
import type { CacheWatch } from '../scripts/cache-watch.ts';
import { ScriptPlanner } from '../scripts/planner.ts';
import { ownCommand } from '../session/internal.ts';
import type { Receiver } from '../session/receiver.ts';
import type { PendingReply, Session } from '../session/session.ts';
import { EARLIER_COMMANDS, lastWait, type Wait } from '../session/wait.ts';
import { BlockedReads } from './blocked-reads.ts';
import { CatchUp } from './catch-up.ts';
import type { NodeFacts } from './facts.ts';
import type { FairTurns } from './fair-turns.ts';
import { FollowerReads } from './follower-reads.ts';
import { allGates, diskGate } from './gates.ts';
import { needsLeader } from './interceptor.ts';
import { LocalCommands } from './local-commands.ts';
import { Pause } from './pause.ts';
import { PipelinedPops } from './pipelined-pops.ts';
import type { Reads } from './reads.ts';
import { firstKeySlot } from './redirect-slot.ts';
import { isRepeatable } from './repeats.ts';
import type { Route } from './route.ts';
import { Router, type RouterHost } from './router.ts';
import type { Task } from './task.ts';
import { TaskMaker } from './task-maker.ts';
import { Trials } from './trials.ts';
import { holds, type WaitingList, waitInsteadOf } from './waiting.ts';
import { Writes } from './writes.ts';

interface Parts extends Shared, RouterHost {
  readonly waiting: WaitingList;
  readonly facts: NodeFacts;
  readonly reads: Reads;
  readonly access: Access;
  readonly pubsub: Exchange;
  readonly staleness: StalenessBound;
  readonly scriptCache: CacheWatch;
}

/**
 * Takes a command through five steps: look it up, check it, choose its node, append or read, and reply.
 * At any step before the fourth it may have to wait. It then starts again from the first (`waiting.ts`).
 */
export class Dispatcher {
  readonly pause: Pause;
  readonly trials: Trials;
  readonly blockedReads: BlockedReads;
  readonly #host: Parts;
  readonly #catchUp: CatchUp;
  readonly #tasks: TaskMaker;
  readonly #local: LocalCommands;
  readonly #router: Router;
  readonly #followerReads: FollowerReads;
  readonly #planner: ScriptPlanner;
  readonly #admission: ScriptAdmission;
  readonly #writes: Writes;
  readonly #pops: PipelinedPops;

  constructor(host: Parts, fairTurns: FairTurns) {
    this.pause = new Pause(host.world, () => host.waiting.wake('pause'));
    this.#host = host;
    this.#catchUp = new CatchUp(host);
    this.#tasks = new TaskMaker(host);
    this.#local = new LocalCommands(host, this.#tasks, this.pause, this.#catchUp);
    this.#router = new Router(host, fairTurns);
    this.#followerReads = new FollowerReads(host, this.#tasks);
    this.#planner = new ScriptPlanner(host);
    this.#admission = new ScriptAdmission(host);
    this.#writes = new Writes(host, this.#planner, this.#admission);
    this.trials = new Trials(host, this.#tasks, this.#admission);
    this.#pops = new PipelinedPops(host, this.#tasks);
    this.blockedReads = new BlockedReads(host);
  }

  /** Answers a client's command, at once or later. */
  dispatch(session: Session, args: Args): void {
    const { statistics, node } = this.#host;
    const { replica } = node;
    if (lastWait(session) === undefined) statistics.commands++;
    const isPacing = replica !== null && replica.slowStart.delayedUntil !== NO_INDEX;
    if (isPacing && this.#catchUp.holdsForSlowStart(session, args, replica)) return;
    if (session.isExecuting) this.#holds(session, args, EARLIER_COMMANDS);
    else {
      session.tracking?.begins(session.commands, session.transaction !== null);
      const { table } = session.port;
      const command =
        session.transport.kind === 'proxy' ? table.resolveInternal(args) : table.resolve(args);
      if (isError(command)) this.#notFound(session, command, args);
      else this.#check(session, command, args);
    }
    if (session.isMonitor) statistics.observer.monitors.dispatched(session);
  }

  #notFound(session: Session, error: ErrorReply, args: Args): void {
    // A node that is replaying its log may not have reached the command's feature level yet.
    const wait = error instanceof LevelError ? this.#host.held.forLevel() : null;
    if (this.#holds(session, args, wait)) return;
    if (isForeignCommand(args)) this.#host.clients.get(session.id)?.fail(FOREIGN_COMMAND);
    else session.refuse(wait?.error ?? error);
  }

  #check(session: Session, command: Task['command'], args: Args): void {
    const { statistics, facts } = this.#host;
    const { observer } = statistics;
    const isRepeat = command === session.repeatable && (command.kind === 'read' || this.#hasRoom);
    if (!isRepeat) session.repeatable = null;
    const refusal =
      arityError(command, args) ?? (isRepeat ? null : allGates(command, session, facts, args));
    if (refusal !== null) {
      if (this.#holds(session, args, waitInsteadOf(session, refusal))) return;
      observer.refuse(command, false);
      session.refuse(command.refused?.(refusal) ?? notRun(command, refusal));
      if (command.refused !== undefined) session.forgetTransaction();
      return;
    }
    if (observer.monitors.isOn) observer.monitors.show(session, command, args);
    observer.large.received(session, command, args);
    session.lastCommand = command.name;
    if (isRepeat) {
      // The command takes the route of the one before it (`repeats.ts`).
      const pending = this.#tasks.repeated(session, command, args);
      session.replies.enqueue(pending);
      this.#appendOrRead(pending, args, command.kind === 'read');
    } else if (session.transaction !== null && command.immediate !== true) {
      this.#queue(session, command, args);
    } else if (command.kind === 'local') {
      const task = this.#local.run(session, command, args);
      if (task !== null) this.#route(session, task);
    } else {
      const task = this.#tasks.task(session, command, args, args, null);
      this.#route(session, task.waits ? this.#pops.join(session, task) : task);
    }
  }

  /** Whether neither memory nor disk space nor the backlog of entries stops a write. */
  get #hasRoom(): boolean {
    return this.#host.facts.growthRefusal === null && !this.#host.backpressure.isOn;
  }

  /** Keeps a command for EXEC. */
  #queue(session: Session, command: Task['command'], args: Args): void {
    const refusal =
      this.#router.cannotQueue(session, command, args) ??
      this.#admission.cannotQueue(command, args) ??
      (command.kind === 'local'
        ? command.cannotQueue?.(session.port.localContext(session), args)
        : null) ??
      session.transaction?.queue(command, args);
    if (refusal === null) session.reply(QUEUED);
    else if (refusal !== undefined) session.refuse(refusal);
  }

  /** Runs one of this node's own commands, which need no checks. */
  runOwn(session: Session, args: Args, receiver: Receiver): void {
    const command = this.#host.table.resolveInternal(args);
    assert(!isError(command) && command.kind !== 'local', 'a node knows its own commands');
    if (session.hasGivenUp) {
      receiver.receive(notRun(command, NOT_SENT));
      return;
    }
    const internal = ownCommand(command, args, receiver);
    this.#route(session, this.#tasks.task(session, command, args, args, internal));
  }

  /** Asks the router for the command's node, and does what it says. `route.ts` explains the cases. */
  #route(session: Session, task: Task): void {
    if (this.pause.isOn && this.#isPaused(session, task)) return;
    this.#follow(session, task, this.#router.route(session, task));
  }

  #follow(session: Session, task: Task, route: Route): void {
    switch (route.kind) {
      case 'here':
        this.#admit(session, task);
        break;
      case 'follower-read':
        this.#followerReads.readConfirmed(session, task);
        break;
      case 'stale-read':
        if (!this.#followerReads.readStale(this.#replica(), session, task))
          this.#route(session, { ...task, needsLeader: true });
        break;
      case 'proxy':
        this.#proxy(session, task);
        break;
      case 'redirect':
        this.#redirect(session, task);
        break;
      case 'bounce':
        // It is counted when it comes again.
        if (lastWait(session) === undefined) this.#host.statistics.commands--;
        session.remote?.bounce();
        break;
      case 'close':
        session.closeAfterReply();
        break;
      case 'delegate':
        route.run(session, task);
        break;
      case 'wait':
        this.#wait(session, task, route);
        break;
      case 'refuse':
        if (!this.#holds(session, task.sent, waitInsteadOf(session, route.reply)))
          this.#reply(session, task, notRun(task.command, route.reply));
        break;
      default:
        unreachable(route);
    }
  }

  /** On the leader: parses the command, and gives it its place among its client's replies. */
  #admit(session: Session, task: Task): void {
    const { interceptors } = this.#host;
    const replica = this.#replica();
    assert(
      session.proxied?.isIdle !== false,
      "a command does not overtake its client's proxied ones",
    );
    const request = task.internal?.request ?? this.#tasks.parse(task.command, task.args);
    for (const interceptor of interceptors) {
      const obstacle = interceptor.admit?.(replica, session, task, request) ?? null;
      if (obstacle === null) continue;
      if (obstacle.kind === 'wait') this.#wait(session, task, obstacle);
      else this.#reply(session, task, obstacle.reply);
      return;
    }
    if (!task.isRead) {
      this.#admitWrite(replica, session, task, request);
      return;
    }
    this.#appendOrRead(this.#enqueue(session, task, request), task.args, true);
    this.#allowRepeats(replica, session, task);
  }

  #allowRepeats(replica: Replica, session: Session, task: Task): void {
    if (session.pending > 1 && isRepeatable(replica, session, task, this.#host.access))
      session.repeatable = task.command;
  }

  #enqueue(session: Session, task: Task, request: unknown): PendingReply {
    const pending = this.#tasks.pending(session, task);
    session.replies.enqueue(pending);
    session.isServed = true;
    pending.request = request;
    return pending;
  }

  /** A command that may write or wait is appended, unless its trial shows that it need not be. */
  #admitWrite(replica: Replica, session: Session, task: Task, request: unknown): void {
    const { command, args } = task;
    const result = this.trials.attempt(replica, session, task, request);
    if (result.kind === 'read') {
      this.#answerAsRead(replica, this.#enqueue(session, task, request), args, result.reply);
      return;
    }
    const obstacle =
      result.kind === 'wait'
        ? result
        : (this.#diskRefusal(replica, session, command) ?? this.#router.beforeAppend(session));
    if (obstacle !== null) this.#follow(session, task, obstacle);
    else if (result.kind === 'entry') {
      const pending = this.#enqueue(session, task, request);
      pending.form = result.form;
      this.#appendOrRead(pending, args, false);
      // A repetition skips its trial, which is right only behind an entry of the same client.
      if (session.lastWrite > replica.applied) this.#allowRepeats(replica, session, task);
    }
  }

  #diskRefusal(replica: Replica, session: Session, command: Task['command']): Route | null {
    const refusal = replica.space.refusesSome ? diskGate(command, this.#host.facts) : null;
    if (refusal === null) return null;
    // It gets its trial once its client's earlier entries are applied.
    if (session.lastWrite > replica.applied && session.pending > 0) return EARLIER_COMMANDS;
    this.#host.statistics.observer.refuse(command, false);
    return { kind: 'refuse', reply: command.refused?.(refusal) ?? refusal };
  }

  #answerAsRead(replica: Replica, pending: PendingReply, args: Args, reply: Reply): void {
    const { session, command } = pending;
    assert(command.kind !== 'local', 'only a dataset command has a trial');
    this.#keepForMove(pending, command, args);
    pending.header = session.remote?.header ?? null;
    session.remote?.needsNoEntry();
    this.#host.reads.prepareEarly(pending, command, args);
    if (reply instanceof WaitReply) this.blockedReads.block(replica, pending, reply);
    else this.#host.reads.answerWhenConfirmed(pending, reply);
  }

  /** If this node loses the lead, such a read is proxied to the next leader. */
  #keepForMove(pending: PendingReply, command: DataCommand, args: Args): void {
    const { mode, transport } = pending.session;
    const mayMove = mode.proxies === 'all' || command.keys === undefined;
    if (mayMove && transport.kind !== 'proxy') pending.sent ??= encodeArgs(args);
  }

  /** A write is answered when its entry is applied, and a read when its barrier is confirmed. */
  #appendOrRead(pending: PendingReply, args: Args, isRead: boolean): void {
    const { session, command, request } = pending;
    const replica = this.#replica();
    let refusal: ErrorReply | null = null;
    // SELECT may have accepted any number before this node knew how many databases the cluster has.
    if (pending.db >= replica.keyspace.count) refusal = DATABASE_OUT_OF_RANGE;
    else if (isError(request)) {
      this.#host.statistics.observer.refuse(command, true);
      refusal = request;
    } else if (isRead && command.kind !== 'local') this.#read(replica, pending, command, args);
    else refusal = this.#writes.admit(replica, pending, args);
    if (refusal !== null) session.finish(pending, notRun(command, refusal));
  }

  #read(replica: Replica, pending: PendingReply, command: DataCommand, args: Args): void {
    const { reads, settings, access } = this.#host;
    const { session, request } = pending;
    if (command.runsOthers === true) {
      this.#planner.read(replica, session, { command, request });
      pending.isRestricted = access.restricts(pending);
    }
    this.#keepForMove(pending, command, args);
    reads.prepare(pending, command, args, settings.raftQuorumReads);
    if (command.twoPhase?.isProbe?.(request) === true) pending.index = replica.raft.last;
    reads.start(pending);
  }

  /** Replies to a command that neither reaches the dataset nor leaves this node. */
  #reply(session: Session, { internal }: Task, reply: Reply): void {
    internal?.sent();
    session.reply(internal?.receiver?.().receive(reply) ?? reply);
  }

  #proxy(session: Session, task: Task): void {
    assert(session.transport.kind !== 'proxy', "only a client's own node proxies its commands");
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
    this.#reply(session, task, redirect(this.#replica(), session.isSecure, slot));
  }

  #wait(session: Session, task: Task, wait: Wait): void {
    if (this.#holds(session, task.sent, wait)) {
      if (wait === EARLIER_COMMANDS && session.replies.hasWaitingRead)
        this.#host.reads.wait(session);
      return;
    }
    assert(wait.error !== undefined, 'a dataset command that times out gets an error');
    const isProxied = session.mode.proxies === 'all';
    // Workers exit on an error from a blocking command, but survive a lost connection.
    if (task.waits && session.remote !== null) session.remote.bounce();
    else if (task.waits && isProxied && !session.knowsCluster) session.closeAfterReply();
    else this.#reply(session, task, notRun(task.command, wait.error));
  }

  /** Returns whether a pause holds or has answered the command. A `no-writes` script counts as a read. */
  #isPaused(session: Session, task: Task): boolean {
    const { args, sent, internal } = task;
    let { command } = task;
    const { replica, mirror } = this.#host.node;
    const keyspace = replica?.keyspace ?? mirror;
    if (command.kind !== 'local' && command.runsOthers === true && keyspace !== null) {
      const request = internal?.request ?? this.#tasks.parse(command, args);
      // What a gateway cannot judge goes to the leader, which is paused too.
      const isRead = mirror === null ? onlyReads : mayOnlyRead;
      if (!isError(request) && isRead(keyspace, command, request))
        command = { ...command, kind: 'read' };
      // This node may not have applied the SCRIPT LOAD that it has just answered.
      else if (this.#holds(session, sent, this.#catchUp.whileBehind(session))) return true;
      const isStopped = this.pause.stops(session.transport, command);
      const reply = isStopped ? replyInPause(command, request) : null;
      if (reply !== null) {
        this.#reply(session, task, reply);
        return true;
      }
    }
    return this.#holds(session, sent, this.pause.waitFor(session, command, args));
  }

  /** The proxy hands back a command that no other node has run, because this node leads by now. */
  runHere(pending: PendingReply, body: Buffer): void {
    const { command, session, isPatient } = pending;
    const { access, services } = this.#host;
    const args = decodeCommand(body);
    this.#tasks.renewSlot(pending, args);
    const refusal = access.refuseLate(pending, args) ?? services.slots?.refuseLate(pending) ?? null;
    if (refusal !== null) {
      session.finish(pending, notRun(command, refusal));
      return;
    }
    pending.request = this.#tasks.parse(command, args);
    const isRead = command.kind === 'read' && !isPatient;
    this.#appendOrRead(pending, args, isRead && !this.#tasks.needsEntry(command, pending.slot));
  }

  /** Runs a proxied read just before the write behind it is applied. Returns undefined if it cannot. */
  readHere(pending: PendingReply, body: Buffer, time: UnixMs): Reply | undefined {
    const { command, earlyReply } = pending;
    // The write was appended after that run and is committed, so this node led then.
    if (earlyReply !== undefined) return earlyReply;
    const { access, reads, interceptors, services } = this.#host;
    const replica = this.#replica();
    const args = decodeCommand(body);
    pending.request = access.refuseLate(pending, args) ?? this.#tasks.parse(command, args);
    if (isError(pending.request)) return pending.request;
    if (command.kind !== 'local' && needsLeader(interceptors, replica, command, args, false))
      return undefined;
    pending.isRestricted =
      command.kind !== 'local' && command.runsOthers === true && access.restricts(pending);
    pending.time = time;
    this.#tasks.renewSlot(pending, args);
    if (services.slotReads?.isOutOfReach(replica.keyspace, pending)) return undefined;
    // The leader has run it too, and has shown that.
    return reads.runner.tentatively(
      () => reads.run(pending),
      () => false,
    );
  }

  #holds(session: Session, args: Args, wait: Wait | null): boolean {
    return holds(this.#host.waiting, session, args, wait);
  }

  #replica(): Replica {
    const { replica } = this.#host.node;
    assert(replica !== null, 'only a member of a cluster runs or redirects commands');
    return replica;
  }
}
