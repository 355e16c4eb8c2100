import type { Keyspace } from '../../keyspace/keyspace.ts';
import { ErrorReply, OK, type Reply } from '../../resp/reply.ts';
import { readStrings } from '../args.ts';
import { type CommandLookup, type DataCommand, dataCommand } from '../command.ts';
import {
  DEFAULT_USER,
  dropRoles,
  dropUser,
  effectiveRules,
  keepUser,
  rulesOf,
} from './stored-users.ts';
import { splitRules, User } from './user.ts';

export const SET_DIRECTORY_USER = 'raft.user-of-directory';

const IS_LOCAL = new ErrorReply('ERR a user of this name was made here meanwhile');

/** What somebody may do whose groups have these roles. */
function rulesFor(roles: readonly string[]): readonly string[] {
  return ['on', 'directory', ...roles.map((role) => `role:${role}`)];
}

/**
 * The roles of a user whom the directory may log in. `local`: a user with this name was made here, whom it
 * must not touch. Null: there is none.
 */
export function directoryRoles(
  keyspace: Keyspace,
  name: string,
  table: CommandLookup,
): ReadonlySet<string> | 'local' | null {
  const rules = effectiveRules(keyspace, name, table);
  if (rules === undefined) return name === DEFAULT_USER ? 'local' : null;
  const user = User.of(splitRules(rules), table);
  return user.isOfDirectory ? user.roles : 'local';
}

interface DirectoryUserRequest {
  readonly name: string;
  readonly roles: readonly string[];
}

/** Looks again whether the name is free: somebody may have taken it while the directory was asked. */
export function setDirectoryUser(table: CommandLookup): DataCommand {
  return dataCommand<DirectoryUserRequest>({
    name: SET_DIRECTORY_USER,
    kind: 'write',
    group: 'server',
    since: '0.3.0',
    complexity: 'O(N) with N roles',
    arity: -2,
    flags: ['write'],
    summary:
      'Gives a user from the directory these roles instead of others; without any it is deleted.',
    syntax: 'username [role ...]',
    effect: null,
    parse: (args) => ({ name: args.string(1), roles: readStrings(args, 2) }),
    run({ keyspace }, { name, roles }): Reply {
      if (directoryRoles(keyspace, name, table) === 'local') return IS_LOCAL;
      const found = roles.filter((role) => rulesOf(keyspace, role) !== undefined);
      if (found.length > 0) keepUser(keyspace, name, User.of(rulesFor(found), table));
      else if (dropUser(keyspace, name)) dropRoles(keyspace, new Set([name]), table);
      return OK;
    },
  });
}
