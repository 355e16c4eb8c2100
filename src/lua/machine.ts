import { assert } from '../base/assert.ts';
import { ErrorReply, type Reply } from '../resp/reply.ts';
import { FIELD } from './binary/layout.ts';
import { saveImage } from './binary/start-image.ts';
import type { Functions, RegisteredFunction, Registration } from './functions.ts';
import { GLOBALS, type LibraryMaker, type LuaLibrary, REGISTRY } from './library.ts';
import { LUA_TABLE, type Lua, type LuaFunction } from './lua.ts';
import { NO_HOST, type RunningScript } from './redis-library.ts';
import { functionIndex, indexOfExport, type LuaExports } from './wasm.ts';

/** How a call has ended. */
export type Outcome = 'returned' | 'raised';

/** What errors call a program. */
export const SCRIPT_NAME = '@user_script';
export const LIBRARY_NAME = '@user_function';

/**
 * Lua 5.1. Every program begins with the same memory, byte by byte, whatever ran before it: so the
 * order of tables, the names of functions and all else that depends on addresses is the same on
 * every node. Each feature level has its own subclass.
 */
export abstract class LuaMachine<Stack extends Lua = Lua> {
  readonly lua: Stack;
  readonly running: RunningScript = { host: NO_HOST, protocol: 2, random: null };
  protected readonly registration: Registration = { functions: null };
  /** The main coroutine, and what all coroutines share. */
  protected readonly state: number;
  protected readonly globalState: number;
  readonly #x: LuaExports;

  constructor(exports: LuaExports, lua: Stack) {
    this.#x = exports;
    this.lua = lua;
    this.state = exports.luaL_newstate();
    this.globalState = lua.memory.readUInt32LE(this.state + FIELD.global);
    lua.state = this.state;
  }

  /** Forgets the last program and pushes this one, above the error handler. Or says what is wrong. */
  abstract prepareScript(source: string): ErrorReply | null;
  /** The same for a library, whose functions are then in the registry. */
  abstract prepareLibrary(source: string): Functions | ErrorReply;
  /** The same for a library that is being installed: its code runs, and is charged in full. */
  abstract checkLibrary(source: string): Functions | ErrorReply;
  /** What the program has returned. */
  abstract result(): Reply;
  /** Charges the work that has been counted but not yet charged. */
  abstract settle(): void;
  /** The size of the compiled programs that are kept. */
  abstract get cacheBytes(): number;
  /** The function as C code calls it. Errors of Lua unwind C; all others end the script. */
  protected abstract guarded(run: LuaFunction, name: string): (state: number) => number;

  get heapBytes(): number {
    return this.lua.memory.readUInt32LE(this.globalState + FIELD.totalBytes);
  }

  /** The start image, if no program has run yet. */
  image(): Uint8Array {
    return saveImage(this.#x);
  }

  /** Installs Lua's own libraries and these. */
  protected open(libraries: readonly (LuaLibrary | LibraryMaker)[]): void {
    const x = this.#x;
    const own = [
      x.luaopen_base,
      x.luaopen_table,
      x.luaopen_string,
      x.luaopen_math,
      x.luaopen_debug,
    ];
    for (const open of own) {
      x.lua_pushcclosure(this.state, indexOfExport(x, open), 0);
      x.lua_call(this.state, 0, 0);
    }
    for (const library of libraries) {
      this.#install(typeof library === 'function' ? library(x, this.lua) : library);
    }
  }

  /** Leaves the error handler on the stack. */
  protected runPrelude(prelude: string): void {
    assert(this.load(prelude, '=prelude') === null, 'the prelude is valid');
    this.#x.lua_call(this.state, 0, 1);
  }

  protected functionIndex(run: LuaFunction, name: string): number {
    return functionIndex(this.#x, this.guarded(run, name));
  }

  /** Functions are added to a global table that may exist already (`math`). */
  #install({ name, functions, constants = {} }: LuaLibrary): void {
    const { lua } = this;
    const x = this.#x;
    x.lua_pushvalue(this.state, GLOBALS);
    if (lua.getField(1, name) !== 5) {
      lua.pop();
      lua.newTable();
      lua.push(name);
      lua.copy(-2);
      lua.set(1);
    }
    lua.setConstants(2, constants);
    for (const [field, run] of Object.entries(functions)) {
      lua.push(field);
      x.lua_pushcclosure(this.state, this.functionIndex(run, field), 0);
      lua.set(2);
    }
    lua.setTop(0);
  }

  /** Compiles a program and pushes it as a function. Returns what is wrong with it, or null. */
  load(source: string, name: string): string | null {
    const { lua } = this;
    lua.push(`${name}\0`);
    const place = lua.allocate(source.length);
    lua.memory.latin1Write(source, place);
    const nameAt = lua.textStart(-1);
    const status = this.#x.luaL_loadbuffer(this.state, place, source.length, nameAt);
    lua.release(place);
    lua.remove(-2);
    if (status === 0) return null;
    const problem = lua.text(-1) ?? '';
    lua.pop();
    return problem;
  }

  /** Sets a global variable to a list of texts. */
  setList(name: string, items: readonly string[]): void {
    this.lua.push(name);
    this.pushList(items);
    this.lua.set(GLOBALS);
  }

  pushList(items: readonly string[]): void {
    const { lua } = this;
    lua.newTable(items.length);
    for (let i = 0; i < items.length; i++) {
      lua.push(items[i] as string);
      lua.setIndex(-2, i + 1);
    }
  }

  /**
   * Calls the function that is below its `args` arguments on top of the stack. Its first result, or
   * the error, is then on top.
   */
  call(args = 0): Outcome {
    const status = this.#x.lua_pcall(this.state, args, 1, 1);
    return status === 0 ? 'returned' : 'raised';
  }

  /** Runs the code of a library, which is on top of the stack and can only register functions. */
  protected register(): Functions | ErrorReply {
    const { lua } = this;
    const functions = new Map<string, RegisteredFunction>();
    this.registration.functions = functions;
    try {
      const code = lua.top;
      lua.getField(REGISTRY, 'open_library');
      lua.copy(code);
      if (this.call(1) === 'returned') return functions;
    } finally {
      this.registration.functions = null;
    }
    // Only what Lua raises when it is out of memory is no table.
    if (lua.type(-1) === LUA_TABLE) lua.getField(lua.top, 'err');
    return new ErrorReply(`ERR Error registering functions: ${lua.text(-1)}`);
  }

  protected scriptError(problem: string | null): ErrorReply | null {
    if (problem === null) return null;
    return new ErrorReply(`ERR Error compiling script (new function): ${problem}`);
  }

  protected libraryError(problem: string | null): ErrorReply | null {
    return problem === null ? null : new ErrorReply(`ERR Error compiling function: ${problem}`);
  }
}
