import { DEFAULT_ENTRY_BYTES, refusalOf } from '../../budget/budget.ts';
import type { Database, Keyspace } from '../../keyspace/keyspace.ts';
import { Journal } from '../../keyspace/undo/journal.ts';
import { Args } from '../../resp/args.ts';
import { ErrorReply, isError, NULL_ARRAY, type Reply } from '../../resp/reply.ts';
import { readNumber } from '../args.ts';
import { type DataCommand, dataCommand, type RunContext } from '../command.ts';
import { arityError, type CommandTable } from '../command-table.ts';
import { DATABASE_OUT_OF_RANGE } from '../errors.ts';
import { keptBytes, SharedTexts } from '../shared-texts.ts';
import { withEpoch, withoutEpoch } from '../slots/versions.ts';
import { runStep, runUncharged, type Step, StepContext } from '../step.ts';
import { isBounded } from './bounded.ts';

/** A key that must not have changed since it was watched. */
export interface Watch {
  readonly db: number;
  readonly key: string;
  /** From {@link Database.version}. */
  readonly version: number;
}

export interface ExecRequest {
  readonly watches: readonly Watch[];
  readonly steps: readonly Step[];
}

/** As objects, a reply takes at most this many times its encoded size. */
const MAX_REPLY_EXPANSION = 4;
const ABORTED = 'EXECABORT Transaction discarded because of: ';
const MALFORMED = new ErrorReply('ERR malformed transaction');

/** The reply if a database does not exist or a watched key has changed; otherwise null. */
export function failedCheck(keyspace: Keyspace, request: ExecRequest): Reply {
  const { count } = keyspace;
  if (request.watches.some(({ db }) => db >= count)) return DATABASE_OUT_OF_RANGE;
  if (request.steps.some(({ db }) => db >= count)) return DATABASE_OUT_OF_RANGE;
  for (const { db, key, version } of request.watches) {
    const own = withoutEpoch(keyspace, db, key, version);
    if (own === null || !keyspace.database(db).isUnchanged(key, own)) return NULL_ARRAY;
  }
  return null;
}

/**
 * Returns only null if a watched key has changed; otherwise runs every step, whatever those before
 * it returned. If the budget runs out, all steps are undone.
 */
function runExec(context: RunContext, request: ExecRequest, isWrite: boolean): Reply {
  const failure = failedCheck(context.keyspace, request);
  if (failure !== null) return failure;
  if (isBounded(request.steps)) return runBounded(new StepContext(context), request.steps);
  const mayChange = isWrite && context.keyspace.trial === null;
  const journal = mayChange ? new Journal(context.keyspace) : undefined;
  try {
    const replies = runSteps(new StepContext(context), request.steps, isWrite);
    journal?.commit();
    return replies;
  } catch (error) {
    const refusal = refusalOf(error);
    journal?.rollBack();
    return discardedFor(refusal);
  }
}

function runBounded(context: StepContext, steps: readonly Step[]): Reply[] {
  return steps.map((step) => {
    context.budget.begin(DEFAULT_ENTRY_BYTES);
    return runUncharged(context, step);
  });
}

export function runSteps(context: StepContext, steps: readonly Step[], isWrite: boolean): Reply[] {
  const { budget } = context;
  const texts = new SharedTexts();
  const replies: Reply[] = [];
  for (const step of steps) {
    const reply = runStep(context, step);
    const { replyBytes } = context;
    // A reply shares its strings with the dataset, unless a write replaces them or a script made them.
    const strings = isWrite || step.command.runsOthers === true ? keptBytes(reply, replyBytes) : 0;
    const objects = Math.min(budget.commandBytes, replyBytes * MAX_REPLY_EXPANSION);
    // Arguments are in memory already, so storing them is free.
    budget.keep(Math.max(strings, objects) - step.bytes);
    if (context.isAnswered) replies.push(texts.keep(reply));
  }
  return replies;
}

/** Why a step may not run; null: it may. */
type StepGate = (command: DataCommand, args: Args, db: number) => ErrorReply | null;

/** The first refusal that a step of an encoded transaction meets; null: there is none. Parses no step. */
export function refusedStep(table: CommandTable, args: Args, gate: StepGate): ErrorReply | null {
  const request = new ExecReader(table, args, { gate }).read();
  return isError(request) ? request : null;
}

/** Reads the words of {@link encodeExec} and checks everything, since another node wrote them. */
export class ExecReader {
  readonly #table: CommandTable;
  readonly #args: Args;
  readonly #part = new Args();
  readonly #gate: StepGate | undefined;
  readonly #allowsInternal: boolean;
  #at = 1;

