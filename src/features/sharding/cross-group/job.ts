import { slotOfCommand } from '../../../commands/slots/slot-of.ts';
import { discardedFor, isExec } from '../../../commands/transactions/exec.ts';
import { type ErrorReply, isError, NULL_ARRAY, type Reply } from '../../../resp/reply.ts';
import { decodeCommand } from '../../../server/observe/carried.ts';
import type { PendingReply } from '../../../server/session/session.ts';
import { outageIn } from '../../../server/session/standalone-errors.ts';
import { SEVERAL_SLOTS } from '../../../slots/key-slot.ts';
import type { HeldRange } from '../../../slots/state.ts';
import type { Done, GroupsHost } from '../host.ts';
import type { GroupSessions } from '../keyspace/group-session.ts';
import { type Caller, LEVEL_TOO_LOW, type Principal } from './caller.ts';
import { isOverdue } from './overtaken.ts';
import { type Plan, searches } from './plan.ts';
import { Recipe } from './recipes.ts';
import { BEHIND_STUCK_LOCK, NOTHING, type Result, SLOT_IN_MOVE } from './result.ts';
import { type Cluster, Transaction } from './transaction.ts';
import { type GroupAnswer, operation, type Steps, type Work, workOf } from './work.ts';

/** Milliseconds between two attempts grow up to this. */
const MAX_BACKOFF = 20;
/** The same behind a stuck lock, which may last long, since each attempt briefly locks other groups. */
const MAX_LONG_BACKOFF = 200;
/** Attempts that find a slot moved, after which this node no longer waits for its own log to say where. */
const MOVED_BEFORE_REFRESH = 3;
/** Refusals that an unsharded cluster reports as a discarded transaction. */
const DISCARDS = /^(ERR|OOM|MISCONF|NOREPLICAS|NOPERM) /;

export interface Counters {
  /** Commands whose keys were in one group; and in several, without and with an entry. */
  oneGroup: number;
  reads: number;
  writes: number;
  retries: number;
  failures: number;
}

export interface JobParts {
  readonly host: GroupsHost;
  readonly cluster: Cluster;
  readonly caller: Caller;
  readonly sessions: GroupSessions;
  readonly counters: Counters;
  /** Asks the other groups for their slot maps, since this node's may be old. */
  refreshRoutes(): void;
  /** Milliseconds after which no new attempt begins. */
  timeout(): number;
}

interface Persistence {
  readonly transaction?: Pick<Transaction, 'progressedAt' | 'yieldedAt'>;
  /** Whether the client no longer waits. The result then has no reply. */
  readonly givesUp?: (() => boolean) | undefined;
  /** Whether the client still waits out an outage. Attempts then go on beyond the timeout. */
  readonly waitsOut?: () => boolean;
}

/** What an attempt of a blocked client knows beyond its command. */
export interface Wake extends Pick<Persistence, 'givesUp'> {
  /** The key that has just got an element. */
  readonly pushedKey?: string | undefined;
  /** Whether the client would time out on this attempt's word alone, before a signal could wake it. */
  readonly isEnding?: () => boolean;
  /** Returns the steps to run in place of each ordinary attempt. */
  readonly choose?: (alone: Steps<Result>) => Steps<Result>;
}

