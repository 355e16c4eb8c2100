import t from 'tap';
import { Simulation } from '../machine/sim-world.ts';
import type { SimNode } from '../sim-cluster.ts';
import { ShardedCluster, sharded } from './sharded-cluster.ts';

/** A key of each of three groups. */
const KEYS = ['b', 'c', 'foo'];
/** In ms: `raft.address-change-delay`, and a last attempt to reach the old address. */
const DELAY = 6500;

function restartAt(s: ShardedCluster, hosts: readonly string[]): void {
  for (const node of s.nodes) node.crash('power');
  for (const [i, node] of s.nodes.entries()) node.machine.moveTo(hosts[i]);
  for (const node of s.nodes) node.restart();
  s.pass(200);
}

function meetAll(s: ShardedCluster, from: SimNode): void {
  for (const { address } of s.nodes) s.must(from, 'CLUSTER', 'MEET', address.host, address.port);
}

const hostsOf = (s: ShardedCluster): string[] => s.nodes.map(({ address }) => address.host);
const newHosts = (s: ShardedCluster, net: number): string[] =>
  s.nodes.map((_, i) => `10.${net}.0.${i}`);

const MOVES: Record<string, (s: ShardedCluster) => void> = {
  'all move, and one meets the others': (s) => {
    restartAt(s, newHosts(s, 1));
    meetAll(s, s.nodes.at(-1));
  },
  'one keeps its address': (s) => restartAt(s, newHosts(s, 2).with(1, hostsOf(s)[1])),
  'they exchange addresses': (s) => {
    const hosts = hostsOf(s);
    const by = Math.max(1, hosts.length / 3);
    restartAt(s, [...hosts.slice(by), ...hosts.slice(0, by)]);
  },
};

function checkMoves(t, s: ShardedCluster): void {
  s.pass(1000);
  for (const [round, [name, move]] of Object.entries(MOVES).entries()) {
    move(s);
    s.pass(DELAY + 5000);
    for (const node of s.nodes) {
      const listed = s.call(node, 'CLUSTER', 'NODES').match(/[\d.]+(?=:6379@.* connected)/g);
      t.same(listed?.sort(), hostsOf(s).sort(), name);
    }
    for (const [i, group] of s.groups.entries()) {
      t.equal(s.call(group.leader(), 'INCR', KEYS[i]), round + 1, name);
      t.match(s.call(group.leader(), 'INFO', 'raft'), /raft_witness_status:(ok|none)/, name);
    }
  }
}

for (const size of [1, 2]) {
  t.test(`groups of ${size} find each other at new addresses`, async (t) => {
    checkMoves(t, sharded(size, [size, size, size]));
  });
}

t.test('so do two lone servers, each of which knows the other at its own address', async (t) => {
  const s = sharded(6, [1, 1]);
  s.pass(200);
  restartAt(s, hostsOf(s).reverse());
  s.pass(DELAY + 3000);
  t.equal(s.move(0, 1, 7), 'OK');
});

t.test('so do servers that have only just heard of each other', async (t) => {
  const s = sharded(7, [1, 1]);
  s.pass(200);
  const { host, port } = s.start(1).node(0).address;
  s.must(s.nodes[0], 'CLUSTER', 'MEET', host, port);
  s.groups[0].until('both have heard', () =>
    s.nodes.every((node) => s.view(node)?.state.groups.length === 3),
  );
  s.must(s.nodes[2], 'CLUSTER', 'SETSLOT', 0, 'IMPORTING', s.call(s.nodes[0], 'CLUSTER', 'MYID'));
  restartAt(s, newHosts(s, 1).with(2, host));
  s.pass(DELAY + 5000);
  t.equal(s.move(0, 1, 7), 'OK');
});

t.test('so do the members of a group whose growth the others have missed', async (t) => {
  const s = sharded(8, [1, 1]);
  const { network } = s.simulation;
  const [stays, leader] = s.nodes;
  const added = s.start(1).node(0);
  s.pass(200);
  network.isolate(stays.machine.name);
  s.must(added, 'RAFT.CLUSTER', 'JOIN', `${leader.address.host}:6379`);
  s.pass(3000);
  restartAt(s, newHosts(s, 1).with(0, stays.address.host));
  network.healAll();
  s.pass(DELAY + 8000);
  t.equal(s.call(stays, 'CLUSTER', 'NODES').match(/10\.1\.0\.\d:6379@.* connected/g)?.length, 2);
});

t.test('so do the members of a cluster that is not sharded, and it stays so', async (t) => {
  const s = new ShardedCluster(new Simulation({ seed: 4 }));
  s.start(3).form();
  checkMoves(t, s);
  t.same(s.call(s.groups[0].leader(), 'MGET', 'b', 'c'), ['3', null]);
});

t.test('a search links no other cluster, and tells it no addresses', async (t) => {
  const s = sharded(5, [1, 1]);
  const other = s.start(1);
  other.form();
  const [first, , stranger] = s.nodes;
  const before = s.call(first, 'CLUSTER', 'NODES');
  t.equal(s.call(first, 'RAFT.NODE', 'FIND', `${stranger.address.host}:6379`), 'OK');
  s.pass(2000);
  t.same([s.call(first, 'CLUSTER', 'NODES'), s.view(stranger)], [before, null]);
  const greeting = {
    ...stranger.address,
    name: 'f'.repeat(40),
    runId: '',
    members: [],
    contacts: [],
    canLink: true,
  };
  const reply = JSON.parse(s.call(first, 'RAFT.NODE', 'GREET', JSON.stringify(greeting)));
  t.same([reply.knowsCaller, reply.contacts], [false, []]);
  for (const field of Object.keys(greeting)) {
    for (const value of [undefined, null, -1, [null], {}]) {
      const text = JSON.stringify({ ...greeting, [field]: value });
      t.match(s.call(first, 'RAFT.NODE', 'GREET', text), /^-ERR the greeting/);
    }
  }
  t.match(s.call(first, 'RAFT.NODE', 'FIND', 'nowhere'), /^-.*address/i);
});

t.test('a snapshot that waits for a member follows it to its new address', async (t) => {
  const s = new ShardedCluster(new Simulation({ seed: 7 }));
  const group = s.start(3);
  group.form();
  const [leader, , away] = s.nodes;
  away.crash('kill');
  s.must(leader, 'SET', 'k', 1);
  s.must(leader, 'RAFT.DEBUG', 'COMPACT');
  s.pass(1000);
  away.machine.moveTo('10.1.0.1');
  away.restart();
  s.pass(DELAY + 2000);
  t.equal(away.server.node.replica.keyspace.size, 1);
});

t.test('a follower that misses nobody meets a server that starts late', async (t) => {
  for (const [delay, reply] of [
    [1000, /^OK/],
    [7000, /cannot link/],
  ] as const) {
    const s = sharded(8, [3, 3]);
    s.pass(1000);
    restartAt(s, newHosts(s, 1));
    const [early, late] = s.groups.map(({ nodes }) => nodes);
    const meet = (from: SimNode, { address }: SimNode) =>
      s.call(from, 'CLUSTER', 'MEET', address.host, address.port);
    for (const node of late) node.crash('kill');
    for (const node of early) meet(early[0], node);
    s.pass(3000);
    const follower = early.find(({ leads }) => !leads);
    s.simulation.after(delay, () => {
      for (const node of late) node.restart();
    });
    t.match(meet(follower, late[0]), reply);
    s.pass(3000);
    t.equal(meet(follower, late[1]), 'OK');
    s.pass(6000);
    t.ok(late.some(({ leads }) => leads));
  }
});
