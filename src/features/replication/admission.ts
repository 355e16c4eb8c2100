import { PART_READ } from '../../commands/cross-group/format.ts';
import { loadingRefusal } from '../../commands/loading.ts';
import type { Settings } from '../../config/settings.ts';
import type { Replica } from '../../replica/replica.ts';
import { ErrorReply } from '../../resp/reply.ts';
import type { Refusal } from '../../server/dispatch/route.ts';
import type { Task } from '../../server/dispatch/task.ts';
import type { Following } from './follow/following.ts';

const MASTER_DOWN: Refusal = {
  kind: 'refuse',
  reply: new ErrorReply(
    "MASTERDOWN Link with MASTER is down and replica-serve-stale-data is set to 'no'.",
  ),
};

/** On the leader: refuses reads while the cluster has lost its source, if stale data is not wanted. */
export function routeOfCopy(
  following: Following,
  replica: Replica,
  { command, args }: Task,
  settings: Settings,
): Refusal | null {
  // No write may be accepted ahead of the entry for `replicaof`, which would delete it.
  if (following.configured.isPending) following.configured.look(replica);
  if (settings.replicaServeStaleData || !replica.keyspace.isFollowing) return null;
  if (following.linkState === 'connected' || command.kind === 'local') return null;
  // A part without commands only asks whether the group can commit, so that the source's data can arrive.
  if (command.name === PART_READ && args.count === -command.arity) return null;
  const readsData = !command.flags.includes('write') && loadingRefusal(command) !== null;
  return readsData ? MASTER_DOWN : null;
}
