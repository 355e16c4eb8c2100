import { otherGroups } from '../../../../src/slots/state.ts';
import type { Run } from '../run.ts';

/** Those of the swarm's clients. */
const CHANNELS = ['news', 'results'];

/** Each node with a standalone port counts the subscribers that the leaders of all groups count. */
export function whatIsMiscounted({ fleet }: Run): string | null {
  for (const { name, server, replica, settings } of fleet.groups.flatMap(({ nodes }) => nodes)) {
    if (!replica || replica.isWitness || !Number(settings['raft.standalone-port'])) continue;
    const { view, isApart } = server.services.sharding.store;
    if (view === null || isApart || view.group(view.state.self)?.status === 'forgotten') continue;
    const leaders = otherGroups(view.state).map(
      ({ id }) => fleet.groups.find((group) => group.id === id)?.leader?.server,
    );
    if (!leaders.every(Boolean)) continue;
    for (const channel of CHANNELS) {
      const found = server.pubsub.inCluster.count('channel', channel);
      // Every group has the subscribers of all gateways, so those count only in the node's own.
      const expected = leaders
        .map(
          ({ pubsub: { subscriptions } }) =>
            subscriptions.count('channel', channel) - subscriptions.atGateways('channel', channel),
        )
        .reduce((sum, count) => sum + count, server.pubsub.subscriptions.count('channel', channel));
      if (found !== expected)
        return `${name} counts ${found} subscribers of ${channel}, and the groups ${expected}`;
    }
  }
  return null;
}
