import { formatDouble } from '../resp/numbers.ts';
import {
  BigNumberReply,
  BooleanReply,
  DoubleReply,
  ErrorReply,
  MapReply,
  NullArrayReply,
  PairsReply,
  ProtocolReply,
  type Reply,
  SetReply,
  SimpleString,
  VerbatimReply,
} from '../resp/reply.ts';
import { LUA_BOOLEAN, LUA_NIL, LUA_NUMBER, LUA_STRING, LUA_TABLE, type Lua } from './lua.ts';

/** The RESP version that a script has chosen for the values it exchanges with commands. */
export type Protocol = 2 | 3;

const SLOTS_PER_LEVEL = 6;
const SMALLEST_INTEGER = -9223372036854775808n;
const LARGEST_SAFE = Number.MAX_SAFE_INTEGER;

/** Pushes the reply of a command. */
export function pushReply(lua: Lua, reply: Reply, protocol: Protocol): void {
  switch (typeof reply) {
    case 'string':
    case 'number':
      lua.push(reply);
      return;
    case 'bigint':
      lua.push(Number(reply));
      return;
    default:
      if (reply === null || reply instanceof NullArrayReply)
        lua.push(protocol === 3 ? null : false);
      else if (reply instanceof Uint8Array) lua.pushBytes(reply);
      else if (isList(reply)) pushList(lua, reply, protocol);
      else pushObject(lua, reply, protocol);
  }
}

function isList(reply: Reply): reply is readonly Reply[] {
  return Array.isArray(reply);
}

function pushList(lua: Lua, items: readonly Reply[], protocol: Protocol): void {
  lua.reserve(SLOTS_PER_LEVEL);
  lua.newTable(items.length);
  for (let i = 0; i < items.length; i++) {
    pushReply(lua, items[i] as Reply, protocol);
    lua.setIndex(-2, i + 1);
  }
}

function pushField(lua: Lua, name: string, value: string | number): void {
  lua.newTable(0, 1);
  lua.setField(lua.top, name, value);
}

function pushObject(lua: Lua, reply: Reply, protocol: Protocol): void {
  if (reply instanceof SimpleString) pushField(lua, 'ok', reply.text);
  else if (reply instanceof ErrorReply) pushField(lua, 'err', reply.text);
  else if (reply instanceof ProtocolReply)
    pushReply(lua, protocol === 3 ? reply.resp3 : reply.resp2, protocol);
  else if (protocol === 3) pushTyped(lua, reply);
  else if (reply instanceof DoubleReply) lua.push(reply.text ?? formatDouble(reply.value));
  else if (reply instanceof BooleanReply) lua.push(reply.value ? 1 : 0);
  else if (reply instanceof BigNumberReply) lua.push(reply.digits);
  else if (reply instanceof VerbatimReply) lua.push(reply.text);
  else if (reply instanceof MapReply) {
    const { pairs, isNested } = reply;
    pushList(lua, isNested ? pairs : flatten(pairs), protocol);
  } else if (reply instanceof SetReply || reply instanceof PairsReply) {
    pushList(lua, reply.items, protocol);
  } else lua.push(false);
}

/** Several times quicker than `Array.flat`. */
function flatten(pairs: readonly (readonly [Reply, Reply])[]): Reply[] {
  const items: Reply[] = [];
  for (const pair of pairs) items.push(pair[0], pair[1]);
  return items;
}

/** The types that only RESP3 has. */
function pushTyped(lua: Lua, reply: Reply): void {
  if (reply instanceof DoubleReply) pushField(lua, 'double', reply.value);
  else if (reply instanceof BooleanReply) lua.push(reply.value);
  else if (reply instanceof BigNumberReply) pushField(lua, 'big_number', reply.digits);
  else if (reply instanceof MapReply) {
    pushKeyed(lua, 'map', reply.pairs);
  } else if (reply instanceof SetReply) {
    pushKeyed(
      lua,
      'set',
      reply.items.map((item) => [item, new BooleanReply(true)] as const),
    );
  } else if (reply instanceof PairsReply) {
    const pairs: Reply[] = [];
    for (let i = 0; i < reply.items.length; i += 2) pairs.push(reply.items.slice(i, i + 2));
    pushList(lua, pairs, 3);
  } else if (reply instanceof VerbatimReply) {
    lua.newTable(0, 1);
    const outer = lua.top;
    lua.push('verbatim_string');
    lua.newTable(0, 2);
    const inner = lua.top;
    lua.setField(inner, 'format', reply.format);
    lua.setField(inner, 'string', reply.text);
    lua.set(outer);
  } else lua.push(null);
}

function pushKeyed(lua: Lua, name: string, pairs: readonly (readonly [Reply, Reply])[]): void {
  lua.reserve(SLOTS_PER_LEVEL);
  lua.newTable(0, 1);
  const outer = lua.top;
  lua.push(name);
  lua.newTable(0, pairs.length);
  const inner = lua.top;
  for (const [key, value] of pairs) {
    pushReply(lua, key, 3);
    pushReply(lua, value, 3);
    lua.set(inner);
  }
  lua.set(outer);
}

