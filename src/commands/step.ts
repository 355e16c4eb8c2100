import type { UnixMs } from '../base/ids.ts';
import type { Prng } from '../base/prng.ts';
import type { Database, Keyspace } from '../keyspace/keyspace.ts';
import { MAX_REPLY_BYTES, replyBytes } from '../resp/encoder.ts';
import { type Reply, WaitReply } from '../resp/reply.ts';
import type { Budget } from './budget.ts';
import type { DataCommand, Rights, RunContext, ScriptNode, Stopwatch } from './command.ts';

/** Basic cost of each word; commands that cost more charge for it themselves. */
const STEPS_OF_A_WORD = 800;
/** Minimum bytes of a word once it is a key, an element, or a reply. */
const BYTES_OF_A_WORD = 64;
/** Replies must also be encoded and sent. */
const STEPS_OF_A_REPLIED_BYTE = 2;
/** With more, a command may take long that otherwise does not. */
const FEW_WORDS = 16;

/** One command of a transaction or a script. */
export interface Step {
  readonly db: number;
  readonly command: DataCommand;
  readonly request: unknown;
  /** Number of its arguments, including the name, and their total bytes. */
  readonly words: number;
  readonly bytes: number;
}

/** What steps see: the context of the whole, with a database of their own. */
export class StepContext implements RunContext {
  readonly keyspace: Keyspace;
  readonly now: UnixMs;
  readonly budget: Budget;
  readonly isAnswered: boolean;
  readonly isShort: boolean;
  db: Database;
  readonly stopwatch: Stopwatch | undefined;
  rights: Rights | undefined;
  scriptNode: ScriptNode | undefined;
  readonly #whole: RunContext;

  constructor(
    whole: RunContext,
    isAnswered: boolean = whole.isAnswered,
    isShort: boolean = whole.isShort === true,
  ) {
    this.isShort = isShort;
    this.keyspace = whole.keyspace;
    this.now = whole.now;
    this.budget = whole.budget;
    this.isAnswered = isAnswered;
    this.db = whole.db;
    this.stopwatch = whole.stopwatch;
    this.rights = whole.rights;
    this.scriptNode = whole.scriptNode;
    this.#whole = whole;
  }

  random(): Prng {
    return this.#whole.random();
  }
}

/** Runs one step. A command that would wait returns what it has when nothing comes. */
export function runStep(context: StepContext, step: Step): Reply {
  const { command, words, bytes } = step;
  context.budget.spendSteps(words * STEPS_OF_A_WORD);
  context.budget.text(bytes);
  context.budget.spendBytes(words * BYTES_OF_A_WORD);
  const reply = runUncharged(context, step);
  // Longer replies are measured only in part, and how much of them may differ between nodes.
  const payer = command.isScan === true ? context.budget.aside : context.budget;
  payer.oweSteps(Math.min(replyBytes(reply), MAX_REPLY_BYTES) * STEPS_OF_A_REPLIED_BYTE);
  return reply instanceof WaitReply ? (command.blocking?.empty ?? null) : reply;
}

/** Runs the command of a step, which pays only what it would pay on its own. */
export function runUncharged(context: StepContext, { db, command, request, words }: Step): Reply {
  context.db = context.keyspace.database(db);
  context.keyspace.narrator?.begins(command);
  const { stopwatch } = context;
  const startedAt = stopwatch?.start(command, words <= FEW_WORDS) ?? 0;
  const reply = command.run(context, request);
  stopwatch?.stop(command, startedAt, reply);
  return reply;
}
