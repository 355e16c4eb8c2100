/** Numbers here are integers with this many bits after the point. */
const POINT = 128n;
const ONE: bigint = 1n << POINT;
const LN_2 = 0xb17217f7d1cf79abc9e3b39803f2f6afn;

/**
 * The natural logarithm of a number between 0 and 1, rounded to the nearest double. `Math.log` may differ
 * between versions of V8, and all nodes must give a filter the same size.
 */
export function logarithm(x: number): number {
  let mantissa = x;
  let doublings = 0;
  for (; mantissa < Math.SQRT1_2; doublings++) mantissa *= 2;
  const scaled = BigInt(mantissa * Number(ONE));
  // ln m = 2 (z + z^3 / 3 + z^5 / 5 + ...), with z = (m - 1) / (m + 1).
  const z = ((scaled - ONE) << POINT) / (scaled + ONE);
  const square = (z * z) >> POINT;
  let sum = 0n;
  for (let power = z < 0n ? -z : z, n = 1n; power > 0n; n += 2n) {
    sum += power / n;
    power = (power * square) >> POINT;
  }
  return Number((z < 0n ? -2n : 2n) * sum - BigInt(doublings) * LN_2) / Number(ONE);
}
