/**
 * The part of msgpack that messages between cores need: a short array of flags and of safe integers
 * from 0 on. It is written and read in place, because every commit and every read waits for it.
 */
const SHORT_ARRAY = 0x90;
const MAX_COUNT = 15;
const MAX_FIXED = 0x7f;
const FALSE = 0xc2;
const TRUE = 0xc3;
const FLOAT_64 = 0xcb;
const UINT_8 = 0xcc;
const UINT_32 = 0xce;

export const MAX_PACKED_BYTES: number = 1 + MAX_COUNT * 9;

/** Writes up to 15 numbers and returns their end. The caller has made room. */
export function putNumbers(into: Buffer, start: number, numbers: readonly number[]): number {
  let at = start;
  into[at++] = SHORT_ARRAY | numbers.length;
  // By position: lists come with and without doubles, so V8 would make an iterator.
  for (let i = 0; i < numbers.length; i++) {
    const value = numbers[i] as number;
    if (value <= MAX_FIXED) into[at++] = value;
    else if (value <= 0xffffffff) {
      into[at++] = UINT_32;
      for (let shift = 24; shift >= 0; shift -= 8) into[at++] = value >>> shift;
    } else {
      into[at++] = FLOAT_64;
      at = into.writeDoubleBE(value, at);
    }
  }
  return at;
}

/** Flags are read as 0 and 1. Null if `bytes` hold anything else, or more. */
export function readNumbers(bytes: Buffer): number[] | null {
  const count = (bytes[0] ?? 0) - SHORT_ARRAY;
  if (count < 0 || count > MAX_COUNT) return null;
  const numbers = new Array<number>(count);
  let at = 1;
  for (let i = 0; i < count; i++) {
    const tag = bytes[at++];
    if (tag === undefined) return null;
    let value = 0;
    if (tag <= MAX_FIXED) value = tag;
    else if (tag === FALSE || tag === TRUE) value = tag - FALSE;
    else if (tag >= UINT_8 && tag <= UINT_32) {
      const end = at + (1 << (tag - UINT_8));
      while (at < end) value = value * 256 + (bytes[at++] ?? 0);
    } else if (tag === FLOAT_64 && at + 8 <= bytes.length) {
      value = bytes.readDoubleBE(at);
      at += 8;
      if (!Number.isSafeInteger(value) || value < 0) return null;
    } else return null;
    numbers[i] = value;
  }
  return at === bytes.length ? numbers : null;
}
