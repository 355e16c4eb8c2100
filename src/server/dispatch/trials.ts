import { FIFTH_LEVEL } from '../../base/feature-level.ts';
import { asUnixMs, maxIndex, NO_INDEX } from '../../base/ids.ts';
import type { DataCommand } from '../../commands/command.ts';
import { onlyReads } from '../../commands/scripting/calls.ts';
import type { Keyspace } from '../../keyspace/keyspace.ts';
import type { Replica } from '../../replica/replica.ts';
import { isError, type Reply, WaitReply } from '../../resp/reply.ts';
import type { Access } from '../access/access.ts';
import type { Shared } from '../node/shared.ts';
import type { ScriptAdmission } from '../scripts/admission.ts';
import type { Session } from '../session/session.ts';
import { EARLIER_COMMANDS, lastWait, type Wait } from '../session/wait.ts';
import type { ElectionHold } from './election-hold.ts';
import type { NodeFacts } from './facts.ts';
import { lastVisible, type Reads } from './reads.ts';
import type { Task } from './task.ts';
import type { TaskMaker } from './task-maker.ts';
import { formOf, NO_FORM, TrialHistory } from './trial-history.ts';

interface Parts extends Pick<Shared, 'statistics' | 'now'> {
  readonly facts: NodeFacts;
  readonly reads: Reads;
  readonly access: Access;
  readonly held: ElectionHold;
}

/** The command needs an entry. `form` is set if the history wants to hear whether that changes anything. */
interface NeedsEntry {
  readonly kind: 'entry';
  readonly form: number;
}

/** The command has changed nothing. A `WaitReply` means that a blocking read has found nothing yet. */
interface Unchanged {
  readonly kind: 'read';
  readonly reply: Reply;
}

export type TrialResult = NeedsEntry | Unchanged | Wait;

const ENTRY: NeedsEntry = { kind: 'entry', form: NO_FORM };

/** Runs a command on the leader's dataset up to its first change. SPEC.md says why that is safe. */
export class Trials {
  readonly history: TrialHistory = new TrialHistory();
  readonly #host: Parts;
  readonly #tasks: TaskMaker;
  readonly #admission: ScriptAdmission;

  constructor(host: Parts, tasks: TaskMaker, admission: ScriptAdmission) {
    this.#host = host;
    this.#tasks = tasks;
    this.#admission = admission;
  }

