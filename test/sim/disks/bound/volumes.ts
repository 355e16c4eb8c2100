import { pass } from '../../scene.ts';
import type { SimCluster, SimNode } from '../../sim-cluster.ts';
import { memberOf } from '../../witness/witness-cluster.ts';
import { askNode, diskCluster, leaderOf } from '../disk-fixture.ts';

export const SEED = Number(process.env['SEED'] ?? 1);
export const SMALL = 3_400_000;
export const VALUE = 'v'.repeat(30_000);

/** One node for each capacity. */
export function onVolumes(
  capacities: readonly (number | null)[],
  ...options: string[]
): SimCluster {
  const { cluster } = diskCluster(SEED, capacities.length, options);
  for (const [i, bytes] of capacities.entries())
    cluster.node(i).machine.disk.volume.capacity = bytes;
  pass(cluster, 300);
  return cluster;
}

export function ask(cluster: SimCluster, ...words: string[]): string {
  return askNode(cluster, leaderOf(cluster), words);
}

/** Adds keys until that is refused for good, or there are `most` bytes. */
export function fill(cluster: SimCluster, most = SMALL): { keys: string[]; last: string } {
  const keys: string[] = [];
  let last = 'OK';
  for (let refusals = 0; refusals < 3 && keys.length * VALUE.length < most; ) {
    last = ask(cluster, 'SET', `key${keys.length}`, VALUE);
    refusals = last === 'OK' ? 0 : refusals + 1;
    if (last === 'OK') keys.push(`key${keys.length}`);
    else pass(cluster, 1000);
  }
  return { keys, last };
}

export const isLow = (node: SimNode): boolean => memberOf(node).snapshots.reserve.isLow;

export function recovers(cluster: SimCluster): boolean {
  cluster.until('all have space', () => !cluster.nodes.some(isLow));
  pass(cluster, 500);
  return ask(cluster, 'SET', 'again', VALUE) === 'OK' && new Set(cluster.converge()).size === 1;
}