  constructor(
    table: CommandTable,
    args: Args,
    options?: { readonly gate?: StepGate; readonly allowsInternal?: boolean },
  ) {
    this.#gate = options?.gate;
    this.#allowsInternal = options?.allowsInternal === true;
    this.#table = table;
    this.#args = args;
  }

  read(): ExecRequest | ErrorReply {
    const watches: Watch[] = [];
    const steps: Step[] = [];
    for (let left = this.#number(); left > 0; left--) {
      const db = this.#number();
      const version = this.#number();
      if (!(db >= 0) || this.#at >= this.#args.count) return MALFORMED;
      watches.push({ db, version, key: this.#args.string(this.#at++) });
    }
    while (this.#at < this.#args.count) {
      const step = this.#step();
      if (isError(step)) return step;
      if (step !== null) steps.push(step);
    }
    return { watches, steps };
  }

  #step(): Step | ErrorReply | null {
    const db = this.#number();
    const count = this.#number();
    if (!(db >= 0 && count > 0 && this.#at + count <= this.#args.count)) return MALFORMED;
    const source = this.#at;
    this.#args.part(source, count, this.#part);
    this.#at += count;
    const command = this.#allowsInternal
      ? this.#table.resolveInternal(this.#part)
      : this.#table.resolve(this.#part);
    if (isError(command)) return command;
    if (command.kind === 'local' || arityError(command, this.#part) !== null) return MALFORMED;
    if (this.#gate !== undefined) return this.#gate(command, this.#part, db);
    const request = command.parse(this.#part);
    const bytes = this.#part.totalSize();
    return isError(request) ? request : { db, command, request, words: count, bytes, source };
  }

  /** NaN, which fails every check, if there is none. */
  #number(): number {
    if (this.#at >= this.#args.count) return Number.NaN;
    const value = readNumber(this.#args, this.#at++);
    return isError(value) ? Number.NaN : value;
  }
}

/**
 * What EXEC becomes: one command that carries the whole transaction and the versions of the watched
 * keys, so that every node compares them on apply. There are two: with a write among its steps it
 * is a log entry, without one a read.
 */
function execCommand(kind: 'write' | 'read', table: CommandTable): DataCommand {
  return dataCommand<ExecRequest>({
    name: kind === 'write' ? EXEC_WRITE : EXEC_READ,
    kind,
    arity: -2,
    flags: [kind === 'write' ? 'write' : 'readonly'],
    group: 'transactions',
    since: '0.2.0',
    summary: 'Runs a transaction.',
    complexity: 'That of its commands',
    syntax: 'watches [db version key ...] [db count word [word ...] ...]',
    refused: discardedFor,
    runsOthers: true,
    deniesOom: ({ steps }) => steps.some(({ command }) => command.flags.includes('denyoom')),
    effect: null,
    parse: (args) => new ExecReader(table, args).read(),
    run: (context, request) => runExec(context, request, kind === 'write'),
  });
}

/** The reply of EXEC if it is refused as a whole. */
export function discardedFor({ text }: ErrorReply): ErrorReply {
  return new ErrorReply(ABORTED + text.replace(/^ERR /, ''));
}

export const EXEC_WRITE = 'raft.exec';
export const EXEC_READ = 'raft.exec.read';
export const EXEC_UNTIL_WAIT = 'raft.exec.until-wait';

/** Whether the command carries a client's commands, as {@link ExecReader} reads them. */
export function isExec(name: string): boolean {
  return name === EXEC_WRITE || name === EXEC_READ || name === EXEC_UNTIL_WAIT;
}

/** Returns the versions of keys: how nodes see WATCH. */
export const version: DataCommand = dataCommand<readonly string[]>({
  name: 'raft.version',
  kind: 'read',
  arity: -2,
  flags: ['readonly'],
  keys: [{ first: 1, last: -1, step: 1, access: 'RO' }],
  group: 'transactions',
  since: '0.2.0',
  summary: 'Returns the versions of keys.',
  complexity: 'O(N) for N keys',
  syntax: 'key [key ...]',
  parse(args) {
    const keys: string[] = [];
    for (let i = 1; i < args.count; i++) keys.push(args.string(i));
    return keys;
  },
  run: (context, keys) =>
    keys.map((key) => withEpoch(context.keyspace, context.db.index, key, context.db.version(key))),
});

export function execCommands(table: CommandTable): readonly DataCommand[] {
  return [execCommand('write', table), execCommand('read', table)];
}
