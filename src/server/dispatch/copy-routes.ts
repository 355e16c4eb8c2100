import { PART_READ } from '../../commands/cross-group/format.ts';
import type { LocalFollowing } from '../../commands/follow/local-following.ts';
import { loadingRefusal } from '../../commands/load/state.ts';
import type { Settings } from '../../config/settings.ts';
import type { Replica } from '../../replica/replica.ts';
import { ErrorReply } from '../../resp/reply.ts';
import type { Route } from './route.ts';
import type { Task } from './task.ts';

const MASTER_DOWN: Route = {
  kind: 'refuse',
  reply: new ErrorReply(
    "MASTERDOWN Link with MASTER is down and replica-serve-stale-data is set to 'no'.",
  ),
};

export interface FollowingGate extends Pick<LocalFollowing, 'linkState'> {
  readonly configured: { readonly isPending: boolean; look(replica: Replica): void };
}

/** On a leader whose cluster follows a source, or is about to. Null: the command goes its usual way. */
export function routeOfCopy(
  following: FollowingGate,
  replica: Replica,
  { command, args }: Task,
  settings: Settings,
): Route | null {
  // No write may be accepted ahead of the entry for `replicaof`, which would delete it.
  if (following.configured.isPending) following.configured.look(replica);
  if (settings.replicaServeStaleData || !replica.keyspace.isFollowing) return null;
  if (following.linkState === 'connected' || command.kind === 'local') return null;
  // A ping has no steps, and comes ahead of the transactions that bring the source's data.
  if (command.name === PART_READ && args.count === -command.arity) return null;
  const readsData = !command.flags.includes('write') && loadingRefusal(command) !== null;
  return readsData ? MASTER_DOWN : null;
}
