/** Works on long strings in Lua's memory with Node's vectorized routines. */
import { intArgument } from './bits.ts';
import type { Lua } from './lua.ts';
import { checkText } from './struct.ts';

const CALL_STEPS = 150;
const BYTES_PER_STEP = 12;
const FIRST_PART_BYTES = 2048;
/** More than Lua's memory, and less than what overflows C's integers. */
const TOO_MANY_BYTES: number = 2 ** 30;

/** `memchr`. */
export function findByte(lua: Lua, start: number, byte: number, length: number): number {
  const found = lua.memory.subarray(start, start + length).indexOf(byte & 0xff);
  lua.work(CALL_STEPS + Math.floor((found < 0 ? length : found) / BYTES_PER_STEP));
  return found < 0 ? 0 : start + found;
}

/** `memcmp`, in growing parts, so that an early difference costs little. */
export function compareBytes(lua: Lua, one: number, other: number, length: number): number {
  const { memory } = lua;
  for (let from = 0; from < length; ) {
    const to = Math.min(2 * from + FIRST_PART_BYTES, length);
    lua.work(CALL_STEPS + Math.floor((to - from) / BYTES_PER_STEP));
    const order = memory.compare(memory, other + from, other + to, one + from, one + to);
    if (order !== 0) return order;
    from = to;
  }
  return 0;
}

/** `string.rep`. That of C copies and hashes each byte many times. */
export function repeatString(lua: Lua): number {
  checkText(lua, 1);
  const length = lua.length(1);
  const total = Math.min(length * Math.max(intArgument(lua, 2), 0), TOO_MANY_BYTES);
  const from = lua.textStart(1);
  const place = lua.allocate(total);
  lua.work(CALL_STEPS + (total >> 2));
  const { memory } = lua;
  memory.copyWithin(place, from, from + Math.min(length, total));
  for (let done = length; done < total; done *= 2) {
    memory.copyWithin(place + done, place, place + Math.min(done, total - done));
  }
  lua.pushPart(place, total);
  lua.release(place);
  return 1;
}
