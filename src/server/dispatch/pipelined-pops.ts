import { FIFTH_LEVEL } from '../../base/feature-level.ts';
import type { DataCommand } from '../../commands/command.ts';
import { arityError } from '../../commands/command-table.ts';
import { getKeys } from '../../commands/key-positions.ts';
import { EXEC_UNTIL_WAIT } from '../../commands/transactions/exec.ts';
import type { Args } from '../../resp/args.ts';
import { encodeArgs, encodeCommand } from '../../resp/command-encoder.ts';
import { isError, NO_REPLY, type Reply } from '../../resp/reply.ts';
import { SEVERAL_SLOTS } from '../../slots/key-slot.ts';
import type { Access } from '../access/access.ts';
import type { Shared } from '../node/shared.ts';
import { decodeCommand } from '../observe/carried.ts';
import { overduePop } from '../proxy/overdue-pops.ts';
import { decoded } from '../session/decoded.ts';
import { Internal } from '../session/internal.ts';
import type { Receiver } from '../session/receiver.ts';
import { REPLY_FROM_ELSEWHERE } from '../session/reply-state.ts';
import { PendingReply, type Session } from '../session/session.ts';
import { EARLIER_COMMANDS } from '../session/wait.ts';
import type { NodeFacts } from './facts.ts';
import { allGates } from './gates.ts';
import type { Task } from './task.ts';
import type { TaskMaker } from './task-maker.ts';
import type { WaitingList } from './waiting.ts';

const MAX_COMMANDS = 256;
const MAX_BYTES: number = 64 * 1024;

interface Parts extends Pick<Shared, 'node' | 'settings' | 'table' | 'statistics' | 'now'> {
  readonly waiting: WaitingList;
  readonly facts: NodeFacts;
  readonly access: Pick<Access, 'rights'>;
}

/** Blocking commands of one name that follow each other. */
interface Pops {
  readonly command: DataCommand;
  readonly members: readonly Args[];
}

/**
 * Nothing may follow a blocking command into the log before it has ended. So several in a row go as one
 * entry, which stops at the first that would wait. No other command joins them, because its effect could not
 * be put back if their client has gone.
 */
export class PipelinedPops {
  readonly #host: Parts;
  readonly #tasks: TaskMaker;

  constructor(host: Parts, tasks: TaskMaker) {
    this.#host = host;
    this.#tasks = tasks;
  }

  /** Returns the task of that entry, or the given one if no second blocking command can join it. */
  join(session: Session, first: Task): Task {
    const { node, settings, table, now } = this.#host;
    if (first.command.kind === 'local' || first.slot === SEVERAL_SLOTS) return first;
    if (node.level < FIFTH_LEVEL || !this.#mayJoin(session)) return first;
    // Joined reads count as a write, which needs a majority even where a single read does not.
    if (first.command.kind === 'read' && settings.raftQuorumReads === 'no') return first;
    const members = this.#gather(session, first, first.command);
    if (members.length < 2) return first;
    const command = table.internal(EXEC_UNTIL_WAIT);
    const steps = members.flatMap((args) => [`${session.db}`, `${args.count}`, args]);
    const args = decodeCommand(encodeCommand([command.name, '0', ...steps]));
    const request = command.parse(args);
    const pops = { command: first.command, members };
    const receiver = (): Receiver => new PopsReceiver(this.#host, session, pops, now());
    const internal = new Internal({ command, args, request, receiver, sent: () => {} });
    const task = this.#tasks.task(session, command, args, first.sent, internal);
    return task.slot === first.slot && !isError(request) ? task : first;
  }

  #mayJoin(session: Session): boolean {
    const { transport, mode, replyMode, tracking, expectsWait, hasHungUp, heldFor } = session;
    if (transport.hasMoreInput !== true || expectsWait || hasHungUp || heldFor > 0) return false;
    const isServed = mode.proxies === 'all' || this.#host.node.replica?.isLeader === true;
    return isServed && replyMode === 'on' && tracking === null;
  }

  /** The arguments of the first command, and of the like ones behind it that could run now. */
  #gather(session: Session, first: Task, command: DataCommand): Args[] {
    const members = [first.args.copy()];
    const { access, facts } = this.#host;
    const filled = new Set<string>();
    let bytes = 0;
    for (const args of session.transport.peek?.() ?? []) {
      bytes += args.totalSize();
      if (members.length === MAX_COMMANDS || bytes > MAX_BYTES) break;
      if (session.port.table.resolve(args) !== command || arityError(command, args) !== null) break;
      // The gates would record a denial, which is left to the command's own turn.
      if (access.rights(session)?.check(command, args) || allGates(command, session, facts, args))
        break;
      const { slot, waits } = this.#tasks.task(session, command, args, args, null);
      const request = this.#tasks.parse(command, args);
      if (!waits || slot !== first.slot || isError(request)) break;
      // An element that an earlier one has pushed goes first to the clients that wait for it.
      for (const key of destinationsOf(command, members.at(-1) as Args)) filled.add(key);
      if (command.blocking?.keys(request).some((key) => filled.has(key))) break;
      members.push(args.copy());
    }
    return members;
  }
}

