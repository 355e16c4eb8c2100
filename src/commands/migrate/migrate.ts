import type { Args } from '../../resp/args.ts';
import { ErrorReply, isError } from '../../resp/reply.ts';
import { readNumber, readStrings } from '../args.ts';
import type { LocalCommand } from '../command.ts';
import { SYNTAX_ERROR, wrongArity } from '../errors.ts';
import { DEFERRED } from '../local.ts';
import type { MigrateOptions, MigrateRequest } from './local-migrations.ts';

const FIRST_OPTION = 6;
const DEFAULT_TIMEOUT = 1000;
const MAX_LOGIN_CHARS = 255;
const KEY_NOT_EMPTY = new ErrorReply(
  'ERR When using MIGRATE KEYS option, the key argument must be set to the empty string',
);

/** Where KEYS stands, or -1. A password may be that word too. */
function findKeysOption(args: Args): number {
  for (let i = FIRST_OPTION; i < args.count; i++) {
    if (args.is(i, 'KEYS')) return i;
    if (args.is(i, 'AUTH')) i += 1;
    else if (args.is(i, 'AUTH2')) i += 2;
  }
  return -1;
}

function keyPositions(args: Args): number[] {
  const at = findKeysOption(args);
  if (at === -1) return [3];
  return args.string(3) === ''
    ? Array.from({ length: args.count - at - 1 }, (_, i) => at + 1 + i)
    : [];
}

function parseOptions(args: Args): MigrateOptions | ErrorReply {
  const options = { keys: [args.string(3)], login: [] as string[], copies: false, replaces: false };
  for (let i = FIRST_OPTION; i < args.count; i++) {
    const loginWords = args.is(i, 'AUTH') ? 1 : args.is(i, 'AUTH2') ? 2 : 0;
    if (args.is(i, 'KEYS'))
      return args.string(3) === ''
        ? { ...options, keys: [...readStrings(args, i + 1)] }
        : KEY_NOT_EMPTY;
    if (args.is(i, 'COPY')) options.copies = true;
    else if (args.is(i, 'REPLACE')) options.replaces = true;
    else if (loginWords === 0 || i + loginWords >= args.count) return SYNTAX_ERROR;
    else options.login = Array.from({ length: loginWords }, () => args.string(++i));
  }
  return options;
}

function parseRequest(args: Args): MigrateRequest | ErrorReply {
  const options = parseOptions(args);
  if (isError(options)) return options;
  const timeout = readNumber(args, 5);
  if (isError(timeout)) return timeout;
  const db = readNumber(args, 4);
  if (isError(db)) return db;
  const target = { host: args.string(1), port: Number.parseInt(args.string(2), 10) };
  return { ...options, target, db, timeout: timeout > 0 ? timeout : DEFAULT_TIMEOUT };
}

/** RedisRaft's form. The slot map names the target, so address, database and timeout are not read. */
function parseExternal(args: Args): MigrateOptions | ErrorReply {
  if (args.count < 8) return wrongArity('raft');
  if (args.string(3) !== '')
    return new ErrorReply("ERR RedisRaft doesn't support old style single key migration");
  const options = parseOptions(args);
  if (isError(options))
    return args.is(args.count - 2, 'AUTH2')
      ? new ErrorReply("ERR couldn't parse username/password")
      : options;
  const tooLong = options.login.findIndex((word) => word.length > MAX_LOGIN_CHARS);
  if (tooLong !== -1) {
    const what = tooLong === options.login.length - 1 ? 'password' : 'username';
    return new ErrorReply(`ERR ${what} is too long: limited to ${MAX_LOGIN_CHARS} characters`);
  }
  if (options.copies) return new ErrorReply('ERR COPY is not possible with raft.external-sharding');
  const hasKeys = findKeysOption(args) !== -1 && options.keys.length > 0;
  return hasKeys ? options : new ErrorReply("ERR Didn't provide any keys to migrate");
}

const MOVED_KEY = { access: 'RW', effects: ['access', 'delete'] } as const;

export const migrate: LocalCommand = {
  kind: 'local',
  name: 'migrate',
  arity: -6,
  flags: ['write', 'movablekeys'],
  keys: [
    { ...MOVED_KEY, first: 3, last: 3, step: 1 },
    { ...MOVED_KEY, keyword: 'KEYS', startFrom: -2, last: -1, step: 1, limit: 0, incomplete: true },
  ],
  getKeys: keyPositions,
  group: 'generic',
  level: 2,
  since: '2.6.0',
  summary: 'Moves keys to another balsa cluster or Redis server.',
  complexity: 'That of DUMP and DEL here, and of RESTORE on the target',
  syntax:
    'host port <key | ""> destination-db timeout [COPY] [REPLACE] ' +
    '[AUTH password | AUTH2 username password] [KEYS key [key ...]]',
  categories: ['keyspace', 'dangerous'],
  tips: ['nondeterministic_output'],
  standsAlone: true,
  run(context, args) {
    const { session } = context;
    const { shardGroups, migrations } = context.node.groups;
    if (shardGroups.isExternal) {
      const options = parseExternal(args);
      if (isError(options)) return options;
      migrations.toImporter(session, options, context.deferAlone());
    } else {
      const request = parseRequest(args);
      if (isError(request)) return request;
      migrations.toServer(session, request, context.deferAlone());
    }
    return DEFERRED;
  },
};
