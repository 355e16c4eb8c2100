export const CR = 13;
export const LF = 10;
const ZERO = 48;
/** Up to this many bytes, a loop is faster than making a view. */
const LOOP_BYTES = 96;

/** Copies bytes `start` to `end` of `from` to `at`. The caller has made room. */
export function putBytes(
  buffer: Buffer,
  at: number,
  from: Buffer,
  start: number,
  end: number,
): void {
  if (end - start === from.length) buffer.set(from, at);
  else if (end - start > LOOP_BYTES) from.copy(buffer, at, start, end);
  else for (let i = 0; i < end - start; i++) buffer[at + i] = from[start + i] as number;
}

/** Writes `type value CRLF` for 0 ≤ `value` < 2^31 and returns its end. The caller has made room. */
export function putHeader(buffer: Buffer, at: number, type: number, value: number): number {
  buffer[at] = type;
  let end = at + 2;
  if (value < 10) {
    buffer[at + 1] = ZERO + value;
  } else if (value < 100) {
    const tens = (value / 10) | 0;
    buffer[at + 1] = ZERO + tens;
    buffer[at + 2] = ZERO + value - tens * 10;
    end = at + 3;
  } else {
    end = at + 1 + digitsOf(value);
    let rest = value;
    for (let i = end - 1; i > at; i--) {
      const tenth = (rest / 10) | 0;
      buffer[i] = ZERO + rest - tenth * 10;
      rest = tenth;
    }
  }
  buffer[end] = CR;
  buffer[end + 1] = LF;
  return end + 2;
}

export function digitsOf(value: number): number {
  let digits = 1;
  for (let power = 10; value >= power; power *= 10) digits++;
  return digits;
}
