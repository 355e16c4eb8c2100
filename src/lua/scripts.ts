import { ErrorReply, isError, type Reply } from '../resp/reply.ts';
import {
  type FunctionFacts,
  type Functions,
  functionKey,
  type Registration,
  registrationLibrary,
} from './functions.ts';
import { LUA_STRING, LUA_TABLE, type Lua } from './lua.ts';
import {
  type LibraryMaker,
  type LuaLibrary,
  LuaMachine,
  type Outcome,
  REGISTRY,
} from './machine.ts';
import { type RunningScript, redisLibrary, type ScriptHost } from './redis-library.ts';
import { readReply } from './replies.ts';

export interface Script {
  /** Lua, without the line that begins with `#!` but with its line break. */
  readonly source: string;
  /** What errors call it: the SHA-1 of a script. */
  readonly name: string;
  readonly keys: readonly string[];
  readonly args: readonly string[];
  /** `source` is a library, of which the function `name` is called. */
  readonly isFunction?: boolean;
}

/** Redis gives a library half a second to register its functions. */
const MAX_LOADING_STEPS = 500_000_000;
/** Lua compiles about this fast. */
const STEPS_PER_SOURCE_CHAR = 60;
const NO_FUNCTION = new ErrorReply('ERR Function not found');
const NO_FUNCTIONS = new ErrorReply('ERR No functions registered');

/** Thrown to end a library that takes longer. */
class LoadingTimeout extends Error {
  override readonly name = 'LoadingTimeout';
}

const NO_HOST: ScriptHost = {
  call: () => new ErrorReply('ERR redis.call can only be called inside a script invocation'),
  allows: () => null,
  work: () => {},
  log: () => {},
};

/**
 * Runs scripts, one at a time. One machine serves any number of keyspaces, because no script leaves
 * anything behind in it.
 */
export class Scripts {
  readonly #machine: LuaMachine;
  readonly #running: RunningScript = { host: NO_HOST, protocol: 2 };
  readonly #registration: Registration = { functions: null };

  constructor(program: Uint8Array, libraries: readonly (LuaLibrary | LibraryMaker)[]) {
    const redis = [redisLibrary(this.#running), registrationLibrary(this.#registration)];
    this.#machine = new LuaMachine(program, [...redis, ...libraries]);
  }

  /** Bytes of Lua's heap after the last script, and of the cache of compiled scripts. */
  get memoryBytes(): number {
    return this.#machine.memoryBytes;
  }

  /** Null, or why this is no program, as EVAL answers it. */
  check(source: string): ErrorReply | null {
    this.#begin(NO_HOST);
    return this.#load(source);
  }

  /**
   * Runs the code of a library, without its line that begins with `#!`, and returns the functions
   * that it registers. Throws what `work` throws.
   */
  functionsOf(source: string, work: (steps: number) => void): Functions | ErrorReply {
    let left = MAX_LOADING_STEPS + source.length * STEPS_PER_SOURCE_CHAR;
    this.#begin({
      ...NO_HOST,
      work(steps) {
        work(steps);
        left -= steps;
        if (left < 0) throw new LoadingTimeout();
      },
    });
    try {
      const functions = this.#register(source);
      return isError(functions) || functions.size > 0 ? functions : NO_FUNCTIONS;
    } catch (error) {
      if (!(error instanceof LoadingTimeout)) return brokenDown(error);
      return new ErrorReply('ERR Error registering functions: ERR FUNCTION LOAD timeout');
    } finally {
      this.#running.host = NO_HOST;
    }
  }

  /** What the script or function returns. Throws what `host.work` throws. */
  run(script: Script, host: ScriptHost): Reply {
    this.#begin(host);
    try {
      const outcome = script.isFunction === true ? this.#callFunction(script) : this.#call(script);
      if (isError(outcome)) return outcome;
      const { lua } = this.#machine;
      if (outcome === 'raised') return errorOf(lua, script.name);
      return readReply(lua, lua.top, this.#running.protocol);
    } catch (error) {
      return brokenDown(error);
    } finally {
      this.#running.host = NO_HOST;
    }
  }

  #call({ source, keys, args }: Script): Outcome | ErrorReply {
    const problem = this.#load(source);
    if (problem !== null) return problem;
    this.#machine.setList('KEYS', keys);
    this.#machine.setList('ARGV', args);
    return this.#machine.call();
  }

  /**
   * Its library is loaded anew for each call, so what functions keep in its local variables is gone
   * after the call. In Redis it stays, but on one server only, until that restarts.
   */
  #callFunction({ source, name, keys, args }: Script): Outcome | ErrorReply {
    const functions = this.#register(source);
    if (isError(functions)) return functions;
    const at = [...functions.keys()].indexOf(functionKey(name));
    if (at < 0) return NO_FUNCTION;
    this.#machine.lua.getIndex(REGISTRY, at + 1);
    this.#machine.pushList(keys);
    this.#machine.pushList(args);
    return this.#machine.call(2);
  }

  #register(source: string): Functions | ErrorReply {
    const { lua } = this.#machine;
    const problem = this.#compile(source, '@user_function');
    if (problem !== null) return new ErrorReply(`ERR Error compiling function: ${problem}`);
    const functions = new Map<string, FunctionFacts>();
    this.#registration.functions = functions;
    try {
      if (this.#machine.callLibrary() === 'returned') return functions;
    } finally {
      this.#registration.functions = null;
    }
    // Only what Lua raises when it is out of memory is no table.
    if (lua.type(-1) === LUA_TABLE) lua.getField(lua.top, 'err');
    return new ErrorReply(`ERR Error registering functions: ${lua.text(-1)}`);
  }

  #begin(host: ScriptHost): void {
    this.#running.host = host;
    this.#running.protocol = 2;
    this.#machine.lua.work = (steps) => host.work(steps);
  }

  #load(source: string): ErrorReply | null {
    const problem = this.#compile(source, '@user_script');
    if (problem === null) return null;
    return new ErrorReply(`ERR Error compiling script (new function): ${problem}`);
  }

  #compile(source: string, name: string): string | null {
    this.#machine.lua.work(source.length * STEPS_PER_SOURCE_CHAR);
    return this.#machine.prepare(source, name);
  }
}

/**
 * The program of Lua itself has failed, at the same point on every node: a memory access out of
 * bounds, for example. The next script begins with new memory. What a host throws is passed on.
 */
function brokenDown(error: unknown): ErrorReply {
  // The second: C functions have called each other too deeply.
  const isOwn = error instanceof WebAssembly.RuntimeError || error instanceof RangeError;
  if (!isOwn) throw error;
  return new ErrorReply('ERR the script has broken Lua, and was ended');
}

/** The error on top of the stack, with its place in the script. */
function errorOf(lua: Lua, name: string): ErrorReply {
  const at = lua.top;
  if (lua.type(at) !== LUA_TABLE) return new ErrorReply(`ERR ${lua.text(at)} script: ${name}`);
  const text = lua.getField(at, 'err') === LUA_STRING ? lua.text(-1) : 'ERR unknown error';
  lua.getField(at, 'source');
  const source = lua.text(-1);
  lua.getField(at, 'line');
  const place = source === null ? '' : ` script: ${name}, on ${source}:${lua.text(-1)}.`;
  return new ErrorReply(text + place);
}
