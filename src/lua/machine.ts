import { assert } from '../base/assert.ts';
import { Lua, type LuaFunction, LuaRaise } from './lua.ts';
import { LuaMemory } from './memory.ts';
import { PRELUDE } from './prelude.ts';
import { StringTable } from './string-table.ts';
import { functionIndex, hookIndex, indexOfExport, instantiate, type LuaExports } from './wasm.ts';

/** A global table of functions and constants. */
export interface LuaLibrary {
  readonly name: string;
  readonly functions: Readonly<Record<string, LuaFunction>>;
  /** Null: the value that stands for JSON's null, a pointer to nowhere. */
  readonly constants?: Readonly<Record<string, string | number | null>>;
}

/** How a call has ended. */
export type Outcome = 'returned' | 'raised';

/** The index of a table that only C code and the prelude can reach. */
export const REGISTRY = -10000;
const GLOBALS = -10002;
/** For libraries that need the functions of C which they replace. */
export type LibraryMaker = (exports: LuaExports, lua: Lua) => LuaLibrary;

const COUNT_MASK = 8;
/** Most instructions of Lua between two looks at what a script may still cost, and steps for each. */
const HOOK_INSTRUCTIONS = 20_000;
const STEPS_PER_INSTRUCTION = 6;
/**
 * One instruction can join two strings of any length. So with many bytes in use the looks are
 * closer, and what has come or gone since the last one is charged too.
 */
const INSTRUCTION_BYTES = 70_000_000;
const STEPS_PER_BYTE = 3;
const KILOBYTES_IN_USE = 3;
const COLLECT_ALL = 2;
/** What compiled programs begin with; they could do anything to the memory of Lua. */
const COMPILED = 27;

/**
 * Lua 5.1. Every program begins with the same memory, byte by byte, whatever ran before it: so the
 * order of tables, the names of functions and all else that depends on addresses is the same on
 * every node.
 */
export class LuaMachine {
  readonly lua: Lua;
  readonly #x: LuaExports;
  readonly #state: number;
  readonly #hook: number;
  /** Instructions until the next look. */
  #interval = HOOK_INSTRUCTIONS;
  /** Bytes in use at the last look. */
  #used = 0;
  readonly #memory: LuaMemory;
  readonly #strings: StringTable;

  constructor(program: Uint8Array, libraries: readonly (LuaLibrary | LibraryMaker)[]) {
    const x = instantiate(program);
    this.#x = x;
    this.lua = new Lua(x);
    this.#state = x.luaL_newstate();
    this.lua.state = this.#state;
    this.#hook = hookIndex(x, (state) => this.#look(state));
    const own = [
      x.luaopen_base,
      x.luaopen_table,
      x.luaopen_string,
      x.luaopen_math,
      x.luaopen_debug,
    ];
    for (const open of own) {
      x.lua_pushcclosure(this.#state, indexOfExport(x, open), 0);
      x.lua_call(this.#state, 0, 0);
    }
    for (const library of libraries) {
      this.#register(typeof library === 'function' ? library(x, this.lua) : library);
    }
    assert(this.load(PRELUDE, '=prelude') === null, 'the prelude is valid');
    x.lua_call(this.#state, 0, 1);
    this.#memory = new LuaMemory(x);
    this.#strings = new StringTable(x, this.#state);
  }

  get memoryBytes(): number {
    return this.#x.lua_gc(this.#state, KILOBYTES_IN_USE, 0) * 1024 + this.#memory.imageBytes;
  }

  /** Called from time to time while Lua runs. */
  #look(state: number): void {
    const used = this.#x.lua_gc(state, KILOBYTES_IN_USE, 0) * 1024;
    this.lua.work(
      this.#interval * STEPS_PER_INSTRUCTION +
        Math.abs(used - this.#used) * STEPS_PER_BYTE +
        this.#strings.steps(),
    );
    this.#used = used;
    const interval = Math.max(1, Math.min(HOOK_INSTRUCTIONS, Math.floor(INSTRUCTION_BYTES / used)));
    if (interval !== this.#interval) this.#watch(state, interval);
  }

  #watch(state: number, interval: number): void {
    this.#interval = interval;
    this.#x.lua_sethook(state, this.#hook, COUNT_MASK, interval);
  }

  /** Functions are added to a global table that may exist already (`math`). */
  #register({ name, functions, constants = {} }: LuaLibrary): void {
    const { lua } = this;
    const x = this.#x;
    x.lua_pushvalue(this.#state, GLOBALS);
    if (lua.getField(1, name) !== 5) {
      lua.pop();
      lua.newTable();
      lua.push(name);
      lua.copy(-2);
      lua.set(1);
    }
    for (const [field, value] of Object.entries(constants)) {
      lua.push(field);
      if (value === null) lua.pushNull();
      else lua.push(value);
      lua.set(2);
    }
    for (const [field, run] of Object.entries(functions)) {
      lua.push(field);
      x.lua_pushcclosure(this.#state, functionIndex(x, this.#guarded(run)), 0);
      lua.set(2);
    }
    lua.setTop(0);
  }

  /** The function as C code calls it. Errors of Lua jump; all others end the script. */
  #guarded(run: LuaFunction): (state: number) => number {
    const { lua } = this;
    const x = this.#x;
    return (state) => {
      const caller = lua.state;
      lua.state = state;
      try {
        return run(lua);
      } catch (error) {
        if (!(error instanceof LuaRaise)) throw error;
        return x.lua_error(state);
      } finally {
        lua.state = caller;
      }
    };
  }

  /** Forgets everything since the start. The stack holds the error handler, at index 1. */
  reset(): void {
    this.#memory.reset();
    this.#begin();
  }

  #begin(): void {
    this.lua.state = this.#state;
    this.#used = 0;
    this.#strings.begin();
    this.#watch(this.#state, HOOK_INSTRUCTIONS);
  }

  /**
   * Like {@link reset} and {@link load}, but a program that was compiled before is there at once: its
   * memory, byte by byte as it was then.
   */
  prepare(source: string, name: string): string | null {
    if (this.#memory.restore(source, name)) {
      this.#begin();
    } else {
      this.reset();
      const problem = this.load(source, name);
      if (problem !== null) return problem;
      this.#x.lua_gc(this.#state, COLLECT_ALL, 0);
      this.#memory.keep(source, name);
      this.#begin();
    }
    return null;
  }

  /** Compiles a program and pushes it as a function. Returns what is wrong with it, or null. */
  load(source: string, name: string): string | null {
    if (source.charCodeAt(0) === COMPILED) return 'compiled code is refused';
    const { lua } = this;
    lua.push(`${name}\0`);
    const place = lua.allocate(source.length);
    lua.memory.latin1Write(source, place);
    const nameAt = lua.textStart(-1);
    const status = this.#x.luaL_loadbuffer(this.#state, place, source.length, nameAt);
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
    items.forEach((item, i) => {
      lua.push(item);
      lua.setIndex(-2, i + 1);
    });
  }

  /**
   * Calls the function that is below its `args` arguments on top of the stack. Its first result, or
   * the error, is then on top.
   */
  call(args = 0): Outcome {
    const status = this.#x.lua_pcall(this.#state, args, 1, 1);
    return status === 0 ? 'returned' : 'raised';
  }

  /** The same for the code of a library of functions, which can do nothing but register them. */
  callLibrary(): Outcome {
    const { lua } = this;
    const code = lua.top;
    lua.getField(REGISTRY, 'open_library');
    lua.copy(code);
    return this.call(1);
  }
}
