import type { LuaLibrary } from './library.ts';
import { LUA_BOOLEAN, LUA_NUMBER, LUA_STRING, LUA_TABLE, type Lua } from './lua.ts';
import { checkText, integerArgument, Output } from './struct.ts';

/** Deeper tables are packed as nil. */
const MAX_NESTING = 16;
/** Redis's library fails when it would need more of Lua's stack, and so do we, at the same value. */
const MAX_SLOTS = 8000;
/** What Lua leaves free on the stack for a function it calls. */
const FREE_SLOTS = 20;
/** Strings go through JavaScript, whose garbage they are then. */
const TEXT_STEPS = 100;
const TWO_32: number = 2 ** 32;
const TWO_63: number = 2 ** 63;

const TOO_MANY = 'too many return values at once; use unpack_one or unpack_limit instead.';

function overflow(lua: Lua, where: string): never {
  lua.setTop(0);
  lua.fail(`stack overflow (${where})`);
}

/** Writes values of the stack as MessagePack. */
class Packer {
  readonly #lua: Lua;
  readonly #output: Output;

  constructor(lua: Lua, output: Output) {
    this.#lua = lua;
    this.#output = output;
  }

  /** `slots` is how much of the stack Redis's library would use, this value included. */
  put(index: number, level: number, slots: number): void {
    const lua = this.#lua;
    lua.work(lua.prices.packedValue);
    const type = lua.type(index);
    if (type === LUA_STRING) this.#putText(index);
    else if (type === LUA_NUMBER) this.#putNumber(lua.number(index));
    else if (type === LUA_BOOLEAN) this.#putCode(lua.boolean(index) ? 0xc3 : 0xc2);
    else if (type === LUA_TABLE && level < MAX_NESTING) this.#putTable(index, level, slots);
    else this.#putCode(0xc0);
  }

  /** A code, and an integer of 0, 1, 2 or 4 bytes. */
  #putCode(code: number, bytes = 0, value = 0): void {
    let at = this.#output.take(1 + bytes);
    const { buffer } = this.#output;
    buffer[at++] = code;
    for (let shift = 8 * (bytes - 1); shift >= 0; shift -= 8) buffer[at++] = value >>> shift;
  }

  #putNumber(value: number): void {
    if (Number.isInteger(value) && value >= -TWO_63 && value < TWO_63) {
      this.#putInteger(value);
    } else if (Number.isNaN(value)) {
      // Its sign depends on the processor; this is what 0/0 gives on those of Redis.
      this.#putHalves(0xcb, 0xfff80000, 0);
    } else if (Math.fround(value) === value) {
      this.#putCode(0xca);
      const at = this.#output.take(4);
      this.#output.buffer.writeFloatBE(value, at);
    } else {
      this.#putCode(0xcb);
      const at = this.#output.take(8);
      this.#output.buffer.writeDoubleBE(value, at);
    }
  }

  #putInteger(value: number): void {
    if (value >= 0) {
      if (value < 0x80) this.#putCode(value);
      else if (value < 0x100) this.#putCode(0xcc, 1, value);
      else if (value < 0x10000) this.#putCode(0xcd, 2, value);
      else if (value < TWO_32) this.#putCode(0xce, 4, value);
      else this.#putHalves(0xcf, value / TWO_32, value);
    } else if (value >= -0x20) this.#putCode(value);
    else if (value >= -0x80) this.#putCode(0xd0, 1, value);
    else if (value >= -0x8000) this.#putCode(0xd1, 2, value);
    else if (value >= -0x80000000) this.#putCode(0xd2, 4, value);
    else this.#putHalves(0xd3, Math.floor(value / TWO_32), value);
  }

  #putHalves(code: number, high: number, low: number): void {
    this.#putCode(code, 4, high);
    const at = this.#output.take(4);
    this.#output.buffer.writeInt32BE(low | 0, at);
  }

  #putText(index: number): void {
    const length = this.#lua.length(index);
    if (length < 0x20) this.#putCode(0xa0 + length);
    else if (length < 0x100) this.#putCode(0xd9, 1, length);
    else if (length < 0x10000) this.#putCode(0xda, 2, length);
    else this.#putCode(0xdb, 4, length);
    this.#output.copy(index, length);
  }

  #putTable(index: number, level: number, slots: number): void {
    const lua = this.#lua;
    const table = index < 0 ? lua.top + 1 + index : index;
    if (slots + 2 > MAX_SLOTS) overflow(lua, 'in function table_is_an_array');
    lua.reserve(4);
    const { count, isList } = this.#survey(table);
    if (isList) {
      this.#putCount(count, 0x90, 0xdc);
      for (let i = 1; i <= count; i++) {
        lua.getIndex(table, i);
        this.put(-1, level + 1, slots + 1);
        lua.pop();
      }
      return;
    }
    if (slots + 3 > MAX_SLOTS) overflow(lua, 'in function mp_encode_lua_table_as_map');
    this.#putCount(count, 0x80, 0xde);
    lua.push(null);
    while (lua.next(table)) {
      this.put(-2, level + 1, slots + 3);
      this.put(-1, level + 1, slots + 2);
      lua.pop();
    }
  }

  #putCount(count: number, short: number, long: number): void {
    if (count < 0x10) this.#putCode(short + count);
    else if (count < 0x10000) this.#putCode(long, 2, count);
    else this.#putCode(long + 1, 4, count);
  }

  /** A table is a list if its keys are 1, 2 … and the last one is their number. */
  #survey(table: number): { readonly count: number; readonly isList: boolean } {
    const lua = this.#lua;
    let count = 0;
    let last = 0;
    let isList = true;
    lua.push(null);
    while (lua.next(table)) {
      lua.work(lua.prices.packedKey);
      lua.pop();
      count++;
      if (!isList) continue;
      const key = lua.type(-1) === LUA_NUMBER ? lua.number(-1) : 0;
      isList = key > 0 && Number.isInteger(key);
      last = Math.max(last, key);
    }
    return { count, isList: isList && last === count };
  }
}

