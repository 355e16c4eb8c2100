import t from 'tap';
import { reportedProblems } from '../../../src/status/health.ts';
import { addressOf, ShardedCluster, sharded } from '../groups/sharded-cluster.ts';
import { Simulation } from '../machine/sim-world.ts';
import { SimCluster } from '../sim-cluster.ts';
import { isFormed, loseVolume } from './peers-cluster.ts';

const NO_SLOTS = ['--raft.slot-config', ''];
const PEERS = ['--raft.peers', 'node1:6379,node2:6379,node3:6379'];

function problemsOf(node) {
  const status = node.server.status.read();
  return reportedProblems(status, [status]);
}

/** The first group forms itself and holds slot 3300; the second has got that of `{a}` from it. */
function twoGroups(seed, options = []) {
  const s = new ShardedCluster(new Simulation({ seed }));
  const first = s.start(3, [...PEERS, ...options]);
  first.until('it has formed', () => isFormed(first));
  s.pass(500);
  if (options.length > 0) s.must(first.leader(), 'CLUSTER', 'ADDSLOTSRANGE', 0, 16383);
  s.link(s.start(1));
  s.settle();
  s.must(s.leader(0), 'RAFT.SLOTS', 'MOVE', s.id(1), '8192-16383');
  s.must(s.leader(1), 'SET', '{a}lock', 'first');
  s.settle();
  return { s, first, other: s.leader(1), lost: s.id(0) };
}

function restartAll({ nodes }) {
  for (const node of nodes) if (node.machine.running) node.crash('kill');
  for (const node of nodes) node.restart();
}

function wipe(group) {
  for (const node of group.nodes) node.crash('kill');
  for (const node of group.nodes) loseVolume(node);
  restartAll(group);
}

function checkIdle(t, s, group, reply) {
  for (const node of group.nodes) {
    t.match(s.call(node, 'SET', '{a}lock', 'second', 'NX'), reply);
    t.not(node.server.status.read().notReady, null);
  }
}

t.test(
  'a group that has lost all its files founds none with slots, also once it is given up',
  async (t) => {
    const { s, first, other, lost } = twoGroups(1);
    wipe(first);
    s.pass(20_000);
    checkIdle(t, s, first, /^-NOCLUSTER/);
    s.must(other, 'RAFT.SLOTS', 'SEIZE', lost, 'ACCEPT-DATA-LOSS');
    s.pass(15_000);
    restartAll(first);
    s.pass(10_000);
    checkIdle(t, s, first, /^-NOCLUSTER/);
    for (const node of first.nodes) s.must(node, 'CONFIG', 'SET', 'raft.slot-config', '');
    first.until('it has formed', () => isFormed(first));
    s.pass(500);
    s.must(first.leader(), 'CLUSTER', 'MEET', other.address.host, other.address.port);
    s.settle();
    t.equal(s.call(first.leader(), 'GET', '{a}lock'), 'first');
  },
);

t.test(
  'one that was founded while the others were down stops serving at their first call',
  async (t) => {
    const { s, first, other, lost } = twoGroups(2);
    other.crash('kill');
    wipe(first);
    first.until('it has formed', () => isFormed(first));
    other.restart();
    s.pass(3000);
    checkIdle(t, s, first, /^-CLUSTERDOWN this group was created in the place of a lost group/);
    t.match(problemsOf(first.node(0)), [
      { code: 'quarantined', level: 'critical', text: /serves no keys/ },
    ]);
    s.must(other, 'RAFT.SLOTS', 'SEIZE', lost, 'ACCEPT-DATA-LOSS');
    s.pass(15_000);
    restartAll(first);
    s.pass(5000);
    checkIdle(t, s, first, /^-CLUSTERDOWN this group was created/);
  },
);

t.test('a node with raft.init founds no group while it is called as a lost one', async (t) => {
  const s = new ShardedCluster(new Simulation({ seed: 6 }));
  const first = s.start(1, ['--raft.init', 'yes']);
  first.until('it leads', () => first.node(0).leads);
  s.pass(500);
  s.link(s.start(1));
  s.settle();
  wipe(first);
  s.pass(5000);
  checkIdle(t, s, first, /^-NOCLUSTER/);
});

t.test('one that it has founded at one of three addresses stops when the calls last', async (t) => {
  const s = new ShardedCluster(new Simulation({ seed: 8 }));
  const first = s.start(1, ['--raft.init', 'yes']);
  const [node] = first.nodes;
  first.until('it leads', () => node.leads);
  const { nodes: joined } = s.start(2);
  for (const one of joined) s.must(one, 'RAFT.CLUSTER', 'JOIN', `${node.address.host}:6379`);
  s.pass(1000);
  s.link(s.start(1));
  s.settle();
  t.equal(s.move(0, 2, '8192-16383'), 'OK');
  const other = s.leader(2);
  for (const one of [other, ...joined]) one.crash('kill');
  wipe(first);
  first.until('it leads again', () => node.leads);
  other.restart();
  s.pass(3000);
  t.equal(s.call(node, 'GET', 'a'), null, 'a living group may only be electing a leader');
  s.pass(3000);
  checkIdle(t, s, first, /^-CLUSTERDOWN this group was created/);
});

