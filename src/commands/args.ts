import { RawString } from '../keyspace/string/raw-string.ts';
import { LARGE_STRING_BYTES, type StringValue, stringOf } from '../keyspace/string/value.ts';
import type { Args } from '../resp/args.ts';
import { parseInteger } from '../resp/numbers.ts';
import { ErrorReply, isError } from '../resp/reply.ts';
import type { RunContext } from './command.ts';
import { invalidExpire, NOT_AN_INTEGER } from './errors.ts';
import { refusesFarDeadlines } from './level-1/data-rules.ts';

/** Argument `i` as a string value of its own, in the cheapest form. */
export function readValue(args: Args, i: number): StringValue {
  if (args.size(i) <= LARGE_STRING_BYTES) return stringOf(args.string(i));
  const shared = args.shared(i);
  return shared === null ? RawString.ofBytes(args.bytes(i)) : RawString.ofShared(shared);
}

/** Argument `i` as a part to put into a string: text, or a copy of its bytes if it is long. */
export function readPart(args: Args, i: number): string | Uint8Array {
  return args.size(i) > LARGE_STRING_BYTES ? args.bytes(i) : args.string(i);
}

/** Every `step`-th argument from `first` on, as strings. */
export function readStrings(args: Args, first: number, step = 1): string[] {
  // An array that grows by `push` allocates 17 elements, and a transaction keeps thousands of arrays.
  const strings = new Array<string>(Math.max(0, Math.ceil((args.count - first) / step)));
  for (let i = 0; i < strings.length; i++) strings[i] = args.string(first + i * step);
  return strings;
}

/** Argument `i` as an exact 64-bit integer; a bigint beyond 2^53. */
export function readInteger(args: Args, i: number): number | bigint | ErrorReply {
  return parseInteger(args.buffer, args.start(i), args.end(i)) ?? NOT_AN_INTEGER;
}

/**
 * Argument `i`, a 64-bit integer in Redis, rounded to a double. For uses where everything beyond
 * 2^53 has the same effect.
 */
export function readNumber(args: Args, i: number): number | ErrorReply {
  const value = readInteger(args, i);
  return typeof value === 'bigint' ? Number(value) : value;
}

const NOT_A_TIMEOUT: ErrorReply = new ErrorReply('ERR timeout is not an integer or out of range');
const NEGATIVE_TIMEOUT: ErrorReply = new ErrorReply('ERR timeout is negative');

/** Argument `i` as milliseconds to wait. */
export function readTimeout(args: Args, i: number): number | ErrorReply {
  const timeout = readNumber(args, i);
  if (isError(timeout)) return NOT_A_TIMEOUT;
  return timeout < 0 ? NEGATIVE_TIMEOUT : timeout;
}

const MAX_INT32 = 2147483647;
const MIN_INT32 = -2147483648;
const NOT_AN_INT32: ErrorReply = new ErrorReply(
  `ERR value is out of range, value must between ${MIN_INT32} and ${MAX_INT32}`,
);

/** Argument `i` as a 32-bit integer, as Redis reads database numbers. */
export function readInt32(args: Args, i: number): number | ErrorReply {
  const value = readNumber(args, i);
  if (isError(value)) return value;
  return value < MIN_INT32 || value > MAX_INT32 ? NOT_AN_INT32 : value;
}

/** The largest time in each unit whose milliseconds fit in 64 bits. */
const MAX_TIMES: Readonly<Record<TtlForm['unit'], bigint>> = {
  1: 9223372036854775807n,
  1000: 9223372036854775n,
};

/** The latest deadline this clock holds exactly, in the year 287396; later ones become this one. */
const MAX_DEADLINE: number = Number.MAX_SAFE_INTEGER;

/** A time to live as given: `in` this many milliseconds, or `at` this many since the epoch. */
export interface Ttl {
  readonly kind: 'in' | 'at';
  readonly milliseconds: number;
}

export interface TtlForm {
  readonly unit: 1 | 1000;
  readonly kind: 'in' | 'at';
}

/** Recognizes the options EX, PX, EXAT and PXAT. */
export function ttlForm(args: Args, i: number): TtlForm | undefined {
  if (args.is(i, 'EX')) return EX;
  if (args.is(i, 'PX')) return PX;
  if (args.is(i, 'EXAT')) return EXAT;
  if (args.is(i, 'PXAT')) return PXAT;
  return undefined;
}

export const EX: TtlForm = { unit: 1000, kind: 'in' };
export const PX: TtlForm = { unit: 1, kind: 'in' };
const EXAT: TtlForm = { unit: 1000, kind: 'at' };
const PXAT: TtlForm = { unit: 1, kind: 'at' };

/** Argument `i` as a time to live for the command `name`; it must be positive. */
export function readTtl(args: Args, i: number, form: TtlForm, name: string): Ttl | ErrorReply {
  const value = readInteger(args, i);
  if (isError(value)) return value;
  if (value <= 0 || value > MAX_TIMES[form.unit]) return invalidExpire(name);
  return { kind: form.kind, milliseconds: Number(value) * form.unit };
}

/** The deadline of a time to live given now, or an error if it overflows 64 bits. */
export function deadlineOf(ttl: Ttl, context: RunContext, name: string): number | ErrorReply {
  const deadline = ttl.kind === 'in' ? ttl.milliseconds + context.now : ttl.milliseconds;
  if (deadline <= MAX_DEADLINE) return deadline;
  const overflows = ttl.kind === 'in' && deadline > MAX_TIMES[1];
  return overflows || refusesFarDeadlines(context.keyspace) ? invalidExpire(name) : MAX_DEADLINE;
}
