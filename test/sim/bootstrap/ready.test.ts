import t from 'tap';
import { askNode, type DiskCluster, diskCluster, fill } from '../disks/disk-fixture.ts';
import { ShardedCluster } from '../groups/sharded-cluster.ts';
import { Simulation } from '../machine/sim-world.ts';
import { pass } from '../scene.ts';

/** All nodes are stopped. The first has 3,000 keys in its snapshot, and one more in its log. */
function stopped(size: number): DiskCluster {
  const scene = diskCluster(1, size);
  const { cluster } = scene;
  const pairs = Array.from({ length: 3000 }, (_, i) => [`key${i}`, 'v']).flat();
  for (const words of [['MSET', ...pairs], ['SAVE'], ['SET', 'last', '1']])
    askNode(cluster, cluster.node(0), words);
  for (const node of cluster.nodes) node.crash('kill');
  return scene;
}

/** Starts the first node. Returns its number of keys at each time that it said it was ready. */
function keysWhenReady({ cluster }: DiskCluster, started = () => {}): number[] {
  const node = cluster.node(0);
  const counts: number[] = [];
  node.restart();
  cluster.until('a server', () => node.server !== null);
  node.server.events.started.add(started);
  node.server.events.ready.add(() => counts.push(node.server.node.replica.keyspace.size));
  pass(cluster, 5000);
  return counts;
}

t.test('a single node is ready once it has loaded its snapshot and its log', async (t) => {
  t.same(keysWhenReady(stopped(1)), [3001]);
});

t.test('a member is ready once it has loaded its snapshot, also without a majority', async (t) => {
  t.same(keysWhenReady(stopped(3)), [3000]);
});

t.test('a disk that fills during a start does not hold it up', async (t) => {
  const scene = diskCluster(1, 1);
  const node = scene.cluster.node(0);
  askNode(scene.cluster, node, ['SET', 'a', '1']);
  node.crash('kill');
  t.equal(keysWhenReady(scene, () => fill(node)).length, 1);
});

t.test('a lone server that cannot create its log exits, and is never ready', async (t) => {
  const s = new ShardedCluster(new Simulation({ seed: 1 }));
  const node = s.start(1, ['--standalone', 'yes']).node(0);
  s.pass(100);
  let wasReady = false;
  node.server.events.ready.add(() => (wasReady = true));
  fill(node);
  s.pass(3000);
  t.same([node.exitCode, wasReady], [1, false]);
});