/** Makes attempts until one has a result, or the time is over. */
export function persist(
  { host, cluster, caller, counters, timeout, refreshRoutes }: JobParts,
  principal: Principal,
  attempt: () => Steps<Result>,
  done: (result: Result) => void,
  { transaction, givesUp, waitsOut }: Persistence = {},
): void {
  const startedAt = host.now();
  let deadline = startedAt + timeout();
  let since: number = startedAt;
  let backoff = 0;
  let moved = 0;
  /** The first of the latest refusals for a move that have left the slot map as it was. */
  let refusedAt: number | null = null;
  let { ranges } = cluster.view.state;
  const start = (): void => {
    // One that has had its turn queues anew, or it would take its locks again and again before all others.
    const { progressedAt = startedAt, yieldedAt = startedAt } = transaction ?? {};
    since = Math.max(startedAt, progressedAt, yieldedAt);
    caller.run(attempt(), principal, ended, since);
  };
  const retry = (result: Result, now: number): void => {
    counters.retries++;
    const keepsAge =
      result === SLOT_IN_MOVE && keepsItsAge(host, now - startedAt, now - (refusedAt ?? now));
    if (keepsAge && transaction !== undefined) transaction.yieldedAt = since;
    if (result === SLOT_IN_MOVE && ++moved >= MOVED_BEFORE_REFRESH) refreshRoutes();
    if (result.kind === 'again') start();
    else {
      backoff = nextBackoff(backoff, result);
      host.world.timers.after(backoff, start);
    }
  };
  const ended = (result: Result): void => {
    // Each move of a rebalancing may be in the way of a command on many slots, but they do end.
    const hasMoved = result === SLOT_IN_MOVE && !isSameMap(ranges, cluster.view.state.ranges);
    ranges = cluster.view.state.ranges;
    if (result.kind === 'paused' || hasMoved) deadline = host.now() + timeout();
    if (transaction !== undefined)
      deadline = Math.max(deadline, transaction.progressedAt + timeout());
    const isGone = typeof principal !== 'string' && principal.isGone;
    const waitsOn = waitsOut?.() === true;
    if (!('error' in result) || result.kind === 'unanswered') done(result);
    else if (result.kind === 'failed' && !(waitsOn && outageIn(result.error, true))) done(result);
    else if (givesUp?.() === true) done(NOTHING);
    else {
      const now = host.now();
      refusedAt = result === SLOT_IN_MOVE && !hasMoved ? (refusedAt ?? now) : null;
      if ((now >= deadline && !waitsOn) || isGone) done({ kind: 'failed', error: result.error });
      else retry(result, now);
    }
  };
  start();
}

function nextBackoff(backoff: number, result: Result): number {
  return result === BEHIND_STUCK_LOCK
    ? Math.min(MAX_LONG_BACKOFF, Math.floor(1.5 * backoff) + 1)
    : Math.min(MAX_BACKOFF, backoff + 1);
}

/**
 * Whether a transaction that has met a move keeps its age, by which it goes before other transactions and
 * the next move. It does not if the same move has refused it for long, since that one may be stuck.
 */
function keepsItsAge(host: GroupsHost, age: number, refusedFor: number): boolean {
  return isOverdue(host.settings, age) && !isOverdue(host.settings, refusedFor);
}

/** A search fails while the groups differ about its index, which passes. */
function* repeatedInOutage(read: Steps<Result>, { operations }: Work): Steps<Result> {
  const result = yield* read;
  if (result.kind !== 'done') return result;
  for (const [i, one] of operations.entries()) {
    const error = searches(one) ? outageIn(result.replies[i] ?? null, false) : null;
    if (error !== null) return { kind: 'later', error };
  }
  return result;
}

function isSameMap(a: readonly HeldRange[], b: readonly HeldRange[]): boolean {
  return a === b || JSON.stringify(a) === JSON.stringify(b);
}

/** A client's command or transaction that the coordinator runs. */
export class Job {
  readonly #parts: JobParts;
  readonly pending: PendingReply;
  readonly #body: Buffer;
  /** Parsed, or the error in its arguments. */
  readonly request: unknown;
  readonly done: Done;
  work: Work;
  transaction: Transaction;
  /** By the slot map at its arrival. */
  readonly plan: Plan;
  /** The answer of the one group that it was sent to, if it has not run there. */
  refusal: GroupAnswer | null = null;
  #pushedKey: string | undefined;
  /** When it arrived, or was last woken. */
  #since: number;

  constructor(parts: JobParts, pending: PendingReply, body: Buffer, done: Done) {
    const { table } = parts.host;
    const whole = operation(table, pending.db, decodeCommand(body));
    this.#parts = parts;
    this.pending = pending;
    this.#body = body;
    this.done = done;
    this.#since = parts.host.now();
    this.request = whole.command.parse(whole.args);
    this.work = isError(this.request) ? { operations: [] } : workOf(table, whole, this.request);
    this.transaction = this.#newTransaction();
    this.plan = this.transaction.plan(this.work);
  }

