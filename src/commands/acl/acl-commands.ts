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
import type {
  CommandFlag,
  CommandLookup,
  ContainerCommand,
  LocalCommand,
  LocalContext,
} from '../command.ts';
import { arityError } from '../command-table.ts';
import { helpCommand, tooManyArguments } from '../help.ts';
import type { Deferred, LocalUsers } from '../local.ts';
import { aclCat } from './acl-cat.ts';
import {
  changedUser,
  DELETE_USERS,
  missingRole,
  NO_SUCH_USER,
  REPLACE_USERS,
  SET_USER,
} from './internal-users.ts';
import { type Denial, type Selector, SPACE, SYNTAX } from './selector.ts';
import { DEFAULT_USER, findUser, rulesOf, userNames } from './stored-users.ts';
import { joinSelectors, splitRules, type User } from './user.ts';

const FREE: readonly CommandFlag[] = ['noscript', 'loading', 'stale'];
const ADMIN: readonly CommandFlag[] = ['admin', ...FREE];
const COMMON = { kind: 'local', group: 'server', since: '6.0.0', complexity: 'O(N)' } as const;

const BAD_NAME = new ErrorReply("ERR Usernames can't contain spaces or null characters");
const NOT_DEFAULT = new ErrorReply("ERR The 'default' user cannot be removed");
const NO_FILE = new ErrorReply(
  'ERR This node has no file for users: name one with aclfile. Users that ACL SETUSER makes need none, ' +
    'they are on every node and stay',
);
const BAD_BITS = new ErrorReply(
  'ERR ACL GENPASS argument must be the number of bits for the output password, a positive number ' +
    'up to 4096',
);
const SPACED_RULE = /^[+-].*[ \t-\r]|^\(.*[\t-\r]/s;
const MAX_BITS = 4096;
const DEFAULT_BITS = 256;
const DEFAULT_LOG = 10;

type Hashes = Pick<LocalUsers, 'hash'>;

/** `>secret` as its hash, so that no password gets into the log. */
function withoutPassword(users: Hashes, rule: string): string {
  if (rule.startsWith('>')) return `#${users.hash(rule.slice(1))}`;
  return rule.startsWith('<') ? `!${users.hash(rule.slice(1))}` : rule;
}

const setUser: LocalCommand = {
  ...COMMON,
  name: 'acl|setuser',
  arity: -3,
  flags: ADMIN,
  summary: 'Makes or changes a user, on every node.',
  syntax: 'username [rule [rule ...]]',
  run(context, args): Reply | Deferred {
    const { keyspace, users } = context.node;
    const name = args.string(2);
    if (name === '' || name.startsWith('(') || SPACE.test(name)) return BAD_NAME;
    const rules = joinSelectors(readStrings(args, 3));
    if ('open' in rules) {
      return new ErrorReply(
        `ERR Unmatched parenthesis in acl selector starting at '${rules.open}'.`,
      );
    }
    // Users are stored as text, where white space would begin another rule.
    const spaced = rules.find((rule) => SPACED_RULE.test(rule));
    if (spaced !== undefined) return brokenRule(spaced);
    const before = keyspace === null ? undefined : rulesOf(keyspace, name);
    const first = before === undefined && users.openChannels ? ['allchannels'] : [];
    const changes = [...first, ...rules.map((rule) => withoutPassword(users, rule))];
    const problem = changedUser(before, changes, context.table);
    // Wrong rules are told of as they were typed.
    if (isError(problem)) return asTyped(problem, rules, changes.slice(first.length));
    return context.internal(argsOf(SET_USER, name, ...changes));
  },
};

function brokenRule(rule: string): ErrorReply {
  return new ErrorReply(`ERR Error in ACL SETUSER modifier '${rule}': ${SYNTAX}`);
}

function asTyped(error: ErrorReply, typed: readonly string[], sent: readonly string[]): ErrorReply {
  const at = sent.findIndex((rule) => error.text.includes(`'${rule}'`));
  const [rule, word] = [sent[at], typed[at]];
  if (rule === undefined || word === undefined) return error;
  return new ErrorReply(error.text.replace(`'${rule}'`, () => `'${word}'`));
}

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
  summary: 'Tells what a user may do.',
  syntax: 'username',
  run({ node, table }, args) {
    const user = node.keyspace && findUser(node.keyspace, args.string(2), table);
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
  summary: 'Lists the users with their rules, as a file has them.',
  syntax: '',
  run: ({ node }) => (node.keyspace === null ? [] : linesOf(node.keyspace)),
};

function linesOf(keyspace: NonNullable<LocalContext['node']['keyspace']>): readonly string[] {
  return userNames(keyspace).map((name) => `user ${name} ${rulesOf(keyspace, name)}`);
}

const users: LocalCommand = {
  ...COMMON,
  name: 'acl|users',
  arity: 2,
  flags: ADMIN,
  summary: 'Lists the names of the users.',
  syntax: '',
  run: ({ node }) => (node.keyspace === null ? [DEFAULT_USER] : userNames(node.keyspace)),
};

const whoAmI: LocalCommand = {
  ...COMMON,
  name: 'acl|whoami',
  arity: 2,
  flags: FREE,
  complexity: 'O(1)',
  summary: 'Tells the user of this connection.',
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
  summary: 'Tells whether a user may run a command, without running it.',
  syntax: 'username command [arg [arg ...]]',
  run({ node, table }, args) {
    const name = args.string(2);
    const user = node.keyspace && findUser(node.keyspace, name, table);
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
  summary: 'Shows the last refused commands and logins of this node, or forgets them.',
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
  summary: 'Writes the users into the file that aclfile names.',
  syntax: '',
  run({ node }) {
    if (node.keyspace === null || !node.users.hasFile) return NO_FILE;
    return node.users.writeFile(`${linesOf(node.keyspace).join('\n')}\n`) ?? OK;
  },
};

/** Names and rules from the lines of a file, or the first mistake. */
export function readUsers(
  text: string,
  users: Pick<LocalUsers, 'hash' | 'openChannels'>,
  table: CommandLookup,
): readonly string[] | ErrorReply {
  const words: string[] = [];
  const names = new Set([DEFAULT_USER]);
  const found: { readonly user: User; readonly where: string }[] = [];
  for (const [i, line] of text.split(/\r?\n/).entries()) {
    const [kind, name, ...rules] = splitRules(line);
    if (kind === undefined || kind.startsWith('#')) continue;
    const where = `ERR line ${i + 1} of the file of users:`;
    if (kind.toLowerCase() !== 'user' || name === undefined) {
      return new ErrorReply(`${where} it does not begin with 'user' and a name`);
    }
    const hashed = rules.map((rule) => withoutPassword(users, rule));
    if (users.openChannels && !rules.some((rule) => rule[0] === '&')) hashed.unshift('allchannels');
    const user = changedUser(undefined, hashed, table);
    if (isError(user)) return new ErrorReply(`${where} ${user.text.slice('ERR '.length)}`);
    words.push(name, user.describe());
    names.add(name);
    found.push({ user, where });
  }
  // Roles may stand behind those who have them.
  for (const { user, where } of found) {
    const missing = missingRole(user, (role) => names.has(role));
    if (missing !== undefined) return new ErrorReply(`${where} role:${missing}: ${NO_SUCH_USER}`);
  }
  return words;
}

const load: LocalCommand = {
  ...COMMON,
  name: 'acl|load',
  arity: 2,
  flags: ADMIN,
  summary: 'Replaces all users by those of the file that aclfile names, on every node.',
  syntax: '',
  run(context) {
    const text = context.node.users.readFile();
    if (text === null) return NO_FILE;
    if (isError(text)) return text;
    const words = readUsers(text, context.node.users, context.table);
    return isError(words) ? words : context.internal(argsOf(REPLACE_USERS, ...words));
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
  summary: 'Commands about users and what they may do.',
  complexity: 'Depends on the sub-command.',
  syntax: '',
  subcommands: [
    ...subcommands,
    helpCommand('acl', { group: 'server', since: '6.0.0' }, subcommands),
  ],
};
