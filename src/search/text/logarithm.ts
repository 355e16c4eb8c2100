/**
 * Logarithms and powers of e from additions, multiplications and divisions, which IEEE 754 defines to the
 * bit. V8 may change the last bits of its own functions, and all nodes must compute the same scores.
 */

const EXPONENT_BIAS = 1023;
const SMALLEST_NORMAL = 2.2250738585072014e-308;
/** The natural logarithm of 2 in two parts. The product of the first with any exponent is exact. */
const LN2_HIGH = 0.6931471803691238;
const LN2_LOW = 1.9082149292705877e-10;
const SERIES_TERMS = 14;
/** Beyond this, a power of e is 0 or infinite as a double. */
const LARGEST_POWER = 746;

const bits: DataView = new DataView(new ArrayBuffer(8));

/** For exponents from -1022 to 1023. */
function powerOfTwo(exponent: number): number {
  bits.setUint32(0, (exponent + EXPONENT_BIAS) << 20);
  bits.setUint32(4, 0);
  return bits.getFloat64(0);
}

/** In two steps, so that the exponent may lie outside those of normal doubles. */
function scaled(x: number, exponent: number): number {
  const half = exponent >> 1;
  return x * powerOfTwo(half) * powerOfTwo(exponent - half);
}

/** The logarithm to the base 2 of a positive, finite number, rounded down. */
export function binaryExponent(x: number): number {
  if (x < SMALLEST_NORMAL) return binaryExponent(scaled(x, 64)) - 64;
  bits.setFloat64(0, x);
  return (bits.getUint32(0) >>> 20) - EXPONENT_BIAS;
}

/** The natural logarithm. */
export function logarithm(x: number): number {
  if (!(x > 0)) return x === 0 ? Number.NEGATIVE_INFINITY : Number.NaN;
  if (x === Number.POSITIVE_INFINITY) return x;
  let exponent = binaryExponent(x);
  if (scaled(x, -exponent) > Math.SQRT2) exponent++;
  // The logarithm of 1 + f is twice the inverse hyperbolic tangent of f / (2 + f).
  const f = scaled(x, -exponent) - 1;
  const ratio = f / (2 + f);
  const square = ratio * ratio;
  let tail = 0;
  for (let n = SERIES_TERMS; n > 0; n--) tail = (tail + 2 / (2 * n + 1)) * square;
  return exponent * LN2_HIGH + (f - (ratio * (f - tail) - exponent * LN2_LOW));
}

/** e to the power of `x`. */
export function exponential(x: number): number {
  if (Number.isNaN(x)) return x;
  if (Math.abs(x) > LARGEST_POWER) return x > 0 ? Number.POSITIVE_INFINITY : 0;
  const exponent = Math.round(x / Math.LN2);
  const rest = x - exponent * LN2_HIGH - exponent * LN2_LOW;
  let sum = 1;
  for (let n = SERIES_TERMS + 2; n > 0; n--) sum = 1 + (sum * rest) / n;
  return scaled(sum, exponent);
}
