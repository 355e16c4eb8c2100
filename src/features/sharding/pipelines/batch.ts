import { assert } from '../../../base/assert.ts';
import { isExec } from '../../../commands/transactions/exec.ts';
import { isError, type Reply } from '../../../resp/reply.ts';
import type { ProxiedCommand } from '../../../server/proxy/client-queue.ts';
import { NO_TOUCH } from '../../../server/session/observation.ts';
import type { JobParts } from '../cross-group/job.ts';
import { ABORTED, type Result } from '../cross-group/result.ts';
import { Transaction } from '../cross-group/transaction.ts';
import type { GroupPart, Operation, Steps, Work } from '../cross-group/work.ts';
import type { Stretch } from './stretch.ts';

/** The first attempt asks all groups at once, and the later ones wait for their locks in order. */
const MAX_ATTEMPTS = 3;
const GIVEN_UP: Result = { kind: 'failed', error: ABORTED };

/** Stretches of pipelines that run as one read or one transaction. */
export class Batch {
  readonly #parts: JobParts;
  readonly #transaction: Transaction;
  readonly #work: Work;
  readonly #first: Stretch;
  readonly stretches: readonly Stretch[];
  readonly startedAt: number;
  /** While it is `deciding`, it may take effect. */
  #state: 'open' | 'deciding' | 'given-up' = 'open';

  constructor(parts: JobParts, stretches: readonly Stretch[]) {
    const { host, cluster } = parts;
    const [first] = stretches;
    assert(
      first !== undefined && stretches.every(({ key }) => key === first.key),
      'a batch is of one kind',
    );
    this.#parts = parts;
    this.#first = first;
    this.stretches = stretches;
    this.startedAt = host.now();
    const operations: Operation[] = [];
    for (const stretch of stretches)
      for (const own of stretch.operations)
        if (!isError(own)) for (const one of own) operations.push(one);
    this.#work = { operations, isBatch: true };
    this.#transaction = new Transaction(cluster, 0);
    const { self, ranges } = cluster.view.state;
    const isHome = first.groups.has(self) || ranges.some(({ group }) => group === self);
    if (this.takesLocks && isHome) this.#transaction.needs.home = self;
  }

  get takesLocks(): boolean {
    return this.#first.isWrite && this.#first.groups.size > 1;
  }

  /** A read that is not `persistent` gets one round. `done` is not called after {@link giveUp}. */
  run(isPersistent: boolean, done: (result: Result) => void): void {
    const { caller } = this.#parts;
    const { pending } = this.#first.commands[0] as ProxiedCommand;
    // A commit runs the reads too, so it needs the modes of a client that tracks keys or must not touch them.
    if (pending.session.tracking === null && (pending.observation & NO_TOUCH) === 0)
      this.#transaction.detach = (rest) => caller.run(rest, 'node', () => {});
    const steps =
      this.#first.isWrite || isPersistent
        ? this.#attempts()
        : this.#transaction.readOnce(this.#work);
    caller.run(steps, pending, (result) => {
      if (this.#state !== 'given-up') done(result);
    });
  }

  *#attempts(): Steps<Result> {
    for (let attempt = 1; ; attempt++) {
      const result = yield* this.#transaction.run(this.#work, this.#beforeDecision);
      if (result.kind !== 'again' || attempt === MAX_ATTEMPTS || this.#state === 'given-up')
        return result;
      this.#state = 'open';
      this.#parts.counters.retries++;
    }
  }

  readonly #beforeDecision = (part: GroupPart): GroupPart | Result => {
    if (this.#state === 'given-up') return GIVEN_UP;
    if (this.#first.isWrite) this.#state = 'deciding';
    return part;
  };

  /** Makes sure that it never takes effect. Returns false if it is too late for that. */
  giveUp(): boolean {
    if (this.#state === 'deciding') return false;
    this.#state = 'given-up';
    return true;
  }

  /** Answers each command from the replies of all operations, or with the one error that stands for them. */
  answer(replies: Reply): void {
    const { host, counters } = this.#parts;
    if (this.#first.groups.size > 1) counters[this.#first.isWrite ? 'writes' : 'reads']++;
    if (!Array.isArray(replies)) counters.failures++;
    const took = host.now() - this.startedAt;
    let next = 0;
    for (const { commands, operations } of this.stretches) {
      for (const [i, own] of operations.entries()) {
        const command = commands[i] as ProxiedCommand;
        let reply = isError(own) ? own : replies;
        if (!isError(own) && Array.isArray(replies)) {
          reply = isExec(command.pending.command.name)
            ? replies.slice(next, next + own.length)
            : replies[next];
          next += own.length;
        }
        this.#observe(command, took, isError(reply));
        command.queue.failedBatches = 0;
        host.proxy.finish(command, reply);
      }
    }
  }

  #observe({ pending, body }: ProxiedCommand, took: number, hasFailed: boolean): void {
    const { host, cluster } = this.#parts;
    const { slot, session, command } = pending;
    host.pubsub.tracking.hasReadElsewhere(pending, host.table, body);
    // This node counts the steps that it runs itself.
    const { replica } = host.node;
    const runsOwnPart = replica !== null && (this.#first.isWrite || replica.isLeader);
    if (session.mode.isStandalone && !(runsOwnPart && (slot < 0 || cluster.view.serves(slot))))
      host.statistics.observer.ranElsewhere(command, took, hasFailed);
  }
}