  /** For a command that would otherwise be appended now. */
  attempt(replica: Replica, session: Session, task: Task, request: unknown): TrialResult {
    const { command, args } = task;
    // Behind its client's own entry, it must see that. It loses nothing by sharing that entry's commit.
    if (session.lastWrite > replica.applied || command.kind === 'local') return ENTRY;
    const isLastResort = replica.space.refusesSome;
    const form = formOf(command, args);
    if (command.kind === 'write' && !isLastResort) {
      // A pop either takes an element or joins the queue of those that wait.
      if (task.waits) return ENTRY;
      if (!this.history.isPromising(form) && !this.#beginsPipeline(replica, session))
        return { kind: 'entry', form };
    }
    return this.#try(replica, session, { task, command, request, isLastResort }, form);
  }

  #try(replica: Replica, session: Session, attempt: Attempt, form: number): TrialResult {
    const { task, command, request } = attempt;
    if (isError(request) || !this.#isAllowed(replica, session, task, command, request))
      return ENTRY;
    this.#host.reads.runEarly(session);
    const startedAt = this.#host.now();
    const result = this.#run(replica, session, attempt);
    if (result.kind === 'entry') this.history.missed(form, this.#host.now() - startedAt);
    else this.history.hit(form);
    return result;
  }

  /** While other clients' entries are on their way, a pipeline's own would only share their commit. */
  #beginsPipeline({ proposals }: Replica, { transport, pending }: Session): boolean {
    return (
      proposals.count === 0 &&
      pending === 0 &&
      transport.hasMoreInput === true &&
      this.history.mayTryPipeline(this.#host.now())
    );
  }

  /** Whether the applied dataset alone decides what the command's entry would do. */
  #isAllowed(
    replica: Replica,
    session: Session,
    { slot }: Task,
    command: DataCommand,
    request: unknown,
  ): boolean {
    const { facts, reads } = this.#host;
    const { keyspace, raft, space, appender } = replica;
    if (keyspace.level < FIFTH_LEVEL || keyspace.isImporting || keyspace.isFollowing) return false;
    if (isLocked(keyspace, slot)) return false;
    if (!facts.mayChangeNothing(command) || this.#tasks.needsEntry(command, slot)) return false;
    // A script that is loaded here may be missing in other groups, to which its entry spreads it.
    if (command.name === 'script|load' && keyspace.slots !== null) return false;
    if (session.db >= keyspace.count || command.refusal?.(request, keyspace.level)) return false;
    if (command.runsOthers && this.#admission.refusesTrial(keyspace, { command, request }))
      return false;
    // The leader's settings reach a command through the log.
    const limits = raft.acceptsProposals && !space.isStuck ? appender.announceLimits() : NO_INDEX;
    const policy = command.runsOthers === true ? facts.scriptPolicy.publish(replica) : NO_INDEX;
    return maxIndex(limits, policy) <= replica.applied && reads.mayRunEarly(session);
  }

  #run(replica: Replica, session: Session, attempt: Attempt): TrialResult {
    const { task, command, request, isLastResort } = attempt;
    const { reads, access, facts, statistics } = this.#host;
    const { keyspace } = replica;
    const now = replica.clock.read();
    // Like any read, it sees the dataset at the log's own time if no entry can make keys expire.
    const time = isLastResort && keyspace.hasDue(now) ? asUnixMs(0) : now;
    const { db } = session;
    const user = session.isNode ? '' : session.user;
    const isRestricted = command.runsOthers === true && access.restricts({ session, user });
    const read = { request, session, db, user, time, isRestricted };
    const isShort = facts.memory.refusal !== null;
    statistics.observer.enterNow(session, command, task.args);
    const result = reads.runner.tentatively(
      (): TrialResult => {
        const run = reads.runner.runTrial(
          command,
          read,
          { time, isLastResort, isShort },
          task.args,
        );
        if (run === null) return ENTRY;
        // The entry would draw other numbers, so a script that writes by chance would do it too rarely.
        if (run.hasDrawn && !isLastResort && !onlyReads(keyspace, command, request)) return ENTRY;
        return this.#judge(replica, session, command, run.reply);
      },
      (found) => found.kind === 'read' && !(found.reply instanceof WaitReply),
    );
    statistics.observer.leave();
    return result;
  }

  #judge(replica: Replica, session: Session, command: DataCommand, reply: Reply): TrialResult {
    if (reply instanceof WaitReply) {
      if (command.kind === 'write') return ENTRY;
      if (session.pending > 0) return EARLIER_COMMANDS;
    }
    if (replica.applied >= lastVisible(replica)) return { kind: 'read', reply };
    // What is committed is applied by the end of the turn, unless this node has fallen behind.
    const { forTurn } = this.#host.held;
    return lastWait(session) === forTurn && !replica.space.isStuck ? ENTRY : forTurn;
  }
}

/**
 * A write passes a lock whose outcome is in the log but not applied. That transaction may have been answered
 * already, so only an entry sees what its client knows.
 */
function isLocked({ crossGroup: { ledger } }: Keyspace, slot: number): boolean {
  if (!ledger.hasLocks) return false;
  return ledger.conflict({ slots: slot < 0 ? 'all' : [slot], isShared: false }) !== undefined;
}

interface Attempt {
  readonly task: Task;
  readonly command: DataCommand;
  readonly request: unknown;
  readonly isLastResort: boolean;
}
