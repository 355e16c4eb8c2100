import type { LuaLibrary } from './library.ts';
import { LUA_NUMBER, LUA_STRING, type Lua, type LuaFunction } from './lua.ts';

const TYPE_NAMES: Readonly<Record<number, string>> = {
  [-1]: 'no value',
  0: 'nil',
  1: 'boolean',
  2: 'userdata',
  3: 'number',
  4: 'string',
  5: 'table',
  6: 'function',
  7: 'userdata',
  8: 'thread',
};

/** What error messages call the type of a value. */
export function typeName(lua: Lua, index: number): string {
  return TYPE_NAMES[lua.type(index)] ?? 'value';
}

const HEXADECIMAL = String.raw`0x([\da-f]+(\.[\da-f]*)?|\.[\da-f]+)(p[+-]?\d+)?`;
const DECIMAL = String.raw`(\d+(\.\d*)?|\.\d+)(e[+-]?\d+)?`;
/** What C's `strtod` reads whole. Lua looks no further than the first zero byte. */
const NUMERAL = new RegExp(
  String.raw`^[\t-\r ]*[+-]?(${HEXADECIMAL}|${DECIMAL})[\t-\r ]*(\0|$)`,
  'i',
);

/** An argument that must be a number, or a string that reads as one. */
function numberArgument(lua: Lua, index: number): number {
  const value = lua.number(index);
  // Everything that is no number gives 0, but so does '0'.
  if (value !== 0) return value;
  const type = lua.type(index);
  if (type === LUA_NUMBER) return value;
  if (type === LUA_STRING) {
    lua.work(lua.length(index));
    if (NUMERAL.test(lua.text(index) ?? '')) return value;
  }
  return lua.badArgument(index, `number expected, got ${typeName(lua, index)}`);
}

/** An argument as C's `int`: of larger numbers the low bits, and 0 for those beyond 64 bits. */
export function intArgument(lua: Lua, index: number): number {
  const value = numberArgument(lua, index);
  return Math.abs(value) < 2 ** 63 ? value | 0 : 0;
}

/** Added to a number, this leaves its integer part, rounded, in the lowest bits of the sum. */
const SHIFTER = 2 ** 52 + 2 ** 51;
const sum = new DataView(new ArrayBuffer(8));

/** The low 32 bits of a number, with a sign; above 2^51 they are what is left of them. */
function bitsArgument(lua: Lua, index: number): number {
  const value = numberArgument(lua, index);
  if (value === (value | 0) || Number.isNaN(value)) return value | 0;
  sum.setFloat64(0, value + SHIFTER);
  return sum.getInt32(4);
}

function unary(compute: (bits: number) => number): LuaFunction {
  return (lua) => {
    lua.push(compute(bitsArgument(lua, 1)));
    return 1;
  };
}

function fold(compute: (a: number, b: number) => number): LuaFunction {
  return (lua) => {
    let bits = bitsArgument(lua, 1);
    for (let i = lua.top; i > 1; i--) bits = compute(bits, bitsArgument(lua, i));
    lua.push(bits);
    return 1;
  };
}

function shift(compute: (bits: number, by: number) => number): LuaFunction {
  return (lua) => {
    const bits = bitsArgument(lua, 1);
    lua.push(compute(bits, bitsArgument(lua, 2) & 31) | 0);
    return 1;
  };
}

function swapBytes(bits: number): number {
  return (bits << 24) | ((bits & 0xff00) << 8) | ((bits >>> 8) & 0xff00) | (bits >>> 24);
}

/** The last digits; a negative number of them asks for capital letters. */
function toHex(lua: Lua): number {
  const bits = bitsArgument(lua, 1);
  const wanted = lua.top < 2 ? 8 : bitsArgument(lua, 2);
  const digits = Math.min(Math.abs(wanted), 8);
  const text = (bits >>> 0)
    .toString(16)
    .padStart(8, '0')
    .slice(8 - digits);
  lua.push(wanted < 0 ? text.toUpperCase() : text);
  return 1;
}

/** Operations on 32-bit integers, as the library BitOp has them. */
export const bitLibrary: LuaLibrary = {
  name: 'bit',
  functions: {
    tobit: unary((bits) => bits),
    bnot: unary((bits) => ~bits),
    bswap: unary(swapBytes),
    band: fold((a, b) => a & b),
    bor: fold((a, b) => a | b),
    bxor: fold((a, b) => a ^ b),
    lshift: shift((bits, by) => bits << by),
    rshift: shift((bits, by) => bits >>> by),
    arshift: shift((bits, by) => bits >> by),
    rol: shift((bits, by) => (bits << by) | (bits >>> (32 - by))),
    ror: shift((bits, by) => (bits >>> by) | (bits << (32 - by))),
    tohex: toHex,
  },
};
