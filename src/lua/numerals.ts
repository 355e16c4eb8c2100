/** Reads numbers from C strings in Lua's memory, and stores them there as doubles. */
import type { Lua } from './lua.ts';

const [PLUS, MINUS, POINT, ZERO = 0, LETTER_A = 0, LETTER_X] = Buffer.from('+-.0ax');
const LOWER_CASE = 0x20;
const NO_DIGIT = 99;
const HALF: number = 2 ** 32;
/** Doubles hold all integers of so many digits. */
const EXACT_DIGITS = 15;
const MAX_DECIMAL_BYTES = 64;
/** `0x` and 64 bits. */
const MAX_HEX_BYTES = 18;
const DECIMAL = /^[+-]?(\d+(\.\d*)?|\.\d+)(e[+-]?\d+)?$/i;

const CALL_STEPS = 40;
const BYTE_STEPS = 8;
const SLOW_STEPS = 300;

function digitOf(byte = 0): number {
  if (byte >= ZERO && byte < ZERO + 10) return byte - ZERO;
  const letter = (byte | LOWER_CASE) - LETTER_A;
  return letter >= 0 && letter < 26 ? letter + 10 : NO_DIGIT;
}

function isSpace(byte = 0): boolean {
  return byte === 32 || (byte >= 9 && byte <= 13);
}

/** `strtoul` with 64 bits. Returns where the number ends: at `start` if there is none. */
export function parseUnsigned(lua: Lua, start: number, base: number, result: number): number {
  const { memory } = lua;
  let at = start;
  while (isSpace(memory[at])) at++;
  const isNegative = memory[at] === MINUS;
  if (isNegative || memory[at] === PLUS) at++;
  const hasPrefix = memory[at] === ZERO && ((memory[at + 1] as number) | LOWER_CASE) === LETTER_X;
  if (base === 16 && hasPrefix && digitOf(memory[at + 2]) < base) at += 2;
  const first = at;
  let high = 0;
  let low = 0;
  for (; digitOf(memory[at]) < base; at++) {
    const sum = low * base + digitOf(memory[at]);
    low = sum >>> 0;
    high = high * base + Math.floor(sum / HALF);
  }
  let value = high * HALF + low;
  if (high >= HALF) value = HALF * HALF;
  else if (isNegative && value > 0) value = (HALF - high) * HALF - low;
  lua.work(CALL_STEPS + (at - start) * BYTE_STEPS);
  store(lua, value, result);
  return at === first ? start : at;
}

/** Reads a string that is nothing but a number in a common form. False leaves it to C's `strtod`. */
export function parseNumber(lua: Lua, start: number, result: number): boolean {
  const { memory } = lua;
  let at = memory[start] === MINUS ? start + 1 : start;
  let digits = 0;
  let value = 0;
  let divisor = 0;
  for (; digits < EXACT_DIGITS; at++) {
    const digit = (memory[at] as number) - ZERO;
    if (digit >= 0 && digit < 10) {
      digits++;
      value = value * 10 + digit;
      divisor *= 10;
    } else if (memory[at] === POINT && divisor === 0) divisor = 1;
    else break;
  }
  lua.work(CALL_STEPS + digits * BYTE_STEPS);
  if (digits === 0) return false;
  if (memory[at] === 0) {
    // Both are exact, so the quotient is rounded correctly.
    store(lua, (memory[start] === MINUS ? -value : value) / (divisor || 1), result);
    return true;
  }
  if (memory[start] === ZERO && memory[start + 1] === LETTER_X) {
    const end = parseUnsigned(lua, start, 16, result);
    return memory[end] === 0 && end - start <= MAX_HEX_BYTES;
  }
  lua.work(SLOW_STEPS);
  while (memory[at] !== 0 && at < start + MAX_DECIMAL_BYTES) at++;
  const text = memory.latin1Slice(start, at);
  if (memory[at] !== 0 || !DECIMAL.test(text)) return false;
  store(lua, Number(text), result);
  return true;
}

function store(lua: Lua, value: number, at: number): void {
  lua.writes(at, Float64Array.BYTES_PER_ELEMENT);
  lua.memory.writeDoubleLE(value, at);
}
