import { textAt } from '../base/text-at.ts';
import type { Prices } from './prices.ts';
import { instantiate, type LuaExports } from './wasm.ts';

/** Types of Lua values, as `lua_type` numbers them. */
export const LUA_NONE = -1;
export const LUA_NIL = 0;
export const LUA_BOOLEAN = 1;
export const LUA_LIGHT_USERDATA = 2;
export const LUA_NUMBER = 3;
export const LUA_STRING = 4;
export const LUA_TABLE = 5;
export const LUA_FUNCTION = 6;

/** A function that Lua calls: takes its arguments from the stack, pushes results, returns how many. */
export type LuaFunction = (lua: Lua) => number;

/** Most elements that the stack is asked to hold at once. */
const MAX_STACK = 8000;
const SCRATCH_BYTES = 4096;
/** In words: where Lua 5.1 has `ci` in a `lua_State`, and `nresults` in a `CallInfo`. */
const CALL_INFO = 5;
const WANTED_RESULTS = 4;

/** Thrown by {@link Lua.fail} and its kin; what is on top of the stack is the error. */
export class LuaRaise extends Error {
  override readonly name = 'LuaRaise';
}

/** One for all errors: a new one would take microseconds to record its stack. */
const RAISED: LuaRaise = new LuaRaise('the value on top of the stack');

/**
 * The values of a running script, on Lua's stack. Indexes begin with 1 at the first argument of the
 * running function; negative ones count from the top. Texts are latin1: one char is one byte.
 */
export class Lua {
  readonly exports: LuaExports;
  /** The coroutine that runs. */
  state = 0;
  protected readonly lengthAt: number;
  readonly #scratch: number;
  /** Views of all memory of Lua. They may be replaced whenever Lua allocates. */
  memory: Buffer;
  words: Int32Array;
  protected doubles: Float64Array;
  /** Charges work against what the script may still cost; a step is about a nanosecond. */
  work: (steps: number) => void = () => {};
  readonly prices: Prices;

  constructor(program: Uint8Array, prices: Prices, setUp?: (lua: LuaExports) => void) {
    const exports = instantiate(program, (memory) => this.#grown(memory), setUp);
    this.prices = prices;
    this.exports = exports;
    this.lengthAt = exports.malloc(8);
    this.#scratch = exports.malloc(SCRATCH_BYTES);
    this.memory = Buffer.from(exports.memory.buffer);
    this.words = new Int32Array(exports.memory.buffer);
    this.doubles = new Float64Array(exports.memory.buffer);
  }

  #grown(memory: ArrayBuffer): void {
    this.memory = Buffer.from(memory);
    this.words = new Int32Array(memory);
    this.doubles = new Float64Array(memory);
  }

  /** Like {@link work}, for work that is free at feature level 1. */
  surcharge(_steps: number): void {}

  /** JavaScript must announce what it writes to {@link memory}, except to what it has allocated. */
  writes(_start: number, _bytes: number): void {}

  /** Number of values on the stack: at the beginning of a function, of its arguments. */
  get top(): number {
    return this.exports.lua_gettop(this.state);
  }

  /** Whether the running function was called as a statement, so that nothing can see what it returns. */
  get discardsResults(): boolean {
    const call = this.words[(this.state >> 2) + CALL_INFO] as number;
    return this.words[(call >> 2) + WANTED_RESULTS] === 0;
  }

  /** Removes everything above the first `count` values, or fills up with nil. */
  setTop(count: number): void {
    this.exports.lua_settop(this.state, count);
  }

  pop(count = 1): void {
    this.exports.lua_settop(this.state, -count - 1);
  }

  /** Removes one value from within the stack. */
  remove(index: number): void {
    this.exports.lua_remove(this.state, index);
  }

  /** Pops a value into a place of the stack. */
  replace(index: number): void {
    this.exports.lua_replace(this.state, index);
  }

  /** One of the LUA_… constants; {@link LUA_NONE} above the top. */
  type(index: number): number {
    return this.exports.lua_type(this.state, index);
  }

  /** False for nil and false, true for everything else. */
  boolean(index: number): boolean {
    return this.exports.lua_toboolean(this.state, index) !== 0;
  }

  /** A number, or a string that reads as one; otherwise 0. */
  number(index: number): number {
    return this.exports.lua_tonumber(this.state, index);
  }

  /**
   * A string, or a number as Lua prints it; null for other types. A number in the stack becomes a
   * string by this, which confuses {@link next} when it is the key: {@link copy} it first.
   */
  text(index: number): string | null {
    const start = this.textStart(index);
    return start === 0 ? null : textAt(this.memory, start, start + this.textLength);
  }

  /** Where the bytes of such a text begin in {@link memory}; 0 for other types. */
  textStart(index: number): number {
    return this.exports.lua_tolstring(this.state, index, this.lengthAt);
  }

  /** Bytes of the text that {@link textStart} was last asked for. */
  get textLength(): number {
    return this.words[this.lengthAt >> 2] as number;
  }

  /** Number of items of a table (`#`), or bytes of a string. */
  length(index: number): number {
    return this.exports.lua_objlen(this.state, index);
  }

