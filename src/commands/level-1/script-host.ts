import { FIRST_LEVEL } from '../../base/feature-level.ts';
import { Overspent } from '../../budget/budget.ts';
import type { ScriptHost } from '../../lua/redis-library.ts';
import type { Args } from '../../resp/args.ts';
import { ErrorReply, isError, OK, PONG, type Reply } from '../../resp/reply.ts';
import { readInt32 } from '../args.ts';
import type { CommandLookup, DataCommand, RunContext } from '../command.ts';
import { arityError, isAbove } from '../command-table.ts';
import { DATABASE_OUT_OF_RANGE, OOM } from '../errors.ts';
import { publishes } from '../pubsub/publish.ts';
import { StepContext } from '../step.ts';
import { runWholeScan } from './script-scan.ts';
import { runLevel1Step } from './step.ts';

const UNKNOWN = new ErrorReply('ERR Unknown Redis command called from script');
const WRONG_ARITY = new ErrorReply('ERR Wrong number of args calling Redis command from script');
const NOT_ALLOWED = new ErrorReply('ERR This Redis command is not allowed from script');
const ONLY_READS = new ErrorReply('ERR Write commands are not allowed from read-only scripts.');
const DENIED = {
  command: new ErrorReply("ERR The user executing the script can't run this command or subcommand"),
  key: new ErrorReply(
    "ERR The user executing the script can't access at least one of the keys mentioned in the " +
      'command arguments',
  ),
  channel: new ErrorReply(
    "ERR The user executing the script can't publish to the channel mentioned in the command",
  ),
} as const;
/** Level 1 refuses these in scripts. */
const BLOCKING = /^(blmove|blpop|brpop|brpoplpush|bzpopmax|bzpopmin)$/;
const MICROSECONDS = 1000;
/**
 * What Lua itself may take, besides its commands: as long as Redis lets a script run before it answers
 * other clients again.
 */
const MAX_LUA_STEPS = 5_000_000_000;

/** What one script can do at level 1: commands on the dataset, within what its entry may cost. */
export class Level1ScriptHost implements ScriptHost {
  readonly #table: CommandLookup;
  readonly #context: StepContext;
  readonly #isReadOnly: boolean;
  /** The database that it has selected. */
  #db: number;
  #steps = 0;

  constructor(table: CommandLookup, context: RunContext, isReadOnly: boolean) {
    this.#table = table;
    this.#context = new StepContext(context, true);
    this.#isReadOnly = isReadOnly;
    this.#db = context.db.index;
  }

  call(args: Args): Reply {
    const found = this.#table.lookup(args);
    if (found === undefined || isAbove(found, FIRST_LEVEL)) return UNKNOWN;
    const command = this.#table.resolve(args);
    if (isError(command)) return args.count === 1 ? WRONG_ARITY : UNKNOWN;
    if (arityError(command, args) !== null) return WRONG_ARITY;
    if (command.flags.includes('noscript') || BLOCKING.test(command.name)) return NOT_ALLOWED;
    this.#context.stopwatch?.scriptCalls?.(command, args, this.#db);
    if (command.kind === 'local') return this.#local(command.name, args);
    const denial = this.#context.rights?.check(command, args) ?? null;
    if (denial !== null) return DENIED[denial.reason];
    const changes = command.kind === 'write' || publishes(command);
    if (changes && this.#isReadOnly) return ONLY_READS;
    if (this.#context.isShort && command.flags.includes('denyoom')) return OOM;
    const request = command.parse(args);
    if (isError(request)) return request;
    try {
      return this.#run(command, request, args);
    } catch (error) {
      if (error instanceof Overspent && error.isAside) return error.reply;
      throw error;
    }
  }

  #run(command: DataCommand, request: unknown, args: Args): Reply {
    const context = this.#context;
    if (command.isScan === true) {
      context.db = context.keyspace.database(this.#db);
      return runWholeScan(context, command, request as Parameters<typeof runWholeScan>[2]);
    }
    const bytes = args.totalSize();
    const step = { db: this.#db, command, request, words: args.count, bytes };
    const reply = runLevel1Step(context, step);
    if (command.isOfNode === true) return reply === null ? null : 0;
    // How many clients get a message is different on each node.
    return publishes(command) ? 0 : reply;
  }

  /** The few commands about connections that make sense here. */
  #local(name: string, args: Args): Reply {
    switch (name) {
      case 'ping':
        return args.count > 1 ? args.string(1) : PONG;
      case 'echo':
        return args.string(1);
      case 'time': {
        const { now } = this.#context;
        return [String(Math.floor(now / 1000)), String((now % 1000) * MICROSECONDS)];
      }
      case 'select': {
        const index = readInt32(args, 1);
        if (isError(index)) return index;
        if (index < 0 || index >= this.#context.keyspace.count) return DATABASE_OUT_OF_RANGE;
        this.#db = index;
        return OK;
      }
      default:
        return NOT_ALLOWED;
    }
  }

  allows(args: Args): boolean | null {
    const command = this.#table.resolve(args);
    if (isError(command) || arityError(command, args) !== null) return null;
    if (isAbove(command, FIRST_LEVEL)) return null;
    return (this.#context.rights?.check(command, args) ?? null) === null;
  }

  work(steps: number): void {
    this.#steps += steps;
    if (this.#steps > MAX_LUA_STEPS) {
      throw new Overspent(
        `the script would take too long: more than ${MAX_LUA_STEPS} steps of work`,
      );
    }
    this.#context.budget.spendSteps(steps);
  }

  log(level: number, text: string): void {
    this.#context.stopwatch?.scriptLogs?.(level, text);
  }
}
