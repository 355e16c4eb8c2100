import { sha1 } from '../base/sha1.ts';
import { REDIS_VERSION } from '../base/version.ts';
import { Args } from '../resp/args.ts';
import { formatDouble } from '../resp/numbers.ts';
import { ErrorReply, type Reply } from '../resp/reply.ts';
import { LUA_NUMBER, LUA_STRING, type Lua, type LuaFunction } from './lua.ts';
import type { LuaLibrary } from './machine.ts';
import { type Protocol, pushReply } from './replies.ts';

/** What a script can do besides computing. */
export interface ScriptHost {
  /** Runs a command. The arguments are valid until it returns. */
  call(args: Args): Reply;
  /** Whether the user of the script may run this command; null: there is no such command. */
  allows(args: Args): boolean | null;
  /** Charges work; throws to end the script. A step is about a nanosecond. */
  work(steps: number): void;
  /** `level` is 0 (debug) to 3 (warning). */
  log(level: number, text: string): void;
  /** 32 random bits, the same on every node. Asked at the first `math.random` without a seed. */
  seed?(): number;
}

/** The running script, as the functions of `redis` see it. */
export interface RunningScript {
  host: ScriptHost;
  protocol: Protocol;
}

/** Lua prints whole numbers below this as they are. */
const PRINTED_BY_LUA = 1e14;
const STEPS_PER_CHAR = 10;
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
const WITHOUT_EFFECT: Readonly<Record<string, LuaFunction>> = {
  replicate_commands(lua) {
    lua.push(true);
    return 1;
  },
  set_repl(lua) {
    if (lua.top !== 1) raise(lua, 'ERR redis.set_repl() requires two arguments.');
    if ((lua.number(1) & ~3) === 0) return 0;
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

/** `redis`: what scripts reach the server by. */
export function redisLibrary(running: RunningScript): LuaLibrary {
  const args = new Args();
  const call = (lua: Lua, protects: boolean): number => {
    const problem = readArgs(lua, args);
    const reply = problem ?? running.host.call(args);
    pushReply(lua, reply, running.protocol);
    if (reply instanceof ErrorReply && !protects) lua.raise();
    return 1;
  };
  const functions: Record<string, LuaFunction> = {
    call: (lua) => call(lua, false),
    pcall: (lua) => call(lua, true),
    sha1hex(lua) {
      if (lua.top !== 1) raise(lua, 'ERR wrong number of arguments');
      const text = lua.text(1) ?? '';
      lua.work(text.length * STEPS_PER_CHAR);
      lua.push(sha1(text));
      return 1;
    },
    error_reply: (lua) => single(lua, 'err'),
    status_reply: (lua) => single(lua, 'ok'),
    log(lua) {
      writeLog(lua, running.host);
      return 0;
    },
    setresp(lua) {
      if (lua.top !== 1) raise(lua, 'ERR redis.setresp() requires one argument.');
      const version = lua.number(1);
      if (version !== 2 && version !== 3) raise(lua, 'ERR RESP version must be 2 or 3.');
      running.protocol = version;
      return 0;
    },
    acl_check_cmd(lua) {
      const problem = readArgs(lua, args);
      if (problem !== null) raise(lua, problem.text);
      const allowed = running.host.allows(args);
      if (allowed === null) raise(lua, 'ERR Invalid command passed to redis.acl_check_cmd()');
      lua.push(allowed);
      return 1;
    },
    ...WITHOUT_EFFECT,
  };
  const [major = 0, minor = 0, patch = 0] = REDIS_VERSION.split('.').map(Number);
  const version = { REDIS_VERSION, REDIS_VERSION_NUM: (major << 16) | (minor << 8) | patch };
  return { name: 'redis', functions, constants: { ...LEVELS, ...REPLICATION, ...version } };
}

/** Makes `into` a view of the arguments on the stack, or returns why that is no command. */
function readArgs(lua: Lua, into: Args): ErrorReply | null {
  const count = lua.top;
  if (count === 0) {
    return new ErrorReply('ERR Please specify at least one argument for this redis lib call');
  }
  into.reserve(count);
  into.count = count;
  into.rawStart = -1;
  for (let i = 1; i <= count; i++) {
    const type = lua.type(i);
    if (type === LUA_NUMBER) spell(lua, i);
    else if (type !== LUA_STRING) {
      return new ErrorReply('ERR Lua redis lib command arguments must be strings or integers');
    }
    const start = lua.textStart(i);
    into.bounds[2 * i - 2] = start;
    into.bounds[2 * i - 1] = start + lua.textLength;
  }
  into.buffer = lua.memory;
  return null;
}

/** Replaces a number by its text, unless Lua's own way to print it is as exact. */
function spell(lua: Lua, index: number): void {
  const value = lua.number(index);
  if (Number.isInteger(value) && Math.abs(value) < PRINTED_BY_LUA) return;
  lua.push(formatDouble(value));
  lua.replace(index);
}

/** `{err = text}` or `{ok = text}`. */
function single(lua: Lua, name: 'err' | 'ok'): number {
  const isText = lua.top === 1 && lua.type(1) === LUA_STRING;
  const given = isText ? (lua.text(1) ?? '') : '';
  const text = name === 'err' ? given.replace(/^-/, '').replace(/\r\n$/, '') : given;
  lua.newTable(0, 1);
  if (isText) lua.setField(lua.top, name, text);
  else lua.setField(lua.top, 'err', 'ERR wrong number or type of arguments');
  return 1;
}

function writeLog(lua: Lua, host: ScriptHost): void {
  const count = lua.top;
  if (count < 2) raise(lua, 'ERR redis.log() requires two arguments or more.');
  if (lua.type(1) !== LUA_NUMBER) {
    raise(lua, 'ERR First argument must be a number (log level).');
  }
  const level = lua.number(1);
  if (!(level >= 0 && level <= 3)) raise(lua, 'ERR Invalid debug level.');
  const words: string[] = [];
  for (let i = 2; i <= count; i++) {
    const word = lua.text(i);
    if (word !== null) words.push(word);
  }
  host.log(level, words.join(' '));
}
