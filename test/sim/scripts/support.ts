import type { Test } from 'tap';
import { pipeline, type Scene } from '../scene.ts';
import type { Words } from '../sim-client.ts';
import type { SimCluster, SimNode } from '../sim-cluster.ts';

export function script(source: string, ...args: readonly string[]): Words {
  return ['EVAL', source, '0', ...args];
}

/** Sends commands to the leader together. */
export function send({ cluster, direct }: Scene, ...commands: Words[]): unknown[] {
  return pipeline(cluster, direct, ...commands);
}

export function firstFollower({ followers: [follower] }: Scene): SimNode {
  if (follower === undefined) throw new Error('there are followers');
  return follower;
}

export function restartFromSnapshot(cluster: SimCluster, node: SimNode): void {
  cluster.converge();
  cluster.ask(cluster.client([node.address]), ['RAFT.DEBUG', 'COMPACT']);
  node.crash('kill');
  node.restart();
  cluster.converge();
}

export function agree(t: Test, { cluster }: Scene): void {
  t.equal(new Set(cluster.converge()).size, 1, 'all nodes hold the same');
}
