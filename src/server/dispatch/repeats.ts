import { checksRights } from '../../commands/command.ts';
import type { Replica } from '../../replica/replica.ts';
import type { Session } from '../session/session.ts';
import type { Task } from './task.ts';

/**
 * A read has been queued on this leader. Returns whether its gates and route did not depend on its arguments.
 * Then they also hold for the same command right behind it, because queueing a read changes nothing.
 */
export function isRepeatable(
  replica: Replica,
  session: Session,
  { command, isRead, internal, args, sent }: Task,
  access: { rights(session: Session): object | null },
): boolean {
  if (!isRead || command.kind !== 'read' || internal !== null || args !== sent) return false;
  if (command.hasSeveralKeys === true || command.blocking !== undefined || checksRights(command))
    return false;
  return (
    session.transport.kind === 'socket' &&
    command.flags.includes('readonly') &&
    replica.keyspace.slots === null &&
    replica.raft.acceptsProposals &&
    access.rights(session) === null
  );
}
