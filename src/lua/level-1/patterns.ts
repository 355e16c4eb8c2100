import { intArgument, typeName } from '../bits.ts';
import type { LuaLibrary } from '../library.ts';
import {
  LUA_FUNCTION,
  LUA_NIL,
  LUA_NUMBER,
  LUA_STRING,
  LUA_TABLE,
  type Lua,
  type LuaFunction,
  LuaRaise,
} from '../lua.ts';
import { functionIndex, type LuaExports } from '../wasm.ts';
import { DIGIT_0, isDigit, Matcher, NO_MATCH } from './pattern-matcher.ts';

/**
 * `find`, `match`, `gmatch` and `gsub`. Those of C try all ways to match a pattern, for years if
 * there are that many, and nothing can stop them. So C gets only what is short in the worst case;
 * the rest is matched here, in the same way, and pays for every step.
 */

/** Functions of C that only this library needs. */
interface Exports extends LuaExports {
  lua_tocfunction(state: number, index: number): number;
  lua_gettable(state: number, table: number): void;
  lua_isnumber(state: number, index: number): number;
  lua_replace(state: number, index: number): void;
  luaL_buffinit(state: number, buffer: number): void;
  luaL_addlstring(buffer: number, text: number, bytes: number): void;
  luaL_addvalue(buffer: number): void;
  luaL_pushresult(buffer: number): void;
  stackAlloc(bytes: number): number;
}

const GLOBALS = -10002;
/** What the function that `gmatch` returns keeps: text, pattern, and where it goes on. */
const KEPT_TEXT: number = GLOBALS - 1;
const KEPT_PATTERN: number = GLOBALS - 2;
const KEPT_OFFSET: number = GLOBALS - 3;

/** The most steps, in the worst case, that are left to C. */
const MAX_NATIVE_STEPS = 1024;
const NATIVE_CALL_COST = 100;
const NATIVE_STEP_COST = 2;
const REPLACEMENT_COST = 200;
/** To add a byte to a result. */
const BYTE_COST = 4;
/** More than a `luaL_Buffer` takes. */
const BUFFER_BYTES = 9000;

const [PERCENT, CARET, STAR, PLUS, MINUS, QUESTION, LETTER_B] = Buffer.from('%^*+-?b');
const SPECIALS: ReadonlySet<number> = new Set(Buffer.from('^$*+?.([%-', 'latin1'));

/** Whether C may match this: it has so few ways to do it that it is done at once. */
function isShort(lua: Lua, length: number, pattern: number, patternLength: number): boolean {
  let steps = (length + 2) * ((patternLength >> 4) + 1);
  const bytes = lua.memory;
  for (let at = pattern; steps <= MAX_NATIVE_STEPS && at < pattern + patternLength; at++) {
    const char = bytes[at] as number;
    if (char === STAR || char === PLUS || char === MINUS) steps *= length + 2;
    else if (char === QUESTION) steps *= 2;
    else if (char === PERCENT) {
      const next = bytes[at + 1] as number;
      if (next === LETTER_B || isDigit(next)) steps *= length + 2;
    }
  }
  if (steps > MAX_NATIVE_STEPS) return false;
  lua.work(NATIVE_CALL_COST + steps * NATIVE_STEP_COST);
  return true;
}

/** Where a text stands in another one, from `at` on; {@link NO_MATCH} if it does not. */
function findPlain(lua: Lua, at: number, end: number, wanted: number, length: number): number {
  if (length === 0) return at;
  const { memory } = lua;
  const text = memory.subarray(0, end);
  const first = memory[wanted] as number;
  const last = end - length;
  let s = at;
  while (s <= last) {
    const found = text.indexOf(first, s);
    if (found === -1 || found > last) {
      lua.work((end - s) >> 3);
      return NO_MATCH;
    }
    let same = 1;
    while (same < length && memory[found + same] === memory[wanted + same]) same++;
    lua.work(((found - s) >> 3) + same + 50);
    if (same === length) return found;
    s = found + 1;
  }
  return NO_MATCH;
}

function isPlain(lua: Lua, pattern: number, length: number): boolean {
  const bytes = lua.memory;
  for (let at = pattern; at < pattern + length && bytes[at] !== 0; at++) {
    if (SPECIALS.has(bytes[at] as number)) return false;
  }
  return true;
}

/** Where `find` and `match` begin, by their third argument: from 0 to `length`. */
function offsetArgument(lua: Lua, length: number): number {
  if (lua.type(3) <= LUA_NIL) return 0;
  const given = Math.trunc(lua.number(3));
  // C's conversion makes the lowest integer of all that it cannot hold.
  if (!(Math.abs(given) < 2 ** 63)) return 0;
  const position = given < 0 ? given + length + 1 : given;
  return Math.min(Math.max(position - 1, 0), length);
}

