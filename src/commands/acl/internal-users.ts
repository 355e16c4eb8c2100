import { FIRST_LEVEL } from '../../base/feature-level.ts';
import type { Keyspace } from '../../keyspace/keyspace.ts';
import type { Args } from '../../resp/args.ts';
import { ErrorReply, isError, OK, type Reply } from '../../resp/reply.ts';
import { readStrings } from '../args.ts';
import { type CommandLookup, type DataCommand, dataCommand } from '../command.ts';
import type { CommandTable } from '../command-table.ts';
import { runRecorded } from '../feed/recorder.ts';
import { getKeys } from '../key-positions.ts';
import { StepContext } from '../step.ts';
import { SYNTAX } from './selector.ts';
import {
  DEFAULT_USER,
  dropRoles,
  dropUser,
  effectiveRules,
  findUser,
  hasUsers,
  keepUser,
  rulesOf,
  userNames,
} from './stored-users.ts';
import { SPACED_RULE } from './typed-rules.ts';
import { splitRules, User } from './user.ts';
import { applySource, noteFirstUser, OCCASIONS, type UserSource } from './user-sources.ts';

/** The names of the entries that change users begin with this. */
export const USER_COMMAND = 'raft.user-';

export const SET_USER = 'raft.user-set';
export const SET_PASSWORD = 'raft.user-password';
export const DELETE_USERS = 'raft.user-delete';
export const REPLACE_USERS = 'raft.user-replace';
/** The same if there are no users yet. */
export const FIRST_USERS = 'raft.user-first';
/** From level 2 on, in place of those two. */
export const SOURCE_USERS = 'raft.user-source';
/** Level 1: runs a script or transaction with a user's rights; the second for those that only read. */
export const AS_USER = 'raft.as';
const AS_READER = 'raft.as-reader';

const COMMON = { group: 'server', since: '0.3.0', complexity: 'O(N) with N rules' } as const;
const MALFORMED = new ErrorReply('ERR malformed command');
export const NO_SUCH_USER = 'There is no user of this name';
export const GONE: ErrorReply = new ErrorReply(
  'NOPERM the user of this connection does not exist any more',
);

const NEEDS_NO_PASSWORD = new ErrorReply(
  'ERR This user needs no password. Who may use ACL SETUSER can give it one',
);
const OF_DIRECTORY = new ErrorReply('ERR Your password is that of the directory: change it there');

function brokenRule(rule: string, problem: string): ErrorReply {
  return new ErrorReply(`ERR Error in ACL SETUSER modifier '${rule}': ${problem}`);
}

/** Applies rules to a copy of the user; an error leaves everything as it was. */
export function changedUser(
  rules: string | undefined,
  changes: readonly string[],
  table: CommandLookup,
): User | ErrorReply {
  const user = User.of(splitRules(rules ?? ''), table);
  for (const change of changes) {
    const problem = user.apply(change, table);
    if (problem !== null) return brokenRule(change, problem);
  }
  return user;
}

/** The first of its roles that is no user. */
export function missingRole(user: User, exists: (name: string) => boolean): string | undefined {
  return [...user.roles].find((role) => !exists(role));
}

interface SetRequest {
  readonly name: string;
  readonly changes: readonly string[];
}

/** Users are part of the replicated state. Passwords arrive here as hashes. */
export function userCommands(table: CommandTable): readonly DataCommand[] {
  return [
    dataCommand<SetRequest>({
      ...COMMON,
      name: SET_USER,
      changesUsersFor: 'acl|setuser',
      kind: 'write',
      arity: -2,
      flags: ['write'],
      summary: 'Makes or changes a user.',
      syntax: 'username [rule ...]',
      effect: null,
      parse: (args) => ({ name: args.string(1), changes: readStrings(args, 2) }),
      run({ keyspace }, { name, changes }): Reply {
        const spaced = changes.find((rule) => SPACED_RULE.test(rule));
        if (spaced !== undefined && keyspace.level > FIRST_LEVEL) return brokenRule(spaced, SYNTAX);
        const user = changedUser(effectiveRules(keyspace, name, table), changes, table);
        if (isError(user)) return user;
        const missing = missingRole(user, (role) => rulesOf(keyspace, role) !== undefined);
        if (missing !== undefined) return brokenRule(`role:${missing}`, NO_SUCH_USER);
        noteFirstUser(keyspace);
        keepUser(keyspace, name, user);
        return OK;
      },
    }),
    setPassword(table),
    dataCommand<readonly string[]>({
      ...COMMON,
      name: DELETE_USERS,
      changesUsersFor: 'acl|deluser',
      kind: 'write',
      arity: -2,
      flags: ['write'],
      summary: 'Deletes users.',
      syntax: 'username [username ...]',
      effect: null,
      parse: (args) => readStrings(args, 1),
      run({ keyspace }, names) {
        const dropped = names.filter((name) => dropUser(keyspace, name));
        if (dropped.length > 0) dropRoles(keyspace, new Set(dropped), table);
        return dropped.length;
      },
    }),
    replaceUsers(table, REPLACE_USERS),
    replaceUsers(table, FIRST_USERS),
    sourceUsers(table),
    asUser(table, AS_USER, 'write'),
    asUser(table, AS_READER, 'read'),
  ];
}

