import type { Budget } from '../../budget/budget.ts';
import { flat } from '../../keyspace/flat.ts';
import { narrow } from '../../keyspace/integer-text.ts';
import { integerOf, lengthOf, type StringValue } from '../../keyspace/string/value.ts';
import type { Args } from '../../resp/args.ts';
import { DoubleReply, ErrorReply, isError, type Reply } from '../../resp/reply.ts';
import { readInteger } from '../args.ts';
import { NOT_A_FLOAT, NOT_AN_INTEGER } from '../errors.ts';
import {
  addLongDoubles,
  formatLongDouble,
  isLess,
  type LongDouble,
  MAX_LONG_DOUBLE_CHARS,
  negated,
  parseLongDouble,
  spendAddition,
} from '../long-double.ts';
import { floatOf } from './incrbyfloat.ts';

/** An increment, and the bounds of its result. */
export interface Bounded<N> {
  readonly by: N;
  readonly lower: N;
  readonly upper: N;
  /** A result out of bounds becomes the bound. Otherwise nothing changes. */
  readonly saturates: boolean;
}

export interface Sum {
  /** Undefined: it is out of bounds. */
  readonly value: StringValue | undefined;
  /** The key's value, and what was added. */
  readonly reply: Reply;
}

/** The integers or the floats of INCREX. */
export interface Arithmetic<N> {
  readonly event: string;
  readonly min: N;
  readonly max: N;
  /** `what` names the argument in an error. */
  read(args: Args, i: number, what: 'Increment' | 'LBOUND' | 'UBOUND'): N | ErrorReply;
  isLess(a: N, b: N): boolean;
  add(old: StringValue, bounded: Bounded<N>, budget: Budget): Sum | ErrorReply;
}

export const INTEGERS: Arithmetic<bigint> = {
  event: 'incrby',
  min: -(2n ** 63n),
  max: 2n ** 63n - 1n,
  read(args, i, what) {
    const value = readInteger(args, i);
    return isError(value)
      ? new ErrorReply(`ERR ${what} is not an integer or out of range`)
      : BigInt(value);
  },
  isLess: (a, b) => a < b,
  add(old, { by, lower, upper, saturates }) {
    const base = integerOf(old);
    if (base === undefined) return NOT_AN_INTEGER;
    let sum = BigInt(base) + by;
    if (sum < lower || sum > upper) {
      if (!saturates) return { value: undefined, reply: [base, 0] };
      sum = sum < lower ? lower : upper;
    }
    const value = narrow(sum);
    const added = narrow(sum - BigInt(base));
    if (value === undefined || added === undefined)
      return new ErrorReply('ERR applied increment would overflow');
    return { value, reply: [value, added] };
  },
};

const ZERO: LongDouble = { significand: 0n, exponent: 0 };
const LARGEST: LongDouble = { significand: 2n ** 64n - 1n, exponent: 16320 };
/** Stands for infinity: so far above all numbers that any sum with one is infinite. */
const INFINITY: LongDouble = { significand: 1n, exponent: 16386 };

export const FLOATS: Arithmetic<LongDouble> = {
  event: 'incrbyfloat',
  min: negated(LARGEST),
  max: LARGEST,
  read(args, i, what) {
    const text = args.size(i) > MAX_LONG_DOUBLE_CHARS ? '' : args.string(i);
    const value = parseLongDouble(text);
    if (value !== 'infinite') return value ?? new ErrorReply(`ERR ${what} is not a valid float`);
    if (what === 'Increment') return new ErrorReply('ERR BYFLOAT increment cannot be Infinity');
    return text.startsWith('-') ? negated(INFINITY) : INFINITY;
  },
  isLess,
  add(old, { by, lower, upper, saturates }, budget) {
    const base = floatOf(old);
    if (base === undefined) return NOT_A_FLOAT;
    if (base === 'infinite') return new ErrorReply('ERR value cannot be Infinity');
    spendAddition(budget, lengthOf(old), base, by);
    let sum = addLongDoubles(base, by);
    const isLow = sum === undefined ? by.significand < 0n : isLess(sum, lower);
    if (sum === undefined || isLow || isLess(upper, sum)) {
      if (!saturates) return { value: undefined, reply: [floatReply(base), floatReply(ZERO)] };
      sum = isLow ? lower : upper;
    }
    spendAddition(budget, 0, sum, base);
    const added = addLongDoubles(sum, negated(base));
    if (added === undefined) return new ErrorReply('ERR applied increment would be Infinity');
    const result = floatReply(sum);
    return { value: result.text, reply: [result, floatReply(added)] };
  },
};

function floatReply(value: LongDouble): DoubleReply {
  const text = flat(formatLongDouble(value));
  return new DoubleReply(Number(text), text);
}