class PatternFunctions {
  readonly #x: Exports;
  readonly #lua: Lua;

  constructor(x: Exports, lua: Lua) {
    this.#x = x;
    this.#lua = lua;
  }

  /** `find` or `match`, or C's function of that name. */
  search(wantsPlace: boolean, native: LuaFunction): LuaFunction {
    return (lua) => {
      const text = lua.textStart(1);
      const length = lua.textLength;
      const pattern = lua.textStart(2);
      const patternLength = lua.textLength;
      // C knows best what to say about wrong arguments.
      if (text === 0 || pattern === 0 || !this.#isNumberOrNil(3)) return native(lua);
      if (!this.#isLarge(3) && isShort(lua, length, pattern, patternLength)) return native(lua);
      const start = text + offsetArgument(lua, length);
      const end = text + length;
      if (wantsPlace && (lua.boolean(4) || isPlain(lua, pattern, patternLength))) {
        const found = findPlain(lua, start, end, pattern, patternLength);
        return found === NO_MATCH ? this.#nothing() : this.#place(found - text, patternLength);
      }
      const matcher = new Matcher(lua, text, end);
      const isAnchored = lua.memory[pattern] === CARET;
      const last = isAnchored ? start : end;
      for (let s = start; s <= last; s++) {
        const matched = matcher.match(s, isAnchored ? pattern + 1 : pattern);
        if (matched === NO_MATCH) continue;
        const places = wantsPlace ? this.#place(s - text, matched - s) : 0;
        const count = matcher.pushCaptures(this.#x, s, matched, wantsPlace ? 0 : 1);
        matcher.finish();
        return places + count;
      }
      matcher.finish();
      return this.#nothing();
    };
  }

  /** C's integers have 32 bits here, but 64 in Redis. */
  #isLarge(index: number): boolean {
    return this.#lua.type(index) > LUA_NIL && !(Math.abs(this.#lua.number(index)) < 2 ** 31);
  }

  #isNumberOrNil(index: number): boolean {
    return this.#lua.type(index) <= LUA_NIL || this.#x.lua_isnumber(this.#lua.state, index) !== 0;
  }

  #nothing(): number {
    this.#lua.push(null);
    return 1;
  }

