import { THIS_BUILD } from '../builds.ts';
import { Simulation } from '../machine/sim-world.ts';
import { SimCluster } from '../sim-cluster.ts';
import { PlainClient, STANDALONE } from '../standalone/plain-client.ts';

/** Three nodes with a standalone port, which have only the features that `allFeatures` constructs. */
export function clusterWith(seed: number, allFeatures) {
  const simulation = new Simulation({ seed });
  const cluster = new SimCluster(simulation, 3, STANDALONE);
  for (const node of cluster.nodes) node.build = { ...THIS_BUILD, allFeatures };
  cluster.form();
  const leader = cluster.leader();
  const [follower] = cluster.nodes.filter((node) => node !== leader);
  const connect = (node, port?: number) => new PlainClient(simulation, node, port);
  return { cluster, leader, follower, connect };
}
