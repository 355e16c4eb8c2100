/** How the libraries in JavaScript differ at feature level 1. */

import { sha1 } from '../../base/sha1.ts';
import { formatDouble } from '../../resp/numbers.ts';
import { jsonFunctions } from '../json.ts';
import { JSON_CONSTANTS } from '../json-settings.ts';
import { GLOBALS, type LuaLibrary, REGISTRY } from '../library.ts';
import { LUA_NUMBER, LUA_TABLE, type Lua } from '../lua.ts';
import type { Prices } from '../prices.ts';
import { FIRST_SEED, randomFunctions, stateOf } from '../random.ts';
import { type RunningScript, redisLibrary } from '../redis-library.ts';
import { pushReply } from '../replies.ts';

export const LEVEL_1_PRICES: Prices = {
  jsonValue: 150,
  jsonByte: 4,
  jsonEscapeWritten: 75,
  jsonEscapeRead: 150,
  jsonUnicodeRead: 1500,
  packedValue: 100,
  packedKey: 80,
  copiedByte: 4,
  structOption: 200,
  hashedByte: 10,
};

/** Lua prints whole numbers below this as they are. */
const PRINTED_BY_LUA = 1e14;

/** Replaces a number by its text, unless Lua's own way to print it is as exact. */
function spell(lua: Lua, index: number): void {
  const value = lua.number(index);
  if (Number.isInteger(value) && Math.abs(value) < PRINTED_BY_LUA) return;
  lua.push(formatDouble(value));
  lua.replace(index);
}

/** Arguments are free, -0 keeps its sign, and `error_reply` adds no code. */
export function level1Redis(running: RunningScript): LuaLibrary {
  return redisLibrary(running, sha1, {
    spell,
    chargeArguments: () => {},
    pushError: (lua, error) => pushReply(lua, error, 2),
    errorText: (text) => text.replace(/^-/, '').replace(/\r\n$/, ''),
    isNumber: (lua, index) => lua.type(index) === LUA_NUMBER,
    integer: (value) => value,
    maxLogBytes: Number.POSITIVE_INFINITY,
    badLogLevel: 'ERR Invalid debug level.',
    badReplCount: 'ERR redis.set_repl() requires two arguments.',
  });
}

/** `cjson.new` returns `cjson` itself. */
export const level1Json: LuaLibrary = {
  name: 'cjson',
  functions: jsonFunctions({ holder: REGISTRY }, (lua) =>
    lua.getField(GLOBALS, 'cjson') === LUA_TABLE ? 1 : 0,
  ),
  constants: JSON_CONSTANTS,
};

/** Every script draws the same numbers. */
export const level1Random: LuaLibrary = randomFunctions({
  get(lua) {
    lua.getField(REGISTRY, 'random');
    const state = lua.number(-1) || stateOf(FIRST_SEED);
    lua.pop();
    return state;
  },
  set: (lua, state) => lua.setField(REGISTRY, 'random', state),
});
