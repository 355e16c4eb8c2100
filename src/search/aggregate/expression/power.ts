/**
 * Powers and binary logarithms with the same bits on every node; `Math.pow` differs between versions of V8.
 * They are computed with twice the precision, so a result that is a double, like 8 ^ 3, comes out exactly.
 */

import { type DoubleDouble, fraction, product, sum } from '../../../geo/double-double.ts';
import { logarithm } from '../../text/logarithm.ts';

export const POWER_STEPS = 4000;

const ONE: DoubleDouble = { hi: 1, lo: 0 };
const LN_2: DoubleDouble = { hi: Math.LN2, lo: 2.3190468138462996e-17 };
const LOG2_E: DoubleDouble = { hi: Math.LOG2E, lo: 2.0355273740931033e-17 };
/** The series for e^x is good to 70 bits with so many terms, if x is within ln(2) / 2. */
const TERMS = 17;
/** Beyond this, e^x is 0 or infinite. */
const MAX_EXPONENT = 800;

function wide(hi: number): DoubleDouble {
  return { hi, lo: 0 };
}

/** Multiplies by 2^count, in two steps because that factor itself may be out of range. */
function scaled(x: number, count: number): number {
  const half = Math.trunc(count / 2);
  return x * twoTo(half) * twoTo(count - half);
}

function twoTo(count: number): number {
  let result = 1;
  let factor = count < 0 ? 0.5 : 2;
  for (let left = Math.abs(count); left > 0; left >>= 1, factor *= factor)
    if (left & 1) result *= factor;
  return result;
}

/** Returns e^x as a number near 1, and the power of two by which to multiply it. */
function exponentialParts(x: DoubleDouble): [DoubleDouble, number] {
  const twos = Math.round(x.hi * Math.LOG2E);
  const rest = sum(x, product(LN_2, wide(-twos)));
  let series = ONE;
  for (let n = TERMS; n > 0; n--) series = sum(ONE, fraction(product(series, rest), n));
  return [series, twos];
}

/** One step of Newton's method doubles the precision of the plain logarithm. */
function wideLogarithm(x: number): DoubleDouble {
  const estimate = logarithm(x);
  const [inverse, twos] = exponentialParts(wide(-estimate));
  return sum(wide(estimate), sum(product(wide(scaled(x, twos)), inverse), wide(-1)));
}

export function binaryLogarithm(x: number): number {
  return x > 0 && Number.isFinite(x) ? product(wideLogarithm(x), LOG2_E).hi : logarithm(x);
}

/** Has the special cases of C's `pow`. */
export function power(base: number, exponent: number): number {
  if (exponent === 0 || base === 1) return 1;
  if (exponent === 2) return base * base;
  if (Number.isNaN(base) || Number.isNaN(exponent)) return Number.NaN;
  const size = Math.abs(base);
  if (!Number.isFinite(exponent) && size === 1) return 1;
  const sign = (base < 0 || Object.is(base, -0)) && Math.abs(exponent % 2) === 1 ? -1 : 1;
  const extreme = size > 1 === exponent > 0 ? sign * Number.POSITIVE_INFINITY : sign * 0;
  if (size === 0 || !Number.isFinite(size) || !Number.isFinite(exponent)) return extreme;
  if (base < 0 && !Number.isInteger(exponent)) return Number.NaN;
  if (size === 1) return sign;
  const log = wideLogarithm(size);
  if (Math.abs(log.hi * exponent) > MAX_EXPONENT) return extreme;
  const [near, twos] = exponentialParts(product(log, wide(exponent)));
  return sign * scaled(near.hi, twos);
}