  #place(offset: number, length: number): number {
    this.#lua.push(offset + 1);
    this.#lua.push(offset + length);
    return 2;
  }

  gmatch(native: LuaFunction): LuaFunction {
    const next = functionIndex(this.#x, (state) => this.#next(state));
    return (lua) => {
      const text = lua.textStart(1);
      const length = lua.textLength;
      const pattern = lua.textStart(2);
      if (text === 0 || pattern === 0) return native(lua);
      if (isShort(lua, length, pattern, lua.textLength)) return native(lua);
      lua.setTop(2);
      lua.push(0);
      this.#x.lua_pushcclosure(lua.state, next, 3);
      return 1;
    };
  }

  /** The function that `gmatch` returns. */
  #next(state: number): number {
    const lua = this.#lua;
    const caller = lua.state;
    lua.state = state;
    try {
      const text = lua.textStart(KEPT_TEXT);
      const end = text + lua.textLength;
      const pattern = lua.textStart(KEPT_PATTERN);
      const matcher = new Matcher(lua, text, end);
      for (let s = text + lua.number(KEPT_OFFSET); s <= end; s++) {
        const matched = matcher.match(s, pattern);
        if (matched === NO_MATCH) continue;
        lua.push(matched - text + (matched === s ? 1 : 0));
        this.#x.lua_replace(state, KEPT_OFFSET);
        const count = matcher.pushCaptures(this.#x, s, matched, 1);
        matcher.finish();
        return count;
      }
      matcher.finish();
      return 0;
    } catch (error) {
      if (!(error instanceof LuaRaise)) throw error;
      return this.#x.lua_error(state);
    } finally {
      lua.state = caller;
    }
  }

  gsub(native: LuaFunction): LuaFunction {
    return (lua) => {
      const text = lua.textStart(1);
      const length = lua.textLength;
      const pattern = lua.textStart(2);
      const patternLength = lua.textLength;
      const kind = lua.type(3);
      if (text === 0 || pattern === 0 || kind < LUA_NUMBER || kind > LUA_FUNCTION) {
        return native(lua);
      }
      if (!this.#isNumberOrNil(4)) return native(lua);
      const added = kind > LUA_STRING ? 0 : lua.length(3) * (length + 1);
      const maybeShort = added < MAX_NATIVE_STEPS && !this.#isLarge(4);
      if (maybeShort && isShort(lua, length, pattern, patternLength)) {
        return native(lua);
      }
      const most = lua.type(4) <= LUA_NIL ? length + 1 : intArgument(lua, 4);
      return this.#replaceAll(text, text + length, pattern, most);
    };
  }

  #replaceAll(text: number, end: number, pattern: number, most: number): number {
    const lua = this.#lua;
    const x = this.#x;
    const stack = x.stackSave();
    const buffer = x.stackAlloc(BUFFER_BYTES);
    x.luaL_buffinit(lua.state, buffer);
    const matcher = new Matcher(lua, text, end);
    const isAnchored = lua.memory[pattern] === CARET;
    let count = 0;
    let kept = text;
    for (let s = text; count < most; ) {
      const matched = matcher.match(s, isAnchored ? pattern + 1 : pattern);
      if (matched !== NO_MATCH) {
        count++;
        this.#add(buffer, kept, s - kept);
        this.#addReplacement(buffer, matcher, s, matched);
        matcher.refresh();
        kept = matched;
      }
      if (isAnchored || (matched <= s && s >= end)) break;
      s = matched > s ? matched : s + 1;
    }
    matcher.finish();
    this.#add(buffer, kept, end - kept);
    x.luaL_pushresult(buffer);
    x.stackRestore(stack);
    lua.push(count);
    return 2;
  }

  #add(buffer: number, from: number, length: number): void {
    if (length === 0) return;
    this.#lua.work(length * BYTE_COST);
    this.#x.luaL_addlstring(buffer, from, length);
  }

  #addReplacement(buffer: number, matcher: Matcher, s: number, end: number): void {
    const lua = this.#lua;
    const x = this.#x;
    const kind = lua.type(3);
    lua.work(REPLACEMENT_COST);
    if (kind <= LUA_STRING) {
      this.#addTemplate(buffer, matcher, s, end);
      return;
    }
    if (kind === LUA_TABLE) {
      matcher.pushCapture(x, 0, s, end);
      x.lua_gettable(lua.state, 3);
    } else {
      lua.copy(3);
      x.lua_call(lua.state, matcher.pushCaptures(x, s, end, 1), 1);
    }
    if (!lua.boolean(-1)) {
      lua.pop();
      x.lua_pushlstring(lua.state, s, end - s);
    } else if (lua.type(-1) !== LUA_NUMBER && lua.type(-1) !== LUA_STRING) {
      lua.fail(`invalid replacement value (a ${typeName(lua, -1)})`);
    }
    lua.work(lua.length(-1) * BYTE_COST);
    x.luaL_addvalue(buffer);
  }

  /** A replacement that is a text: `%1` in it stands for a capture, `%0` for the match. */
  #addTemplate(buffer: number, matcher: Matcher, s: number, end: number): void {
    const lua = this.#lua;
    let from = lua.textStart(3);
    const last = from + lua.textLength;
    lua.work(last - from);
    for (;;) {
      const plain = lua.memory.subarray(from, last).indexOf('%');
      if (plain === -1) break;
      this.#add(buffer, from, plain);
      const at = from + plain + 1;
      const digit = lua.memory[at] as number;
      from = at + 1;
      if (!isDigit(digit)) {
        // After a percent sign at the end this is the zero byte behind the text.
        this.#add(buffer, at, 1);
      } else if (digit === DIGIT_0) {
        this.#add(buffer, s, end - s);
      } else {
        matcher.pushCapture(this.#x, digit - DIGIT_0 - 1, s, end);
        lua.work(lua.length(-1) * BYTE_COST);
        this.#x.luaL_addvalue(buffer);
      }
    }
    if (from < last) this.#add(buffer, from, last - from);
  }
}

/** A function of C that is a field of a global table. It runs in place of the one that calls it. */
export function nativeFunction(
  exports: LuaExports,
  lua: Lua,
  library: string,
  name: string,
): LuaFunction {
  const x = exports as Exports;
  lua.getField(GLOBALS, library);
  lua.getField(lua.top, name);
  const index = x.lua_tocfunction(lua.state, -1);
  lua.pop(2);
  const run = x.__indirect_function_table.get(index) as (state: number) => number;
  return () => run(lua.state);
}

/** Needs C's functions, which it replaces: so it is made when they are there. */
export function patternLibrary(exports: LuaExports, lua: Lua): LuaLibrary {
  const x = exports as Exports;
  const patterns = new PatternFunctions(x, lua);
  const native = (name: string): LuaFunction => nativeFunction(x, lua, 'string', name);
  const gmatch = patterns.gmatch(native('gmatch'));
  return {
    name: 'string',
    functions: {
      find: patterns.search(true, native('find')),
      match: patterns.search(false, native('match')),
      gmatch,
      gfind: gmatch,
      gsub: patterns.gsub(native('gsub')),
    },
  };
}
