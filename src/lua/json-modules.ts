import { jsonFunctions } from './json.ts';
import { chooseOption, JSON_CONSTANTS, type JsonModule, MARK_ARRAYS } from './json-settings.ts';
import { GLOBALS, type LuaLibrary } from './library.ts';
import type { LuaFunction } from './lua.ts';
import type { MeteredLua } from './metered-lua.ts';

const FIRST_UPVALUE: number = GLOBALS - 1;
/** A table whose metatable has this field is an array, even if it is empty. */
const ARRAY_MARK = '__is_cjson_array';

/**
 * `cjson.new`, with which the prelude makes `cjson` itself. The functions of a module share a table
 * that holds their settings. `indexOf` makes a function callable from C.
 */
export function jsonModules(
  lua: MeteredLua,
  indexOf: (run: LuaFunction, name: string) => number,
): LuaLibrary {
  const module: JsonModule = {
    holder: FIRST_UPVALUE,
    markArray: () => markArray(lua),
    isMarkedArray: () => isMarkedArray(lua),
  };
  const create: LuaFunction = () => {
    lua.setTop(0);
    lua.newTable();
    lua.newTable(0, indexes.length);
    for (const [name, index] of indexes) {
      lua.push(name);
      lua.copy(1);
      lua.exports.lua_pushcclosure(lua.state, index, 1);
      lua.set(2);
    }
    lua.setConstants(2, JSON_CONSTANTS);
    return 1;
  };
  const indexes = Object.entries({
    ...jsonFunctions(module, create),
    decode_array_with_array_mt: () => chooseOption(lua, module, MARK_ARRAYS),
  }).map(([name, run]) => [name, indexOf(run, name)] as const);
  return { name: 'cjson', functions: { new: create } };
}

function markArray(lua: MeteredLua): void {
  lua.reserve(3);
  lua.newTable(0, 1);
  lua.setField(lua.top, ARRAY_MARK, true);
  lua.setReadOnly(-1, true);
  lua.exports.lua_setmetatable(lua.state, -2);
}

function isMarkedArray(lua: MeteredLua): boolean {
  if (lua.exports.lua_getmetatable(lua.state, -1) === 0) return false;
  lua.getField(lua.top, ARRAY_MARK);
  const isMarked = lua.boolean(-1);
  lua.pop(2);
  return isMarked;
}
