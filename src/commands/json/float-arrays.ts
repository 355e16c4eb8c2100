/** The option FPHA of JSON.SET, which gives arrays of floats the precision of a narrower type. */

import type { Budget } from '../../budget/budget.ts';
import { flat } from '../../keyspace/flat.ts';
import { excerpt, JsonError } from '../../keyspace/json/error.ts';
import type { Parsed } from '../../keyspace/json/parse.ts';
import { stringEnd } from '../../keyspace/json/scan.ts';
import { floatText, isWhole } from '../../keyspace/json/values.ts';

export interface FloatType {
  readonly name: string;
  /** The distance from 1 to the next value. */
  readonly epsilon: number;
  /** Its least and its greatest positive value. */
  readonly least: number;
  readonly most: number;
}

export const FLOAT_TYPES: readonly FloatType[] = [
  { name: 'FP16', epsilon: 1 / 1024, least: 1 / 16777216, most: 65504 },
  { name: 'BF16', epsilon: 1 / 128, least: 9.183549615799121e-41, most: 3.3895313892515355e38 },
  { name: 'FP32', epsilon: 1 / 8388608, least: 1.401298464324817e-45, most: 3.4028234663852886e38 },
  { name: 'FP64', epsilon: Number.EPSILON, least: Number.MIN_VALUE, most: Number.MAX_VALUE },
];

/** Charges per char of such an array: a number is converted many times, and its text may grow. */
const CHAR_STEPS = 500;
const CHAR_BYTES = 8;
/** Enough to tell apart all values of FP32. */
const MAX_DIGITS = 9;
const NUMBERS = /[-+.,\deE]*/y;

const bits: DataView = new DataView(new ArrayBuffer(8));

/** Rounds every array that has only numbers, not all of them integers. */
export function roundArrays({ text, depth }: Parsed, type: FloatType, budget: Budget): Parsed {
  let result = '';
  let copied = 0;
  for (let at = 0; at < text.length; ) {
    const char = text[at++];
    if (char === '"') at = stringEnd(text, at - 1);
    if (char !== '[') continue;
    NUMBERS.lastIndex = at;
    const numbers = NUMBERS.exec(text)?.[0] ?? '';
    if (text[at + numbers.length] !== ']' || isWhole(numbers)) continue;
    budget.spendSteps(numbers.length * CHAR_STEPS);
    budget.spendBytes(numbers.length * CHAR_BYTES);
    result += text.slice(copied, at) + numbers.replace(/[^,]+/g, (number) => rounded(number, type));
    copied = at + numbers.length;
  }
  return { text: flat(result + text.slice(copied)), depth };
}

/** The shortest text that stands for the nearest value of the type. */
function rounded(number: string, type: FloatType): string {
  const value = nearest(Number(number), type);
  if (Math.abs(value) > type.most) {
    throw new JsonError(`ERR value out of range for ${type.name}: ${excerpt(number)}`);
  }
  for (let digits = 1; digits <= MAX_DIGITS && !Number.isSafeInteger(value); digits++) {
    const shorter = Number(value.toPrecision(digits));
    if (nearest(shorter, type) === value) return floatText(shorter);
  }
  return floatText(value);
}

/** A tie goes to the even neighbour. */
function nearest(value: number, { epsilon, least }: FloatType): number {
  // Without its sign and fraction, a double is the power of two at or below it.
  bits.setFloat64(0, value);
  bits.setUint32(0, bits.getUint32(0) & 0x7ff00000);
  bits.setUint32(4, 0);
  const unit = Math.max(bits.getFloat64(0) * epsilon, least);
  const units = Math.round(value / unit);
  return (units - value / unit === 0.5 && units % 2 !== 0 ? units - 1 : units) * unit;
}
