import type { Args } from '../../resp/args.ts';
import { ErrorReply, isError, type Reply } from '../../resp/reply.ts';
import { deadlineOf, readTtl, type Ttl, ttlForm } from '../args.ts';
import { type DataCommand, dataCommand, type RunContext } from '../command.ts';
import { SYNTAX_ERROR } from '../errors.ts';
import { results } from '../feed/key-effects.ts';
import { type Arithmetic, type Bounded, FLOATS, INTEGERS } from './bounded-sum.ts';
import { findString } from './lookup.ts';

const NAME = 'increx';

interface Options {
  /** It has read the increment, and reads the bounds. */
  numbers: Arithmetic<unknown>;
  by?: unknown;
  /** Where the bounds are: their type is known only after all options. */
  lowerAt?: number;
  upperAt?: number;
  ttl?: Ttl | ErrorReply;
  saturates: boolean;
  persists: boolean;
  /** ENX: only a key without a time to live gets one. */
  keepsTtl: boolean;
}

interface IncrexRequest extends Bounded<unknown> {
  readonly key: string;
  readonly numbers: Arithmetic<unknown>;
  readonly ttl: Ttl | undefined;
  readonly persists: boolean;
  readonly keepsTtl: boolean;
}

/** Returns whether argument `i` is an option without a value that may follow the earlier ones. */
function readFlag(args: Args, i: number, options: Options): boolean {
  const { saturates, persists, keepsTtl, ttl } = options;
  if (args.is(i, 'SATURATE') && !saturates) options.saturates = true;
  else if (persists || keepsTtl) return false;
  else if (args.is(i, 'ENX')) options.keepsTtl = true;
  else if (args.is(i, 'PERSIST') && ttl === undefined) options.persists = true;
  else return false;
  return true;
}

function readPair(args: Args, i: number, options: Options): ErrorReply | null {
  if (i + 1 === args.count) return SYNTAX_ERROR;
  const form = ttlForm(args, i);
  if ((args.is(i, 'BYINT') || args.is(i, 'BYFLOAT')) && options.by === undefined) {
    if (args.is(i, 'BYFLOAT')) options.numbers = FLOATS;
    options.by = options.numbers.read(args, i + 1, 'Increment');
    return isError(options.by) ? options.by : null;
  }
  if (args.is(i, 'LBOUND') && options.lowerAt === undefined) options.lowerAt = i + 1;
  else if (args.is(i, 'UBOUND') && options.upperAt === undefined) options.upperAt = i + 1;
  else if (form !== undefined && options.ttl === undefined && !options.persists)
    options.ttl = readTtl(args, i + 1, form, NAME);
  else return SYNTAX_ERROR;
  return null;
}

function parseIncrex(args: Args): IncrexRequest | ErrorReply {
  const options: Options = {
    numbers: INTEGERS,
    saturates: false,
    persists: false,
    keepsTtl: false,
  };
  for (let i = 2; i < args.count; i++) {
    const error = readFlag(args, i, options) ? null : readPair(args, i++, options);
    if (error !== null) return error;
  }
  const { numbers, by = 1n, lowerAt, upperAt, ttl, saturates, persists, keepsTtl } = options;
  const lower = lowerAt === undefined ? numbers.min : numbers.read(args, lowerAt, 'LBOUND');
  if (isError(lower)) return lower;
  const upper = upperAt === undefined ? numbers.max : numbers.read(args, upperAt, 'UBOUND');
  if (isError(upper)) return upper;
  if (numbers.isLess(upper, lower))
    return new ErrorReply("ERR LBOUND can't be greater than UBOUND");
  if (keepsTtl && ttl === undefined) return new ErrorReply('ERR ENX flag requires an expiration');
  if (isError(ttl)) return ttl;
  return { key: args.string(1), numbers, by, lower, upper, saturates, ttl, persists, keepsTtl };
}

function runIncrex(context: RunContext, request: IncrexRequest): Reply {
  const { db, budget, now } = context;
  const { key, numbers, ttl } = request;
  const deadline = ttl === undefined ? undefined : deadlineOf(ttl, context, NAME);
  if (isError(deadline)) return deadline;
  const old = findString(db, key);
  if (isError(old)) return old;
  const sum = numbers.add(old ?? 0, request, budget);
  if (isError(sum)) return sum;
  if (sum.value === undefined) return sum.reply;
  const expires = deadline !== undefined && !(request.keepsTtl && db.deadline(key) !== undefined);
  if (expires && deadline <= now) {
    db.delete(key);
    return sum.reply;
  }
  db.update(key, sum.value);
  db.tell(key, numbers.event);
  if (expires) db.expireAt(key, deadline);
  else if (request.persists) db.persist(key);
  return sum.reply;
}

export const increx: DataCommand = dataCommand<IncrexRequest>({
  name: NAME,
  kind: 'write',
  arity: -2,
  flags: ['write', 'denyoom', 'fast'],
  keys: [{ first: 1, last: 1, step: 1, access: 'RW', effects: ['access', 'update'] }],
  group: 'string',
  since: '8.8.0',
  level: 3,
  summary: 'Adds to the number at a key within bounds, and changes its time to live.',
  complexity: 'O(1)',
  syntax:
    'key [BYFLOAT float | BYINT integer] [LBOUND lowerbound] [UBOUND upperbound] [SATURATE] ' +
    '[EX seconds | PX milliseconds | EXAT unix-time-seconds | PXAT unix-time-milliseconds | PERSIST] [ENX]',
  event: null,
  effect: results,
  parse: parseIncrex,
  run: runIncrex,
});
