import { sumError } from '../../../geo/double-double.ts';

/** Terms from this size on are added apart and scaled down, so that no partial sum overflows. */
const LARGE = 1e280;
/** This is 2^128, by which a large number can be divided exactly. */
const SCALE = 3.402823669209385e38;

/** Adds a number to parts that do not overlap and grow in size, without rounding (Shewchuk, 1997). */
function grow(parts: number[], term: number): void {
  let carried = term;
  let count = 0;
  for (const part of parts) {
    const total = carried + part;
    const error = sumError(carried, part, total);
    if (error !== 0) parts[count++] = error;
    carried = total;
  }
  parts[count++] = carried;
  if (parts.length > count) parts.length = count;
}

/** Returns the double that is nearest to the sum of such parts. */
function rounded(parts: readonly number[]): number {
  let total = 0;
  for (let at = parts.length - 1; at >= 0; at--) {
    const part = parts[at] as number;
    const error = sumError(total, part, total + part);
    total += part;
    if (error === 0) continue;
    // If the error is half of the last digit, the smaller parts decide the direction.
    const beyond = total + 2 * error;
    const isPastHalf = Math.sign(parts[at - 1] ?? 0) === Math.sign(error);
    return isPastHalf && beyond - total === 2 * error ? beyond : total;
  }
  return total;
}

/** A sum that is rounded only when it is read, so it is the same in whatever order the terms come. */
export class ExactSum {
  readonly #small: number[] = [];
  readonly #large: number[] = [];
  /** The sum of the terms that are infinite or NaN. */
  #special = 0;

  get value(): number {
    return this.#special === 0
      ? rounded(this.#large) * SCALE + rounded(this.#small)
      : this.#special;
  }

  /** The number of doubles that it holds, on which the work of an addition depends. */
  get size(): number {
    return this.#small.length + this.#large.length;
  }

  add(term: number): void {
    if (Math.abs(term) < LARGE) grow(this.#small, term);
    else if (Number.isFinite(term)) grow(this.#large, term / SCALE);
    else this.#special += term;
  }

  /** Returns doubles that add up to the sum. Unlike the stored parts, they depend only on the terms. */
  digits(): number[] {
    const { value } = this;
    if (this.#large.length > 0 || !Number.isFinite(value)) return [value];
    const rest = [...this.#small];
    const digits: number[] = [];
    for (let digit = value; digit !== 0; digit = rounded(rest)) {
      digits.push(digit);
      grow(rest, -digit);
    }
    return digits;
  }

  save(): number[] {
    return [this.#special, this.#small.length, ...this.#small, ...this.#large];
  }

  /** Adds what another sum has saved. */
  absorb([special = 0, smallCount = 0, ...parts]: readonly number[]): void {
    this.#special += special;
    for (const [at, part] of parts.entries())
      grow(at < smallCount ? this.#small : this.#large, part);
  }
}
