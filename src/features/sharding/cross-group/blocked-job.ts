import { outcomeOf } from '../../../client/errors.ts';
import type { Blocking } from '../../../commands/command.ts';
import { interruption } from '../../../replica/outcomes/interruption.ts';
import { isError, MapReply, type Reply, type SimpleString } from '../../../resp/reply.ts';
import { listIn, textIn } from '../../../resp/reply-parts.ts';
import { reportOverdue } from '../../../server/proxy/client-queue.ts';
import type { UnblockWhy } from '../../../server/proxy/protocol.ts';
import { unblockedReply } from '../../../server/proxy/resending.ts';
import type { Timer } from '../../../world/world.ts';
import type { Done } from '../host.ts';
import { type BatchClient, batchKeyOf, wholeOf } from './batch-client.ts';
import { type Job, type JobParts, persist } from './job.ts';
import { PopBatch } from './pop-batch.ts';
import { isNothing, isPop } from './recipes.ts';
import { cancellable, type Result } from './result.ts';
import type { Signal, Signals, Sleeper } from './signals.ts';
import { withKeys } from './splitting.ts';
import { streamBatch } from './stream-batch.ts';
import type { Turns } from './turns.ts';
import { type Operation, operation, type Steps, type Word } from './work.ts';

/** Milliseconds for which a client's attempt keeps the next client of a key waiting. */
const STALL_TIME = 200;
/** Milliseconds. A change to a stream's group leaves its version alone, so consumers poll. */
const GROUP_INTERVAL = 1000;
/** Timers cannot wait longer. */
const MAX_DELAY: number = 2 ** 31 - 1;

/**
 * A blocking command on keys of several slots. It waits without taking anything, and after each signal runs
 * atomically over all its keys, which keeps their priority.
 */
export class BlockedJob implements Sleeper, BatchClient {
  readonly #parts: JobParts;
  readonly job: Job;
  readonly #blocking: Blocking;
  readonly #done: Done;
  readonly #signals: readonly Signal[];
  readonly #deadline: number;
  readonly #turns: Turns<BatchClient>;
  /** Names its keys; null: its attempts need not take turns with others'. */
  readonly line: string | null;
  readonly batchKey: string;
  /** Those that have woken it since its last attempt began, and those that this attempt answers. */
  readonly #woken: Set<Signal> = new Set();
  readonly #answering: Set<Signal> = new Set();
  /** Set only for an attempt that begins the moment that a push is reported. */
  #pushedKey: string | undefined;
  #isTrying = true;
  #hasTurn = false;
  /** It has given its attempt up, to wait for another turn. */
  #isYielding = false;
  /** A client that has run a batch keeps its turn, or overdue ones could make way for each other forever. */
  #hasBatched = false;
  isStalled = false;
  isInBatch = false;
  #timer: Timer | null = null;
  #unblocked: UnblockWhy | null = null;

