import { sendLarge } from '../disks/disk-fixture.ts';
import type { SimCluster, SimNode } from '../sim-cluster.ts';
import type { Fault } from './faults.ts';

/** These nodes have no disk space for a while, except for `more` bytes. */
function fillFor(cluster: SimCluster, nodes: readonly SimNode[], more = 0): void {
  const { simulation } = cluster;
  for (const { machine } of nodes) machine.disk.limitSpace(machine.disk.names.used() + more);
  const leader = cluster.leader();
  if (leader !== undefined) {
    const client = cluster.client([leader.address], 5000);
    sendLarge(client, 'filler', () => client.close());
  }
  simulation.after(300 + simulation.random.below(6000), () => {
    for (const { machine } of nodes) machine.disk.limitSpace(null);
  });
}

function some(cluster: SimCluster): SimNode[] {
  return cluster.nodes.filter(() => cluster.simulation.random.chance(0.5));
}

export const FULL: readonly Fault[] = [
  (cluster) =>
    fillFor(
      cluster,
      cluster.nodes.filter((node) => node.leads),
    ),
  (cluster) => fillFor(cluster, cluster.nodes.filter((node) => !node.leads).slice(0, 1)),
  (cluster) => fillFor(cluster, some(cluster)),
  (cluster) => fillFor(cluster, cluster.nodes),
  (cluster) => fillFor(cluster, some(cluster), cluster.simulation.random.below(400_000)),
];
