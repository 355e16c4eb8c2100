import t from 'tap';
import { entryBytesFor } from '../../../src/budget/budget.ts';
import { Simulation } from '../machine/sim-world.ts';
import { SimCluster } from '../sim-cluster.ts';

/** Heap of every simulated process, in bytes. */
const HEAP = 4 * 1024 ** 3;

function clusterWith(options: readonly string[]): SimCluster {
  const cluster = new SimCluster(new Simulation({ seed: 5 }), 3, [
    ...['--raft.follower-proxy', 'yes', ...options],
  ]);
  cluster.form();
  return cluster;
}

function restartAll(cluster: SimCluster): void {
  for (const node of cluster.nodes) node.crash('power');
  for (const node of cluster.nodes) node.restart();
  cluster.until('there is a leader again', () => cluster.leader() !== undefined);
  cluster.converge();
}

/** What an entry may cost, on every node. */
function limits(cluster: SimCluster): (number | undefined)[] {
  return cluster.nodes.map((node) => node.server?.node.replica?.keyspace.entryBytes);
}

t.test('the leader says what an entry may take of memory, and snapshots keep it', async (t) => {
  const cluster = clusterWith([]);
  const expected = [1, 2, 3].map(() => entryBytesFor(HEAP));
  t.same(limits(cluster), expected);
  for (const { address } of cluster.nodes) cluster.ask(cluster.client([address]), ['BGSAVE']);
  cluster.simulation.run(cluster.simulation.now + 5000);
  restartAll(cluster);
  t.same(limits(cluster), expected);
});

t.test('an entry that an operator names is passed over by all nodes', async (t) => {
  const first = clusterWith([]);
  const address = first.leader()?.address;
  if (address === undefined) throw new Error('a cluster has a leader');
  first.ask(first.client([address]), ['INCR', 'a']);
  const index = first.leader()?.server?.node.replica?.applied ?? 0;
  const cluster = clusterWith(['--raft.skip-entry', `7777:1, ${index}`]);
  const client = cluster.client([cluster.leader()?.address ?? address]);
  t.throws(() => cluster.ask(client, ['INCR', 'a']), { message: /raft\.skip-entry/ });
  t.equal(String(cluster.ask(client, ['INCR', 'a'])), '1');
  restartAll(cluster);
  t.equal(String(cluster.ask(cluster.client([cluster.node(0).address]), ['GET', 'a'])), '1');
  t.equal(new Set(cluster.digests).size, 1);
});