/** Milliseconds. They fall between the moments at which TCP repeats what got no answer. */
const ABSENCES = [10, 300, 600, 1100, 1700, 2100, 2700, 3300, 4200, 4700, 5300, 6900, 8200, 12_400];

t.test('it is called in time after a power cut, which closes no connection', async (t) => {
  for (const absence of ABSENCES) {
    const s = new ShardedCluster(new Simulation({ seed: absence }));
    const first = s.start(1, ['--raft.init', 'yes']);
    first.until('it leads', () => first.node(0).leads);
    s.pass(500);
    s.link(s.start(1));
    s.settle();
    loseVolume(first.node(0));
    s.pass(absence);
    restartAll(first);
    s.pass(2000);
    t.ok(first.node(0).server.node.member === null, `no group is founded after ${absence} ms`);
  }
});

t.test('so is a member that lists only itself', async (t) => {
  for (const absence of ABSENCES) {
    const peers = (i) => ['--raft.peers', i === 0 ? 'node1:6379' : PEERS[1]];
    const cluster = new SimCluster(new Simulation({ seed: absence }), 3, peers);
    const { simulation } = cluster;
    const [first, other] = cluster.nodes;
    cluster.until('it has grown', () => isFormed(cluster));
    loseVolume(first);
    simulation.run(simulation.now + absence);
    first.restart();
    simulation.run(simulation.now + 2000);
    const { clusterId } = other.server.node.member;
    const joined = first.server.node.member?.clusterId ?? clusterId;
    t.equal(joined, clusterId, `no cluster is founded after ${absence} ms`);
  }
});

t.test('with an empty raft.slot-config it serves nothing, though nobody calls', async (t) => {
  const { s, first, other } = twoGroups(3, NO_SLOTS);
  other.crash('kill');
  wipe(first);
  first.until('it has formed', () => isFormed(first));
  s.pass(500);
  checkIdle(t, s, first, /^-CLUSTERDOWN/);
});

t.test('a sharded group that would take slots anew is warned beforehand', async (t) => {
  const { first, other } = twoGroups(7);
  const node = first.node(0);
  t.match(problemsOf(node), [{ level: 'warning', text: /Set raft.slot-config ""/ }]);
  t.same(problemsOf(other), []);
});

t.test('a single member that has lost its files joins again, and keeps no mark', async (t) => {
  const { s, first } = twoGroups(4, NO_SLOTS);
  const node = first.leader();
  loseVolume(node);
  node.restart();
  first.until('it is a member again', () => isFormed(first));
  s.pass(6000);
  t.equal(node.server.node.markers.has('expected'), false);
  t.same([problemsOf(node), node.server.status.read().notReady], [[], null]);
});

t.test(
  'a node that lists only itself is warned before it founds a second cluster, and after',
  async (t) => {
    const peers = (i) => ['--raft.peers', i === 0 ? 'node1:6379' : PEERS[1]];
    const cluster = new SimCluster(new Simulation({ seed: 5 }), 3, peers);
    const [first, ...others] = cluster.nodes;
    cluster.until('it has grown', () => isFormed(cluster));
    t.match(problemsOf(first), [{ level: 'warning', text: /List all members in raft.peers/ }]);
    t.same(problemsOf(others[0]), []);
    for (const node of others) node.crash('kill');
    loseVolume(first);
    first.restart();
    cluster.until('it has founded one', () => first.leads);
    for (const node of others) node.restart();
    cluster.simulation.run(cluster.simulation.now + 2000);
    t.match(problemsOf(first), [{ level: 'critical', text: /may have created a second cluster/ }]);
  },
);

t.test('calls from what is left of a group that was given up raise no alarm', async (t) => {
  const s = sharded(1, [2, 3]);
  const lost = s.id(0);
  const [reused, ...others] = s.groups[0].nodes;
  s.pass(5000);
  const host = s.groups[1].nodes.find(({ server }) => server.services.witnesses.get(lost));
  for (const node of others) node.crash('kill');
  loseVolume(reused);
  // Outside the cluster, the witness's host does not learn that the group is given up.
  s.must(s.leader(1), 'RAFT.NODE', 'REMOVE', host.server.node.replica.self);
  s.pass(15_000);
  host.restart();
  s.must(s.leader(1), 'RAFT.SLOTS', 'SEIZE', lost, 'ACCEPT-DATA-LOSS');
  reused.options.push('--raft.peers', s.groups[1].nodes.map(addressOf).join(','));
  reused.restart();
  s.pass(10_000);
  t.equal(s.view(reused).state.self, s.id(1));
  t.equal(host.server.services.witnesses.all().length, 1);
  t.same(problemsOf(reused), []);
});