/** Reads MessagePack within Lua's memory, and pushes what it means. */
class Unpacker {
  readonly #lua: Lua;
  #memory: Buffer;
  #at: number;
  readonly #start: number;
  readonly #end: number;
  /** How much of the stack Redis's library would use now. We use the same or less. */
  #slots: number;
  /** How much of the stack we may use. */
  #reserved: number;
  /** Of each open table, the outermost first: how many keys and values are still to come. */
  readonly #missing: number[] = [];
  /** Of each open table: the number of its items, or 0 if it has keys. */
  readonly #items: number[] = [];

  constructor(lua: Lua, offset: number) {
    this.#lua = lua;
    this.#start = lua.textStart(1);
    this.#end = this.#start + lua.length(1);
    this.#at = this.#start + offset;
    this.#memory = lua.memory;
    this.#slots = lua.top;
    this.#reserved = this.#slots + FREE_SLOTS;
  }

  get isAtEnd(): boolean {
    return this.#at >= this.#end;
  }

  /** Where to go on: -1 at the end. */
  get offset(): number {
    return this.isAtEnd ? -1 : this.#at - this.#start;
  }

  /** Pushes one value. A loop, because input may nest deeper than JavaScript's stack. */
  pushValue(): void {
    do {
      this.#begin();
    } while (!this.#finish());
    this.#slots++;
  }

  /** Puts what is on top into its table, and a full table into its own. True at the outermost. */
  #finish(): boolean {
    const missing = this.#missing;
    for (let depth = missing.length - 1; depth >= 0; depth--) {
      const left = missing[depth] as number;
      const items = this.#items[depth] as number;
      // A table that has just been opened is itself on top.
      if (left < 0) {
        missing[depth] = -left;
        return false;
      }
      if (items > 0) {
        this.#lua.setIndex(-2, items - left + 1);
      } else if (left % 2 === 0) {
        this.#slots++;
      } else {
        this.#lua.set(-3);
        this.#slots--;
      }
      missing[depth] = left - 1;
      if (left > 1) return false;
      missing.pop();
      this.#items.pop();
      this.#slots -= items > 0 ? 2 : 1;
    }
    return true;
  }

