import { SECOND_LEVEL } from '../../base/feature-level.ts';
import { unshardRefusal } from '../../commands/slots/slot-entry.ts';
import { witnessesOf } from '../../raft/configuration.ts';
import type { Replica } from '../../replica/replica.ts';
import { ErrorReply, isError, OK } from '../../resp/reply.ts';
import { whenAllKnow } from '../../server/access/news.ts';
import { NO_CLUSTER } from '../../server/errors.ts';
import { LEADER_CHANGED } from '../../server/node/own-proposal.ts';
import type { Founding } from './founding.ts';
import type { Done, GroupsHost } from './host.ts';
import type { SlotStore } from './slot-store.ts';

const WITNESS_IS_GONE = new ErrorReply(
  'TRYAGAIN a hosted witness of this group does not answer. The leader removes it once the other voters do',
);

/** RAFT.SLOTS UNSHARD, on a leader: the only group of a cluster stops being sharded. It may be repeated. */
export function unshard(
  { world, logger }: Pick<GroupsHost, 'world' | 'logger'>,
  { store, founding }: { readonly store: SlotStore; readonly founding: Founding },
  done: Done,
): void {
  const { leader, decides } = store;
  if (leader === null) done(NO_CLUSTER);
  else if (leader.keyspace.slots === null ? founding.isPending : !decides) done(LEADER_CHANGED);
  else {
    const refusal = refusalOf(leader);
    if (refusal !== null) {
      done(refusal);
      return;
    }
    // Also if it is not sharded: only an entry proves that this node still leads.
    const wasSharded = leader.keyspace.slots !== null;
    store.change({ kind: 'unshard' }, (reply) => {
      if (isError(reply)) {
        done(reply);
        return;
      }
      if (wasSharded) logger.notice('This cluster is no longer sharded');
      // Followers refuse keys of several slots by themselves.
      whenAllKnow(world, leader, leader.applied, () => done(OK));
    });
  }
}

function refusalOf({ keyspace, raft, membership }: Replica): ErrorReply | null {
  if (keyspace.level <= SECOND_LEVEL) {
    return new ErrorReply(
      `ERR RAFT.SLOTS UNSHARD needs feature level 3, and the cluster is at level ${keyspace.level}. ` +
        'Upgrade all nodes, and check raft.max-feature-level',
    );
  }
  if (keyspace.slots === null) return null;
  // Without a slot map it would count as the operator's, and stay for ever.
  const hasLostWitness = witnessesOf(raft.configuration).some(
    ({ id, isHosted }) => isHosted === true && !membership.answers(id),
  );
  return (
    unshardRefusal(keyspace, keyspace.slots.state) ?? (hasLostWitness ? WITNESS_IS_GONE : null)
  );
}
