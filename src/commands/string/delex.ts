import type { Args } from '../../resp/args.ts';
import { ErrorReply, isError, type Reply } from '../../resp/reply.ts';
import { readValue } from '../args.ts';
import { type DataCommand, dataCommand, type RunContext } from '../command.ts';
import { SYNTAX_ERROR, wrongArity } from '../errors.ts';
import { results } from '../feed/key-effects.ts';
import { findString, readString } from './lookup.ts';
import { digestOf, isMatch, type Match, readMatch } from './match.ts';

interface DeleteRequest {
  readonly key: string;
  /** A malformed digest is reported only if there is a string to compare it with. */
  readonly match: Match | ErrorReply | undefined;
}

export const NOT_A_STRING: ErrorReply = new ErrorReply(
  'ERR Key should be of string type if conditions are specified',
);

function parseDelex(args: Args): DeleteRequest | ErrorReply {
  const key = args.string(1);
  if (args.count === 2) return { key, match: undefined };
  if (args.count !== 4) return wrongArity('delex');
  const match = readMatch(args, 2);
  return match === undefined ? SYNTAX_ERROR : { key, match };
}

/** Below level 5, a malformed digest is refused whatever the key holds. */
export function rejectsDigest(args: Args): ErrorReply | null {
  const match = args.count === 4 ? readMatch(args, 2) : undefined;
  return isError(match) ? match : null;
}

function runDelex({ db, budget }: RunContext, { key, match }: DeleteRequest): Reply {
  if (match !== undefined) {
    const found = findString(db, key);
    if (isError(found)) return NOT_A_STRING;
    if (isError(match)) return found === undefined ? 0 : match;
    if (!isMatch(match, found, budget)) return 0;
  }
  return db.delete(key) ? 1 : 0;
}

function runDigest(context: RunContext, key: string): Reply {
  const found = readString(context, key);
  if (found === undefined) return null;
  return isError(found) ? found : digestOf(found, context.budget);
}

export const delex: DataCommand = dataCommand<DeleteRequest>({
  name: 'delex',
  kind: 'write',
  arity: -2,
  flags: ['write', 'fast'],
  keys: [
    {
      first: 1,
      last: 1,
      step: 1,
      access: 'RW',
      effects: ['delete'],
      notes: 'It reads the key only with a condition.',
    },
  ],
  group: 'string',
  since: '8.4.0',
  summary: 'Deletes a key, optionally on a condition about its string value or digest.',
  complexity: 'O(N) with N bytes compared',
  syntax: 'key [IFEQ match-value | IFNE match-value | IFDEQ match-digest | IFDNE match-digest]',
  effect: results,
  parse: parseDelex,
  run: runDelex,
});

export const delifeq: DataCommand = dataCommand<{ readonly key: string; readonly match: Match }>({
  name: 'delifeq',
  kind: 'write',
  arity: 3,
  flags: ['write', 'fast'],
  keys: [{ first: 1, last: 1, step: 1, access: 'RM', effects: ['delete'] }],
  group: 'string',
  since: '9.0.0',
  level: 3,
  summary: 'Deletes a key if it has this string value.',
  complexity: 'O(N) with N bytes compared',
  syntax: 'key value',
  effect: results,
  parse: (args) => ({
    key: args.string(1),
    match: { wanted: { value: readValue(args, 2) }, isEqual: true },
  }),
  run({ db, budget }, { key, match }) {
    const found = findString(db, key);
    if (isError(found)) return found;
    return isMatch(match, found, budget) && db.delete(key) ? 1 : 0;
  },
});

export const digest: DataCommand = dataCommand<string>({
  name: 'digest',
  kind: 'read',
  arity: 2,
  flags: ['readonly', 'fast'],
  keys: [{ first: 1, last: 1, step: 1, access: 'RO', effects: ['access'] }],
  group: 'string',
  since: '8.4.0',
  summary: 'Returns the XXH3 hash of a string value as 16 hexadecimal digits.',
  complexity: 'O(N) with N bytes of the value',
  syntax: 'key',
  parse: (args) => args.string(1),
  run: runDigest,
});
