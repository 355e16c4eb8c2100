import type { Node } from '../fleet.ts';
import type { Run } from '../run.ts';
import { isInCluster } from './observer.ts';

/** Every gateway serves and has all its links, and the leaders know of no gateway or subscriber besides. */
export function whatGatewaysLack({ fleet }: Run): string | null {
  const { gateways } = fleet;
  if (fleet.allGateways.length === 0) return null;
  for (const { name, isServing, server } of gateways) {
    if (!isServing) return `${name} does not serve`;
    const down = server.services.gateway.links().find(({ failure }) => failure !== null);
    if (down !== undefined) return `${name} has no link to group ${down.group}: ${down.failure}`;
  }
  const groups = fleet.groups.filter((group) => isInCluster(fleet, group));
  const leaders = groups.flatMap(({ leader }) => leader ?? []);
  const listed = leaders.flatMap(({ server }) => server.services.gateways.list());
  if (listed.length !== gateways.length)
    return `the leaders list ${listed.length} gateways instead of ${gateways.length}`;
  return leaders.map((leader) => miscountAt(leader, gateways)).find(Boolean) ?? null;
}

function miscountAt({ name, server }: Node, gateways: readonly Node[]): string | null {
  const { subscriptions } = server.pubsub;
  const real = gateways.flatMap((gateway) => gateway.server.pubsub.subscriptions.counts());
  for (const [kind, channel] of [...subscriptions.counts(), ...real]) {
    const found = subscriptions.atGateways(kind, channel);
    const expected = real
      .filter((one) => one[0] === kind && one[1] === channel)
      .reduce((sum, [, , count]) => sum + count, 0);
    if (found !== expected)
      return `${name} counts ${found} subscribers of ${channel} at gateways instead of ${expected}`;
  }
  return null;
}
