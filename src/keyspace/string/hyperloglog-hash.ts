import { murmur64 } from '../../base/murmur.ts';
import { REGISTER_BITS } from './hyperloglog-format.ts';

const SEED = 0xadc83b19 | 0;
const state: Int32Array = new Int32Array(2);

/** Bits of a hash left for the rank. */
const RANK_BITS: number = 64 - REGISTER_BITS;
/** Number of these in the lower half. */
const LOW_RANK_BITS: number = 32 - REGISTER_BITS;
/** The greatest rank: that of a hash whose {@link RANK_BITS} bits are all zero. */
export const MAX_RANK: number = RANK_BITS + 1;

/** Shift of the register in a number that also holds a rank. */
export const RANK_SHIFT = 6;

/**
 * The effect on a HyperLogLog of the element in bytes `start` to `end`: the number of its register,
 * shifted by {@link RANK_SHIFT}, plus its rank, the position (from 1) of the lowest set bit among
 * the other bits of its hash. The hash is MurmurHash64A.
 */
export function placeOf(bytes: Uint8Array, start: number, end: number): number {
  state[0] = SEED;
  state[1] = 0;
  murmur64(bytes, start, end, state);
  const low = state[0];
  const high = state[1];
  return ((low & ((1 << REGISTER_BITS) - 1)) << RANK_SHIFT) | rankOf(low >>> REGISTER_BITS, high);
}

function rankOf(low: number, high: number): number {
  if (low !== 0) return 32 - Math.clz32(low & -low);
  return high === 0 ? MAX_RANK : LOW_RANK_BITS + 32 - Math.clz32(high & -high);
}
