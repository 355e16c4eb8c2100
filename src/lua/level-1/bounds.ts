import { intArgument } from '../bits.ts';
import type { LuaLibrary } from '../library.ts';
import { LUA_NIL, LUA_STRING, LUA_TABLE, type Lua, type LuaFunction } from '../lua.ts';
import { functionIndex, type LuaExports } from '../wasm.ts';
import { formatting } from './format.ts';
import { nativeFunction } from './patterns.ts';

/**
 * Functions of C whose work grows with their arguments: one instruction for Lua's own count, but up
 * to seconds. They run as they are, and pay for what they do.
 */

interface Exports extends LuaExports {
  lua_lessthan(state: number, a: number, b: number): number;
  lua_replace(state: number, index: number): void;
  lua_gc(state: number, what: number, data: number): number;
}

const GC_COUNT = 3;
/** Larger tables are sorted by a function that pays for every comparison: some orders need n². */
const MAX_CHEAP_SORT = 100;
const COMPARISON_COST = 100;
/** To move an item of a table, to copy a byte one by one. */
const ITEM_COST = 20;
const JOINED_ITEM_COST = 100;
const BYTE_COST = 5;
const COMPILED_BYTE_COST = 25;
/** What compiled programs begin with. */
const COMPILED = 27;
const PLACES_PER_KILOBYTE = 64;

/** Pays for the bytes of its result. */
function byResult(native: LuaFunction): LuaFunction {
  return (lua) => {
    const count = native(lua);
    lua.work(lua.length(-1) * BYTE_COST);
    return count;
  };
}

/** Pays for the number of its results. */
function byResults(native: LuaFunction): LuaFunction {
  return (lua) => {
    const count = native(lua);
    lua.work(count * BYTE_COST);
    return count;
  };
}

/** Pays for the bytes of its first argument. */
function byText(cost: number, native: LuaFunction): LuaFunction {
  return (lua) => {
    if (lua.type(1) === LUA_STRING) lua.work(lua.length(1) * cost);
    return native(lua);
  };
}

/** C's integers have 32 bits here, but 64 in Redis: a larger end of a text is its end too. */
function sub(x: Exports, native: LuaFunction): LuaFunction {
  return (lua) => {
    for (let i = 2; i <= 3; i++) {
      const value = lua.number(i);
      if (Math.abs(value) < 2 ** 31) continue;
      // What 64 bits cannot hold is the lowest integer.
      lua.push(value > 0 && value < 2 ** 63 ? 2 ** 31 - 1 : -(2 ** 31) + 1);
      x.lua_replace(lua.state, i);
    }
    const count = native(lua);
    lua.work(lua.length(-1) >> 2);
    return count;
  };
}

function repeat(x: Exports, native: LuaFunction): LuaFunction {
  return (lua) => {
    const length = lua.length(1);
    if (Math.abs(lua.number(2)) >= 2 ** 31) {
      lua.push(intArgument(lua, 2));
      x.lua_replace(lua.state, 2);
    }
    lua.work(Math.max(lua.number(2), 0) * (length + 1) * BYTE_COST);
    return native(lua);
  };
}

/** `insert` and `remove` move all items behind the place that is their second argument. */
function move(least: number, native: LuaFunction): LuaFunction {
  return (lua) => {
    if (lua.top >= least && lua.type(1) === LUA_TABLE) {
      lua.work(Math.max(lua.length(1) - lua.number(2), 0) * ITEM_COST);
    }
    return native(lua);
  };
}

function concat(native: LuaFunction): LuaFunction {
  return byResult((lua) => {
    if (lua.type(1) === LUA_TABLE) lua.work(lua.length(1) * JOINED_ITEM_COST);
    return native(lua);
  });
}

function sort(x: Exports, lua: Lua, native: LuaFunction): LuaFunction {
  const less = functionIndex(x, (state) => {
    lua.work(COMPARISON_COST);
    x.lua_pushboolean(state, x.lua_lessthan(state, 1, 2));
    return 1;
  });
  return (lua) => {
    const length = lua.type(1) === LUA_TABLE ? lua.length(1) : 0;
    lua.work(Math.min(length, MAX_CHEAP_SORT) * COMPARISON_COST);
    if (length > MAX_CHEAP_SORT && lua.type(2) <= LUA_NIL) {
      lua.setTop(1);
      x.lua_pushcclosure(lua.state, less, 0);
    }
    return native(lua);
  };
}

/** The first item of a table may stand behind as many empty places as there is memory for. */
function search(x: Exports, native: LuaFunction): LuaFunction {
  return (lua) => {
    if (lua.type(2) <= LUA_NIL) lua.work(x.lua_gc(lua.state, GC_COUNT, 0) * PLACES_PER_KILOBYTE);
    return native(lua);
  };
}

/** Compiled programs could do anything to the memory of Lua. */
function compile(native: LuaFunction): LuaFunction {
  return (lua) => {
    const isText = lua.type(1) === LUA_STRING;
    if (!isText || lua.memory[lua.textStart(1)] !== COMPILED) return native(lua);
    lua.push(null);
    lua.push('compiled code is refused');
    return 2;
  };
}

function collect(x: Exports, native: LuaFunction): LuaFunction {
  return (lua) => {
    if (lua.text(1) !== 'count') lua.work(x.lua_gc(lua.state, GC_COUNT, 0) * 1024);
    return native(lua);
  };
}

export function boundedStrings(exports: LuaExports, lua: Lua): LuaLibrary {
  const x = exports as Exports;
  const native = (name: string): LuaFunction => nativeFunction(x, lua, 'string', name);
  const functions: Record<string, LuaFunction> = {
    sub: sub(x, native('sub')),
    rep: repeat(x, native('rep')),
    byte: byResults(native('byte')),
  };
  functions['format'] = byResult(formatting(native('format')));
  for (const name of ['upper', 'lower', 'reverse', 'char']) {
    functions[name] = byResult(native(name));
  }
  return { name: 'string', functions };
}

export function boundedTables(exports: LuaExports, lua: Lua): LuaLibrary {
  const x = exports as Exports;
  const native = (name: string): LuaFunction => nativeFunction(x, lua, 'table', name);
  return {
    name: 'table',
    functions: {
      insert: move(3, native('insert')),
      remove: move(2, native('remove')),
      concat: concat(native('concat')),
      sort: sort(x, lua, native('sort')),
      maxn: search(x, native('maxn')),
    },
  };
}

export function boundedGlobals(exports: LuaExports, lua: Lua): LuaLibrary {
  const x = exports as Exports;
  const native = (name: string): LuaFunction => nativeFunction(x, lua, '_G', name);
  return {
    name: '_G',
    functions: {
      next: search(x, native('next')),
      pairs: search(x, native('pairs')),
      unpack: byResults(native('unpack')),
      tonumber: byText(BYTE_COST * 2, native('tonumber')),
      loadstring: compile(byText(COMPILED_BYTE_COST, native('loadstring'))),
      collectgarbage: collect(x, native('collectgarbage')),
    },
  };
}
