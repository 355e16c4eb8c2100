import type { Command, CommandFlag, LocalCommand } from '../../commands/command.ts';
import { arityError, isAbove, LevelError } from '../../commands/command-table.ts';
import { Deferred, Postponed } from '../../commands/local.ts';
import type { Args } from '../../resp/args.ts';
import { ErrorReply, isError, type Reply } from '../../resp/reply.ts';
import type { Shared } from '../node/shared.ts';
import { Explicit, Internal } from '../session/internal.ts';
import type { Session } from '../session/session.ts';
import { isOfOperator } from '../session/standalone-errors.ts';
import { NOT_IN_TRANSACTION } from '../session/transaction.ts';
import { AFTER_EARLIER_COMMANDS, EARLIER_COMMANDS, type Wait } from '../session/wait.ts';
import type { CatchUp } from './catch-up.ts';
import type { ElectionHold } from './election-hold.ts';
import type { NodeFacts } from './facts.ts';
import { allGates, awaitsEarlier, internalGates } from './gates.ts';
import type { Pause } from './pause.ts';
import type { Task } from './task.ts';
import type { TaskMaker } from './task-maker.ts';
import { holds, type WaitingList, waitInsteadOf } from './waiting.ts';

/** Local commands with these flags answer later or not at all, so they cannot be sent through the log. */
const NEVER_FORCED: readonly CommandFlag[] = ['admin', 'module', 'no_auth', 'write'];

interface Parts extends Pick<Shared, 'node' | 'table' | 'statistics' | 'onBug'> {
  readonly waiting: WaitingList;
  readonly facts: NodeFacts;
  readonly held: ElectionHold;
}

/** Runs the commands that are about a connection or this node, such as SELECT and INFO. */
export class LocalCommands {
  readonly #host: Parts;
  readonly #tasks: TaskMaker;
  readonly #pause: Pause;
  readonly #catchUp: CatchUp;

  constructor(host: Parts, tasks: TaskMaker, pause: Pause, catchUp: CatchUp) {
    this.#host = host;
    this.#tasks = tasks;
    this.#pause = pause;
    this.#catchUp = catchUp;
  }

  /** Returns the dataset command that takes this one's place, as for EXEC, or null if there is none. */
  run(session: Session, command: LocalCommand, args: Args): Task | null {
    const { waiting, statistics, onBug } = this.#host;
    if (session.mode.hidesOutages && isOfOperator(command.name))
      session.updateMode({ wantsErrors: true });
    const wait = this.#waitOf(session, command, args);
    if (holds(waiting, session, args, wait)) return null;
    if (wait?.error !== undefined) {
      session.reply(wait.error);
      return null;
    }
    const context = session.port.localContext(session);
    const { observer } = statistics;
    const startedAt = observer.start(command, true);
    let reply: Reply | Deferred;
    try {
      reply = context.run(command, args);
    } catch (error) {
      reply = onBug(command.name, error);
      if (context.finishDeferred(reply)) return null;
    }
    const runsAgain = reply === AFTER_EARLIER_COMMANDS;
    if (!runsAgain && observer.stop(command, startedAt, reply)) observer.explain(args, session);
    // This is outside the `try`, because a proposal that fails half way must stop the process.
    if (reply instanceof Internal)
      return this.#tasks.task(session, reply.command, reply.args, args, reply);
    if (reply instanceof Explicit) return this.#explicit(session, reply, args);
    if (runsAgain) holds(waiting, session, args, EARLIER_COMMANDS);
    else if (reply instanceof Postponed) reply.start(context.deferAlone());
    else if (!(reply instanceof Deferred)) observer.large.reply(session, command, args, reply);
    return null;
  }

  #waitOf(session: Session, command: LocalCommand, args: Args): Wait | null {
    const { node, held } = this.#host;
    const { isStandalone } = session.mode;
    return (
      (isAbove(command, node.level) ? held.forLevelOf(command) : null) ??
      (isStandalone ? this.#waitForOtherNodes(session, command, args) : null) ??
      (this.#pause.isOn ? this.#pause.waitFor(session, command, args) : null) ??
      (mustAwaitEarlier(session, command) ? EARLIER_COMMANDS : null) ??
      (isStandalone ? this.#catchUp.waitFor(session, command) : null)
    );
  }

  #waitForOtherNodes(session: Session, command: LocalCommand, args: Args): Wait | null {
    const { facts, held, node } = this.#host;
    const outage = session.port.outageFor?.(command, args) ?? null;
    if (outage === null || session.mode.hidesOutages) return waitInsteadOf(session, outage);
    if (node.state === 'loading') return held.forLeader(outage);
    return facts.clusterIsHealthy ? held.forFirstConnections(outage) : null;
  }

  /** `RAFT <command>` runs a read as a read, and sends any other command through the log. */
  #explicit(session: Session, { args, isInternal }: Explicit, whole: Args): Task | null {
    const { table, facts, node } = this.#host;
    const command = isInternal ? table.resolveInternal(args) : table.resolve(args);
    if (isError(command)) {
      session.reply(command);
      return null;
    }
    const gates = isInternal ? internalGates : allGates;
    const refusal = arityError(command, args) ?? gates(command, session, facts, args);
    if (refusal !== null) session.reply(refusal);
    else if (session.transaction !== null) session.refuse(NOT_IN_TRANSACTION);
    else if (!mayBeForced(command))
      session.reply(new ErrorReply(`ERR '${command.name}' cannot be sent through the log`));
    else if (isAbove(command, node.level)) session.reply(new LevelError(command, node.level));
    else return this.#tasks.task(session, command, args, whole, null);
    return null;
  }
}

function mayBeForced({ kind, flags, immediate }: Command): boolean {
  if (immediate === true) return false;
  return kind !== 'local' || !flags.some((flag) => NEVER_FORCED.includes(flag));
}

function mustAwaitEarlier(session: Session, command: LocalCommand): boolean {
  if (session.pending === 0 || !awaitsEarlier(command)) return false;
  return session.port.passesEarlier?.(session, command) !== true;
}
