/** Halves of the multiplier of MurmurHash64A (by Austin Appleby, in the public domain). */
const LOW = 0x5bd1e995;
const HIGH = 0xc6a4a793 | 0;
/** The low half of the multiplier in two parts, whose products fit in 32 bits. */
const LOW_0 = 0xe995;
const LOW_1 = 0x5bd1;

/** Hashes bytes `start` to `end`. `state` has the seed before and the hash after, the low half first. */
export function murmur64(bytes: Uint8Array, start: number, end: number, state: Int32Array): void {
  const length = end - start;
  const whole = start + (length & ~7);
  let low = (state[0] as number) ^ Math.imul(length, LOW);
  let high = (state[1] as number) ^ (productHigh(length) + Math.imul(length, HIGH));
  for (let at = start; at < whole; at += 8) {
    let a = wordAt(bytes, at);
    let b = wordAt(bytes, at + 4);
    b = (productHigh(a) + Math.imul(a, HIGH) + Math.imul(b, LOW)) | 0;
    a = Math.imul(a, LOW) ^ (b >>> 15);
    high ^= (productHigh(a) + Math.imul(a, HIGH) + Math.imul(b, LOW)) | 0;
    low ^= Math.imul(a, LOW);
    high = (productHigh(low) + Math.imul(low, HIGH) + Math.imul(high, LOW)) | 0;
    low = Math.imul(low, LOW);
  }
  if (whole < end) {
    for (let at = whole, shift = 0; at < end; at++, shift += 8) {
      // Shifts count modulo 32.
      const byte = (bytes[at] as number) << shift;
      if (shift < 32) low ^= byte;
      else high ^= byte;
    }
    high = (productHigh(low) + Math.imul(low, HIGH) + Math.imul(high, LOW)) | 0;
    low = Math.imul(low, LOW);
  }
  low ^= high >>> 15;
  high = (productHigh(low) + Math.imul(low, HIGH) + Math.imul(high, LOW)) | 0;
  state[0] = Math.imul(low, LOW) ^ (high >>> 15);
  state[1] = high;
}

/** The upper half of the product of `word`, unsigned, and {@link LOW}. */
function productHigh(word: number): number {
  const word0 = word & 0xffff;
  const word1 = word >>> 16;
  const middle = (Math.imul(word1, LOW_0) >>> 0) + (Math.imul(word0, LOW_0) >>> 16);
  const other = (Math.imul(word0, LOW_1) >>> 0) + (middle & 0xffff);
  return (Math.imul(word1, LOW_1) + (middle >>> 16) + (other >>> 16)) | 0;
}

function wordAt(bytes: Uint8Array, at: number): number {
  return (
    (bytes[at] as number) |
    ((bytes[at + 1] as number) << 8) |
    ((bytes[at + 2] as number) << 16) |
    ((bytes[at + 3] as number) << 24)
  );
}
