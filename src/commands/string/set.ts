import { FIFTH_LEVEL } from '../../base/feature-level.ts';
import type { StringValue } from '../../keyspace/string/value.ts';
import type { Args } from '../../resp/args.ts';
import { type ErrorReply, isError, OK, type Reply } from '../../resp/reply.ts';
import { deadlineOf, EX, PX, readTtl, readValue, type Ttl, type TtlForm } from '../args.ts';
import { type DataCommand, dataCommand, type KeySpec, type RunContext } from '../command.ts';
import { results, set as setEffect, verbatim } from '../feed/key-effects.ts';
import { answerOf, findString, storable } from './lookup.ts';
import { isMatch } from './match.ts';
import { readSetOptions, type SetOptions } from './set-options.ts';

/** A request of SET or one of its older variants. */
interface SetRequest {
  readonly key: string;
  readonly value: StringValue;
  readonly condition: SetOptions['condition'];
  /** `done`: OK or null. `flag`: 1 or 0. `old`: the previous value, or null. */
  readonly answer: 'done' | 'flag' | 'old';
  readonly ttl: Ttl | 'none' | 'keep';
  /** The command called, for error messages. */
  readonly name: string;
}

function parseSet(args: Args): SetRequest | ErrorReply {
  const options = readSetOptions(args, 3, 'set');
  if (isError(options)) return options;
  const { condition, ttl } = options;
  const answer = options.getsOld ? 'old' : 'done';
  return { key: args.string(1), value: readValue(args, 2), condition, answer, ttl, name: 'set' };
}

function parseSetex(args: Args, form: TtlForm, name: string): SetRequest | ErrorReply {
  const ttl = readTtl(args, 2, form, name);
  if (isError(ttl)) return ttl;
  const value = readValue(args, 3);
  return { key: args.string(1), value, condition: 'always', answer: 'done', ttl, name };
}

function parseSetnx(args: Args): SetRequest {
  const value = readValue(args, 2);
  return {
    key: args.string(1),
    value,
    condition: 'if-absent',
    answer: 'flag',
    ttl: 'none',
    name: 'setnx',
  };
}

function parseGetset(args: Args): SetRequest {
  const value = readValue(args, 2);
  return {
    key: args.string(1),
    value,
    condition: 'always',
    answer: 'old',
    ttl: 'none',
    name: 'getset',
  };
}

function runSet(context: RunContext, request: SetRequest): Reply {
  const { db } = context;
  const { key, ttl } = request;
  if (request.condition === 'always' && request.answer === 'done' && ttl === 'none') {
    db.set(key, storable(db, key, request.value));
    return OK;
  }
  let deadline: number | undefined;
  if (typeof ttl === 'object') {
    const at = deadlineOf(ttl, context, request.name);
    if (isError(at)) return at;
    deadline = at;
  }
  let old: Reply = null;
  if (request.answer === 'old') {
    const value = findString(db, key);
    if (isError(value)) return value;
    if (value !== undefined) old = answerOf(context, value);
  }
  const holds = request.condition === 'always' || isMet(context, key, request.condition);
  if (isError(holds)) return holds;
  if (!holds) return request.answer === 'old' ? old : request.answer === 'flag' ? 0 : null;
  if (deadline !== undefined && deadline <= context.now && context.keyspace.level >= FIFTH_LEVEL) {
    db.delete(key);
  } else if (ttl === 'keep') {
    db.tellOverwrite(key, request.value);
    db.update(key, storable(db, key, request.value));
  } else {
    db.set(key, storable(db, key, request.value));
    if (deadline !== undefined) db.expireAt(key, deadline, 0);
  }
  return request.answer === 'old' ? old : request.answer === 'flag' ? 1 : OK;
}

function isMet(
  { db, budget }: RunContext,
  key: string,
  condition: Exclude<SetOptions['condition'], 'always'>,
): boolean | ErrorReply {
  if (typeof condition === 'string') {
    return (db.lookupWrite(key) !== undefined) === (condition === 'if-present');
  }
  const found = findString(db, key);
  return isError(found) ? found : isMatch(condition, found, budget);
}

const OVERWRITTEN: readonly KeySpec[] = [
  { first: 1, last: 1, step: 1, access: 'OW', effects: ['update'] },
];

export const set: DataCommand = dataCommand<SetRequest>({
  name: 'set',
  kind: 'write',
  arity: -3,
  flags: ['write', 'denyoom'],
  keys: [
    {
      first: 1,
      last: 1,
      step: 1,
      access: 'RW',
      effects: ['access', 'update'],
      variable: true,
      notes: 'It reads the key only with GET and the options that begin with IF.',
    },
  ],
  group: 'string',
  since: '1.0.0',
  summary: 'Sets a key to a string value, with an optional condition and TTL.',
  complexity: 'O(1)',
  syntax:
    'key value [NX | XX | IFEQ match-value | IFNE match-value | IFDEQ match-digest | ' +
    'IFDNE match-digest] [GET] [EX seconds | PX milliseconds | ' +
    'EXAT unix-time-seconds | PXAT unix-time-milliseconds | KEEPTTL]',
  effect: setEffect,
  parse: parseSet,
  run: runSet,
});

export const setex: DataCommand = dataCommand<SetRequest>({
  name: 'setex',
  kind: 'write',
  arity: 4,
  flags: ['write', 'denyoom'],
  keys: OVERWRITTEN,
  group: 'string',
  since: '2.0.0',
  summary: 'Sets a key to a string value with a time to live in seconds.',
  complexity: 'O(1)',
  syntax: 'key seconds value',
  deprecated: { since: '2.6.12', instead: '`SET` with the option `EX`' },
  event: 'set',
  effect: results,
  parse: (args) => parseSetex(args, EX, 'setex'),
  run: runSet,
});

export const psetex: DataCommand = dataCommand<SetRequest>({
  name: 'psetex',
  kind: 'write',
  arity: 4,
  flags: ['write', 'denyoom'],
  keys: OVERWRITTEN,
  group: 'string',
  since: '2.6.0',
  summary: 'Sets a key to a string value with a time to live in milliseconds.',
  complexity: 'O(1)',
  syntax: 'key milliseconds value',
  deprecated: { since: '2.6.12', instead: '`SET` with the option `PX`' },
  event: 'set',
  effect: results,
  parse: (args) => parseSetex(args, PX, 'psetex'),
  run: runSet,
});

export const setnx: DataCommand = dataCommand<SetRequest>({
  name: 'setnx',
  kind: 'write',
  arity: 3,
  flags: ['write', 'denyoom', 'fast'],
  keys: [{ first: 1, last: 1, step: 1, access: 'OW', effects: ['insert'] }],
  group: 'string',
  since: '1.0.0',
  summary: 'Sets a key to a string value if the key does not exist.',
  complexity: 'O(1)',
  syntax: 'key value',
  deprecated: { since: '2.6.12', instead: '`SET` with the option `NX`' },
  event: 'set',
  effect: verbatim,
  parse: parseSetnx,
  run: runSet,
});

export const getset: DataCommand = dataCommand<SetRequest>({
  name: 'getset',
  kind: 'write',
  arity: 3,
  flags: ['write', 'denyoom', 'fast'],
  keys: [{ first: 1, last: 1, step: 1, access: 'RW', effects: ['access', 'update'] }],
  group: 'string',
  since: '1.0.0',
  summary: 'Sets a key to a string value and returns the value it had.',
  complexity: 'O(1)',
  syntax: 'key value',
  deprecated: { since: '6.2.0', instead: '`SET` with the option `GET`' },
  event: 'set',
  effect: results,
  parse: parseGetset,
  run: runSet,
});
