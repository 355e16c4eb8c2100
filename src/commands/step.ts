import type { UnixMs } from '../base/ids.ts';
import type { Prng } from '../base/prng.ts';
import type { Budget } from '../budget/budget.ts';
import type { Database, Keyspace } from '../keyspace/keyspace.ts';
import { MESSAGE_BYTES } from '../keyspace/outbox.ts';
import type { Args } from '../resp/args.ts';
import { MAX_REPLY_BYTES, replyBytes } from '../resp/encoder.ts';
import { type Reply, WaitReply } from '../resp/reply.ts';
import type { DataCommand, Rights, RunContext, ScriptNode, Stopwatch } from './command.ts';
import { runRecorded } from './feed/recorder.ts';
import { READ_ONLY } from './follow/state.ts';
import { publishes } from './pubsub/publish.ts';
import { admitStep } from './trial/rules.ts';

/** Basic cost of a command and of each word; commands that cost more charge for it themselves. */
const STEPS_OF_A_COMMAND = 1000;
const STEPS_OF_A_WORD = 300;
/** With more, a command may take long that otherwise does not. */
export const FEW_WORDS = 16;

/** One command of a transaction or a script. */
export interface Step {
  readonly db: number;
  readonly command: DataCommand;
  readonly request: unknown;
  /** Number of its arguments, including the name, and their total bytes. */
  readonly words: number;
  readonly bytes: number;
  /** For the feed: the arguments while it runs, or where they begin among those of its transaction. */
  readonly source?: Args | number;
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
  /** Size of the last step's reply, as all nodes see it. */
  replyBytes = 0;
  /** A step that would wait returns its `WaitReply`. It is not counted, because it will be run again. */
  showsWaits = false;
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

  get clock(): RunContext['clock'] {
    return this.#whole.clock;
  }

  random(): Prng {
    return this.#whole.random();
  }
}

/** Runs one step. A command that would wait returns what it has when nothing comes. */
export function runStep(context: StepContext, step: Step): Reply {
  const { command, words, bytes } = step;
  const { budget, keyspace } = context;
  budget.spendSteps(STEPS_OF_A_COMMAND + words * STEPS_OF_A_WORD);
  budget.text(bytes);
  budget.beginCommand(keyspace.bytes + (context.db.journal?.bytes ?? 0));
  const reply = runUncharged(context, step);
  if (publishes(command)) budget.keep(MESSAGE_BYTES + bytes);
  // Replies must also be encoded and sent, at a step for each byte.
  context.replyBytes = command.isOfNode === true ? 0 : Math.min(replyBytes(reply), MAX_REPLY_BYTES);
  budget.oweSteps(context.replyBytes);
  const isEmpty = reply instanceof WaitReply && !context.showsWaits;
  return isEmpty ? (command.blocking?.empty ?? null) : reply;
}

/** Runs the command of a step, which pays only what it would pay on its own. */
export function runUncharged(context: StepContext, step: Step): Reply {
  const { db, command, request, words } = step;
  if (context.keyspace.isReadOnly && command.flags.includes('write')) return READ_ONLY;
  const { trial } = context.keyspace;
  if (trial !== null) admitStep(context.keyspace, trial, command);
  context.db = context.keyspace.database(db);
  context.keyspace.narrator?.begins(command);
  const { stopwatch } = context;
  const startedAt = stopwatch?.start(command, words <= FEW_WORDS) ?? 0;
  const reply = runRecorded(context, command, request, step);
  if (!(context.showsWaits && reply instanceof WaitReply))
    stopwatch?.stop(command, startedAt, reply);
  return reply;
}
