/** Other membership changes while a node waits for the commit of its JOIN. */
import t from 'tap';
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
    replicaOf(leader).raft.configuration.members.find(({ host }) => host === address.host);
  const remove = () =>
    new Pending(
      cluster.client([leader.address]),
      'RAFT.NODE',
      'REMOVE',
      `${memberAt(newcomer)?.id}`,
    );
  return { cluster, removed, newcomer, join, words, memberAt, remove };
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
