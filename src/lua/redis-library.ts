import { EARLIER_REDIS_VERSION } from '../base/version.ts';
import { Args } from '../resp/args.ts';
import { formatDouble } from '../resp/numbers.ts';
import { ErrorReply, type Reply } from '../resp/reply.ts';
import type { LuaLibrary } from './library.ts';
import { LUA_NUMBER, LUA_STRING, type Lua, type LuaFunction } from './lua.ts';
import { cString, type Protocol, pushReply } from './replies.ts';
import { isNumber } from './struct.ts';

/** What a script can do besides computing. */
export interface ScriptHost {
  /**
   * Runs a command. The arguments are valid until it returns. `isDiscarded`: the script ignores the
   * reply.
   */
  call(args: Args, isDiscarded?: boolean): Reply;
  /** Whether the script's user may run this command; null: no such command. An error is raised. */
  allows(args: Args): boolean | ErrorReply | null;
  /** Charges work; throws to end the script. A step is about a nanosecond. */
  work(steps: number): void;
  /** `level` is 0 (debug) to 3 (warning). */
  log(level: number, text: string): void;
  /** 32 random bits, the same on every node. Asked at the first `math.random` without a seed. */
  seed?(): number;
  /** The work of the script so far, with that of its commands, for `os.clock`. */
  steps?(): number;
}

/** The host while no script runs. */
export const NO_HOST: ScriptHost = {
  call: () => new ErrorReply('ERR redis.call can only be called inside a script invocation'),
  allows: () => null,
  work: () => {},
  log: () => {},
};

/** The running script, as the functions of `redis` see it. */
export interface RunningScript {
  host: ScriptHost;
  protocol: Protocol;
  /** The state of `math.random`; null until it is seeded. */
  random: number | null;
}

/** SHA-1 of a latin1 string, in hexadecimal. */
export type Sha1 = (text: string) => string;

/** The details of `redis` that depend on the feature level. */
export interface RedisRules {
  /** Replaces a number by the string that a command gets, unless Lua prints the same. */
  spell(lua: Lua, index: number): void;
  /** Charges for handing these arguments to the host. */
  chargeArguments(lua: Lua, args: Args): void;
  /** Pushes the error of a command. */
  pushError(lua: Lua, error: ErrorReply): void;
  /** The `err` field of `redis.error_reply(text)`. */
  errorText(text: string): string;
  /** Whether an argument counts as a number, and the `int` that C makes of one. */
  isNumber(lua: Lua, index: number): boolean;
  integer(value: number): number;
  /** `redis.log` ignores the arguments after so many bytes. */
  readonly maxLogBytes: number;
  readonly badLogLevel: string;
  readonly badReplCount: string;
}

const STEPS_PER_ARGUMENT = 20;
const STEPS_PER_INTEGER = 200;
const STEPS_PER_FRACTION = 1000;
const LEVELS: Readonly<Record<string, number>> = {
  LOG_DEBUG: 0,
  LOG_VERBOSE: 1,
  LOG_NOTICE: 2,
  LOG_WARNING: 3,
};
/** Scripts run from the log, so what they once told Redis to send to replicas has no effect. */
const REPLICATION: Readonly<Record<string, number>> = {
  REPL_NONE: 0,
  REPL_AOF: 1,
  REPL_SLAVE: 2,
  REPL_REPLICA: 2,
  REPL_ALL: 3,
};

/** Raises `{err = text}`, as the functions of `redis` do. */
export function raise(lua: Lua, text: string): never {
  pushReply(lua, new ErrorReply(text), 2);
  return lua.raise();
}

/** About replication and the debugger of Redis: scripts may call them, and nothing happens. */
function withoutEffect(rules: RedisRules): Record<string, LuaFunction> {
  return {
    replicate_commands(lua) {
      lua.push(true);
      return 1;
    },
    set_repl(lua) {
      if (lua.top !== 1) raise(lua, rules.badReplCount);
      if ((rules.integer(lua.number(1)) & ~3) === 0) return 0;
      return raise(
        lua,
        'ERR Invalid replication flags. Use REPL_AOF, REPL_REPLICA, REPL_ALL or REPL_NONE.',
      );
    },
    breakpoint(lua) {
      lua.push(false);
      return 1;
    },
    debug: () => 0,
  };
}

const RULES: RedisRules = {
  spell(lua, index) {
    // Adding 0 turns -0 into 0.
    const value = lua.number(index) + 0;
    lua.work(Number.isSafeInteger(value) ? STEPS_PER_INTEGER : STEPS_PER_FRACTION);
    lua.push(Number.isNaN(value) ? '-nan' : formatDouble(value));
    lua.replace(index);
  },
  chargeArguments: (lua, args) => lua.work(args.count * STEPS_PER_ARGUMENT + args.totalSize() / 4),
  pushError(lua, error) {
    pushReply(lua, error, 2);
    lua.setField(lua.top, 'ignore_error_stats_update', true);
  },
  errorText(given) {
    const text = cString(given).replace(/^-/, '');
    const codeEnd = text.indexOf(' ') + 1;
    return (text.slice(0, codeEnd) || 'ERR ') + trimLineBreaks(text.slice(codeEnd));
  },
  isNumber,
  integer: (value) => (Math.abs(value) < 2 ** 31 ? value | 0 : -(2 ** 31)),
  maxLogBytes: 1024 * 1024,
  badLogLevel: 'ERR Invalid log level.',
  badReplCount: 'ERR redis.set_repl() requires one argument.',
};

