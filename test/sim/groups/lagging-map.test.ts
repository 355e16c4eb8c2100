/** A follower that has not applied its group's latest slot map gets a command. */

import t from 'tap';
import { Simulation } from '../machine/sim-world.ts';
import { pipeline } from '../scene.ts';
import { PlainClient, STANDALONE } from '../standalone/plain-client.ts';
import { addressOf, ShardedCluster, sharded } from './sharded-cluster.ts';

const SMALL_APPENDS = ['--raft.append-req-max-count', '2', '--raft.append-req-max-size', '300'];
const OPTIONS = [...SMALL_APPENDS, '--raft.follower-proxy', 'yes'];

/** Returns a follower of the first group that will need about two seconds to catch up. */
function lagging(s, leader) {
  const node = s.groups[0].nodes.find((each) => each !== leader);
  const { network } = s.simulation;
  network.setLatency(leader.machine.name, node.machine.name, {
    ...network.options.latency,
    minimum: 100,
  });
  for (let i = 0; i < 40; i++) s.must(leader, 'SET', 'filler{b}', 'x'.repeat(300));
  return node;
}

/** Gives the slot of `f` to a group, and returns a follower that does not know yet. */
function assignedDuringLag(s, holder) {
  s.must(s.start(3).node(0), 'CLUSTER', 'ADDSLOTS', 3300);
  s.must(s.start(1).node(0), 'CLUSTER', 'ADDSLOTS', 0);
  for (const group of s.groups) s.link(group);
  s.settle();
  const leader = s.leader(0);
  const follower = lagging(s, leader);
  s.must(leader, 'CLUSTER', 'ADDSLOTS', 3168);
  if (holder === 1) s.must(leader, 'RAFT.SLOTS', 'MOVE', s.id(1), 3168);
  return follower;
}

for (const holder of [0, 1]) {
  t.test(
    `a slot that group ${holder} has just got is served; one without a group is not`,
    async (t) => {
      const s = new ShardedCluster(new Simulation({ seed: 1 }), OPTIONS);
      const follower = assignedDuringLag(s, holder);
      t.equal(s.call(follower, 'INCR', 'f'), 1);
      t.equal(s.call(follower, 'INCR', 'c'), '-CLUSTERDOWN Hash slot not served');
    },
  );
}

t.test('a follower without a leader waits for one before it calls a slot unserved', async (t) => {
  const s = new ShardedCluster(new Simulation({ seed: 1 }), OPTIONS);
  const follower = assignedDuringLag(s, 0);
  const { network } = s.simulation;
  const others = s.groups[0].nodes.filter((node) => node !== follower);
  for (const { machine } of others) network.cut(machine.name, follower.machine.name);
  s.groups[0].until('no leader', () => follower.server.node.replica.leader === 0);
  s.simulation.after(300, () => network.healAll());
  t.equal(s.call(follower, 'INCR', 'f'), 1);
});

t.test('the first move causes no error, even with raft.election-hold 0', async (t) => {
  const s = new ShardedCluster(new Simulation({ seed: 1 }), [
    ...OPTIONS,
    '--raft.election-hold',
    '0',
  ]);
  const group = s.start(3, ['--cluster-enabled', 'no']);
  const [leader, ...others] = group.nodes;
  const { host, port } = leader.address;
  s.must(leader, 'RAFT.CLUSTER', 'INIT');
  for (const node of others) s.must(node, 'RAFT.CLUSTER', 'JOIN', `${host}:${port}`);
  const [target] = s.start(1).nodes;
  s.pass(2000);
  const follower = lagging(s, leader);
  s.must(target, 'CLUSTER', 'MEET', host, port);
  s.must(target, 'CLUSTER', 'SETSLOT', 0, 'IMPORTING', s.must(leader, 'CLUSTER', 'MYID'));
  t.equal(s.move(0, 1, 3168), 'OK');
  t.equal(follower.server.node.replica.keyspace.slots, null);
  t.equal(s.call(follower, 'INCR', 'f'), 1);
});

const WITHOUT_PROXYING = [
  { holder: 0, commands: ['INCR f', 'INCR c', 'PING'], replies: [1, 'CLUSTERDOWN', 'PONG'] },
  { holder: 0, commands: ['MULTI', 'INCR f', 'EXEC'], replies: ['OK', 'QUEUED', [1]] },
  { holder: 0, commands: ['MULTI', 'INCR c', 'EXEC'], replies: ['OK', 'QUEUED', 'CLUSTERDOWN'] },
  { holder: 1, commands: ['INCR f'], replies: ['MOVED'] },
];
for (const { holder, commands, replies } of WITHOUT_PROXYING) {
  t.test(`without proxying, when group ${holder} has just got a slot: ${commands}`, async (t) => {
    const s = new ShardedCluster(new Simulation({ seed: 1 }), SMALL_APPENDS);
    const follower = assignedDuringLag(s, holder);
    const words = commands.map((command) => command.split(' '));
    t.strictSame(pipeline(s.groups[0], s.client(follower), ...words), replies);
  });
}

t.test('nodes whose disks are full find slots that other groups have moved', async (t) => {
  const s = sharded(1, [3, 1, 1], STANDALONE);
  const { nodes } = s.groups[0];
  for (const { machine } of nodes) machine.disk.volume.capacity = 0;
  new PlainClient(s.simulation, s.leader(0)).send('SET', 'b', 'x'.repeat(400_000));
  s.pass(500);
  t.equal(s.move(2, 1, 15495), 'OK');
  for (const [i, node] of nodes.entries()) {
    const client = new PlainClient(s.simulation, node);
    t.equal(client.call('INCR', 'a'), i + 1);
    t.equal(client.call('MSET', '{a}x', 1, 'd', 1), 'OK');
    t.equal(s.call(node, 'GET', 'a'), `-MOVED 15495 ${addressOf(s.leader(1))}`);
    t.equal(s.view(node).holder(15495), s.id(2), 'its own map is the old one');
  }
});

t.test('a full node without its map refuses no write for another group', async (t) => {
  const s = sharded(1, [3, 1], STANDALONE);
  const { nodes } = s.groups[0];
  const restartFull = (node) => {
    node.restart();
    s.pass(100);
    node.server.config.supply('maxmemory', '1');
  };
  for (const node of nodes) node.crash('kill');
  restartFull(nodes[0]);
  const [foreign, own] = ['a', 'b'].map((key) => {
    const client = new PlainClient(s.simulation, nodes[0]);
    client.send('INCR', key);
    return client;
  });
  s.pass(200);
  for (const node of nodes.slice(1)) restartFull(node);
  s.pass(5000);
  t.same(foreign.heard, [1]);
  t.match(own.heard, [/^-OOM/], 'unlike one for its own group');
});

t.test('a full node refuses no write for another group at any moment of its start', async (t) => {
  const s = sharded(1, [1, 1], STANDALONE);
  const [node] = s.groups[0].nodes;
  node.crash('kill');
  node.machine.disk.slowSyncs(20);
  node.restart();
  s.groups[0].until('its process runs', () => node.server !== null);
  node.server.config.supply('maxmemory', '1');
  const clients = Array.from({ length: 100 }, () => {
    s.pass(1);
    const client = new PlainClient(s.simulation, node);
    client.send('SET', 'a', 1);
    return client;
  });
  s.pass(2000);
  t.same([...new Set(clients.flatMap(({ heard }) => heard))], ['OK']);
});
