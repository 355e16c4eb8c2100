import { NO_NODE } from '../../../base/ids.ts';
import { request } from '../../../client/connection.ts';
import { dataMembers } from '../../../raft/configuration.ts';
import { clusterIn, WHICH_CLUSTER } from '../../../server/node/join.ts';
import { peerSetup } from '../../../server/node/peer-setup.ts';
import type { Shared } from '../../../server/node/shared.ts';
import { type GroupNode, type GroupRecord, nodeName } from '../../../slots/state.ts';
import type { HostedWitness } from './hosted-witness.ts';
import type { Hosting } from './hosting.ts';
import type { Directory } from './placement-rules.ts';

/** Milliseconds without a leader after which a hosted witness checks whether it is still wanted. */
const LEADERLESS_DELAY = 10_000;

/** Ends hosted witnesses that nobody wants. A leader removes its witness itself, but may fail to tell it. */
export class Leftovers {
  readonly #server: Shared;
  readonly #hosting: Hosting;
  /** Since when witnesses have had no leader. */
  readonly #leaderlessAt: WeakMap<HostedWitness, number> = new WeakMap();
  /** Their groups. A restored group keeps its id, but is a cluster with another. */
  readonly #groupIds: WeakMap<HostedWitness, string> = new WeakMap();

  constructor(server: Shared, hosting: Hosting, directory: () => Directory | null) {
    this.#server = server;
    this.#hosting = hosting;
    server.events.tick.add(() => this.#look(directory()?.groups ?? []));
  }

  #look(groups: readonly GroupRecord[]): void {
    const now = this.#server.now();
    for (const witness of this.#hosting.all()) {
      const groupId = this.#groupIds.get(witness) ?? groups.find(isGroupOf(witness))?.id;
      if (groupId !== undefined) this.#groupIds.set(witness, groupId);
      const since = this.#leaderlessAt.get(witness) ?? now;
      const isDue = now >= since + LEADERLESS_DELAY;
      if (witness.node?.member?.leader !== NO_NODE) this.#leaderlessAt.delete(witness);
      else this.#leaderlessAt.set(witness, isDue ? now : since);
      if (!isDue || !this.#isLeaderless(witness)) continue;
      const group = groups.find(({ id }) => id === groupId);
      if (group?.status === 'forgotten') witness.archive('its group has left the cluster');
      else if (group !== undefined) for (const node of group.nodes) this.#ask(witness, group, node);
      else if (witness.isUnused)
        witness.discard('its cluster has never called, and is not known here');
    }
  }

  #isLeaderless(witness: HostedWitness): boolean {
    return !witness.isBusy && witness.node?.member?.leader === NO_NODE;
  }

  /** A stranger at the node's address has no say: the files may be the last copy of the group's data. */
  #ask(witness: HostedWitness, group: GroupRecord, { name, host, port }: GroupNode): void {
    const setup = peerSetup(this.#server, this.#server.settings.raftConnectionTimeout);
    request(setup, { host, port }, WHICH_CLUSTER, (reply) => {
      const clusterId = clusterIn(reply);
      const nodeId = Number(/^raft_node_id:(\d+)$/m.exec(String(reply))?.[1]);
      if (clusterId === undefined || !this.#isLeaderless(witness)) return;
      if (clusterId === witness.clusterId) witness.checkMembership([{ host, port }]);
      else if (nodeName(group.id, nodeId) === name)
        witness.archive(`its group has been restored or recovered as cluster ${clusterId}`);
    });
  }
}

function isGroupOf({ clusterId, node }: HostedWitness): (group: GroupRecord) => boolean {
  const configuration = node?.member?.raft.configuration;
  const members = configuration === undefined ? [] : dataMembers(configuration);
  return ({ id, nodes }) =>
    id === clusterId ||
    nodes.some(({ name }) => members.some((member) => nodeName(id, member.id) === name));
}
