import t from 'tap';
import { witnessesOf } from '../../../src/raft/configuration.ts';
import { addressOf, ShardedCluster, sharded } from '../groups/sharded-cluster.ts';
import { Simulation } from '../machine/sim-world.ts';
import { clone, statusAt } from './cloning.ts';

const REFUSED =
  /^-CLUSTERDOWN this node is refused, because its files are a copy.*balsa-admin recover/;

function twoGroups(seed, sizes, options = []) {
  const s = sharded(seed, sizes, ['--raft.follower-proxy', 'yes', ...options]);
  s.pass(2000);
  s.must(s.leader(0), 'RPUSH', '{a}l', 'before');
  return s;
}

function boot(nodes) {
  for (const node of nodes) node.boot();
}

function restart(s, nodes, downtime) {
  for (const node of nodes) node.crash('kill');
  s.pass(downtime);
  for (const node of nodes) node.restart();
}

/** The copies change nothing, and a write through the first group reaches the original of the second. */
function checkApart(t, s, copies) {
  for (const copy of copies) t.match(s.call(copy, 'DEL', '{a}l'), REFUSED);
  const second = s.leader(1);
  t.equal(s.call(s.leader(0), 'RPUSH', '{a}l', 'after'), 2);
  t.equal(s.call(second, 'RPOP', '{a}l'), 'after');
}

for (const [size, hasOwnPeers] of [
  [1, false],
  [2, true],
  [3, false],
  [3, true],
] as const) {
  t.test(
    `a clone of groups of ${size} is refused, ${hasOwnPeers ? 'with' : 'without'} raft.peers`,
    async (t) => {
      const s = twoGroups(size, [size, size]);
      const copies = s.groups.flatMap(({ nodes }) => clone(s, nodes, hasOwnPeers));
      boot(copies);
      s.pass(500);
      checkApart(t, s, copies);
      t.match(s.call(copies[0], 'CLUSTER', 'MEET', s.nodes[0].address.host, 6379), REFUSED);
      t.match(await statusAt(s, s.nodes[0]), /two claimants of node.*It is refused.*exit 1/s);
      t.match(await statusAt(s, copies[0]), /files are a copy.*balsa-admin recover.*exit [12]/s);
      for (const node of s.nodes) node.crash('kill');
      restart(s, copies, 0);
      s.pass(8000);
      for (const node of s.nodes) node.restart();
      s.pass(3000);
      checkApart(t, s, copies);
      for (const copy of copies) copy.crash('kill');
      s.pass(7000);
      t.match(await statusAt(s, s.nodes[0]), /no problems/);
    },
  );
}

t.test('so is one that starts while the whole original restarts', async (t) => {
  const s = twoGroups(4, [1, 3]);
  const copies = s.groups.flatMap(({ nodes }) => clone(s, nodes, true));
  boot(copies);
  restart(s, s.nodes, 4000);
  s.pass(3000);
  checkApart(t, s, copies);
});

t.test('or while it hangs for much longer', async (t) => {
  const s = twoGroups(5, [1, 1]);
  const copies = clone(s, s.nodes);
  for (const { machine } of s.nodes) machine.pause(20_000);
  boot(copies);
  s.pass(22_000);
  checkApart(t, s, copies);
});

t.test('or has other passwords, or announces the address of its original', async (t) => {
  const s = twoGroups(6, [1, 1], ['--raft.max-feature-level', '3']);
  const copies = clone(s, s.nodes);
  copies[0].options.push('--raft.addr', addressOf(s.nodes[0]));
  copies[1].options.push('--raft.cluster-password', 'staging');
  boot(copies);
  s.pass(500);
  checkApart(t, s, copies);
});

t.test('the copy of a dead member is refused with its peers', async (t) => {
  const s = twoGroups(7, [1, 3]);
  const copies = clone(s, s.groups[1].nodes, true);
  s.nodes[3].crash('kill');
  boot(copies);
  s.pass(8000);
  checkApart(t, s, copies);
});

