import type { Replica } from '../../replica/replica.ts';
import { ErrorReply } from '../../resp/reply.ts';
import { NO_LEADER } from '../errors.ts';

/** MOVED to the leader, or an error that none is known. `isSecure`: for an encrypted connection. */
export function redirect(replica: Replica, isSecure: boolean, slot = 0): ErrorReply {
  const leader = replica.isLeader ? undefined : replica.member(replica.leader);
  if (leader === undefined) return NO_LEADER;
  return new ErrorReply(`MOVED ${slot} ${leader.host}:${replica.roster.portOf(leader, isSecure)}`);
}