/** The keys of a blocking command that it does not wait for, such as the second one of BLMOVE. */
function destinationsOf(command: DataCommand, args: Args): string[] {
  const request = command.parse(args);
  if (isError(request)) return [];
  const sources = new Set(command.blocking?.keys(request));
  const keys = getKeys(command, args).map((position) => args.string(position));
  // A move within one key pushes what it has taken, and no client waits for a key that has elements.
  return keys.filter((key) => !sources.has(key));
}

/** Answers the commands that have run. The connection then goes on with the others, which it has not read. */
class PopsReceiver implements Receiver {
  readonly #host: Parts;
  readonly #session: Session;
  readonly #command: DataCommand;
  readonly #members: readonly Args[];
  readonly #since: number;

  constructor(host: Parts, session: Session, { command, members }: Pops, since: number) {
    this.#host = host;
    this.#session = session;
    this.#command = command;
    this.#members = members;
    this.#since = since;
    session.stopsReading = true;
  }

  readonly onOverdue = (): void => this.#session.transport.close();

  receive(reply: Reply): Reply {
    const session = this.#session;
    const found = decoded(reply);
    // Any other error means that nothing has run, and the first command will get it by itself.
    const isUnknown = isError(found) && found.text.startsWith('TIMEOUT');
    const replies: readonly Reply[] = Array.isArray(found) ? found : [];
    session.stopsReading = false;
    session.expectsWait = replies.length < this.#members.length;
    if (isUnknown || this.#mayBeGone) this.#giveUp(replies);
    else if (replies.length > 0) return this.#answer(replies);
    else this.#host.waiting.hold(session, this.#members[0] as Args, EARLIER_COMMANDS);
    return NO_REPLY;
  }

  /** A client may be hanging up at this moment if an outage has held its pop far beyond the timeout. */
  get #mayBeGone(): boolean {
    const { gone, hasHungUp, hasGivenUp } = this.#session;
    const waited = this.#host.now() - this.#since;
    const isOverdue = (args: Args): boolean => overduePop(this.#command, args, waited) !== null;
    return gone || hasHungUp || hasGivenUp || this.#members.some(isOverdue);
  }

  #giveUp(replies: readonly Reply[]): void {
    const session = this.#session;
    for (const [i, reply] of [...replies.entries()].reverse()) {
      const pop = new PendingReply(session, REPLY_FROM_ELSEWHERE, this.#command);
      pop.sent = encodeArgs(this.#members[i] as Args);
      session.host.putBack(pop, reply);
    }
    session.closeAfterReply();
  }

  /** Returns the first reply. The others are queued behind it. */
  #answer([first = null, ...later]: readonly Reply[]): Reply {
    const session = this.#session;
    const { statistics } = this.#host;
    session.transport.skip?.(later.length);
    statistics.commands += later.length;
    for (const [i, reply] of later.entries()) {
      session.commands++;
      if (statistics.observer.monitors.isOn)
        statistics.observer.monitors.show(session, this.#command, this.#members[i + 1] as Args);
      session.reply(reply);
    }
    return first;
  }
}