interface PasswordRequest {
  readonly name: string;
  readonly hash: string;
}

function setPassword(table: CommandTable): DataCommand {
  return dataCommand<PasswordRequest>({
    ...COMMON,
    name: SET_PASSWORD,
    changesUsersFor: 'raft.password',
    kind: 'write',
    arity: 3,
    flags: ['write'],
    summary: 'Replaces the passwords of a user by one.',
    syntax: 'username hash',
    effect: null,
    parse: (args) => ({ name: args.string(1), hash: args.string(2) }),
    run({ keyspace }, { name, hash }): Reply {
      const rules = effectiveRules(keyspace, name, table);
      if (rules === undefined) return GONE;
      const user = changedUser(rules, [], table);
      if (isError(user)) return user;
      if (user.needsNoPassword) return NEEDS_NO_PASSWORD;
      if (user.isOfDirectory) return OF_DIRECTORY;
      for (const change of ['resetpass', `#${hash}`]) user.apply(change, table);
      keepUser(keyspace, name, user);
      return OK;
    },
  });
}

function replaceUsers(table: CommandTable, name: string): DataCommand {
  return dataCommand<readonly string[]>({
    ...COMMON,
    name,
    changesUsersFor: 'acl|load',
    kind: 'write',
    arity: -1,
    flags: ['write'],
    summary: 'Replaces all users.',
    syntax: '[username rules ...]',
    effect: null,
    parse: (args) => readStrings(args, 1),
    run({ keyspace }, words): Reply {
      if (name !== FIRST_USERS || !hasUsers(keyspace)) putUsers(keyspace, words, table);
      return OK;
    },
  });
}

/** Replaces all users. `words`: names and rules, in turns. */
function putUsers(keyspace: Keyspace, words: readonly string[], table: CommandLookup): void {
  const users = new Map<string, User>();
  for (let i = 0; i + 1 < words.length; i += 2) {
    const user = changedUser(undefined, splitRules(words[i + 1] ?? ''), table);
    if (!isError(user)) users.set(words[i] ?? DEFAULT_USER, user);
  }
  // Users that stay are not deleted in between, and keep their connections.
  for (const old of userNames(keyspace)) if (!users.has(old)) dropUser(keyspace, old);
  for (const [user, rules] of users) keepUser(keyspace, user, rules);
}

interface AsRequest {
  readonly user: string;
  readonly command: DataCommand;
  readonly request: unknown;
}

const INNER = 2;

function asUser(table: CommandTable, name: string, kind: 'read' | 'write'): DataCommand {
  const innerOf = (args: Args): { command: DataCommand; args: Args } | null => {
    const inner = args.rest(INNER);
    const command = table.resolveInternal(inner);
    return isError(command) || command.kind === 'local' ? null : { command, args: inner };
  };
  return dataCommand<AsRequest>({
    ...COMMON,
    name,
    kind,
    arity: -3,
    flags: [kind === 'write' ? 'write' : 'readonly'],
    summary: 'Runs a script or transaction with the rights of a user.',
    syntax: 'username command [arg ...]',
    runsOthers: true,
    getKeys(args) {
      const inner = innerOf(args);
      if (inner === null) return [];
      return getKeys(inner.command, inner.args).map((position) => position + INNER);
    },
    effect: null,
    parse(args) {
      const inner = innerOf(args);
      if (inner === null) return MALFORMED;
      const request = inner.command.parse(inner.args);
      return isError(request) ? request : { user: args.string(1), command: inner.command, request };
    },
    run: (context, { user, command, request }) =>
      runAs(table, user, new StepContext(context), { command, request }),
  });
}

/** Runs a script or transaction, and checks each of its commands against a user's permissions. */
export function runAs(
  table: CommandLookup,
  name: string,
  context: StepContext,
  { command, request }: Pick<AsRequest, 'command' | 'request'>,
): Reply {
  const user = findUser(context.keyspace, name, table);
  if (user === undefined) return GONE;
  context.rights = {
    userName: name,
    check: (called, args) => user.check(called, args),
    opensPrefixes: (use) => user.opensPrefixes(use),
  };
  if (command.usesIndex !== undefined && command.kind === 'write')
    return runRecorded(context, command, request, null);
  return command.run(context, request);
}

function sourceUsers(table: CommandTable): DataCommand {
  return dataCommand<UserSource>({
    ...COMMON,
    name: SOURCE_USERS,
    changesUsersFor: 'acl|load',
    kind: 'write',
    arity: -3,
    flags: ['write'],
    summary: "Records a node's ACL file or user lines, and applies what was edited.",
    syntax: 'occasion node-id [username rules ...]',
    effect: null,
    parse(args) {
      const occasion = OCCASIONS.find((known) => known === args.string(1));
      if (occasion === undefined || args.count % 2 === 0) return MALFORMED;
      const users = new Map<string, string>();
      for (let i = 3; i < args.count; i += 2) users.set(args.string(i), args.string(i + 1));
      return { occasion, node: Number(args.string(2)), users };
    },
    run({ keyspace }, source): Reply {
      applySource(keyspace, source, table);
      return OK;
    },
  });
}
