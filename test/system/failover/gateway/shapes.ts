import type { Test } from 'tap';
import { RealCluster } from '../../../support/real-cluster.ts';
import { RealGroups } from '../../sharding/real-groups.ts';
import { NODE_OPTIONS } from '../faults.ts';

/** Gateways are tested with these numbers of groups. Nine nodes take too long for a short run. */
export const SHAPES: Readonly<Record<string, number>> =
  process.env['FULL'] === 'yes' ? { 'one group': 1, 'three groups': 3 } : { 'one group': 1 };

/** Runs groups of three nodes until the end of `t`. A single group is not sharded. */
export async function startGroups(t: Test, count: number): Promise<RealCluster[]> {
  const groups =
    count === 1
      ? [await RealCluster.start(3, NODE_OPTIONS)]
      : (await RealGroups.start(count, 3, NODE_OPTIONS)).groups;
  t.teardown(() => Promise.all(groups.map((group) => group.stop())));
  return groups;
}