t.test('copies are refused whose originals have moved since', async (t) => {
  const s = twoGroups(8, [1, 3]);
  const originals = [s.nodes[0], s.nodes[3]];
  const copies = clone(s, originals);
  for (const [i, node] of originals.entries()) {
    node.crash('kill');
    node.machine.moveTo(`10.1.0.${i}`);
    node.restart();
  }
  s.pass(10_000);
  boot(copies);
  s.pass(10_000);
  checkApart(t, s, copies);
});

t.test('a copy that has started out of reach is refused when the network heals', async (t) => {
  for (const size of [1, 3]) {
    const s = twoGroups(9, [1, size]);
    const copies = clone(s, s.groups[1].nodes, true);
    for (const { machine } of copies)
      for (const node of s.nodes) s.simulation.network.cut(machine.name, node.machine.name);
    boot(copies);
    s.pass(10_000);
    const leader = copies.find(({ leads }) => leads);
    s.client(leader).send(['SET', '{b}k', 'copy'], () => {});
    s.simulation.network.healAll();
    s.pass(8000);
    checkApart(t, s, [leader]);
    t.equal(s.call(s.nodes[0], 'GET', '{b}k'), null);
  }
});

t.test('an old copy of a lone member is refused however long that is down', async (t) => {
  const s = twoGroups(10, [1, 1]);
  const copies = clone(s, [s.nodes[1]]);
  s.must(s.nodes[1], 'SET', '{a}k', 'later');
  s.pass(6000);
  boot(copies);
  restart(s, [s.nodes[1]], 20_000);
  s.pass(2000);
  checkApart(t, s, copies);
});

t.test('after a move, the files that were left behind are refused', async (t) => {
  const s = twoGroups(11, [1, 1]);
  const [first, old] = s.nodes;
  old.crash('kill');
  const [moved] = clone(s, [old]);
  moved.boot();
  s.pass(8000);
  t.equal(s.call(first, 'RPUSH', '{a}l', 'moved'), 2);
  old.restart();
  s.pass(1000);
  t.match(s.call(old, 'LLEN', '{a}l'), REFUSED);
  t.equal(s.call(first, 'LLEN', '{a}l'), 2);
  t.match(await statusAt(s, first), /two claimants/);
});

t.test('both report it if a whole cluster runs twice after a long outage', async (t) => {
  const s = new ShardedCluster(new Simulation({ seed: 12 }));
  s.start(3).form();
  s.pass(500);
  const copies = clone(s, s.nodes, true);
  boot(copies);
  restart(s, s.nodes, 12_000);
  s.pass(4000);
  for (const node of [s.nodes[0], copies[0]])
    t.match(await statusAt(s, node), /two claimants.*Both may take writes.*exit 1/s);
});

t.test('a refused copy takes over once the original is stopped and its mark deleted', async (t) => {
  const s = twoGroups(13, [1, 1]);
  const [copy] = clone(s, [s.nodes[1]]);
  copy.boot();
  s.pass(500);
  s.nodes[1].crash('kill');
  copy.machine.disk.remove('redisraft.db.copied');
  restart(s, [copy], 0);
  s.pass(7000);
  t.equal(s.call(s.nodes[0], 'LLEN', '{a}l'), 1);
});

t.test('a copy of a lone server starts beside it', async (t) => {
  const s = new ShardedCluster(new Simulation({ seed: 14 }));
  s.start(1).form();
  s.must(s.nodes[0], 'SET', 'k', 'v');
  const [copy] = clone(s, s.nodes);
  copy.boot();
  s.pass(200);
  t.equal(s.call(copy, 'GET', 'k'), 'v');
});

t.test('unless it has the vote of a witness', async (t) => {
  const s = new ShardedCluster(new Simulation({ seed: 15 }));
  s.start(1).form();
  s.start(2).form('d'.repeat(32));
  s.must(s.nodes[0], 'RAFT.NODE', 'HOST', 'd'.repeat(32), addressOf(s.nodes[1]));
  const [copy] = clone(s, [s.nodes[0]]);
  copy.boot();
  s.pass(200);
  t.match(s.call(copy, 'GET', 'k'), REFUSED);
});

