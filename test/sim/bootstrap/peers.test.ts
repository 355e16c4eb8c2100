/** What an empty node does with `raft.peers`, `raft.init`, or an early JOIN. */
import t from 'tap';
import { Simulation } from '../machine/sim-world.ts';
import { Pending, pass, pipeline } from '../scene.ts';
import { SimCluster, type SimNode } from '../sim-cluster.ts';
import { askNode, replicaOf, warningsOf } from '../upgrades/nodes.ts';
import { isFormed, loseVolume, peersCluster } from './peers-cluster.ts';

const stateOf = ({ server }: SimNode) => server?.node.state;
const formed = (cluster: SimCluster) => cluster.until('it is formed', () => isFormed(cluster));

t.test('a majority of empty nodes waits for the last one, and says so', async (t) => {
  const { cluster, log } = peersCluster(1, 3);
  cluster.node(0).crash('kill');
  pass(cluster, 20_000);
  t.strictSame(cluster.nodes.slice(1).map(stateOf), ['uninitialized', 'uninitialized']);
  t.match(log.join('\n'), /node2 .*Waiting to form or join a cluster: node1:6379: /);
  cluster.node(0).restart();
  formed(cluster);
  askNode(cluster, cluster.node(0), 'SET', 'k', 'v', 'EX', '100');
  t.equal(askNode(cluster, cluster.node(1), 'TTL', 'k'), 100);
});

t.test('every change of role is logged with its cause', async (t) => {
  const { cluster, log } = peersCluster(11, 3);
  formed(cluster);
  askNode(cluster, cluster.leader() as SimNode, 'RAFT.TRANSFER_LEADER');
  cluster.simulation.network.isolate(cluster.leader()?.machine.name ?? '');
  pass(cluster, 5000);
  const changes = log.filter((line) => line.includes(' becomes ')).join('\n');
  t.notMatch(changes, /becomes [a-z-]+:? ?$/m);
  t.match(changes, 'becomes pre-candidate: election timeout');
  t.match(changes, 'becomes leader: won the election');
  t.match(changes, 'leader becomes follower: leadership transfer to node');
  t.match(changes, 'becomes candidate: requested by the leader');
  t.match(changes, 'leader becomes follower: no quorum for 2000 ms');
});

const SETUPS = [[], ['--raft.log-filename', ''], ['--raft.max-feature-level', '1']];
for (const options of SETUPS) {
  t.test(`every node in turn loses its volume, and the data stays (${options})`, async (t) => {
    const { cluster } = peersCluster(2, 3, options);
    formed(cluster);
    askNode(cluster, cluster.node(0), 'SET', 'lock', 'one');
    for (const node of cluster.nodes) {
      const { self } = replicaOf(node);
      loseVolume(node);
      node.restart();
      formed(cluster);
      t.not(replicaOf(node).self, self);
      t.equal(askNode(cluster, node, 'GET', 'lock'), 'one');
    }
  });
}

t.test('a majority that has lost its volumes founds nothing', async (t) => {
  const { cluster } = peersCluster(3, 3);
  formed(cluster);
  for (const node of cluster.nodes.slice(1)) {
    loseVolume(node);
    node.restart();
  }
  pass(cluster, 10_000);
  cluster.node(0).crash('power');
  pass(cluster, 20_000);
  t.strictSame(cluster.nodes.slice(1).map(stateOf), ['uninitialized', 'uninitialized']);
});

t.test('nodes with a longer list enlarge the cluster', async (t) => {
  const { cluster } = peersCluster(4, 3);
  formed(cluster);
  const peers = [1, 2, 3, 4, 5].map((i) => `node${i}:6379`).join(',');
  new SimCluster(cluster.simulation, 2, ['--raft.peers', peers], 3);
  pass(cluster, 5000);
  const { members } = replicaOf(cluster.node(0)).raft.configuration;
  t.equal(members.filter(({ voting }) => voting).length, 5);
});

t.test('a removed node that is restarted joins the same cluster again', async (t) => {
  const { cluster } = peersCluster(12, 3);
  formed(cluster);
  const node = cluster.node(0);
  const { self, clusterId } = replicaOf(node);
  askNode(cluster, node, 'RAFT.NODE', 'REMOVE', String(self));
  cluster.until('it exits', () => node.exitCode === 0);
  node.restart();
  formed(cluster);
  t.equal(replicaOf(node).clusterId, clusterId);
  t.not(replicaOf(node).self, self);
});

