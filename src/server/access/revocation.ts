import { DEFAULT_USER, REPLACED_DEFAULT, rulesOf } from '../../commands/acl/stored-users.ts';
import { User } from '../../commands/acl/user.ts';
import type { Keyspace } from '../../keyspace/keyspace.ts';
import type { Shared } from '../node/shared.ts';
import { decodeCommand } from '../observe/carried.ts';
import type { Clients } from '../session/clients.ts';
import type { Session } from '../session/session.ts';
import type { UserTable } from './user-table.ts';

/** For clients whose user has just been deleted. */
export const NOBODY: User = new User();
const LISTENING = ['channel', 'pattern', 'shard'] as const;

interface UsersChange {
  readonly users: UserTable;
  /** Holds `users`. */
  readonly keyspace: Keyspace;
  /** Users that were deleted since the last change. */
  readonly gone: ReadonlySet<string> | undefined;
  /** Only rights have changed, which concerns just the clients that wait or listen. */
  readonly keepsLogins: boolean;
  /** The provisional users that clients have logged in against, if there were any. */
  readonly assumed: Keyspace | null;
}

/** Ends the connections, logins and waits that the users no longer allow. */
export function revokeSessions(
  { clients }: Pick<Shared, 'clients'>,
  { users, keyspace, gone, keepsLogins, assumed }: UsersChange,
): void {
  for (const { session } of [...(keepsLogins ? clients.engaged() : clients.all())]) {
    const user = users.get(session.user);
    // A new user of the same name is somebody else. The default user is always there.
    const isGone = session.user !== DEFAULT_USER && gone?.has(session.user) === true;
    const isOther = assumed !== null && isRedefined(session, assumed, keyspace);
    if (gone?.has(REPLACED_DEFAULT) === true) logOutDefault(clients, session, user ?? NOBODY);
    const mayStay = user !== undefined && !isGone && !isOther && mayWait(user, session);
    if (!mayStay || !mayListen(user, session)) end(clients, session);
  }
  for (const session of clients.relayed) {
    if (session.blockedOn === null || session.isNode) continue;
    if (mayWait(users.get(session.user) ?? NOBODY, session)) continue;
    session.host.unblock(session, 'error');
  }
}

/** A login as the default user of a new group counts only if its password is also the cluster's. */
function logOutDefault(clients: Clients, session: Session, user: User): void {
  if (session.user !== DEFAULT_USER || session.isNode) return;
  if (user.isOn && (user.needsNoPassword || user.passwords.has(session.passwordHash))) return;
  session.authenticated = false;
  if (session.subscriptions !== null || session.isMonitor) clients.kill(session.id);
}

/** Who has deleted himself still hears that it worked. Who waits for something hears no more. */
function end(clients: Clients, session: Session): void {
  if (session.blockedOn === null && session.subscriptions === null) session.closeAfterReply();
  else clients.kill(session.id);
}

/** Whether the client may still subscribe to all that it has subscribed to. */
function mayListen(user: User, { subscriptions }: Session): boolean {
  if (subscriptions === null || user.isUnlimited) return true;
  return LISTENING.every((kind) =>
    [...subscriptions[kind]].every((name) => user.opensChannel(name, kind === 'pattern')),
  );
}

function isRedefined(
  { authenticated, isNode, user }: Session,
  before: Keyspace,
  now: Keyspace,
): boolean {
  return authenticated && !isNode && rulesOf(before, user) !== rulesOf(now, user);
}

/** Whether a client that waits for data, perhaps for days, might still send its command. */
function mayWait(user: User, { blockedOn }: Session): boolean {
  if (blockedOn === null || blockedOn.sent === null || user.isUnlimited) return true;
  return user.check(blockedOn.command, decodeCommand(blockedOn.sent)) === null;
}
