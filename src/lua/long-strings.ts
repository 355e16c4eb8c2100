/** Searches and compares in Lua's memory with Node's vectorized routines, as Redis does with C's. */
import type { Lua } from './lua.ts';

const CALL_STEPS = 150;
const BYTES_PER_STEP = 12;
const FIRST_PART_BYTES = 2048;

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
