import { assert } from '../../base/assert.ts';
import { maxIndex } from '../../base/ids.ts';
import { checksRights } from '../../commands/command.ts';
import type { Replica } from '../../replica/replica.ts';
import { encodeArgs } from '../../resp/command-encoder.ts';
import { isError, type Reply } from '../../resp/reply.ts';
import { NO_SLOT } from '../../slots/key-slot.ts';
import type { Access } from '../access/access.ts';
import type { Shared } from '../node/shared.ts';
import { isLockedSince, type StalenessBound } from '../policy/staleness.ts';
import { isForLeader } from '../scripts/on-follower.ts';
import type { Session } from '../session/session.ts';
import type { Reads } from './reads.ts';
import type { Task } from './task.ts';
import type { TaskMaker } from './task-maker.ts';

interface Parts extends Pick<Shared, 'statistics'> {
  readonly reads: Reads;
  readonly staleness: StalenessBound;
  readonly access: Pick<Access, 'rights'>;
}

/** Starts the reads that a follower answers from its own dataset. */
export class FollowerReads {
  readonly #host: Parts;
  readonly #tasks: TaskMaker;

  constructor(host: Parts, tasks: TaskMaker) {
    this.#host = host;
    this.#tasks = tasks;
  }

  /** With `raft.follower-reads`, the read waits for a barrier from the leader. */
  readConfirmed(session: Session, task: Task): void {
    const { reads, statistics } = this.#host;
    const pending = this.#tasks.pending(session, task);
    session.replies.enqueue(pending);
    pending.request = task.internal?.request ?? this.#tasks.parse(task.command, task.args);
    if (isError(pending.request)) {
      statistics.observer.refuse(task.command, true);
      session.finish(pending, pending.request);
      return;
    }
    pending.sent = encodeArgs(task.args);
    reads.prepareOnFollower(pending);
    session.replies.addRead(pending);
    reads.wait(session);
  }

  /** READONLY. False: the command needs the leader after all. */
  readStale(replica: Replica, session: Session, task: Task): boolean {
    const { command, args } = task;
    const { reads, access, statistics, staleness } = this.#host;
    assert(command.kind !== 'local', 'a stale read is a dataset command');
    const request = this.#tasks.parse(command, args);
    const isRestricted = checksRights(command) && access.rights(session) !== null;
    const { slots } = replica.keyspace;
    const proven = staleness.provenIndex(replica);
    // A script may read keys that it has not declared.
    const reach = command.runsOthers === true ? NO_SLOT : task.slot;
    if (isError(request)) session.reply(request);
    else if (task.slot >= 0 && slots?.serves(task.slot) === false) return false;
    else if (this.#tasks.needsEntry(command, task.slot)) return false;
    else if (proven === null) {
      // A script that may write is not refused for this node's lag.
      if (command.kind === 'write') return false;
      statistics.observer.refuse(command, false);
      session.reply(staleness.refusal);
    } else if (isLockedSince(replica, reach, proven)) return false;
    else if (session.pending === 0 && replica.applied >= session.lastWrite) {
      statistics.observer.enterNow(session, command, args);
      const run = (): Reply => reads.runStale(command, request, session, isRestricted);
      const mayWrite = command.kind === 'write';
      const reply = mayWrite
        ? reads.runner.tentatively(run, (found) => !isForLeader(found))
        : run();
      statistics.observer.leave();
      if (mayWrite && isForLeader(reply)) return false;
      statistics.observer.large.reply(session, command, args, reply);
    } else {
      const pending = this.#tasks.pending(session, task);
      pending.request = request;
      pending.isRestricted = isRestricted;
      reads.prepareStale(pending, command, args);
      pending.index = maxIndex(pending.index, proven);
      session.replies.enqueue(pending);
      session.replies.addRead(pending);
      reads.wait(session);
    }
    return true;
  }
}
