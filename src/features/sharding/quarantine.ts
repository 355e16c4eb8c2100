import { addressText } from '../../base/address.ts';
import { dataMembers } from '../../raft/configuration.ts';
import type { Replica } from '../../replica/replica.ts';
import { ErrorReply, isError } from '../../resp/reply.ts';
import { foundsByItself } from '../../server/node/bootstrap/founding-guard.ts';
import { groupOf, heldBy } from '../../slots/state.ts';
import type { GroupsHost } from './host.ts';
import { readNews } from './messages.ts';

const QUARANTINED = new ErrorReply(
  'CLUSTERDOWN this group was created in the place of a lost group of a sharded cluster, and serves no ' +
    'keys. See its log',
);

const REPLACED = new ErrorReply(
  'CLUSTERDOWN this group runs on other servers now, so this node serves no keys. See its log',
);

/** A series of calls counts once it lasts so many election timeouts, without a pause of so many ms. */
const LASTING_ELECTIONS = 5;
const MAX_PAUSE = 2000;

/** How many of a called group's addresses this one has. With `raft.init` it is founded at one of them. */
type Likeness = 'most' | 'part' | 'none';

/**
 * A group that has lost all its files is founded anew, with the slots of `raft.slot-config`, if no other
 * group calls in time. A later call shows that these slots are not its own. Each node that gets such a
 * call serves no keys from then on, also after the calls have ended and after a restart.
 */
export class Quarantine {
  readonly #host: GroupsHost;
  /** The reply to commands on the dataset; null: they are served. */
  refusal: ErrorReply | null = null;
  /** The current series of calls for a group of which this one has only some addresses. */
  #calls = { since: 0, last: Number.NEGATIVE_INFINITY };
  /** By group: why it has turned this node away, the last time that it was called. */
  readonly #replaced: Map<string, string> = new Map();

  constructor(host: GroupsHost) {
    this.#host = host;
    host.events.started.add(() => {
      const { markers, state } = host.node;
      if (state === 'uninitialized') markers.unmark('quarantined');
      else if (markers.has('quarantined'))
        this.#begin('an earlier process was called as such a group');
    });
  }

  /** For the operator; null: all is well. */
  get problem(): string | null {
    if (this.refusal === null) return null;
    if (this.refusal === REPLACED) {
      const [why] = this.#replaced.values();
      return `serves no keys: ${why}. Stop this node. balsa-admin recover makes a cluster of its own from its files`;
    }
    return (
      'serves no keys: its group was created in the place of a lost group of a sharded cluster. Stop the ' +
      "group's nodes, empty their dirs, and restore or give up the lost group. If this is a cluster of " +
      `its own, delete ${this.#host.node.markers.pathOf('quarantined')} and restart`
    );
  }

  /** `group` says that other servers have replaced this node's group, or with null that they have not. */
  setReplaced(group: string, why: string | null): void {
    if (why === null) this.#replaced.delete(group);
    else this.#replaced.set(group, why);
    const refusal = this.#replaced.size > 0 ? REPLACED : null;
    if (this.refusal === QUARANTINED || this.refusal === refusal) return;
    this.refusal = refusal;
    this.#host.logger.warning(`This node ${this.problem ?? 'serves keys again'}`);
  }

  /** Another group has called this node as one of `group`, which it is not. `map`: the caller's, if sent. */
  calledAs(group: string, map: string | null): void {
    const { node, admin, settings } = this.#host;
    if (!foundsByItself(settings) || this.refusal !== null) return;
    if (node.replica === null) admin.bootstrap.guard.calledAsGroup(group);
    else if (map !== null && this.#isSure(standsInFor(node.replica, group, map))) {
      this.#begin(`another group expects group ${group} at the addresses of this one`);
      const failure = node.markers.mark('quarantined');
      if (failure !== null) this.#host.logger.warning(`A restart would end this: ${failure}`);
    }
  }

  /** A living group is called at a lost member's address only until it has a leader again. */
  #isSure(likeness: Likeness): boolean {
    if (likeness !== 'part') return likeness === 'most';
    const now = this.#host.now();
    const since = now < this.#calls.last + MAX_PAUSE ? this.#calls.since : now;
    this.#calls = { since, last: now };
    return now >= since + LASTING_ELECTIONS * this.#host.settings.raftElectionTimeout;
  }

  #begin(why: string): void {
    this.refusal = QUARANTINED;
    this.#host.logger.warning(`This node ${this.problem} (${why})`);
  }
}

/** An unrelated cluster may get some addresses of a group, but hardly most of them. */
function standsInFor(replica: Replica, group: string, map: string): Likeness {
  const { keyspace, raft, snapshots, applied } = replica;
  // Until its log is applied, a node does not know which group it is in.
  if (snapshots.isLoading || raft.termAt(applied) !== raft.term) return 'none';
  if (replica.clusterId === group) return 'none';
  const own = (keyspace.slots ?? keyspace.formerSlots)?.state;
  if (
    own !== undefined &&
    (groupOf(own, group) !== undefined || heldBy(own, own.self).length === 0)
  )
    return 'none';
  const theirs = readNews(map);
  const expected = isError(theirs) ? [] : (groupOf(theirs, group)?.nodes.map(addressText) ?? []);
  const members = dataMembers(raft.configuration).map((one) =>
    addressText(replica.member(one.id) ?? one),
  );
  const shared = members.filter((address) => expected.includes(address)).length;
  if (shared * 2 <= members.length) return 'none';
  return shared * 2 > expected.length ? 'most' : 'part';
}
