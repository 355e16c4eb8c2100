import { Simulation } from '../machine/sim-world.ts';
import { SimCluster, type SimNode } from '../sim-cluster.ts';

/** Empty nodes that all have the same `raft.peers`, and what they log. */
export function peersCluster(
  seed: number,
  size: number,
  options: readonly string[] = [],
): { cluster: SimCluster; log: string[] } {
  const log: string[] = [];
  const simulation = new Simulation({ seed, log: (name, line) => log.push(`${name} ${line}`) });
  const peers = Array.from({ length: size }, (_, i) => `node${i + 1}:6379`).join(',');
  return { cluster: new SimCluster(simulation, size, ['--raft.peers', peers, ...options]), log };
}

/** Whether all nodes, and no others, are voters of one cluster and have applied its log. */
export function isFormed(cluster: SimCluster): boolean {
  const members = cluster.leader()?.server?.node.replica?.raft.committedConfiguration.members ?? [];
  const isWhole = members.length === cluster.nodes.length && members.every(({ voting }) => voting);
  return isWhole && cluster.isConverged;
}

export function loseVolume(node: SimNode): void {
  if (node.machine.running) node.crash('power');
  node.machine.disk.erase();
}
