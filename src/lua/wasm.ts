import { assert } from '../base/assert.ts';

/** `liblua5.1.wasm` of the package wasmoon-lua5.1: Lua's own C library, compiled. Pointers are numbers. */
export interface LuaExports {
  readonly memory: WebAssembly.Memory;
  readonly __indirect_function_table: WebAssembly.Table;
  __wasm_call_ctors(): void;
  malloc(bytes: number): number;
  free(pointer: number): void;
  stackSave(): number;
  stackRestore(pointer: number): void;
  setThrew(threw: number, value: number): void;
  emscripten_stack_get_base(): number;
  emscripten_stack_get_end(): number;
  luaL_newstate(): number;
  luaL_loadbuffer(state: number, source: number, bytes: number, name: number): number;
  luaL_argerror(state: number, argument: number, message: number): number;
  luaL_where(state: number, level: number): void;
  luaopen_base(state: number): number;
  luaopen_table(state: number): number;
  luaopen_string(state: number): number;
  luaopen_math(state: number): number;
  luaopen_debug(state: number): number;
  lua_gettop(state: number): number;
  lua_settop(state: number, index: number): void;
  lua_checkstack(state: number, slots: number): number;
  lua_insert(state: number, index: number): void;
  lua_remove(state: number, index: number): void;
  lua_replace(state: number, index: number): void;
  lua_pushvalue(state: number, index: number): void;
  lua_type(state: number, index: number): number;
  lua_toboolean(state: number, index: number): number;
  lua_tonumber(state: number, index: number): number;
  lua_tolstring(state: number, index: number, length: number): number;
  lua_objlen(state: number, index: number): number;
  lua_pushnil(state: number): void;
  lua_pushboolean(state: number, value: number): void;
  lua_pushnumber(state: number, value: number): void;
  lua_pushlstring(state: number, text: number, bytes: number): void;
  lua_pushlightuserdata(state: number, pointer: number): void;
  lua_pushcclosure(state: number, functionIndex: number, upvalues: number): void;
  lua_createtable(state: number, items: number, fields: number): void;
  lua_rawget(state: number, table: number): void;
  lua_rawgeti(state: number, table: number, index: number): void;
  lua_rawset(state: number, table: number): void;
  lua_rawseti(state: number, table: number, index: number): void;
  lua_getmetatable(state: number, index: number): number;
  lua_setmetatable(state: number, index: number): number;
  lua_topointer(state: number, index: number): number;
  lua_next(state: number, table: number): number;
  lua_concat(state: number, count: number): void;
  lua_pcall(state: number, args: number, results: number, handler: number): number;
  lua_gc(state: number, what: number, data: number): number;
  lua_call(state: number, args: number, results: number): void;
  lua_error(state: number): number;
  lua_sethook(state: number, hook: number, mask: number, count: number): number;
}

/** Passes through JavaScript where C would jump over its own frames. */
export const LONG_JUMP: object = { name: 'longjmp' };

/** Lua gets no more memory than this, the same on every node. */
const MAX_MEMORY_BYTES: number = 256 * 1024 * 1024;
const PAGE_BYTES = 65_536;
export const MAX_MEMORY_PAGES: number = MAX_MEMORY_BYTES / PAGE_BYTES;

/** A `RangeError` would become the script's reply, on this node alone. */
function grow(memory: WebAssembly.Memory, bytes: number): void {
  try {
    memory.grow(Math.ceil((bytes - memory.buffer.byteLength) / PAGE_BYTES));
  } catch (cause) {
    throw new Error(`the system has refused ${bytes} bytes for Lua. Restart with more memory`, {
      cause,
    });
  }
}

/**
 * Starts the program. Lua's libraries for files and the operating system are never opened, so most
 * of what it imports is never called. `setUp` runs before any of its code, and `grown` when
 * views of its memory have become empty.
 */