  /** Pushes a value, or a table that is still empty. */
  #begin(): void {
    const lua = this.#lua;
    lua.work(lua.prices.packedValue);
    const code = this.#take(1);
    if (this.#slots >= MAX_SLOTS) overflow(lua, TOO_MANY);
    if (this.#slots + 2 > this.#reserved) this.#reserve();
    if (code < 0x80) lua.push(code);
    else if (code >= 0xe0) lua.push(code - 0x100);
    else if (code < 0x90) this.#open(2 * (code - 0x80), false);
    else if (code < 0xa0) this.#open(code - 0x90, true);
    else if (code < 0xc0) this.#pushText(code - 0xa0);
    else this.#pushCoded(code);
  }

  #reserve(): void {
    const slots = Math.min(this.#slots, MAX_SLOTS - this.#slots);
    this.#lua.reserve(slots);
    this.#reserved = this.#slots + slots;
  }

  #pushCoded(code: number): void {
    const lua = this.#lua;
    if (code === 0xc0) lua.push(null);
    else if (code === 0xc2 || code === 0xc3) lua.push(code === 0xc3);
    else if (code === 0xca || code === 0xcb) this.#pushFloat(code === 0xca ? 4 : 8);
    else if (code >= 0xcc && code <= 0xce) lua.push(this.#take(1 << (code - 0xcc)));
    else if (code >= 0xd0 && code <= 0xd2) {
      const bytes = 1 << (code - 0xd0);
      const unused = 32 - 8 * bytes;
      lua.push((this.#take(bytes) << unused) >> unused);
    } else if (code === 0xcf || code === 0xd3) {
      // Redis's library reads unsigned ones as signed, too.
      const high = this.#take(4) | 0;
      lua.push(high * TWO_32 + this.#take(4));
    } else if (code >= 0xd9 && code <= 0xdb) this.#pushText(this.#take(1 << (code - 0xd9)));
    else if (code === 0xdc || code === 0xdd) this.#open(this.#take(code === 0xdc ? 2 : 4), true);
    else if (code >= 0xde) this.#open(2 * this.#take(code === 0xde ? 2 : 4), false);
    else lua.fail('Bad data format in input.');
  }

  #need(bytes: number): void {
    if (this.#end - this.#at < bytes) this.#lua.fail('Missing bytes in input.');
    // When Lua has got more memory, the old view of it is empty.
    if (this.#memory.length === 0) this.#memory = this.#lua.memory;
  }

  /** The next unsigned integer of 1, 2 or 4 bytes. */
  #take(bytes: number): number {
    this.#need(bytes);
    let value = 0;
    for (let i = 0; i < bytes; i++) value = (value << 8) | (this.#memory[this.#at++] as number);
    return value >>> 0;
  }

  #pushFloat(bytes: 4 | 8): void {
    this.#need(bytes);
    const at = this.#at;
    this.#at += bytes;
    const value = bytes === 4 ? this.#memory.readFloatBE(at) : this.#memory.readDoubleBE(at);
    // One NaN for all, whatever its bits were.
    this.#lua.push(Number.isNaN(value) ? Number.NaN : value);
  }

  #pushText(length: number): void {
    this.#need(length);
    this.#lua.work(TEXT_STEPS + this.#lua.prices.copiedByte * length);
    const at = this.#at;
    this.#at += length;
    this.#lua.pushCopy(at, length);
  }

  #open(missing: number, isList: boolean): void {
    this.#lua.newTable();
    if (isList && this.#slots + 2 > MAX_SLOTS) {
      overflow(this.#lua, 'in function mp_decode_to_lua_array');
    }
    if (missing === 0) return;
    this.#missing.push(-missing);
    this.#items.push(isList ? missing : 0);
    this.#slots += isList ? 2 : 1;
  }
}

function pack(lua: Lua): number {
  const count = lua.top;
  if (count === 0) lua.badArgument(0, 'MessagePack pack needs input.');
  if (2 * count > MAX_SLOTS) lua.badArgument(0, 'Too many arguments for MessagePack pack.');
  const output = new Output(lua);
  const packer = new Packer(lua, output);
  for (let i = 1; i <= count; i++) packer.put(i, 0, count + i);
  output.push();
  return 1;
}

function unpack(lua: Lua): number {
  checkText(lua, 1);
  const unpacker = new Unpacker(lua, 0);
  let count = 0;
  for (; !unpacker.isAtEnd; count++) unpacker.pushValue();
  return count;
}

function unpackOne(lua: Lua): number {
  return unpackFrom(lua, integerArgument(lua, 2, 0), 1);
}

function unpackLimit(lua: Lua): number {
  const limit = integerArgument(lua, 2);
  return unpackFrom(lua, integerArgument(lua, 3, 0), limit);
}

/** Returns the offset at which to go on, and then the values. */
function unpackFrom(lua: Lua, offset: number, limit: number): number {
  checkText(lua, 1);
  lua.setTop(1);
  if (limit === 0 && offset === 0) return unpack(lua);
  const length = lua.length(1);
  if (offset < 0 || limit < 0) {
    const numbers = `offset of ${offset | 0} and limit of ${length}`;
    lua.fail(`Invalid request to unpack with ${numbers}.`);
  }
  if (offset > length) {
    lua.fail(`Start offset ${offset | 0} greater than input length ${length}.`);
  }
  const unpacker = new Unpacker(lua, offset);
  let count = 0;
  for (; !unpacker.isAtEnd && count < limit; count++) unpacker.pushValue();
  if (count + 1 >= MAX_SLOTS) overflow(lua, 'in function mp_unpack_full');
  // Below the values is the input, which has done its duty.
  lua.push(unpacker.offset);
  lua.replace(1);
  return count + 1;
}

/** `cmsgpack`: MessagePack, with the limits and habits of the library in Redis 7.0. */
export const messagePackLibrary: LuaLibrary = {
  name: 'cmsgpack',
  functions: { pack, unpack, unpack_one: unpackOne, unpack_limit: unpackLimit },
  constants: {
    _NAME: 'cmsgpack',
    _VERSION: 'lua-cmsgpack 0.4.0',
    _COPYRIGHT: 'Copyright (C) 2012, Salvatore Sanfilippo',
    _DESCRIPTION: 'MessagePack C implementation for Lua',
  },
};