  #newTransaction(): Transaction {
    const { cluster, host, caller } = this.#parts;
    const transaction = new Transaction(cluster, host.world.random.uint32());
    // A commit renews the tracking of keys, which must be in place before the client caches them.
    if (this.pending.session.tracking === null)
      transaction.detach = (rest) => caller.run(rest, 'node', () => {});
    return transaction;
  }

  /** Whether one entry in one group is expected to do, so that others may be sent behind it. */
  get isOneEntry(): boolean {
    const { plan, pending, refusal } = this;
    const isWrite = !plan.isRead && !pending.isPatient;
    return isWrite && refusal === null && plan.parts.size === 1 && plan.unserved === null;
  }

  readonly waitsOut = (): boolean => {
    const { hasGivenUp, outageHold } = this.pending.session;
    return !hasGivenUp && this.#parts.host.now() - this.#since < outageHold;
  };

  /** Runs it without blocking. */
  run(done: Done, { pushedKey, givesUp, isEnding, choose }: Wake = {}): void {
    const { request } = this;
    if (isError(request)) {
      this.#parts.host.later(() => done(request));
      return;
    }
    if (this.pending.hasWaited) {
      this.transaction = this.#newTransaction();
      this.#since = this.#parts.host.now();
    }
    this.#pushedKey = pushedKey;
    const ended = (result: Result): void => {
      if (result.kind === 'failed' && result.error === LEVEL_TOO_LOW) this.#runByOldRules(done);
      else done(this.replyOf(result));
    };
    const attempt = (): Steps<Result> => {
      const steps = this.#attempt(isEnding);
      const isRepeatable =
        this.plan.isRead &&
        this.work.operations.some(searches) &&
        this.pending.session.hidesOutages;
      const alone = isRepeatable ? repeatedInOutage(steps, this.work) : steps;
      return choose?.(alone) ?? alone;
    };
    persist(this.#parts, this.pending, attempt, ended, {
      transaction: this.transaction,
      givesUp,
      waitsOut: this.waitsOut,
    });
  }

  #attempt(isEnding: Wake['isEnding']): Steps<Result> {
    const { refusal, transaction, work } = this;
    this.refusal = null;
    if (refusal !== null) return transaction.failed(this.plan, refusal);
    const [only] = work.operations;
    if (only === undefined || isExec(this.pending.command.name)) return transaction.run(work);
    const recipe = new Recipe(this.#parts.host.table, transaction, only).steps(
      this.#pushedKey,
      isEnding,
    );
    this.#pushedKey = undefined;
    return recipe !== null && transaction.plan(work).parts.size > 1
      ? recipe
      : transaction.run(work);
  }

  /** During an upgrade, a script on one slot still runs in a group of an earlier level. */
  #runByOldRules(done: Done): void {
    const { host, sessions, cluster } = this.#parts;
    const { command, args, db } = operation(host.table, this.pending.db, decodeCommand(this.#body));
    const slot = slotOfCommand(host.table, command, args, cluster.view, db);
    // Without a journal, a script that is known to use other keys would stop half way.
    const { keys, patterns } = this.transaction.needs;
    const isSpread = this.plan.parts.size > 1 || keys.size + patterns.length > 0;
    if (slot === SEVERAL_SLOTS || isSpread) done(LEVEL_TOO_LOW);
    else sessions.send({ command, body: this.#body, client: this.pending, slot }, done);
  }

  replyOf(result: Result): Reply {
    const isTransaction = isExec(this.pending.command.name);
    if (result.kind === 'watch') return NULL_ARRAY;
    if ('replies' in result) return isTransaction ? result.replies : (result.replies[0] ?? null);
    this.#parts.counters.failures++;
    const error: ErrorReply = result.error;
    const isDiscarded = isTransaction && result.kind !== 'unanswered';
    return isDiscarded && DISCARDS.test(error.text) ? discardedFor(error) : error;
  }
}