t.test('REPLACE removes neither a live member nor an unknown one', async (t) => {
  const { cluster } = peersCluster(13, 3);
  formed(cluster);
  const client = cluster.client();
  for (const id of [5, ...cluster.nodes.map((node) => replicaOf(node).self)]) {
    const command = `RAFT.NODE ADD 7 node4:6379 SECRET REPLACE ${id}`.split(' ');
    t.same(pipeline(cluster, client, command), ['ERR']);
  }
  t.ok(isFormed(cluster));
});

const MISTAKES: [RegExp, (node: number) => string[]][] = [
  [
    /has other raft.peers/,
    (i) => ['--raft.peers', `node${i + 1}:6379,node${((i + 1) % 3) + 1}:6379`],
  ],
  [/raft.peers is not set/, (i) => (i === 0 ? ['--raft.peers', 'node1:6379,node2:6379'] : [])],
  [/Remove raft.id/, (i) => ['--raft.peers', 'node1:6379', '--raft.id', String(i + 1)]],
];
for (const [message, options] of MISTAKES) {
  t.test(`a mistake founds nothing, and is logged: ${message.source}`, async (t) => {
    const log: string[] = [];
    const simulation = new Simulation({ seed: 5, log: (_name, line) => log.push(line) });
    const cluster = new SimCluster(simulation, 3, options);
    pass(cluster, 6000);
    t.strictSame([...new Set(cluster.nodes.map(stateOf))], ['uninitialized']);
    t.match(log.join('\n'), message);
  });
}

function withInit(seed: number): SimCluster {
  const options = (i: number) => (i === 0 ? ['--raft.init', 'yes'] : []);
  const cluster = new SimCluster(new Simulation({ seed }), 3, options);
  for (const node of cluster.nodes.slice(1)) {
    askNode(cluster, node, 'RAFT.CLUSTER', 'JOIN', 'node1:6379');
  }
  formed(cluster);
  askNode(cluster, cluster.node(0), 'SET', 'lock', 'one');
  return cluster;
}

const lock = (cluster: SimCluster, node: SimNode) =>
  pipeline(cluster, cluster.client([node.address]), ['SET', 'lock', 'two', 'NX'])[0];

t.test('raft.init serves the first command of a lone node', async (t) => {
  const cluster = new SimCluster(new Simulation({ seed: 6 }), 1, ['--raft.init', 'yes']);
  t.equal(lock(cluster, cluster.node(0)), 'OK');
});

t.test('raft.init founds nothing at an address that members dial', async (t) => {
  const cluster = withInit(7);
  const first = cluster.node(0);
  loseVolume(first);
  pass(cluster, 3000);
  first.restart();
  t.equal(lock(cluster, first), 'NOCLUSTER');
  askNode(cluster, first, 'RAFT.CLUSTER', 'JOIN', 'node2:6379');
  formed(cluster);
  t.equal(lock(cluster, first), null);
});

t.test('raft.init founds nothing on a removed node', async (t) => {
  const cluster = withInit(8);
  const first = cluster.node(0);
  askNode(cluster, first, 'RAFT.NODE', 'REMOVE', String(replicaOf(first).self));
  pass(cluster, 15_000);
  first.restart();
  t.equal(lock(cluster, first), 'NOCLUSTER');
});

t.test('a second cluster that raft.init founds in a partition is reported', async (t) => {
  const cluster = withInit(9);
  const first = cluster.node(0);
  cluster.simulation.network.isolate('node1');
  loseVolume(first);
  first.restart();
  pass(cluster, 3000);
  const warnings = warningsOf(first);
  cluster.simulation.network.healAll();
  pass(cluster, 10_000);
  t.match(warnings.join('\n'), /^Call from another cluster[^\n]*$/);
});

t.test('JOIN waits for a node that has no cluster yet', async (t) => {
  const cluster = new SimCluster(new Simulation({ seed: 10 }), 2);
  const client = cluster.client([cluster.node(1).address]);
  const join = new Pending(client, 'RAFT.CLUSTER', 'JOIN', 'node1:6379');
  pass(cluster, 60_000);
  askNode(cluster, cluster.node(0), 'RAFT.CLUSTER', 'INIT');
  formed(cluster);
  t.equal(join.reply, 'OK');
});
