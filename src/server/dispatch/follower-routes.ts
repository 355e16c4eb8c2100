/** Which reads a follower may answer from its own dataset. */
import { FIRST_LEVEL } from '../../base/feature-level.ts';
import { NO_NODE } from '../../base/ids.ts';
import { publishes } from '../../commands/pubsub/publish.ts';
import type { Settings } from '../../config/settings.ts';
import type { Replica } from '../../replica/replica.ts';
import { mayTryOnFollower } from '../scripts/on-follower.ts';
import type { Session } from '../session/session.ts';
import type { GateFacts } from './gates.ts';
import { type Interceptor, needsLeader } from './interceptor.ts';
import type { Reads } from './reads.ts';
import type { Task } from './task.ts';

export interface FollowerParts {
  readonly settings: Settings;
  readonly facts: GateFacts;
  readonly reads: Pick<Reads, 'isCaughtUp' | 'needsTime'>;
  readonly interceptors: readonly Interceptor[];
}

/**
 * After READONLY, a read runs on this node's data, unless the session has seen newer data. A session that
 * watches keys has their versions from the leader, so older values could let a transaction pass.
 */
export function mayReadStale(
  { settings, reads, facts, interceptors }: FollowerParts,
  replica: Replica,
  session: Session,
  task: Task,
  mayProxy: boolean,
): boolean {
  const { command, internal, waits } = task;
  if (!session.readOnly || internal !== null || waits || task.needsLeader === true) return false;
  if (replica.leader === NO_NODE && !settings.replicaServeStaleData) return false;
  if (command.kind === 'local' || publishes(command)) return false;
  if (needsLeader(interceptors, replica, command, task.args, false)) return false;
  const isBehind = replica.applied < session.lastWrite;
  const runsNow = session.pending === 0 && !isBehind;
  if (command.kind === 'write' && !(runsNow && mayTryOnFollower(replica.keyspace, command)))
    return false;
  if (isBehind && mayProxy) return false;
  if (session.watches?.isEmpty === false || session.proxied?.isIdle === false) return false;
  // Without the other nodes, this one can never catch up with its own log.
  return reads.isCaughtUp || !facts.clusterIsHealthy;
}

/** With `raft.follower-reads`. Scripts, and reads that need a time entry or tell of the leader, go there. */
export function mayReadConfirmed(
  { settings, reads, interceptors }: FollowerParts,
  replica: Replica,
  session: Session,
  { command, args, isRead }: Task,
): boolean {
  if (!settings.raftFollowerReads || !isRead || command.kind === 'local') return false;
  if (session.transport.kind !== 'socket' || session.proxied?.isIdle === false) return false;
  if (command.runsOthers === true || command.isOfNode === true) return false;
  if (!command.flags.includes('readonly') || replica.keyspace.level === FIRST_LEVEL) return false;
  if (replica.snapshots.isLoading || replica.readIndexes.isStalled) return false;
  return (
    !reads.needsTime(command, args, session.db) &&
    !needsLeader(interceptors, replica, command, args, true)
  );
}