  constructor(parts: JobParts, signals: Signals, job: Job, done: Done) {
    const { command, db } = job.work.operations[0] as Operation;
    const blocking = command.blocking as Blocking;
    this.#parts = parts;
    this.job = job;
    this.#blocking = blocking;
    this.#done = done;
    this.#deadline =
      job.pending.arrivedAt + (blocking.timeout(job.request) || Number.POSITIVE_INFINITY);
    const keys = new Set(blocking.keys(job.request));
    this.#signals = [...keys].map((key) => signals.of({ db, key }, blocking.type));
    for (const signal of this.#signals) signal.add(this);
    this.#turns = signals.turns;
    if (job.pending.timeOffset !== undefined) parts.host.time.listeners.add(this.#timeAdvanced);
    this.batchKey = batchKeyOf(job);
    const takesLocks = command.kind === 'write' && job.plan.parts.size > 1;
    this.line = takesLocks ? JSON.stringify([db, ...[...keys].sort()]) : null;
  }

  /** XREAD first finds out which ids `$` means. */
  start(): void {
    const job = this.job;
    const { command, args, keys } = job.work.operations[0] as Operation;
    const words = args.strings();
    const ids = words.slice(-keys.length);
    if (command.name !== 'xread' || !ids.includes('$')) {
      this.#try();
      return;
    }
    this.#read(
      keys.map(({ key }) => ['xinfo', 'stream', key]),
      (infos) => {
        const fixed = ids.map((id, i) => (id === '$' ? lastIdIn(infos[i]) : id));
        job.work = { operations: [this.#operation([...words.slice(0, -ids.length), ...fixed])] };
        this.#try();
      },
    );
  }

  wake(signal: Signal, pushedKey?: string): void {
    this.#woken.add(signal);
    if (this.#isTrying) return;
    this.#pushedKey = pushedKey;
    this.#try();
    this.#pushedKey = undefined;
  }

  /** An attempt that is under way may take an element, so it ends first. */
  unblock(why: UnblockWhy): void {
    this.#unblocked = why;
    const isIdle = !this.#isTrying || (this.line !== null && this.#turns.cancel(this.line, this));
    if (isIdle) this.#finish(unblockedReply(this.job.pending, why));
    // The attempt may last as long as an outage, and must not keep other clients waiting.
    else this.#endTurn(0);
  }

  joinBatch(): void {
    const { host, timeout } = this.#parts;
    this.isInBatch = true;
    this.isStalled = true;
    this.#timer?.cancel();
    const longest = Math.max(timeout(), this.job.pending.session.outageHold);
    this.#timer = host.world.timers.after(longest, () => reportOverdue(this.job.pending));
  }

  leaveBatch(reply?: Reply): void {
    this.isInBatch = false;
    if (reply === undefined && !this.#givesUp()) this.#try();
    else this.leaveLine(reply ?? null);
  }

  foundEmpty(): void {
    if (!this.job.pending.hasWaited) this.leaveLine(null);
  }

  leaveLine(reply: Reply): void {
    if (this.line !== null && this.#turns.cancel(this.line, this)) this.#tried(reply);
  }

  #endTurn(backlog: number): void {
    if (this.line === null || !this.#hasTurn) return;
    this.#hasTurn = false;
    this.#turns.end(this.line, this, backlog);
  }

  #try(): void {
    this.#isTrying = true;
    this.#timer?.cancel();
    this.#timer = this.#parts.host.world.timers.after(STALL_TIME, () => {
      this.isStalled = true;
      this.#wakeOthers();
      this.#limitTurn();
      this.#parts.host.touch();
    });
    if (this.line === null) this.attempt();
    else this.#turns.take(this.line, this);
  }

  /** The timeout also ends the wait for a turn, unless the client has yet to find its keys empty. */
  #limitTurn(): void {
    const { line } = this;
    const { host } = this.#parts;
    if (line === null) return;
    if (this.#timeLeft > 0) {
      this.#timer = host.world.timers.after(Math.min(MAX_DELAY, this.#timeLeft), () => {
        this.#limitTurn();
        host.touch();
      });
    } else if (!this.job.pending.hasWaited) this.#turns.hurry(line, this);
    else if (this.#turns.cancel(line, this)) this.#finish(this.#blocking.timedOut);
  }

  readonly #givesUp = (): boolean =>
    this.#unblocked !== null || (this.job.pending.hasWaited && this.#timeLeft <= 0);

  readonly #isEnding = (): boolean => !this.job.pending.hasWaited && this.#timeLeft < STALL_TIME;

  get isOverdue(): boolean {
    return this.isStalled && !this.job.pending.hasWaited && this.#timeLeft <= 0;
  }

  readonly #choose = (alone: Steps<Result>): Steps<Result> => {
    const { line } = this;
    const takesTurns = line !== null && this.#hasTurn;
    if (takesTurns && this.isOverdue && this.#turns.claimBatch(line, this))
      return cancellable(this.#batch(line, alone), () => this.#unblocked !== null);
    return cancellable(alone, (isAboutToWrite) => {
      if (this.#unblocked !== null) return true;
      this.#isYielding = takesTurns && isAboutToWrite && this.#wouldCompete(line);
      return this.#isYielding;
    });
  };

  /** When round trips are slow, attempts that lock a key only to find it empty delay all others. */
  #wouldCompete(line: string): boolean {
    const { job } = this;
    if (this.#hasBatched) return false;
    if (this.isOverdue) return !this.#turns.claimBatch(line, this);
    const isSlowPop = this.isStalled && isPop(wholeOf(job).command);
    // Ordered attempts lock their key exclusively, so even a long queue serves only one at a time.
    const { isOrdered, backlog } = job.transaction;
    return isSlowPop && this.#turns.isCrowded(line, isOrdered ? 0 : backlog);
  }

  #batch(line: string, alone: Steps<Result>): Steps<Result> {
    const { table } = this.#parts.host;
    this.#hasBatched = true;
    const waiting = (): BatchClient[] => this.#turns.waiting(line);
    return this.#blocking.type === 'stream'
      ? streamBatch(table, this.job, waiting, alone)
      : new PopBatch(table, this.job, waiting).steps(alone, {
          running: () => this.#turns.running(line),
          release: () => this.#turns.releaseBatch(line, this),
        });
  }

  attempt(): void {
    this.#hasTurn = true;
    for (const signal of this.#woken) this.#answering.add(signal);
    this.#woken.clear();
    this.job.run(this.#attempted, {
      pushedKey: this.#pushedKey,
      givesUp: this.#givesUp,
      isEnding: this.#isEnding,
      choose: this.#choose,
    });
  }

  readonly #attempted: Done = (reply) => {
    const { line, job } = this;
    const yields = this.#isYielding && !this.#givesUp();
    this.#isYielding = false;
    if (yields) {
      job.transaction.isOrdered = false;
      for (const signal of this.#answering) this.#woken.add(signal);
    }
    // In an outage, clients must not time out one after the other.
    if (isOutage(reply) && line !== null)
      for (const client of this.#turns.waiting(line))
        if (client.isOverdue && client.batchKey === this.batchKey) client.leaveLine(reply);
    this.#endTurn(isOutage(reply) ? Number.POSITIVE_INFINITY : job.transaction.backlog);
    const isOfType = isError(reply) && reply.text.startsWith('WRONGTYPE');
    if (yields) this.#try();
    else if (isOfType && job.pending.hasWaited && this.#blocking.noticesDeletion !== true)
      this.#tryRightTypes();
    else this.#tried(reply);
  };

  /** As in Redis, a key that gets another type while the client waits counts as empty. */
  #tryRightTypes(): void {
    const { job } = this;
    const { work } = job;
    const whole = work.operations[0] as Operation;
    const keys = this.#blocking.keys(job.request);
    this.#read(
      keys.map((key) => ['type', key]),
      (types) => {
        const isRight = (i: number): boolean =>
          ['none', this.#blocking.type].includes((types[i] as SimpleString).text);
        const right = [...keys.keys()].filter(isRight);
        if (right.length === 0) return this.#tried(null);
        if (right.length < keys.length)
          job.work = { operations: [this.#operation(withKeys(whole, right))] };
        job.run((reply) => {
          job.work = work;
          this.#tried(reply);
        });
      },
    );
  }

  #operation(words: readonly Word[]): Operation {
    return operation(this.#parts.host.table, this.job.pending.db, words);
  }

  #read(commands: readonly string[][], then: (replies: readonly Reply[]) => void): void {
    const job = this.job;
    const operations = commands.map((words) => this.#operation(words));
    persist(
      this.#parts,
      'node',
      () => job.transaction.run({ operations, original: [] }),
      (result) =>
        result.kind === 'done' ? then(result.replies) : this.#tried(job.replyOf(result)),
      { waitsOut: job.waitsOut },
    );
  }

  #tried(reply: Reply): void {
    const { pending } = this.job;
    this.#isTrying = false;
    this.isStalled = false;
    this.#timer?.cancel();
    if (!isNothing(reply)) {
      // Workers exit on errors, but survive a lost connection.
      this.#finish(isOutage(reply) ? interruption() : reply);
      return;
    }
    // An attempt that was given up has not shown that the keys are empty.
    if (!this.#givesUp()) this.#answering.clear();
    pending.hasWaited = true;
    if (this.#unblocked !== null) this.#finish(unblockedReply(pending, this.#unblocked));
    else if (this.#timeLeft <= 0) this.#finish(this.#blocking.timedOut);
    else if (this.#woken.size > 0) this.#try();
    else this.#sleep();
  }

  get #timeLeft(): number {
    const { host } = this.#parts;
    const { timeOffset = host.time.offset } = this.job.pending;
    return this.#deadline - host.now() - Math.max(0, host.time.offset - timeOffset);
  }

  readonly #timeAdvanced = (): void => {
    if (this.#isTrying) return;
    this.#timer?.cancel();
    if (this.#timeLeft > 0) this.#sleep();
    else this.#finish(this.#blocking.timedOut);
  };

  #sleep(): void {
    const { host } = this.#parts;
    for (const signal of this.#signals) signal.watch();
    const interval = this.#blocking.noticesDeletion === true ? GROUP_INTERVAL : MAX_DELAY;
    this.#timer = host.world.timers.after(Math.min(interval, this.#timeLeft), () => {
      if (this.#timeLeft > 0) this.#try();
      else this.#finish(this.#blocking.timedOut);
      host.touch();
    });
  }

  #finish(reply: Reply): void {
    this.#parts.host.time.listeners.delete(this.#timeAdvanced);
    this.#timer?.cancel();
    for (const signal of this.#signals) signal.remove(this);
    this.#wakeOthers();
    this.#done(reply);
  }

  #wakeOthers(): void {
    if (this.#blocking.type !== 'stream')
      for (const signal of new Set([...this.#answering, ...this.#woken])) signal.wake();
  }
}

function isOutage(reply: Reply): boolean {
  if (!isError(reply)) return false;
  return outcomeOf(reply) === 'unknown' || /^(TRYAGAIN|CLUSTERDOWN|NOTLEADER) /.test(reply.text);
}

/** From the reply of XINFO STREAM, which is an error for a missing key. */
function lastIdIn(info: Reply | undefined): string {
  const fields = info instanceof MapReply ? info.pairs.flat() : listIn(info);
  return textIn(fields[fields.indexOf('last-generated-id') + 1]) || '0-0';
}