/** A group of two, whose witness is on a server in no cluster. That server is down, and has a copy. */
function copiedWitnessHost() {
  const s = new ShardedCluster(new Simulation({ seed: 16 }));
  const [host] = s.start(1).nodes;
  const group = s.start(2);
  group.form('d'.repeat(32));
  s.pass(100);
  s.must(host, 'RAFT.NODE', 'HOST', 'd'.repeat(32), addressOf(group.node(0)));
  s.pass(2000);
  const [copy] = clone(s, [host]);
  host.crash('kill');
  copy.boot();
  const witnessHost = () =>
    witnessesOf(group.leader().server.node.replica.raft.configuration)[0].host;
  const stateOfCopy = () =>
    /raft_hosted_witness0:.*state=(\w+)/.exec(String(s.call(copy, 'INFO', 'raft')))?.[1];
  return { s, group, host, copy, witnessHost, stateOfCopy };
}

t.test('a witness on the copy of an empty server does not replace one that returns', async (t) => {
  const { s, host, witnessHost } = copiedWitnessHost();
  s.pass(2000);
  host.restart();
  for (let i = 0; i < 10; i++) {
    t.equal(witnessHost(), host.address.host);
    s.pass(1000);
  }
});

t.test('it stays refused when its original has died, until it joins again', async (t) => {
  const { s, group, host, copy, witnessHost, stateOfCopy } = copiedWitnessHost();
  host.restart();
  s.pass(5000);
  t.equal(stateOfCopy(), 'failed');
  t.match(await statusAt(s, group.leader()), /two claimants/);
  host.crash('kill');
  copy.crash('kill');
  copy.restart();
  s.pass(10_000);
  t.same([stateOfCopy(), witnessHost()], ['failed', host.address.host]);
  const { id } = witnessesOf(group.leader().server.node.replica.raft.configuration)[0];
  s.must(group.leader(), 'RAFT.NODE', 'REMOVE', `${id}`);
  s.must(copy, 'RAFT.NODE', 'HOST', 'd'.repeat(32), addressOf(group.node(0)));
  s.pass(2000);
  copy.crash('kill');
  copy.restart();
  s.pass(2000);
  t.same([stateOfCopy(), witnessHost()], ['up', copy.address.host]);
});

t.test('an original that returns after its witness has moved is reported', async (t) => {
  const { s, group, host } = copiedWitnessHost();
  s.pass(7000);
  host.restart();
  s.pass(5000);
  t.match(await statusAt(s, group.leader()), /two claimants.*Both may take writes.*exit 1/s);
});

t.test('it has moved if its original stays down, and its server can stop meanwhile', async (t) => {
  const { s, copy, witnessHost } = copiedWitnessHost();
  s.pass(1000);
  s.client(copy).send(['SHUTDOWN'], () => {});
  s.pass(1000);
  t.equal(copy.exitCode, 0);
  copy.restart();
  s.pass(7000);
  t.equal(witnessHost(), copy.address.host);
});

t.test('a copy does not take the link of a member whose removal is not committed', async (t) => {
  const s = twoGroups(1, [3, 1]);
  const leader = s.leader(0);
  const [leaving, dead] = s.groups[0].nodes.filter((node) => node !== leader);
  const [copy] = clone(s, [leaving]);
  const id = leaving.server.node.replica.self;
  dead.crash('kill');
  s.client(leader).send(['RAFT.NODE', 'REMOVE', `${id}`, 'FORCE'], () => {});
  s.simulation.network.cut(copy.machine.name, leaving.machine.name);
  boot([copy]);
  const hosts = new Set();
  for (let i = 0; i < 300; i++) {
    s.pass(50);
    hosts.add(leader.server.node.replica.peers.link(id).address.host);
  }
  t.ok(copy.server.node.member, 'the copy has started');
  t.same([...hosts], [leaving.address.host]);
});
