import { FIRST_LEVEL } from '../../base/feature-level.ts';
import type { Keyspace } from '../../keyspace/keyspace.ts';
import { Args } from '../../resp/args.ts';
import {
  ErrorReply,
  isError,
  MapReply,
  OK,
  type Reply,
  SetReply,
  SimpleString,
} from '../../resp/reply.ts';
import { readNumber, readStrings } from '../args.ts';
import type { CommandFlag, CommandLookup, ContainerCommand, LocalCommand } from '../command.ts';
import { arityError } from '../command-table.ts';
import { helpCommand, tooManyArguments } from '../help.ts';
import { level1Rules } from '../level-1/acl-rules.ts';
import type { Deferred } from '../local.ts';
import { aclCat } from './acl-cat.ts';
import { isUserName } from './acl-file.ts';
import { DELETE_USERS, SET_USER } from './internal-users.ts';
import { level5Refusal } from './level-5-rules.ts';
import type { Denial, Selector } from './selector.ts';
import { DEFAULT_USER, effectiveRules, findUser, userNames } from './stored-users.ts';
import { applyTypedRules } from './typed-rules.ts';
import { joinSelectors, splitRules, User } from './user.ts';

const FREE: readonly CommandFlag[] = ['noscript', 'loading', 'stale'];
const ADMIN: readonly CommandFlag[] = ['admin', ...FREE];
const COMMON = { kind: 'local', group: 'server', since: '6.0.0', complexity: 'O(N)' } as const;

const BAD_NAME = new ErrorReply("ERR Usernames can't contain spaces or null characters");
const NOT_DEFAULT = new ErrorReply("ERR The 'default' user cannot be removed");
const NO_FILE = new ErrorReply(
  'ERR This Redis instance is not configured to use an ACL file. Set aclfile to use one; users made ' +
    'with ACL SETUSER are replicated and persisted without it',
);
const BAD_BITS = new ErrorReply(
  'ERR ACL GENPASS argument must be the number of bits for the output password, a positive number ' +
    'up to 4096',
);
const MAX_BITS = 4096;
const DEFAULT_BITS = 256;
const DEFAULT_LOG = 10;

