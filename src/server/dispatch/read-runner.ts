import { asUnixMs, laterOf, type UnixMs } from '../../base/ids.ts';
import { Prng } from '../../base/prng.ts';
import { Budget, Overspent, readBytesFor } from '../../budget/budget.ts';
import { runAs } from '../../commands/acl/internal-users.ts';
import type { DataCommand, RunContext, ScriptNode, Stopwatch } from '../../commands/command.ts';
import { DATABASE_OUT_OF_RANGE } from '../../commands/errors.ts';
import { loadingRefusal } from '../../commands/loading.ts';
import { StepContext } from '../../commands/step.ts';
import type { Database, Keyspace } from '../../keyspace/keyspace.ts';
import type { Replica } from '../../replica/replica.ts';
import { type Reply, WaitReply } from '../../resp/reply.ts';
import type { Shared } from '../node/shared.ts';
import { wordsOf } from '../observe/words.ts';
import type { Exchange } from '../pubsub/exchange.ts';
import { askNode } from '../scripts/ask-node.ts';
import type { PendingReply, Session } from '../session/session.ts';

export interface ReadRunnerHost extends Pick<Shared, 'world' | 'table' | 'statistics' | 'onBug'> {
  readonly pubsub: Pick<Exchange, 'publish'>;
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

  constructor(replica: Replica, host: ReadRunnerHost) {
    this.#replica = replica;
    this.#host = host;
    this.#context = new ReadContext(replica.keyspace, host);
    this.#bytes = readBytesFor(host.world.process.limits.heap);
  }

  /** `from`: for the slow log. `asView`: the reply is encoded at once. */
  run(command: DataCommand, read: Read, from: PendingReply | Session, asView = false): Reply {
    const { stopwatch } = this.#context;
    const startedAt = stopwatch.start(command, command.arity > 0);
    if (command.runsOthers === true) this.#answerScripts(read.session);
    const reply = this.#run(command, read, asView);
    if (stopwatch.stop(command, startedAt, reply)) {
      stopwatch.explain(wordsOf(command.name, read.request), from);
    }
    return reply;
  }

  /** The scripts of the next read run on this node alone, so they may ask it anything. */
  #answerScripts(session: Session): void {
    const context = this.#context;
    context.scriptNode = {
      mode: this.#replica.isLeader ? 'leader-read' : 'follower-read',
      answer: (command, args, db) => askNode(this.#host, session, context, { command, args, db }),
    };
  }

  #run(
    command: DataCommand,
    { request, db, user, time, isRestricted }: Read,
    asView: boolean,
  ): Reply {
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
    context.budget.begin(this.#bytes);
    try {
      let reply: Reply;
      if (isRestricted)
        reply = runAs(this.#host.table, user, new StepContext(context), { command, request });
      else if (asView && command.runAsView !== undefined)
        reply = command.runAsView(context, request);
      else reply = command.run(context, request);
      if (!keyspace.outbox.isEmpty) this.#host.pubsub.publish(keyspace.outbox.take());
      // A read never waits: on a single node nothing would wake it.
      return reply instanceof WaitReply ? (command.blocking?.empty ?? null) : reply;
    } catch (error) {
      if (error instanceof Overspent) return error.reply;
      // A read changes nothing, so a bug in one need not stop the node: its client gets an error.
      return this.#host.onBug(command.name, error);
    }
  }
}
