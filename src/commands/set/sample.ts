import type { Prng } from '../../base/prng.ts';
import type { Budget } from '../../budget/budget.ts';

/** Up to this fraction of all numbers, those drawn are remembered; beyond it, all are shuffled. */
const SPARSE_PART = 1 / 3;
/** Larger JS Sets get slow, and finally full. */
const MAX_REMEMBERED = 1_000_000;

/**
 * `count` distinct numbers below `size` (`count` ≤ `size`) in random order; every choice is equally
 * likely.
 */
export function sample(random: Prng, size: number, count: number): Uint32Array {
  if (isDense(size, count)) return shuffled(random, size, count);
  const drawn = new Set<number>();
  while (drawn.size < count) drawn.add(random.below(size));
  return Uint32Array.from(drawn);
}

/** Charges for {@link sample}, and for looking up each number. */
export function spendSample(budget: Budget, size: number, count: number): void {
  budget.find(count);
  if (!isDense(size, count)) return;
  budget.look(size);
  budget.raw(size * Uint32Array.BYTES_PER_ELEMENT);
}

function isDense(size: number, count: number): boolean {
  return count > MAX_REMEMBERED || count > size * SPARSE_PART;
}

function shuffled(random: Prng, size: number, count: number): Uint32Array {
  const numbers = new Uint32Array(size);
  for (let i = 0; i < size; i++) numbers[i] = i;
  for (let i = 0; i < count; i++) {
    const other = i + random.below(size - i);
    const number = numbers[other] as number;
    numbers[other] = numbers[i] as number;
    numbers[i] = number;
  }
  return numbers.subarray(0, count);
}