/** The rules for reading one result. A table can hold itself, or one string a million times. */
export interface Reading {
  readonly protocol: Protocol;
  /** Tables above this place on the stack are nested too deeply. */
  readonly maxIndex: number;
  bytesLeft: number;
  /** Level 1: a status or error may hold zero bytes, and a verbatim string may lack its fields. */
  readonly isLenient: boolean;
}

/** Thrown when {@link Reading.bytesLeft} runs out. */
export class ReplyTooLarge extends Error {
  override readonly name = 'ReplyTooLarge';
}

const VALUE_BYTES = 16;
const TABLE_BYTES = 64;

function take(reading: Reading, bytes: number): void {
  reading.bytesLeft -= bytes;
  if (reading.bytesLeft < 0) throw new ReplyTooLarge();
}

function readText(lua: Lua, index: number, reading: Reading): string {
  const text = lua.text(index) ?? '';
  take(reading, text.length);
  return text;
}

/** What C sees of a string: the part before its first zero byte. */
export function cString(text: string): string {
  const end = text.indexOf('\0');
  return end < 0 ? text : text.slice(0, end);
}

/** What a script returns, or one of its elements: the value at `index`, which is 1 or more. */
export function readReply(lua: Lua, index: number, reading: Reading): Reply {
  take(reading, VALUE_BYTES);
  switch (lua.type(index)) {
    case LUA_STRING:
      return readText(lua, index, reading);
    case LUA_NUMBER:
      return integerOf(lua.number(index));
    case LUA_BOOLEAN:
      if (reading.protocol === 3) return new BooleanReply(lua.boolean(index));
      return lua.boolean(index) ? 1 : null;
    case LUA_TABLE:
      return readTable(lua, index, reading);
    default:
      return null;
  }
}

/** Cut towards zero, as C does; what no 64-bit integer can hold is the smallest one. */
function integerOf(value: number): number | bigint {
  const whole = Math.trunc(value);
  if (Math.abs(whole) <= LARGEST_SAFE) return whole + 0;
  return Math.abs(whole) < 2 ** 63 ? BigInt(whole) : SMALLEST_INTEGER;
}

function readTable(lua: Lua, table: number, reading: Reading): Reply {
  take(reading, TABLE_BYTES);
  if (table > reading.maxIndex || !lua.hasRoom(SLOTS_PER_LEVEL)) {
    return new ErrorReply('ERR reached lua stack limit');
  }
  const typed = readTyped(lua, table, reading);
  if (typed !== undefined) return typed;
  const items: Reply[] = [];
  for (let i = 1; lua.getIndex(table, i) !== LUA_NIL; i++) {
    items.push(readReply(lua, lua.top, reading));
    lua.pop();
  }
  lua.pop();
  lua.work(items.length * STEPS_PER_ITEM);
  return items;
}

const STEPS_PER_ITEM = 200;

/** Tables with one of these fields stand for a type of RESP. Undefined: an ordinary list. */
function readTyped(lua: Lua, table: number, reading: Reading): Reply | undefined {
  const line = (at: number): string => {
    const text = readText(lua, at, reading);
    return reading.isLenient ? text : cString(text);
  };
  const err = field(lua, table, 'err', LUA_STRING, (at) => new ErrorReply(line(at)));
  if (err !== undefined) return err;
  const ok = field(lua, table, 'ok', LUA_STRING, (at) => new SimpleString(line(at)));
  if (ok !== undefined) return ok;
  const double = field(lua, table, 'double', LUA_NUMBER, (at) => new DoubleReply(lua.number(at)));
  if (double !== undefined) return double;
  const map = field(lua, table, 'map', LUA_TABLE, (at) => {
    return new MapReply(pairsOf(lua, at, reading));
  });
  if (map !== undefined) return map;
  const set = field(lua, table, 'set', LUA_TABLE, (at) => {
    return new SetReply(pairsOf(lua, at, reading).map(([member]) => member));
  });
  if (set !== undefined) return set;
  const big = field(lua, table, 'big_number', LUA_STRING, (at) => {
    return new BigNumberReply(readText(lua, at, reading).replace(/[\r\n]/g, ' '));
  });
  if (big !== undefined) return big;
  return field(lua, table, 'verbatim_string', LUA_TABLE, (at) => {
    const format = field(lua, at, 'format', LUA_STRING, (f) => readText(lua, f, reading));
    const text = field(lua, at, 'string', LUA_STRING, (s) => readText(lua, s, reading));
    if (!reading.isLenient && (format === undefined || text === undefined)) return undefined;
    return new VerbatimReply(format ?? 'txt', text ?? '');
  });
}

function field<T>(
  lua: Lua,
  table: number,
  name: string,
  type: number,
  read: (at: number) => T,
): T | undefined {
  const found = lua.getField(table, name) === type ? read(lua.top) : undefined;
  lua.pop();
  return found;
}

function pairsOf(lua: Lua, table: number, reading: Reading): [Reply, Reply][] {
  const pairs: [Reply, Reply][] = [];
  lua.push(null);
  while (lua.next(table)) {
    const value = lua.top;
    // Reading a number as text would change the key that `next` continues from.
    lua.copy(value - 1);
    pairs.push([readReply(lua, value + 1, reading), readReply(lua, value, reading)]);
    lua.pop(2);
  }
  lua.work(pairs.length * STEPS_PER_ITEM);
  return pairs;
}