const setUser: LocalCommand = {
  ...COMMON,
  name: 'acl|setuser',
  arity: -3,
  flags: ADMIN,
  summary: 'Creates or changes a user, on every node.',
  syntax: 'username [rule [rule ...]]',
  run(context, args): Reply | Deferred {
    const { keyspace, users } = context.node;
    const name = args.string(2);
    if (!isUserName(name)) return BAD_NAME;
    const rules = joinSelectors(readStrings(args, 3));
    if ('open' in rules) {
      return new ErrorReply(
        `ERR Unmatched parenthesis in acl selector starting at '${rules.open}'.`,
      );
    }
    const { table } = context;
    const before = effectiveRules(users.keyspace, name, table);
    const user = User.of(splitRules(before ?? ''), table);
    const first = before === undefined && users.openChannels ? ['allchannels'] : [];
    // As in Redis, `requirepass` is the password that these rules add to or remove.
    const editsPasswords = name === DEFAULT_USER && rules.some((rule) => /^[<>#!]/.test(rule));
    if (editsPasswords && user.needsNoPassword && users.requirepass !== '') {
      first.push(`>${users.requirepass}`);
    }
    const typed = [...first, ...rules];
    const changes = applyTypedRules(user, typed, { table, hash: (text) => users.hash(text) });
    if ('reason' in changes) {
      return new ErrorReply(
        `ERR Error in ACL SETUSER modifier '${typed[changes.at]}': ${changes.reason}`,
      );
    }
    const refusal = keyspace ? level5Refusal(changes, keyspace.level) : null;
    if (refusal !== null) return refusal;
    const sent = keyspace?.level === FIRST_LEVEL ? level1Rules(changes, table) : changes;
    return context.internal(argsOf(SET_USER, name, ...sent));
  },
};

const deleteUser: LocalCommand = {
  ...COMMON,
  name: 'acl|deluser',
  arity: -3,
  flags: ADMIN,
  summary: 'Deletes users, and ends their connections on every node.',
  syntax: 'username [username ...]',
  run(context, args) {
    const names = readStrings(args, 2);
    if (names.includes(DEFAULT_USER)) return NOT_DEFAULT;
    return context.internal(argsOf(DELETE_USERS, ...names));
  },
};

function selectorFields(selector: Selector): [string, Reply][] {
  return [
    ['commands', selector.commandRules],
    ['keys', selector.keyRules],
    ['channels', selector.channelRules],
  ];
}

/** Only if it has some: Redis knows no roles. */
function rolesField(roles: ReadonlySet<string>): [string, Reply][] {
  return roles.size === 0 ? [] : [['roles', [...roles]]];
}

const getUser: LocalCommand = {
  ...COMMON,
  name: 'acl|getuser',
  arity: 3,
  flags: ADMIN,
  summary: 'Returns the rules of a user.',
  syntax: 'username',
  run({ node, table }, args) {
    const user = findUser(node.users.keyspace, args.string(2), table);
    if (!user) return null;
    return new MapReply([
      ['flags', new SetReply(user.flags.map((flag) => new SimpleString(flag)))],
      ['passwords', [...user.passwords]],
      ...selectorFields(user.root),
      ['selectors', user.others.map((other) => new MapReply(selectorFields(other)))],
      ...rolesField(user.roles),
    ]);
  },
};

const list: LocalCommand = {
  ...COMMON,
  name: 'acl|list',
  arity: 2,
  flags: ADMIN,
  summary: 'Lists the users with their rules, in ACL file format.',
  syntax: '',
  run: ({ node, table }) => linesOf(node.users.keyspace, table),
};

/** Not the stored text, which may hold line breaks if balsa 0.1 wrote it. */
function linesOf(keyspace: Keyspace, table: CommandLookup): readonly string[] {
  return userNames(keyspace).map((name) =>
    `user ${name} ${findUser(keyspace, name, table)?.describe()}`.replace(/[\r\n]/g, '?'),
  );
}

const users: LocalCommand = {
  ...COMMON,
  name: 'acl|users',
  arity: 2,
  flags: ADMIN,
  summary: 'Lists the names of the users.',
  syntax: '',
  run: ({ node }) => userNames(node.users.keyspace),
};

const whoAmI: LocalCommand = {
  ...COMMON,
  name: 'acl|whoami',
  arity: 2,
  flags: FREE,
  complexity: 'O(1)',
  summary: 'Returns the user of this connection.',
  syntax: '',
  run: ({ session }) => session.user,
};

const generate: LocalCommand = {
  ...COMMON,
  name: 'acl|genpass',
  arity: -2,
  flags: FREE,
  complexity: 'O(1)',
  summary: 'Returns a random password in hexadecimal digits.',
  syntax: '[bits]',
  run({ node }, args) {
    const bits = args.count > 2 ? readNumber(args, 2) : DEFAULT_BITS;
    if (isError(bits)) return bits;
    if (bits < 1 || bits > MAX_BITS) return BAD_BITS;
    return node.users.randomDigits(Math.ceil(bits / 4));
  },
};

/** What DRYRUN says. */
function explained(user: string, { reason, object }: Denial): string {
  if (reason === 'command') return `User ${user} has no permissions to run the '${object}' command`;
  return `User ${user} has no permissions to access the '${object}' ${reason}`;
}

const dryRun: LocalCommand = {
  ...COMMON,
  name: 'acl|dryrun',
  arity: -4,
  flags: ADMIN,
  since: '7.0.0',
  summary: 'Checks whether a user may run a command, without running it.',
  syntax: 'username command [arg [arg ...]]',
  run({ node, table }, args) {
    const name = args.string(2);
    const user = findUser(node.users.keyspace, name, table);
    if (!user) return new ErrorReply(`ERR User '${name}' not found`);
    const inner = args.rest(3);
    const command = table.resolve(inner);
    if (isError(command)) return new ErrorReply(`ERR Command '${args.string(3)}' not found`);
    const arity = arityError(command, inner);
    if (arity !== null) return arity;
    const denial = user.check(command, inner);
    return denial === null ? OK : explained(name, denial);
  },
};

const log: LocalCommand = {
  ...COMMON,
  name: 'acl|log',
  arity: -2,
  flags: ADMIN,
  summary: 'Lists or clears the denied commands and logins of this node.',
  syntax: '[count | RESET]',
  run({ node }, args) {
    if (args.count > 3) return tooManyArguments(args);
    if (args.count > 2 && args.is(2, 'RESET')) {
      node.users.forgetDenials();
      return OK;
    }
    const count = args.count > 2 ? readNumber(args, 2) : DEFAULT_LOG;
    return isError(count) ? count : node.users.denials(count);
  },
};

const save: LocalCommand = {
  ...COMMON,
  name: 'acl|save',
  arity: 2,
  flags: ADMIN,
  summary: 'Writes the users to the ACL file.',
  syntax: '',
  run({ node: { users }, table }) {
    if (!users.hasFile) return NO_FILE;
    return users.writeFile(`${linesOf(users.keyspace, table).join('\n')}\n`) ?? OK;
  },
};

const load: LocalCommand = {
  ...COMMON,
  name: 'acl|load',
  arity: 2,
  flags: ADMIN,
  summary: 'Replaces all users with those of the ACL file, on every node.',
  syntax: '',
  run(context) {
    const command = context.node.users.readFile() ?? NO_FILE;
    return isError(command) ? command : context.internal(command);
  },
};

function argsOf(...words: readonly string[]): Args {
  return Args.of(words);
}

const subcommands: readonly LocalCommand[] = [
  ...[aclCat, deleteUser, dryRun, generate, getUser, list, load, log, save, setUser, users, whoAmI],
];

export const acl: ContainerCommand = {
  kind: 'container',
  name: 'acl',
  arity: -2,
  flags: [],
  group: 'server',
  since: '6.0.0',
  summary: 'Commands that manage users and permissions.',
  complexity: 'Depends on the sub-command.',
  syntax: '',
  subcommands: [
    ...subcommands,
    helpCommand('acl', { group: 'server', since: '6.0.0' }, subcommands),
  ],
};
