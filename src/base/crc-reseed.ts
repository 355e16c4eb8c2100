/** The polynomial of CRC-32C, reflected like the checksums: the highest bit is the coefficient of x^0. */
const POLYNOMIAL = 0x82f63b78;
const X_TO_THE_EIGHTH = 0x00800000;

/** At `i`, the factor by which 2^i bytes multiply what precedes them. */
const FACTORS: Int32Array = makeFactors();

/**
 * Returns the CRC-32C that `length` bytes have after another seed, without reading them again. `sum` is
 * their checksum after `seed`. A CRC is linear, so the effect of the seed depends only on the length.
 */
export function reseededCrc32c(sum: number, length: number, seed: number, newSeed: number): number {
  let change = seed ^ newSeed;
  for (let i = 0, rest = length; rest !== 0; i++, rest >>>= 1) {
    if ((rest & 1) === 1) change = multiply(change, FACTORS[i] as number);
  }
  return (sum ^ change) >>> 0;
}

/** The product of two polynomials, modulo {@link POLYNOMIAL}. */
function multiply(a: number, b: number): number {
  let product = 0;
  let term = b;
  for (let rest = a; rest !== 0; rest <<= 1) {
    product ^= term & (rest >> 31);
    term = (term >>> 1) ^ (POLYNOMIAL & -(term & 1));
  }
  return product;
}

function makeFactors(): Int32Array {
  const factors = new Int32Array(32);
  let factor = X_TO_THE_EIGHTH;
  for (let i = 0; i < factors.length; i++) {
    factors[i] = factor;
    factor = multiply(factor, factor);
  }
  return factors;
}
