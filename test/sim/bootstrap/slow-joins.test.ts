/** Other membership changes while a node waits for the commit of its JOIN. */
import t from 'tap';
import { Simulation } from '../machine/sim-world.ts';
import { Pending, pass } from '../scene.ts';
import { SimCluster, type SimNode } from '../sim-cluster.ts';
import { askNode, replicaOf } from '../upgrades/nodes.ts';
import { isFormed, peersCluster } from './peers-cluster.ts';

/** Two of three peers are members, and the follower's disk delays the JOIN of a fourth node. */
function slowJoin(seed: number) {
  const { cluster } = peersCluster(seed, 3);
  cluster.until('it is formed', () => isFormed(cluster));
  const leader = cluster.leader() as SimNode;
  const [follower, removed] = cluster.nodes.filter((node) => node !== leader) as [SimNode, SimNode];
  askNode(cluster, leader, 'RAFT.NODE', 'REMOVE', `${replicaOf(removed).self}`);
  cluster.until('it exits', () => removed.exitCode === 0);
  const newcomer = new SimCluster(cluster.simulation, 1, [], 3).node(0);
  pass(cluster, 100);
  follower.machine.disk.slowSyncs(1600);
  const words = ['RAFT.CLUSTER', 'JOIN', `${leader.address.host}:6379`];
  const join = new Pending(cluster.client([newcomer.address]), ...words);
  pass(cluster, 50);
  follower.machine.disk.slowSyncs(0);
  const memberAt = ({ address }: SimNode) =>
    replicaOf(cluster.leader() as SimNode).raft.configuration.members.find(
      ({ host }) => host === address.host,
    );
  const remove = () =>
    new Pending(
      cluster.client([leader.address]),
      'RAFT.NODE',
      'REMOVE',
      `${memberAt(newcomer)?.id}`,
    );
  return { cluster, leader, follower, removed, newcomer, join, words, memberAt, remove };
}

t.test('an empty peer does not replace a node that is joining', async (t) => {
  for (let seed = 1; seed <= 3; seed++) {
    const { cluster, removed, newcomer, join, memberAt } = slowJoin(seed);
    removed.restart();
    pass(cluster, 10_000);
    t.equal(join.reply, 'OK');
    t.equal(memberAt(newcomer)?.voting, true);
  }
});

t.test('an empty peer replaces a node that died while joining', async (t) => {
  const { cluster, removed, newcomer } = slowJoin(6);
  newcomer.crash('kill');
  removed.restart();
  pass(cluster, 20_000);
  t.ok(isFormed(cluster));
});

t.test('the JOIN of a node that is removed meanwhile fails, and can be repeated', async (t) => {
  const { cluster, newcomer, join, words, memberAt, remove } = slowJoin(7);
  const removal = remove();
  pass(cluster, 5000);
  t.equal(removal.reply, 'OK');
  t.equal(join.reply, 'ERR');
  t.equal(newcomer.server?.node.state, 'uninitialized');
  askNode(cluster, newcomer, ...words);
  pass(cluster, 3000);
  t.equal(memberAt(newcomer)?.voting, true);
});

t.test('a JOIN that timed out can be repeated after its learner was removed', async (t) => {
  const { cluster, newcomer, join, words, memberAt, remove } = slowJoin(8);
  cluster.simulation.network.partition([['node1', 'node2', 'node3'], ['node4']]);
  remove();
  pass(cluster, 30_000);
  t.equal(join.reply, 'ERR');
  cluster.simulation.network.healAll();
  askNode(cluster, newcomer, ...words);
  pass(cluster, 3000);
  t.equal(memberAt(newcomer)?.voting, true);
});

/** The JOIN has succeeded, but no member has reached the node yet. */
function unheardJoin(seed: number) {
  const scene = slowJoin(seed);
  scene.cluster.until('it has joined', () => scene.newcomer.server?.node.state === 'up');
  scene.cluster.simulation.network.partition([['node1', 'node2', 'node3'], ['node4']]);
  return scene;
}

t.test('a new leader also gives a joining node time to answer', async (t) => {
  const { cluster, leader, removed, newcomer, memberAt } = unheardJoin(9);
  askNode(cluster, leader, 'RAFT.TRANSFER_LEADER');
  removed.restart();
  pass(cluster, 2500);
  cluster.simulation.network.healAll();
  pass(cluster, 8000);
  t.equal(memberAt(newcomer)?.voting, true);
});

t.test('a node that the leader reaches during a repeated JOIN keeps its files', async (t) => {
  const { cluster, leader, follower, newcomer, memberAt } = unheardJoin(10);
  const addresses = [follower, leader].map(({ address }) => `${address.host}:6379`);
  const join = new Pending(
    cluster.client([newcomer.address]),
    'RAFT.CLUSTER',
    'JOIN',
    ...addresses,
  );
  pass(cluster, 50);
  cluster.simulation.network.heal('node4', leader.machine.name);
  pass(cluster, 10_000);
  t.equal(join.reply, 'ERR');
  t.equal(newcomer.exitCode, null);
  t.equal(memberAt(newcomer)?.voting, true);
});

t.test('a repeated JOIN adds nothing to another cluster', async (t) => {
  const { cluster, newcomer } = unheardJoin(11);
  const other = new SimCluster(cluster.simulation, 1, [], 4);
  other.form();
  t.throws(
    () => askNode(cluster, newcomer, 'RAFT.CLUSTER', 'JOIN', 'node5:6379'),
    /another cluster/,
  );
  t.equal(replicaOf(other.node(0)).raft.configuration.members.length, 1);
});

t.test('a repeated JOIN takes the raft.id that is set now', async (t) => {
  const cluster = new SimCluster(new Simulation({ seed: 12 }), 2);
  const node = cluster.node(1);
  askNode(cluster, cluster.node(0), 'RAFT.CLUSTER', 'INIT');
  t.throws(() => askNode(cluster, node, 'RAFT.CLUSTER', 'JOIN', 'node1:1'), /failed to connect/);
  askNode(cluster, node, 'CONFIG', 'SET', 'raft.id', '51');
  askNode(cluster, node, 'RAFT.CLUSTER', 'JOIN', 'node1:6379');
  t.equal(replicaOf(node).self, 51);
});
