import { assert } from '../../base/assert.ts';
import { checksRights } from '../../commands/command.ts';
import type { Replica } from '../../replica/replica.ts';
import { encodeArgs } from '../../resp/command-encoder.ts';
import { isError } from '../../resp/reply.ts';
import type { Observer } from '../observe/observer.ts';
import { isForLeader } from '../scripts/on-follower.ts';
import type { Session } from '../session/session.ts';
import type { Reads } from './reads.ts';
import type { Task } from './task.ts';
import type { TaskMaker } from './task-maker.ts';

interface FollowerReadsHost {
  readonly statistics: { readonly observer: Observer };
  readonly reads: Reads;
  readonly access: { rights(session: Session): object | null };
}

/** Starts the reads that a follower answers from its own dataset. */
export class FollowerReads {
  readonly #host: FollowerReadsHost;
  readonly #tasks: TaskMaker;

  constructor(host: FollowerReadsHost, tasks: TaskMaker) {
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

  /** READONLY. False: it is a script that needs the leader after all. */
  readStale(replica: Replica, session: Session, task: Task): boolean {
    const { command, args } = task;
    const { reads, access, statistics } = this.#host;
    assert(command.kind !== 'local', 'a stale read is a dataset command');
    const request = this.#tasks.parse(command, args);
    const isRestricted = checksRights(command) && access.rights(session) !== null;
    const { slots } = replica.keyspace;
    if (isError(request)) session.reply(request);
    else if (task.slot >= 0 && slots?.serves(task.slot) === false) return false;
    else if (this.#tasks.needsEntry(command, task.slot)) return false;
    else if (session.pending === 0 && replica.applied >= session.lastWrite) {
      statistics.observer.enterNow(session, command, args);
      const reply = reads.runStale(command, request, session, isRestricted);
      statistics.observer.leave();
      if (command.kind === 'write' && isForLeader(reply)) return false;
      statistics.observer.large.reply(session, command, args, reply);
    } else {
      const pending = this.#tasks.pending(session, task);
      pending.request = request;
      pending.isRestricted = isRestricted;
      reads.prepareStale(pending, command, args);
      session.replies.enqueue(pending);
      session.replies.addRead(pending);
      reads.wait(session);
    }
    return true;
  }
}
