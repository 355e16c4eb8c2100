import { ErrorReply, isError, type Reply } from '../resp/reply.ts';
import { type Functions, functionKey } from './functions.ts';
import { REGISTRY } from './library.ts';
import { LUA_STRING, LUA_TABLE, type Lua, LuaRaise } from './lua.ts';
import type { LuaMachine, Outcome } from './machine.ts';
import { LuaPanic } from './metered-lua.ts';
import { NO_HOST, type ScriptHost } from './redis-library.ts';
import { ReplyTooLarge } from './replies.ts';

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
const NO_MEMORY: ErrorReply = new ErrorReply(
  'ERR not enough memory for Lua: pass less data to the script',
);
const TOO_LARGE: ErrorReply = new ErrorReply(
  'ERR the reply of the script is too large: return it in parts',
);

/** Thrown to end a library that takes longer. */
class LoadingTimeout extends Error {
  override readonly name = 'LoadingTimeout';
}

/**
 * Runs scripts, one at a time. One machine serves any number of keyspaces, because no script leaves
 * anything behind in it.
 */
export class Scripts {
  readonly #machine: LuaMachine;
  readonly #prepare: () => void;

  /** `prepare` readies a machine that is shared with others. It is called around each use. */
  constructor(machine: LuaMachine, prepare: () => void = () => {}) {
    this.#machine = machine;
    this.#prepare = prepare;
  }

  /** Bytes of Lua's heap after the last script. */
  get memoryBytes(): number {
    return this.#machine.heapBytes;
  }

  /** Bytes of the cache of compiled scripts and libraries. */
  get cacheBytes(): number {
    return this.#machine.cacheBytes;
  }

  /** Null, or why this is no program, as EVAL answers it. Throws what `work` throws. */
  check(source: string, work: ScriptHost['work'] = NO_HOST.work): ErrorReply | null {
    this.#begin({ ...NO_HOST, work });
    try {
      return this.#machine.prepareScript(source);
    } catch (error) {
      return brokenDown(error);
    } finally {
      this.#begin(NO_HOST);
    }
  }

  /**
   * Runs the code of a library, without its line that begins with `#!`, and returns the functions
   * that it registers. Throws what `work` throws.
   */
  functionsOf(
    source: string,
    work: (steps: number) => void,
    log: ScriptHost['log'] = NO_HOST.log,
  ): Functions | ErrorReply {
    let left = MAX_LOADING_STEPS + source.length * STEPS_PER_SOURCE_CHAR;
    this.#begin({
      ...NO_HOST,
      log,
      work(steps) {
        work(steps);
        left -= steps;
        if (left < 0) throw new LoadingTimeout();
      },
    });
    try {
      const functions = this.#machine.checkLibrary(source);
      return isError(functions) || functions.size > 0 ? functions : NO_FUNCTIONS;
    } catch (error) {
      if (!(error instanceof LoadingTimeout)) return brokenDown(error);
      return new ErrorReply('ERR Error registering functions: ERR FUNCTION LOAD timeout');
    } finally {
      this.#begin(NO_HOST);
    }
  }

  /** What the script or function returns. Throws what `host.work` throws. */
  run(script: Script, host: ScriptHost): Reply {
    this.#begin(host);
    try {
      const outcome = script.isFunction === true ? this.#callFunction(script) : this.#call(script);
      if (isError(outcome)) return outcome;
      const machine = this.#machine;
      const reply = outcome === 'raised' ? errorOf(machine.lua, script.name) : machine.result();
      machine.settle();
      return reply;
    } catch (error) {
      return brokenDown(error);
    } finally {
      this.#begin(NO_HOST);
    }
  }

  #call({ source, keys, args }: Script): Outcome | ErrorReply {
    const problem = this.#machine.prepareScript(source);
    if (problem !== null) return problem;
    this.#machine.setList('KEYS', keys);
    this.#machine.setList('ARGV', args);
    return this.#machine.call();
  }

  /**
   * Each call finds its library as just loaded, so what functions keep in its local variables is gone
   * after the call. In Redis it stays, but on one server only, until that restarts.
   */
  #callFunction({ source, name, keys, args }: Script): Outcome | ErrorReply {
    const functions = this.#machine.prepareLibrary(source);
    if (isError(functions)) return functions;
    const found = functions.get(functionKey(name));
    if (found === undefined) return NO_FUNCTION;
    this.#machine.lua.getIndex(REGISTRY, found.index);
    this.#machine.pushList(keys);
    this.#machine.pushList(args);
    return this.#machine.call(2);
  }

  #begin(host: ScriptHost): void {
    this.#prepare();
    const { running } = this.#machine;
    running.host = host;
    running.protocol = 2;
    running.random = null;
  }
}

/**
 * The program of Lua itself has failed, at the same point on every node: a memory access out of
 * bounds, for example. The next script begins with new memory. What a host throws is passed on.
 */
function brokenDown(error: unknown): ErrorReply {
  if (error instanceof ReplyTooLarge) return TOO_LARGE;
  if (error instanceof LuaPanic || error instanceof LuaRaise) return NO_MEMORY;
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
