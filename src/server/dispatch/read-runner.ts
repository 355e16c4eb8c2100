import { asUnixMs, laterOf, type UnixMs } from '../../base/ids.ts';
import { Prng } from '../../base/prng.ts';
import { Budget, Overspent, readBytesFor } from '../../budget/budget.ts';
import { runAs } from '../../commands/acl/internal-users.ts';
import type { DataCommand, RunContext, ScriptNode, Stopwatch } from '../../commands/command.ts';
import { beginEntry } from '../../commands/entry-budget.ts';
import { DATABASE_OUT_OF_RANGE } from '../../commands/errors.ts';
import { loadingRefusal } from '../../commands/loading.ts';
import { FEW_WORDS, StepContext } from '../../commands/step.ts';
import type { Database, Keyspace } from '../../keyspace/keyspace.ts';
import { NEEDS_ENTRY, type Trial } from '../../keyspace/trial/trial.ts';
import type { Replica } from '../../replica/replica.ts';
import type { Args } from '../../resp/args.ts';
import { type Reply, WaitReply } from '../../resp/reply.ts';
import type { Shared } from '../node/shared.ts';
import { wordsOf } from '../observe/words.ts';
import type { Exchange } from '../pubsub/exchange.ts';
import { askNode } from '../scripts/ask-node.ts';
import type { CacheWatch } from '../scripts/cache-watch.ts';
import type { PendingReply, Session } from '../session/session.ts';

export interface ReadRunnerHost extends Pick<Shared, 'world' | 'table' | 'statistics' | 'onBug'> {
  readonly pubsub: Pick<Exchange, 'publish'>;
  readonly scriptCache: Pick<CacheWatch, 'inLog' | 'compiled'>;
}

/**
 * `time`: when the read arrived; it was checked that no key is due by then without an entry. A
 * later time could show a key as expired that comes back when another node leads.
 */
type Read = Pick<PendingReply, 'request' | 'session' | 'db' | 'user' | 'time' | 'isRestricted'>;

class ReadContext implements RunContext {
  readonly keyspace: Keyspace;
  readonly stopwatch: Stopwatch;
  readonly clock: () => number;
  readonly #prng: Prng;
  readonly budget: Budget = new Budget();
  readonly isAnswered = true;
  isShort = false;
  /** Whether random numbers were asked for since this was last reset. */
  hasDrawn = false;
  scriptNode: ScriptNode | undefined = undefined;
  db: Database;
  now: UnixMs = asUnixMs(0);

  constructor(keyspace: Keyspace, { world, statistics }: ReadRunnerHost) {
    this.keyspace = keyspace;
    this.stopwatch = statistics.observer;
    this.clock = () => world.clock.monotonic();
    this.db = keyspace.database(0);
    this.#prng = new Prng(world.random.uint32(), world.random.uint32());
  }

  random(): Prng {
    this.hasDrawn = true;
    return this.#prng;
  }
}

/** Runs reads on this node's dataset, within a budget. `Reads` decides when. */
export class ReadRunner {
  readonly #replica: Replica;
  readonly #host: ReadRunnerHost;
  readonly #context: ReadContext;
  /** Bytes of memory a read may use. */
  readonly #bytes: number;
  readonly #cache: ScriptNode['cache'];

