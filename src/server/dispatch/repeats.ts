import { checksRights } from '../../commands/command.ts';
import type { Replica } from '../../replica/replica.ts';
import type { Session } from '../session/session.ts';
import type { Task } from './task.ts';

/**
 * A read has been queued on this leader, or a write appended. Returns whether its gates and route did not
 * depend on its arguments. Then they also hold for the same command right behind it, because nothing is
 * applied in between. Only the room for another write must be checked again.
 */
export function isRepeatable(
  replica: Replica,
  session: Session,
  { command, isRead, internal, args, sent }: Task,
  access: { rights(session: Session): object | null },
): boolean {
  if (command.kind === 'local' || internal !== null || args !== sent) return false;
  if (command.hasSeveralKeys === true || command.blocking !== undefined || checksRights(command))
    return false;
  const isPlain = isRead
    ? command.flags.includes('readonly')
    : command.flags.includes('write') && command.keys !== undefined;
  return (
    isPlain &&
    session.transport.kind === 'socket' &&
    replica.keyspace.slots === null &&
    replica.raft.acceptsProposals &&
    access.rights(session) === null
  );
}
