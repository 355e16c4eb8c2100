import type { Permission } from '../../status/api-types.ts';
import type { PortHost } from './host.ts';

/** A user may do over HTTP what the same command would do on the data port. */
const COMMANDS: Readonly<Record<Permission, readonly [string, ...string[]]>> = {
  status: ['info'],
  slowlog: ['slowlog', 'get'],
  clients: ['client', 'list'],
  config: ['config', 'get', '*'],
  audit: ['acl', 'log'],
  transfer: ['raft.transfer_leader'],
  snapshot: ['bgsave'],
  keys: ['scan', '0'],
  indexes: ['ft._list'],
  docs: ['command', 'docs'],
  users: ['acl', 'list'],
};

/** Why the user lacks this permission; null: it has it. */
export function denial(
  server: PortHost,
  user: string,
  permission: Permission | null,
): string | null {
  if (permission === null) {
    // Everybody may run AUTH. The session of an LDAP user can outlast that user by a minute.
    return server.access.allows(user, ['auth', ''])
      ? null
      : `User ${readable(user)} is disabled or deleted`;
  }
  const words = COMMANDS[permission];
  const name = words.slice(0, 2).join('|');
  if (server.table.hidden.has(words[0])) return `The '${words[0]}' command is renamed or disabled`;
  if (server.access.allows(user, words)) return null;
  return `User ${readable(user)} has no permissions to run the '${name}' command`;
}

export function permissionsOf(server: PortHost, user: string): Permission[] {
  const all = Object.keys(COMMANDS) as Permission[];
  return all.filter((permission) => denial(server, user, permission) === null);
}

/** A byte string as text: UTF-8 if it is that, else with `\xNN` for all but printable ASCII. */
export function readable(bytes: string): string {
  const text = Buffer.from(bytes, 'latin1').toString('utf8');
  if (!/[\ufffd\p{Cc}\p{Bidi_Control}]/u.test(text)) return text;
  return bytes.replace(/[^ -~]/g, (c) => `\\x${c.charCodeAt(0).toString(16).padStart(2, '0')}`);
}