  constructor(replica: Replica, host: ReadRunnerHost) {
    this.#replica = replica;
    this.#host = host;
    this.#context = new ReadContext(replica.keyspace, host);
    this.#bytes = readBytesFor(host.world.process.limits.heap);
    this.#cache = {
      inLog: (hash) => host.scriptCache.inLog(replica, hash),
      compiled: (hash) => host.scriptCache.compiled(hash),
    };
  }

  /** Runs work that may be repeated. Only if it is kept does it count, and are its messages published. */
  tentatively<T>(work: () => T, isKept: (result: T) => boolean): T {
    const { keyspace } = this.#replica;
    const { observer } = this.#host.statistics;
    const { hits, misses, outbox } = keyspace;
    const messages = outbox.length;
    observer.beginTentative();
    const result = work();
    const keeps = isKept(result);
    observer.endTentative(keeps);
    if (keeps) this.#publish();
    else {
      keyspace.resetLookups(hits, misses);
      outbox.truncate(messages);
    }
    return result;
  }

  /** The run of a read that begins to wait is not kept. As in Redis, its hits and misses still show. */
  lookUp(command: DataCommand, db: number, keys: readonly string[]): void {
    const { keyspace } = this.#replica;
    keyspace.narrator?.begins(command);
    for (const key of keys) keyspace.database(db).lookupRead(key, keyspace.clock);
    this.#publish();
  }

  #publish(): void {
    const { outbox } = this.#replica.keyspace;
    if (!outbox.isEmpty) this.#host.pubsub.publish(outbox.take());
  }

  /** Runs a command as its entry would, up to the first change. Returns null if it has come to one. */
  runTrial(
    command: DataCommand,
    read: Read,
    trial: Trial & { readonly isShort: boolean },
    args: Args,
  ): { readonly reply: Reply; readonly hasDrawn: boolean } | null {
    const context = this.#context;
    const { keyspace, stopwatch } = context;
    context.isShort = trial.isShort;
    context.hasDrawn = false;
    keyspace.narrator?.begins(command);
    const startedAt = stopwatch.start(command, args.count <= FEW_WORDS);
    if (command.runsOthers === true) this.#answerScripts(read.session, 'trial');
    const reply = keyspace.inTrial(trial, () => this.#run(command, read, false));
    context.isShort = false;
    if (reply === undefined) return null;
    if (stopwatch.stop(command, startedAt, reply)) stopwatch.explain(args, read.session);
    return { reply, hasDrawn: context.hasDrawn };
  }

  /** `from`: for the slow log. `asView`: the reply is encoded at once. */
  run(command: DataCommand, read: Read, from: PendingReply | Session, asView = false): Reply {
    const { stopwatch } = this.#context;
    const startedAt = stopwatch.start(command, command.arity > 0);
    if (command.runsOthers === true || command.group === 'scripting')
      this.#answerScripts(read.session, this.#replica.isLeader ? 'leader-read' : 'follower-read');
    const found = this.#run(command, read, asView) ?? null;
    // Nothing would wake a read that has begun to wait here.
    const reply = found instanceof WaitReply ? (command.blocking?.empty ?? null) : found;
    if (!this.#host.statistics.observer.isTentative) this.#publish();
    if (stopwatch.stop(command, startedAt, reply)) {
      stopwatch.explain(wordsOf(command.name, read.request), from);
    }
    return reply;
  }

  /** The scripts of the next read run on this node alone, so they may ask it anything. */
  #answerScripts(session: Session, mode: ScriptNode['mode']): void {
    const context = this.#context;
    context.scriptNode = {
      mode,
      cache: this.#cache,
      answer: (command, args, db) => askNode(this.#host, session, context, { command, args, db }),
    };
  }

  /** Returns undefined if a trial has ended. */
  #run(
    command: DataCommand,
    { request, db, user, time, isRestricted }: Read,
    asView: boolean,
  ): Reply | undefined {
    const context = this.#context;
    const { keyspace } = context;
    if (db >= keyspace.count) return DATABASE_OUT_OF_RANGE;
    // The groups of a standby load by transactions, which first ask whether each group can commit.
    const refusal =
      keyspace.isImporting && !(keyspace.isFollowing && command.twoPhase?.isProbe?.(request))
        ? loadingRefusal(command, keyspace)
        : null;
    if (refusal !== null) return refusal;
    context.db = keyspace.database(db);
    context.now = laterOf(time, keyspace.clock);
    context.budget.isForEntry = false;
    if (keyspace.trial === null) context.budget.begin(this.#bytes);
    else beginEntry(context.budget, keyspace);
    try {
      if (isRestricted)
        return runAs(this.#host.table, user, new StepContext(context), { command, request });
      if (asView && command.runAsView !== undefined) return command.runAsView(context, request);
      return command.run(context, request);
    } catch (error) {
      if (error === NEEDS_ENTRY) return undefined;
      if (error instanceof Overspent) return error.reply;
      // A read changes nothing, so a bug in one need not stop the node: its client gets an error.
      return this.#host.onBug(command.name, error);
    }
  }
}