export function instantiate(
  program: Uint8Array,
  grown: (memory: ArrayBuffer) => void,
  setUp?: (lua: LuaExports) => void,
): LuaExports {
  const module = new WebAssembly.Module(program);
  const known: Record<string, (...args: number[]) => unknown> = {
    invoke_vii: (index = 0, a = 0, b = 0) => {
      const stack = lua.stackSave();
      try {
        (lua.__indirect_function_table.get(index) as (a: number, b: number) => void)(a, b);
      } catch (error) {
        lua.stackRestore(stack);
        // Anything else ends the script, past every pcall.
        if (error !== LONG_JUMP) throw error;
        lua.setThrew(1, 0);
      }
    },
    _emscripten_throw_longjmp: () => {
      throw LONG_JUMP;
    },
    emscripten_resize_heap: (wanted = 0) => {
      // Sizes have no sign, but arrive as if they had.
      const bytes = wanted >>> 0;
      if (bytes > MAX_MEMORY_BYTES) return 0;
      const { memory } = lua;
      // Growing is slow, and pages cost nothing until they are used.
      const ample = Math.min(2 * bytes, MAX_MEMORY_BYTES);
      grow(memory, ample);
      grown(memory.buffer);
      return 1;
    },
    emscripten_memcpy_js: (to = 0, from = 0, bytes = 0) => {
      new Uint8Array(lua.memory.buffer).copyWithin(to, from, from + bytes);
    },
    environ_sizes_get: (count = 0, bytes = 0) => {
      const words = new Int32Array(lua.memory.buffer);
      words[count >> 2] = 0;
      words[bytes >> 2] = 0;
      return 0;
    },
    environ_get: () => 0,
  };
  const imports: Record<string, Record<string, WebAssembly.ImportValue>> = {};
  for (const { module: from, name } of WebAssembly.Module.imports(module)) {
    const missing = (): void => assert(false, `scripts cannot reach ${name}`);
    imports[from] ??= {};
    imports[from][name] = known[name] ?? missing;
  }
  const { exports } = new WebAssembly.Instance(module, imports);
  const lua = exports as unknown as LuaExports;
  setUp?.(lua);
  lua.__wasm_call_ctors();
  return lua;
}

/** `(i32) -> i32`, Lua's C functions, and `(i32, i32) -> nothing`, its hooks. */
const FUNCTION_TYPE = [0x60, 1, 0x7f, 1, 0x7f];
const HOOK_TYPE = [0x60, 2, 0x7f, 0x7f, 0];
const CALLBACK_TYPE: readonly number[] = [0x60, 3, 0x7f, 0x7f, 0x7f, 1, 0x7f];

/**
 * Puts a JavaScript function into the table of functions that C code can call; returns its index.
 * Only functions of some WebAssembly program may stand there, so it passes through one that imports
 * it as `f` of `m` and exports it as `f`, and does nothing else.
 */
function tableIndexOf(
  lua: LuaExports,
  type: readonly number[],
  run: (a: number, b: number, c: number) => unknown,
): number {
  const { exports } = new WebAssembly.Instance(adapterFor(type), { m: { f: run } });
  const index = lua.__indirect_function_table.grow(1);
  lua.__indirect_function_table.set(index, exports['f']);
  return index;
}

/** One for each type, because V8 compiles the call into JavaScript once for each module. */
const adapters: Map<readonly number[], WebAssembly.Module> = new Map();

function adapterFor(type: readonly number[]): WebAssembly.Module {
  const known = adapters.get(type);
  if (known !== undefined) return known;
  const bytes = [0, 0x61, 0x73, 0x6d, 1, 0, 0, 0];
  bytes.push(1, type.length + 1, 1, ...type);
  bytes.push(2, 7, 1, 1, 0x6d, 1, 0x66, 0, 0);
  bytes.push(7, 5, 1, 1, 0x66, 0, 0);
  const module = new WebAssembly.Module(new Uint8Array(bytes));
  adapters.set(type, module);
  return module;
}

export function functionIndex(lua: LuaExports, run: (state: number) => number): number {
  return tableIndexOf(lua, FUNCTION_TYPE, run);
}

export function hookIndex(lua: LuaExports, run: (state: number) => void): number {
  return tableIndexOf(lua, HOOK_TYPE, run);
}

export function callbackIndex(
  lua: LuaExports,
  run: (a: number, b: number, c: number) => number,
): number {
  return tableIndexOf(lua, CALLBACK_TYPE, run);
}

/** Where a function that the program exports stands in its table. */
export function indexOfExport(lua: LuaExports, wanted: unknown): number {
  const table = lua.__indirect_function_table;
  for (let i = 0; i < table.length; i++) if (table.get(i) === wanted) return i;
  assert(false, 'exported functions of Lua are in its table');
}
