import { laterOf } from '../../base/ids.ts';
import { Prng } from '../../base/prng.ts';
import { Budget, Overspent, readBytesFor } from '../../budget/budget.ts';
import type { DataCommand, LocalCommand, RunContext, ScriptNode } from '../../commands/command.ts';
import { arityError } from '../../commands/command-table.ts';
import { questionOf } from '../../commands/scripting/answers.ts';
import type { Invocation } from '../../commands/scripting/calls.ts';
import { asksNode } from '../../commands/scripting/local-commands.ts';
import type { Replica } from '../../replica/replica.ts';
import { Args } from '../../resp/args.ts';
import { replyBytes } from '../../resp/encoder.ts';
import { isError, type Reply } from '../../resp/reply.ts';
import type { Access } from '../access/access.ts';
import type { Shared } from '../node/shared.ts';
import type { Session } from '../session/session.ts';
import { askNode } from './ask-node.ts';

/** Half of what the entry may take: the leader does both. */
const MAX_DRY_RUN_STEPS = 2_500_000_000;
/** Questions and answers of one entry. */
const MAX_ANSWER_BYTES: number = 32 * 1024 * 1024;
/** For filing an answer, and for encoding and parsing it later. */
const ANSWER_STEPS = 3000;

export interface DryRunHost extends Pick<Shared, 'world' | 'table' | 'onBug'> {
  readonly access: Pick<Access, 'rights'>;
}

/** Collects the leader's answers for the scripts of one entry, without changing anything. */
export class DryRun implements ScriptNode {
  readonly mode = 'dry-run';
  readonly answers: Map<string, Reply> = new Map();
  readonly #host: DryRunHost;
  readonly #session: Session;
  readonly #context: RunContext;
  #bytes = 0;

  constructor(host: DryRunHost, { keyspace, clock }: Replica, session: Session) {
    const { random } = host.world;
    const prng = new Prng(random.uint32(), random.uint32());
    this.#host = host;
    this.#session = session;
    this.#context = {
      keyspace,
      db: keyspace.database(0),
      now: laterOf(clock.read(), keyspace.clock),
      random: () => prng,
      budget: new Budget(
        readBytesFor(host.world.process.limits.heap),
        undefined,
        MAX_DRY_RUN_STEPS,
      ),
      rights: host.access.rights(session) ?? undefined,
      isAnswered: false,
      scriptNode: this,
    };
  }

  answer(command: DataCommand | LocalCommand, args: Args, db: number): Reply {
    const question = questionOf(command, args, db);
    const known = this.answers.get(question);
    if (known !== undefined) return known;
    const reply = askNode(this.#host, this.#session, this.#context, { command, args, db });
    if (!asksNode(command)) return reply;
    this.#context.budget.oweSteps(ANSWER_STEPS);
    this.#bytes += question.length + replyBytes(reply);
    if (this.#bytes > MAX_ANSWER_BYTES) throw new Overspent('too many answers for one entry');
    this.answers.set(question, reply);
    return reply;
  }

  /** Runs a script without its writes, and answers what it asks. */
  run({ command, request }: Invocation, db: number): void {
    const { keyspace } = this.#context;
    const { narrator, hits, misses } = keyspace;
    // Its lookups would be notified and counted twice.
    keyspace.narrator = null;
    this.#attempt(command.name, () =>
      command.run({ ...this.#context, db: keyspace.database(db) }, request),
    );
    keyspace.narrator = narrator;
    keyspace.resetLookups(hits, misses);
  }

  /** Answers a call that is spelled out in a script. */
  ask(words: readonly string[], db: number): void {
    const args = Args.of(words);
    const command = this.#host.table.resolve(args);
    if (isError(command) || arityError(command, args) !== null || !asksNode(command)) return;
    if ((this.#context.rights?.check(command, args) ?? null) !== null) return;
    this.#attempt(command.name, () => this.answer(command, args, db));
  }

  /** What has been answered until a limit is reached still goes into the entry. */
  #attempt(name: string, work: () => void): void {
    try {
      work();
    } catch (error) {
      if (!(error instanceof Overspent)) this.#host.onBug(name, error);
    }
  }
}