function trimLineBreaks(text: string): string {
  return /[^\r\n](.*[^\r\n])?/s.exec(text)?.[0] ?? '';
}

/** `redis`: what scripts reach the server by. */
export function redisLibrary(
  running: RunningScript,
  sha1: Sha1,
  rules: RedisRules = RULES,
  redisVersion: string = EARLIER_REDIS_VERSION,
): LuaLibrary {
  const args = new Args();
  const call = (lua: Lua, protects: boolean): number => {
    const problem = readArgs(lua, rules, args);
    const reply = problem ?? running.host.call(args, lua.discardsResults);
    if (problem === null && reply instanceof ErrorReply) rules.pushError(lua, reply);
    else pushReply(lua, reply, running.protocol);
    if (reply instanceof ErrorReply && !protects) lua.raise();
    return 1;
  };
  const functions: Record<string, LuaFunction> = {
    call: (lua) => call(lua, false),
    pcall: (lua) => call(lua, true),
    sha1hex(lua) {
      if (lua.top !== 1) raise(lua, 'ERR wrong number of arguments');
      const text = lua.text(1) ?? '';
      lua.work(text.length * lua.prices.hashedByte);
      lua.push(sha1(text));
      return 1;
    },
    error_reply: (lua) => single(lua, 'err', rules.errorText),
    status_reply: (lua) => single(lua, 'ok', String),
    log(lua) {
      writeLog(lua, rules, running.host);
      return 0;
    },
    setresp(lua) {
      if (lua.top !== 1) raise(lua, 'ERR redis.setresp() requires one argument.');
      const version = rules.integer(lua.number(1));
      if (version !== 2 && version !== 3) raise(lua, 'ERR RESP version must be 2 or 3.');
      running.protocol = version;
      return 0;
    },
    acl_check_cmd(lua) {
      const problem = readArgs(lua, rules, args);
      if (problem !== null) raise(lua, problem.text);
      const allowed = running.host.allows(args);
      if (allowed === null) raise(lua, 'ERR Invalid command passed to redis.acl_check_cmd()');
      if (allowed instanceof ErrorReply) raise(lua, allowed.text);
      lua.push(allowed);
      return 1;
    },
    ...withoutEffect(rules),
  };
  const [major = 0, minor = 0, patch = 0] = redisVersion.split('.').map(Number);
  const version = {
    REDIS_VERSION: redisVersion,
    REDIS_VERSION_NUM: (major << 16) | (minor << 8) | patch,
  };
  return { name: 'redis', functions, constants: { ...LEVELS, ...REPLICATION, ...version } };
}

/** Makes `into` a view of the arguments on the stack, or returns why that is no command. */
function readArgs(lua: Lua, rules: RedisRules, into: Args): ErrorReply | null {
  const count = lua.top;
  if (count === 0) {
    return new ErrorReply('ERR Please specify at least one argument for this redis lib call');
  }
  into.reserve(count);
  into.count = count;
  into.rawStart = -1;
  for (let i = 1; i <= count; i++) {
    const type = lua.type(i);
    if (type === LUA_NUMBER) rules.spell(lua, i);
    else if (type !== LUA_STRING) {
      return new ErrorReply('ERR Lua redis lib command arguments must be strings or integers');
    }
    const start = lua.textStart(i);
    into.bounds[2 * i - 2] = start;
    into.bounds[2 * i - 1] = start + lua.textLength;
  }
  into.buffer = lua.memory;
  rules.chargeArguments(lua, into);
  return null;
}

/** `{err = text}` or `{ok = text}`. */
function single(lua: Lua, name: 'err' | 'ok', convert: (text: string) => string): number {
  const isText = lua.top === 1 && lua.type(1) === LUA_STRING;
  const text = isText ? convert(lua.text(1) ?? '') : '';
  lua.newTable(0, 1);
  if (isText) lua.setField(lua.top, name, text);
  else lua.setField(lua.top, 'err', 'ERR wrong number or type of arguments');
  return 1;
}

function writeLog(lua: Lua, rules: RedisRules, host: ScriptHost): void {
  const count = lua.top;
  if (count < 2) raise(lua, 'ERR redis.log() requires two arguments or more.');
  if (!rules.isNumber(lua, 1)) raise(lua, 'ERR First argument must be a number (log level).');
  const level = rules.integer(lua.number(1));
  if (!(level >= 0 && level <= 3)) raise(lua, rules.badLogLevel);
  const words: string[] = [];
  for (let i = 2, bytes = 0; i <= count && bytes < rules.maxLogBytes; i++) {
    const word = lua.text(i);
    if (word !== null) words.push(word);
    bytes += word?.length ?? 0;
  }
  host.log(level, words.join(' '));
}
