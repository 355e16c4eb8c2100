import { Args } from '../../resp/args.ts';
import { ErrorReply, isError } from '../../resp/reply.ts';
import { readInteger, readNumber, readStrings, type Ttl, type TtlForm } from '../args.ts';
import { invalidExpire } from '../errors.ts';

/**
 * What a command with `FIELDS` asks of a hash, or an error in that, which as in Redis is reported
 * only if the key has the right type.
 */
export interface FieldsRequest<Asked> {
  readonly key: string;
  readonly asked: Asked | ErrorReply;
  /** Set if options follow the fields: the error of a level that does not allow it. */
  readonly orderError?: ErrorReply;
}

/** Redis's reply for a missing field. */
export const NO_FIELD = -2;

/** The latest deadline of a field, in ms since the epoch: Redis leaves 46 bits to users. */
const MAX_FIELD_TIME: number = 2 ** 46 - 1;

/** As in `FNX EX 10`. */
const MAX_OPTION_WORDS = 3;

const FIELDS_MISSING: ErrorReply = new ErrorReply(
  'ERR Mandatory argument FIELDS is missing or not at the right position',
);
const NOT_POSITIVE: ErrorReply = new ErrorReply('ERR Number of fields must be a positive integer');
const COUNT_MISMATCH: ErrorReply = new ErrorReply(
  'ERR The `numfields` parameter must match the number of arguments',
);
const NEGATIVE_TIME: ErrorReply = new ErrorReply('ERR invalid expire time, must be >= 0');

/** Reads `FIELDS numfields field [field ...]` from argument `at` to the end of the command. */
export function readFields(
  args: Args,
  at: number,
  notPositive: ErrorReply = NOT_POSITIVE,
): readonly string[] | ErrorReply {
  if (at >= args.count || !args.is(at, 'FIELDS')) return FIELDS_MISSING;
  const count = at + 1 < args.count ? readNumber(args, at + 1) : 0;
  if (isError(count) || count < 1) return notPositive;
  return count === args.count - at - 2 ? readStrings(args, at + 2) : COUNT_MISMATCH;
}

/** Argument `i` as a time for the command `name`; unlike a key's, it may be zero. */
export function readFieldTime(
  args: Args,
  i: number,
  form: TtlForm,
  name: string,
): Ttl | ErrorReply {
  const value = readInteger(args, i);
  if (isError(value)) return value;
  if (value < 0) return NEGATIVE_TIME;
  if (value > Math.floor(MAX_FIELD_TIME / form.unit)) return invalidExpire(name);
  return { kind: form.kind, milliseconds: Number(value) * form.unit };
}

/** The deadline of a time given at `now`, or an error if it is too far away. */
export function fieldDeadline(ttl: Ttl, now: number, name: string): number | ErrorReply {
  const deadline = ttl.kind === 'in' ? ttl.milliseconds + now : ttl.milliseconds;
  return deadline > MAX_FIELD_TIME ? invalidExpire(name) : deadline;
}

/**
 * The same command with the options that follow its fields moved before them; undefined if none
 * follow. `width`: arguments per field.
 */
export function withFieldsLast(args: Args, width: 1 | 2): Args | undefined {
  let at = 2;
  while (at < args.count && !args.is(at, 'FIELDS')) at++;
  const count = at + 1 < args.count ? readNumber(args, at + 1) : 0;
  if (isError(count) || count < 1) return undefined;
  const end = at + 2 + count * width;
  if (end >= args.count || args.count - end > MAX_OPTION_WORDS) return undefined;
  const words = readStrings(args, 0);
  const options = words.slice(end);
  if (options.some((word) => /^fields$/i.test(word))) return undefined;
  return Args.of([...words.slice(0, at), ...options, ...words.slice(at, end)]);
}

/** Reads a request whose options may also follow its fields, as in Redis 8. */
export function readInAnyOrder<Asked>(
  args: Args,
  read: (args: Args) => Asked | ErrorReply,
): FieldsRequest<Asked> {
  const key = args.string(1);
  const asked = read(args);
  if (asked !== COUNT_MISMATCH) return { key, asked };
  const reordered = withFieldsLast(args, 1);
  const again = reordered === undefined ? asked : read(reordered);
  return isError(again) ? { key, asked } : { key, asked: again, orderError: COUNT_MISMATCH };
}
