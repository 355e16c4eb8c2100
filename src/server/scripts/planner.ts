import { FIRST_LEVEL } from '../../base/feature-level.ts';
import { type LogIndex, maxIndex, NO_INDEX } from '../../base/ids.ts';
import type { DataCommand } from '../../commands/command.ts';
import { encodeAnswers, WITH_ANSWERS } from '../../commands/scripting/answers.ts';
import {
  type Invocation,
  type Program,
  partsOf,
  programOf,
} from '../../commands/scripting/calls.ts';
import type { Call } from '../../commands/scripting/eval.ts';
import type { FunctionCall } from '../../commands/scripting/fcall.ts';
import type { LoadRequest } from '../../commands/scripting/function.ts';
import { evaluate, type Needs, needsDryRun, needsOf } from '../../commands/scripting/needs.ts';
import { hashOf } from '../../commands/scripting/programs.ts';
import type { Replica } from '../../replica/replica.ts';
import { Args } from '../../resp/args.ts';
import { type ErrorReply, isError } from '../../resp/reply.ts';
import type { ScriptPolicy } from '../policy/script-policy.ts';
import type { Exchange } from '../pubsub/exchange.ts';
import type { Session } from '../session/session.ts';
import type { CacheWatch } from './cache-watch.ts';
import { DryRun, type DryRunHost } from './dry-run.ts';
import { SubscriberWatch } from './subscriber-watch.ts';

/** Sources whose needs are remembered: how many, and how long in all. */
const MAX_SOURCES = 1000;
const MAX_SOURCE_CHARS: number = 16 * 1024 * 1024;

interface Parts extends DryRunHost {
  readonly facts: { readonly logRefusal: ErrorReply | null; readonly scriptPolicy: ScriptPolicy };
  readonly pubsub: Pick<Exchange, 'inCluster'>;
  readonly scriptCache: CacheWatch;
}

/** A command as it goes into the log. */
export interface Entry extends Invocation {
  readonly args: Args;
}

interface Plan {
  readonly replica: Replica;
  readonly session: Session;
  readonly db: number;
  dryRun: DryRun | null;
}

/** Whether a write must pass the {@link ScriptPlanner}. */
export function isPlanned(command: DataCommand): boolean {
  return command.runsOthers === true || command.group === 'scripting';
}

/**
 * Every node runs a script, and must see the same. So the leader puts what only it knows into the
 * log: ahead of the script's entry, or wrapped around it.
 */
export class ScriptPlanner {
  readonly #host: Parts;
  readonly #cache: CacheWatch;
  #subscribers: SubscriberWatch | null = null;
  readonly #needs: Map<string, Needs> = new Map();
  #sourceChars = 0;
  /** The library that was proposed last, and the entry before it: a pipelined FCALL may mean it. */
  #library = '';
  #libraryAfter: LogIndex = NO_INDEX;

  constructor(host: Parts) {
    this.#host = host;
    this.#cache = host.scriptCache;
  }

  /** For a transaction or scripting command: appends what must come first, and returns its entry. */
  entry(replica: Replica, session: Session, db: number, given: Entry): Entry {
    const { table, facts } = this.#host;
    facts.scriptPolicy.publish(replica);
    const plan: Plan = { replica, session, db, dryRun: null };
    if (replica.keyspace.level !== FIRST_LEVEL) {
      for (const part of partsOf(given))
        if (part.command.group === 'scripting') this.#plan(plan, part);
    }
    if (plan.dryRun === null || plan.dryRun.answers.size === 0) return given;
    const answers = encodeAnswers(replica.applied, plan.dryRun.answers);
    const args = Args.of([WITH_ANSWERS, answers, ...given.args.strings()]);
    const command = table.internal(WITH_ANSWERS);
    // Parsed from the bytes, so that the leader sees exactly what the followers see.
    const request = command.parse(args);
    return isError(request) ? given : { command, args, request };
  }

  /** For a read-only script or transaction. */
  read(replica: Replica, session: Session, whole: Invocation): void {
    const { keyspace, raft } = replica;
    const mayAppend = raft.acceptsProposals && this.#host.facts.logRefusal === null;
    if (keyspace.level === FIRST_LEVEL || !mayAppend) return;
    session.lastWrite = maxIndex(session.lastWrite, this.#host.facts.scriptPolicy.publish(replica));
    for (const part of partsOf(whole)) {
      const program = programOf(keyspace, part);
      if (program !== undefined) this.#noteUse(replica, part, program);
    }
  }

  #noteUse(replica: Replica, { command }: Invocation, { hash, source }: Program): void {
    if (hash === null) return;
    if (command.name === 'eval_ro') this.#cache.keep(replica, hash, source);
    else if (command.name === 'evalsha_ro') this.#cache.used(replica, hash);
    else if (command.name === 'eval') this.#cache.adds(replica, hash);
  }

  #plan(plan: Plan, part: Invocation): void {
    const { replica } = plan;
    const { command, request } = part;
    // Remembers the source, for an EVALSHA that arrives before this is applied.
    if (command.name === 'script|load') hashOf(request as string);
    else if (command.name === 'script|flush') this.#cache.flushes(replica);
    else if (command.name === 'function|load') {
      this.#library = (request as LoadRequest).code;
      this.#libraryAfter = replica.raft.last;
    } else if (replica.applied <= this.#libraryAfter && command.name.startsWith('fcall')) {
      const { call } = request as FunctionCall;
      if (!isError(call)) this.#supply(plan, part, this.#library, call);
    }
    const program = programOf(replica.keyspace, part);
    if (program !== undefined) {
      this.#noteUse(replica, part, program);
      this.#supply(plan, part, program.source, program.call);
    } else if (command.runsOthers === true) this.#updateSubscribers(replica);
  }

  #supply(plan: Plan, part: Invocation, source: string, call: Call): void {
    const needs = this.#needsOf(source);
    if (needs.subscribers) this.#updateSubscribers(plan.replica);
    const mustRun = needsDryRun(needs, call);
    const db = part.db ?? plan.db;
    if ((!mustRun && needs.questions.length === 0) || db >= plan.replica.keyspace.count) return;
    plan.dryRun ??= new DryRun(this.#host, plan.replica, plan.session);
    if (mustRun) plan.dryRun.run(part, db);
    for (const operands of needs.questions) {
      const words = operands.map((operand) => evaluate(operand, call));
      plan.dryRun.ask(words, db);
    }
  }

  #updateSubscribers(replica: Replica): void {
    this.#subscribers ??= new SubscriberWatch(this.#host.pubsub.inCluster);
    this.#subscribers.update(replica);
  }

  #needsOf(source: string): Needs {
    const known = this.#needs.get(source);
    if (known !== undefined) return known;
    const needs = needsOf(this.#host.table, source);
    if (source.length > MAX_SOURCE_CHARS) return needs;
    this.#sourceChars += source.length;
    if (this.#needs.size >= MAX_SOURCES || this.#sourceChars > MAX_SOURCE_CHARS) {
      this.#needs.clear();
      this.#sourceChars = source.length;
    }
    this.#needs.set(source, needs);
    return needs;
  }
}
