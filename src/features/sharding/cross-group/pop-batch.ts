import type { Blocking } from '../../../commands/command.ts';
import type { CommandTable } from '../../../commands/command-table.ts';
import { isError } from '../../../resp/reply.ts';
import { type BatchClient, batchKeyOf, wholeOf } from './batch-client.ts';
import type { Job } from './job.ts';
import { isNothing, isPop } from './recipes.ts';
import { AGAIN, NOTHING, type Result } from './result.ts';
import { withKeys } from './splitting.ts';
import { type Operation, operation, type Steps, type Work } from './work.ts';

/** A batch takes no further client beyond this many elements, or this estimate of their bytes. */
const MAX_ELEMENTS = 256;
const MAX_BYTES = 500_000;
/** The timeout of its locks, in election timeouts. A batch is only needed when round trips are slow. */
const LOCK_TIMEOUT = 3;

interface BatchLine {
  /** The attempts on its keys, including this one. */
  running(): number;
  /** Lets the next overdue client begin. */
  release(): void;
}

/**
 * One attempt of a blocked client, which also serves those that wait for their turns on the same keys. They
 * may time out only once the keys have been empty, and single pops may be too slow to ever empty them.
 */
export class PopBatch {
  readonly #table: CommandTable;
  readonly #job: Job;
  readonly #waiting: () => BatchClient[];
  readonly #keys: readonly string[];
  /** The average bytes of an element, by key. */
  readonly #elementBytes: Map<string, number> = new Map();
  /** The other clients for which it pops, and those for which nothing is left. */
  readonly #served: BatchClient[] = [];
  #unserved: readonly BatchClient[];

  constructor(table: CommandTable, job: Job, waiting: () => BatchClient[]) {
    const { type, keys } = wholeOf(job).command.blocking as Blocking;
    this.#table = table;
    this.#job = job;
    this.#waiting = (): BatchClient[] =>
      waiting().filter((client) => wholeOf(client.job).command.blocking?.type === type);
    this.#keys = [...new Set(keys(job.request))];
    this.#unserved = this.#waiting();
  }

  /** `alone` is the client's ordinary attempt, which takes fewer locks but can lose to a push or a pop. */
  *steps(alone: Steps<Result>, line: BatchLine): Steps<Result> {
    const { transaction } = this.#job;
    const { command } = wholeOf(this.#job);
    const keys = this.#keys;
    const counts = this.#probes(command.group === 'list' ? 'llen' : 'zcard');
    const found = yield* transaction.probe(
      this.#work([...counts, ...this.#probes('memory', 'usage')]),
    );
    if (found.kind !== 'done') return found;
    const { replies } = found;
    transaction.backlog = 0;
    if (!replies.some(Boolean)) return this.#distribute(NOTHING);
    const withoutBatch = (): Steps<Result> => {
      if (Number(replies.find(Boolean)) > line.running()) line.release();
      return alone;
    };
    const hasOnlyRivals = this.#alike().length === 0 && line.running() > 1;
    if (!isPop(command) || replies.some(isError) || hasOnlyRivals) return yield* withoutBatch();
    for (const [i, key] of keys.entries())
      this.#elementBytes.set(key, Number(replies[keys.length + i]) / Number(replies[i]) || 0);
    const checks = counts.map((count) => ({ ...count, isCheck: true }));
    let own = yield* this.#pop(checks, true);
    // The replies may have been too large together.
    if (own.kind === 'failed' && this.#served.length > 0) own = yield* this.#pop(checks, false);
    if (own.kind !== 'paused') return own;
    // A backup pauses only writes that lock.
    transaction.isOrdered = false;
    return yield* withoutBatch();
  }

  *#pop(checks: readonly Operation[], takesOthers: boolean): Steps<Result> {
    this.#served.length = 0;
    const result = yield* this.#job.transaction.runChecked(
      this.#work(checks),
      LOCK_TIMEOUT,
      (sizes) => {
        const left = new Map(this.#keys.map((key, i) => [key, Number(sizes[i])]));
        const pops = this.#assign(left, takesOthers ? this.#alike() : []);
        if (pops.length === 0) return NOTHING;
        return { ...this.#work([...checks, ...pops]), isBatch: pops.length > 1 };
      },
    );
    return this.#distribute(result);
  }

  #alike(): BatchClient[] {
    const own = batchKeyOf(this.#job);
    return this.#waiting().filter(({ batchKey }) => batchKey === own);
  }

  #probes(...words: readonly string[]): Operation[] {
    return this.#keys.map((key) => operation(this.#table, this.#job.pending.db, [...words, key]));
  }

  #work(operations: readonly Operation[]): Work {
    return { operations, original: wholeOf(this.#job).args.strings() };
  }

  /** Gives each client the first of its keys that has an element left. `left` is counted under the locks. */
  #assign(left: Map<string, number>, others: readonly BatchClient[]): Operation[] {
    const pops: Operation[] = [];
    const total = { elements: 0, bytes: 0 };
    const add = (job: Job): boolean => {
      const whole = wholeOf(job);
      const first = whole.keys.findIndex(({ key }) => left.get(key) !== 0);
      const key = whole.keys[first]?.key;
      if (key === undefined) return false;
      const size = left.get(key) ?? 0;
      const count = Math.min(countOf(whole), size);
      total.elements += count;
      total.bytes += count * (this.#elementBytes.get(key) ?? 0);
      if (pops.length > 0 && (total.elements > MAX_ELEMENTS || total.bytes > MAX_BYTES))
        return false;
      left.set(key, size - count);
      pops.push(operation(this.#table, whole.db, withKeys(whole, [first])));
      return true;
    };
    if (!add(this.#job)) return pops;
    for (const client of others) {
      if (!add(client.job)) break;
      client.joinBatch();
      this.#served.push(client);
    }
    const backlog = [...left.values()].find(Boolean) ?? 0;
    this.#job.transaction.backlog = backlog;
    this.#unserved = backlog === 0 ? this.#waiting() : [];
    return pops;
  }

  /** Tells the other clients their outcomes, and returns that of its own. */
  #distribute(result: Result): Result {
    const [own = null, ...others] =
      result.kind === 'done' ? result.replies.slice(this.#keys.length) : [];
    if (result.kind === 'done') for (const client of this.#unserved) client.foundEmpty();
    for (const [i, client] of this.#served.entries()) {
      const reply = result.kind === 'unanswered' ? result.error : (others[i] ?? null);
      client.leaveBatch(isNothing(reply) ? undefined : reply);
    }
    if (result === NOTHING || !('replies' in result)) return result;
    // A key has expired, or has got another type.
    return isNothing(own) ? AGAIN : { kind: 'done', replies: [own] };
  }
}

/** The most elements that the pop takes. Only COUNT makes a command this long. */
function countOf({ args, keys }: Operation): number {
  return args.count > keys.length + 4 ? Number(args.string(args.count - 1)) : 1;
}
