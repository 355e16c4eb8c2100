import { type FeatureLevel, FIFTH_LEVEL, FOURTH_LEVEL } from '../../base/feature-level.ts';
import { replacement } from '../../keyspace/json/edits.ts';
import { excerpt, JsonError } from '../../keyspace/json/error.ts';
import { fits64Bits, floatText, integerOf, wideIntegerOf } from '../../keyspace/json/values.ts';
import type { Args } from '../../resp/args.ts';
import { DoubleReply, ProtocolReply, type Reply } from '../../resp/reply.ts';
import type { DataCommand } from '../command.ts';
import { jsonWrite } from './define.ts';
import { changeEach } from './each.ts';
import { type Assignment, readAssignment } from './set.ts';

interface Arithmetic {
  /** Undefined: the result is no integer. One beyond 64 bits need not be exact. */
  integers(a: bigint, b: bigint): bigint | undefined;
  /** Takes its place below feature level 4. */
  integersAtLevel3?(a: bigint, b: bigint): bigint | undefined;
  floats(a: number, b: number): number;
}

const NUMBER = /^-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE][+-]?\d+)?$/;
const NUMBER_STEPS = 500;

/** A JSON number as an integer of RESP if it is one, and otherwise as a double. */
export function numberReply(number: string): Reply {
  const integer = integerOf(number);
  if (integer === undefined) return new DoubleReply(Number(number));
  return Number.isSafeInteger(Number(integer)) ? Number(integer) : integer;
}

function parseOperand(args: Args): Assignment {
  const request = readAssignment(args);
  const value = request.value.trim();
  if (!NUMBER.test(value))
    throw new JsonError(`WRONGTYPE expected a number but found '${excerpt(value)}'`);
  return { ...request, value };
}

function fitsSigned(value: bigint): boolean {
  return BigInt.asIntN(64, value) === value;
}

/**
 * Integers give an integer, and signed ones a signed one. One beyond 64 bits is an error, and below feature
 * level 4 a rounded float. Below level 5, an operand from 2⁶³ on counts as a float.
 */
function calculate(
  arithmetic: Arithmetic,
  left: string,
  right: string,
  level: FeatureLevel,
): string {
  const isStrict = level >= FOURTH_LEVEL;
  const integers = (isStrict ? undefined : arithmetic.integersAtLevel3) ?? arithmetic.integers;
  const [a, b] = [left, right].map(level >= FIFTH_LEVEL ? wideIntegerOf : integerOf);
  const exact = a === undefined || b === undefined ? undefined : integers(a, b);
  if (exact !== undefined) {
    const isSigned = fitsSigned(a as bigint) && fitsSigned(b as bigint);
    if (isSigned ? fitsSigned(exact) : fits64Bits(exact)) return String(exact);
    const type = isSigned ? 'signed 64-bit' : '64-bit';
    if (isStrict)
      throw new JsonError(`OVERFLOW numeric overflow: the result does not fit a ${type} integer`);
  }
  const result = arithmetic.floats(Number(left), Number(right));
  if (!Number.isFinite(result)) throw new JsonError('OVERFLOW result is not a number');
  return floatText(result);
}

function numberCommand(name: string, summary: string, arithmetic: Arithmetic): DataCommand {
  return jsonWrite<Assignment>({
    name,
    arity: 4,
    grows: false,
    isPortable: () => false,
    syntax: 'key path value',
    summary,
    parse: parseOperand,
    run(draft, request) {
      const results = changeEach(draft, request, 'number', (reader, node, edits) => {
        draft.budget.spendSteps(NUMBER_STEPS + request.value.length);
        const result = calculate(
          arithmetic,
          reader.text(node),
          request.value,
          draft.keyspace.level,
        );
        edits.push(replacement(reader, node, result));
        return result;
      });
      if (typeof results === 'string') return new ProtocolReply(results, [numberReply(results)]);
      const numbers = results.map((result) => (result === null ? null : numberReply(result)));
      return new ProtocolReply(`[${results.map(String).join()}]`, numbers);
    },
  });
}

/** By squaring: the results of `Math.pow` differ between versions of Node, and nodes must agree. */
function power(base: number, exponent: number): number {
  if (!Number.isSafeInteger(exponent))
    throw new JsonError('ERR the exponent must be a whole number of at most 53 bits');
  let result = 1;
  for (let rest = Math.abs(exponent), factor = base; rest > 0; rest = Math.floor(rest / 2)) {
    if (rest % 2 === 1) result *= factor;
    factor *= factor;
  }
  return exponent < 0 ? 1 / result : result;
}

export const numincrby: DataCommand = numberCommand(
  'json.numincrby',
  'Adds to the numbers at a path.',
  {
    integers: (a, b) => a + b,
    floats: (a, b) => a + b,
  },
);

export const nummultby: DataCommand = numberCommand(
  'json.nummultby',
  'Multiplies the numbers at a path.',
  {
    integers: (a, b) => a * b,
    floats: (a, b) => a * b,
  },
);

export const numpowby: DataCommand = numberCommand(
  'json.numpowby',
  'Raises the numbers at a path to a whole power.',
  {
    // From 64 on, only the parity of the exponent matters: any base but -1, 0 and 1 overflows.
    integers: (a, b) => (b < 0n ? undefined : a ** (b < 64n ? b : 64n + (b % 2n))),
    integersAtLevel3: (a, b) => (b >= 0n && b < 64n ? a ** b : undefined),
    floats: power,
  },
);
