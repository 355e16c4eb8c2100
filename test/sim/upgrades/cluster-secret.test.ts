import t from 'tap';
import { isFormed, loseVolume } from '../bootstrap/peers-cluster.ts';
import { Simulation } from '../machine/sim-world.ts';
import { pass } from '../scene.ts';
import { SimCluster, type SimNode } from '../sim-cluster.ts';
import { askNode, replicaOf } from './nodes.ts';

const SECRET = '5a'.repeat(32);

t.test('a cluster without a secret warns, and takes one while a node is down', async (t) => {
  const log: string[] = [];
  const options: string[] = [];
  const simulation = new Simulation({ seed: 1, log: (_name, line) => log.push(line) });
  const cluster = new SimCluster(simulation, 3, options);
  const [first, second, third] = [cluster.node(0), cluster.node(1), cluster.node(2)];
  const formed = () => cluster.until('it is formed', () => isFormed(cluster));
  const join = (node: SimNode) => askNode(cluster, node, 'RAFT.CLUSTER', 'JOIN', 'node1:6379');
  const set = (node: SimNode, secret: string) =>
    askNode(cluster, node, 'CONFIG', 'SET', 'raft.cluster-secret', secret);
  const logged = () => log.splice(0).join('\n');
  pass(cluster, 100);
  first.machine.call(() => {
    const identity = { clusterId: 'c'.repeat(32), nodeId: 1, secret: '' };
    first.server?.node.create(identity, 'init').membership.bootstrap(first.address, 16, () => {});
  });
  join(second);
  join(third);
  formed();
  t.equal(logged().match(/has no cluster secret/g)?.length, 3);

  third.crash('kill');
  set(first, SECRET);
  set(second, SECRET);
  askNode(cluster, first, 'SET', 'k', 'v');
  third.restart();
  pass(cluster, 3000);
  t.equal(replicaOf(third).keyspace.size, 0, 'a node without the secret gets no data');
  t.match(logged(), 'has no cluster secret');

  third.crash('kill');
  options.push('--raft.cluster-secret', SECRET);
  third.restart();
  formed();
  t.equal(replicaOf(third).keyspace.size, 1);
  t.notMatch(logged(), 'has no cluster secret');

  options.length = 0;
  loseVolume(third);
  third.restart();
  join(third);
  formed();
  t.equal(replicaOf(third).store.log.secret, SECRET);
  set(third, '6b'.repeat(32));
  t.match(logged(), 'raft.cluster-secret has no effect');
});