  push(value: string | number | boolean | null): void {
    const { state } = this;
    if (value === null) this.exports.lua_pushnil(state);
    else if (typeof value === 'number') this.exports.lua_pushnumber(state, value);
    else if (typeof value === 'boolean') this.exports.lua_pushboolean(state, value ? 1 : 0);
    else this.pushText(value);
  }

  protected pushText(text: string): void {
    const { length } = text;
    const place = length <= SCRATCH_BYTES ? this.#scratch : this.allocate(length);
    this.writes(place, length);
    putText(this.memory, text, place);
    this.exports.lua_pushlstring(this.state, place, length);
    if (place !== this.#scratch) this.exports.free(place);
  }

  /** Like {@link push} of the text at this place in {@link memory}, without making a string. */
  pushCopy(start: number, length: number): void {
    const place = length <= SCRATCH_BYTES ? this.#scratch : this.allocate(length);
    const { memory } = this;
    this.writes(place, length);
    if (length > SHORT_WRITE) memory.copyWithin(place, start, start + length);
    else for (let i = 0; i < length; i++) memory[place + i] = memory[start + i] as number;
    this.exports.lua_pushlstring(this.state, place, length);
    if (place !== this.#scratch) this.exports.free(place);
  }

  /** Pushes `cjson.null`, a userdata that equals only itself: tables can hold it, unlike nil. */
  pushNull(): void {
    this.exports.lua_pushlightuserdata(this.state, 0);
  }

  /** Pushes a text that is in {@link memory} already. */
  pushPart(start: number, length: number): void {
    this.exports.lua_pushlstring(this.state, start, length);
  }

  pushBytes(bytes: Uint8Array): void {
    const place = this.allocate(bytes.length);
    this.memory.set(bytes, place);
    this.exports.lua_pushlstring(this.state, place, bytes.length);
    this.exports.free(place);
  }

  /** Room for this many bytes, outside of Lua's values. */
  allocate(bytes: number): number {
    const place = this.exports.malloc(Math.max(bytes, 1));
    if (place === 0) this.fail('not enough memory');
    this.writes(place, bytes);
    return place;
  }

  release(place: number): void {
    this.exports.free(place);
  }

  /** Pushes a copy of a value of the stack. */
  copy(index: number): void {
    this.exports.lua_pushvalue(this.state, index);
  }

  /** Pushes an empty table with room for this many items (1, 2, 3 …) and other fields. */
  newTable(items = 0, fields = 0): void {
    this.exports.lua_createtable(this.state, items, fields);
  }

  /** Pops a value into `table[index]`. */
  setIndex(table: number, index: number): void {
    this.exports.lua_rawseti(this.state, table, index);
  }

  /** Pushes `table[index]`. Returns its type. */
  getIndex(table: number, index: number): number {
    this.exports.lua_rawgeti(this.state, table, index);
    return this.type(-1);
  }

  /** Pops a value, and the key below it, into the table. */
  set(table: number): void {
    this.exports.lua_rawset(this.state, table);
  }

  /** Pushes the field of this name, without asking metatables. Returns its type. `table` ≥ 1. */
  getField(table: number, name: string): number {
    this.push(name);
    this.exports.lua_rawget(this.state, table);
    return this.type(-1);
  }

  /** `table[name] = value`. `table` ≥ 1. */
  setField(table: number, name: string, value: string | number | boolean | null): void {
    this.push(name);
    this.push(value);
    this.exports.lua_rawset(this.state, table);
  }

  /** Sets several fields; null stands for {@link pushNull}. `table` ≥ 1. */
  setConstants(table: number, constants: Readonly<Record<string, string | number | null>>): void {
    for (const [field, value] of Object.entries(constants)) {
      this.push(field);
      if (value === null) this.pushNull();
      else this.push(value);
      this.set(table);
    }
  }

  /**
   * Pops a key (at first nil) and pushes the table's next key and its value. False after the last
   * one, with nothing pushed.
   */
  next(table: number): boolean {
    return this.exports.lua_next(this.state, table) !== 0;
  }

  /** Makes room for nested values: call it before pushing one more level of them. */
  reserve(slots: number): void {
    if (!this.hasRoom(slots)) this.fail('stack overflow');
  }

  /** The same without an error if there is none. */
  hasRoom(slots: number): boolean {
    return this.top <= MAX_STACK && this.exports.lua_checkstack(this.state, slots) !== 0;
  }

  /** Ends the running function with an error at the caller's line, as `error(message)` would. */
  fail(message: string): never {
    this.exports.luaL_where(this.state, 1);
    this.push(message);
    this.exports.lua_concat(this.state, 2);
    throw RAISED;
  }

  /** Ends the running function with what is on top of the stack as the error. */
  raise(): never {
    throw RAISED;
  }

  /** Ends the running function with `bad argument #1 to 'encode' (message)`. */
  badArgument(argument: number, message: string): never {
    this.push(`${message}\0`);
    this.exports.luaL_argerror(this.state, argument, this.textStart(-1));
    throw new Error('not reached: it has jumped');
  }
}

/** Up to this length a loop is quicker than a call out of JavaScript. */
const SHORT_WRITE = 32;

function putText(memory: Buffer, text: string, start: number): void {
  if (text.length > SHORT_WRITE) memory.latin1Write(text, start);
  else for (let i = 0; i < text.length; i++) memory[start + i] = text.charCodeAt(i);
}
