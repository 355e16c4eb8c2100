import t from 'tap';
import { Simulation } from '../machine/sim-world.ts';
import { Pending, pipeline } from '../scene.ts';
import { addressOf, ShardedCluster, sharded } from './sharded-cluster.ts';

const meet = (s, from, to) => s.call(from, 'CLUSTER', 'MEET', to.address.host, to.address.port);
const lines = (s, node) =>
  `${s.call(node, 'CLUSTER', 'NODES')}`
    .trim()
    .split('\n')
    .map((line) => line.split(' '));

t.test('every node lists all groups, and redirects to their leaders', async (t) => {
  const s = sharded(1, [3, 1, 1]);
  for (const node of s.nodes) {
    const ranges = s
      .call(node, 'CLUSTER', 'SLOTS')
      .map(([first, last, ...nodes]) => [first, last, nodes.length]);
    t.same(ranges, [
      [0, 5460, 3],
      [5461, 10922, 1],
      [10923, 16383, 1],
    ]);
    t.match(
      s.call(node, 'CLUSTER', 'INFO'),
      /state:ok.*assigned:16384.*known_nodes:5\r\ncluster_size:3/s,
    );
  }
  const a = s.leader(0);
  t.equal(s.call(s.groups[0].node(1), 'GET', 'foo'), `-MOVED 12182 ${addressOf(s.leader(2))}`);
  t.match(s.call(a, 'MSET', 'b', 1, 'f', 2), /^-CROSSSLOT /);
  t.equal(s.call(a, 'MSET', '{b}1', 1, '{b}2', 2), 'OK');
  t.equal(s.call(a, 'SWAPDB', 0, 1), '-ERR SWAPDB is not allowed in cluster mode');
  t.match(s.call(a, 'EVAL', 'return redis.call("GET", "foo")', 0), /non local key/);
  t.match(s.call(a, 'SORT', 'b', 'BY', 'w*'), /^-ERR BY option of SORT denied/);
  t.same(s.call(a, 'SORT', 'b', 'BY', '{b}w*'), []);
  const client = s.client(a);
  const exec = (...commands) => pipeline(s.groups[0], client, ['MULTI'], ...commands, ['EXEC']);
  t.same(exec(['GET', 'foo']), ['OK', 'MOVED', 'EXECABORT']);
  t.same(exec(['GET', 'b'], ['GET', 'f']), ['OK', 'QUEUED', 'QUEUED', 'CROSSSLOT']);
});

t.test('a dead leader is a failed master, and a replica once it is back', async (t) => {
  const s = sharded(2, [3, 1]);
  const old = s.leader(0);
  const flags = () =>
    lines(s, s.leader(1)).find(([, address]) => address.startsWith(addressOf(old)))[2];
  old.crash('kill');
  const next = s.leader(0);
  s.settle();
  t.equal(flags(), 'master,fail');
  t.equal(s.call(s.leader(1), 'GET', 'b'), `-MOVED 3300 ${addressOf(next)}`);
  old.restart();
  s.pass(2000);
  t.equal(flags(), 'slave');
  t.equal(s.call(old, 'CLUSTER', 'FAILOVER'), 'OK');
  t.equal(s.leader(0), old);
});

t.test('a node that has not applied its log does not claim all slots', async (t) => {
  const s = sharded(3, [3, 1]);
  for (const node of s.groups[0].nodes) node.crash('power');
  s.groups[0].node(1).restart();
  s.pass(500);
  t.match(s.call(s.groups[0].node(1), 'CLUSTER', 'SLOTS'), /^-LOADING /);
});

t.test(
  'a cluster of one group grows, and warns of the cross-slot commands it has seen',
  async (t) => {
    const logged = [];
    const s = new ShardedCluster(
      new Simulation({ seed: 4, log: (_machine, line) => logged.push(line) }),
    );
    const old = s.start(3);
    old.form();
    const a = old.leader();
    t.equal(s.call(a, 'MSET', 'b', 1, 'foo', 2), 'OK');
    t.equal(JSON.parse(s.call(a, 'RAFT.SLOTS', 'STATE')).crossSlotCommand, 'mset');
    s.link(s.start(1));
    s.settle();
    t.equal(s.call(s.groups[1].node(0), 'GET', 'foo'), `-MOVED 12182 ${addressOf(a)}`);
    t.equal(s.move(0, 1, '8192-16383'), 'OK');
    t.same([s.call(a, 'GET', 'b'), s.call(s.leader(1), 'GET', 'foo')], ['1', '2']);
    t.match(logged.join('\n'), /clients have sent MSET with keys of several slots/);
  },
);

t.test('overlapping slots and bad input are refused, and change nothing', async (t) => {
  const s = sharded(5, [1, 1]);
  const a = s.leader(0);
  const before = s.view(a).state;
  const stranger = s.start(1);
  stranger.form();
  t.match(meet(s, stranger.node(0), a), /^-ERR cannot link with .* both hold slots 0-8191/);
  t.equal(s.view(stranger.node(0)), null);
  t.match(s.call(a, 'CLUSTER', 'MEET', a.address.host, 1), /^-ERR cannot link with /);
  t.equal(s.call(a, 'CLUSTER', 'ADDSLOTS', 9000), '-ERR Slot 9000 is already busy');
  t.equal(s.call(a, 'CLUSTER', 'ADDSLOTS', 1, 1), '-ERR Slot 1 specified multiple times');
  t.equal(s.call(a, 'CLUSTER', 'ADDSLOTS', 16384), '-ERR Invalid or out of range slot');
  t.match(s.call(a, 'RAFT.SLOTS', 'MOVE', 'f'.repeat(32), 1), /^-ERR unknown group /);
  t.match(s.call(a, 'RAFT.SLOTS', 'MOVE', s.id(0), 1), /^-ERR the target is the group that holds/);
  t.match(
    s.call(a, 'RAFT.SLOTS', 'NEWS', s.id(0), '{"ranges":[{}],"groups":[]}'),
    /^-ERR the slot map/,
  );
  t.match(s.call(a, 'RAFT.SLOTS', 'NEWS', s.id(1), '{}'), /^-WRONGGROUP /);
  t.match(s.call(a, 'RAFT.SLOTS', 'FORGET', s.id(1)), /holds slots 8192-16383/);
  t.equal(s.call(a, 'SET', 'b', 1), 'OK');
  t.match(s.call(a, 'CLUSTER', 'RESET'), /^-ERR CLUSTER RESET can't/);
  const self = a.server.node.replica.self;
  t.match(
    s.call(a, 'RAFT.SLOTS', 'LEAVE', self, 'GIVE-UP-EMPTY-SLOTS'),
    /^-ERR this is the last member/,
  );
  t.match(s.call(a, 'RAFT.SLOTS', 'PAUSE', 60_001), /^-ERR the pause must be/);
  t.same(s.view(a).state, before);
});

t.test('raft.slot-config gives a new group only its slots', async (t) => {
  const s = new ShardedCluster(new Simulation({ seed: 6 }));
  const group = s.start(3, ['--raft.slot-config', '0:5000']);
  group.form();
  t.equal(s.call(group.leader(), 'SET', 'foo', 1), '-CLUSTERDOWN Hash slot not served');
  t.equal(s.call(group.leader(), 'SET', 'b', 1), 'OK');
});

t.test('a guest survives a restart, gets slots, gives them back and is removed', async (t) => {
  const s = sharded(7, [1, 1]);
  const group = s.start(2);
  const [first, second] = group.nodes;
  meet(s, first, s.leader(0));
  const name = s.call(first, 'CLUSTER', 'MYID');
  first.crash('power');
  first.restart();
  t.equal(s.call(first, 'CLUSTER', 'MYID'), name);
  s.link(group);
  t.equal(s.call(s.leader(0), 'CLUSTER', 'SETSLOT', 7, 'MIGRATING', name), 'OK');
  t.equal(s.call(s.leader(1), 'CLUSTER', 'SETSLOT', 7, 'NODE', name), 'OK');
  t.match(s.call(s.leader(1), 'CLUSTER', 'SETSLOT', 8, 'NODE', name), /^-ERR slot 8 has not moved/);
  t.equal(s.move(2, 0, 7), 'OK');
  for (const node of [second, first]) {
    s.settle();
    const id = s.call(node, 'CLUSTER', 'MYID');
    for (const other of s.nodes.filter((one) => one !== node && one.machine.running)) {
      t.equal(s.call(other, 'CLUSTER', 'FORGET', id), 'OK');
    }
    t.equal(s.call(node, 'CLUSTER', 'RESET', 'SOFT'), 'OK');
    group.until('it has stopped', () => node.exitCode === 0);
  }
  s.settle();
  t.equal(lines(s, s.leader(1)).length, 2);
});

t.test('with a cluster password only nodes exchange maps', async (t) => {
  const s = sharded(8, [1, 1], ['--raft.cluster-password', 'secret']);
  t.match(s.call(s.leader(0), 'RAFT.SLOTS', 'PROXY', s.id(0), 2 ** 31, 1), /^-WRONGPASS /);
  t.equal(s.move(0, 1, '0-10'), 'OK');
});

t.test(
  'a follower that is told to replicate another group joins it at its next start',
  async (t) => {
    const s = sharded(9, [3, 1]);
    const node = s.groups[0].nodes.find((one) => one !== s.leader(0));
    const master = s.call(s.leader(1), 'CLUSTER', 'MYID');
    t.match(s.call(s.leader(0), 'CLUSTER', 'REPLICATE', master), /^-ERR To set a master/);
    t.equal(s.call(s.leader(1), 'SET', 'foo', 1), 'OK');
    t.equal(s.call(node, 'CLUSTER', 'REPLICATE', master), 'OK');
    s.groups[0].until('it has left', () => node.exitCode === 0);
    node.restart();
    s.pass(3000);
    s.settle();
    t.match(s.call(node, 'CLUSTER', 'NODES'), new RegExp(`myself,slave ${master}`));
    t.equal(node.server.node.replica.keyspace.size, 1);
  },
);

t.test('a node whose logins are only in the dataset does not come back open', async (t) => {
  const s = sharded(10, [1]);
  const { server } = s.leader(0);
  t.equal(server.lifecycle.restartsEmpty, true);
  t.equal(s.call(s.leader(0), 'ACL', 'SETUSER', 'default', '>secret'), 'OK');
  t.equal(server.lifecycle.restartsEmpty, false);
});

t.test('paused moves go on when the pause runs out', async (t) => {
  const s = sharded(11, [1, 1]);
  t.equal(s.call(s.leader(0), 'RAFT.SLOTS', 'PAUSE', 5000), 'OK');
  const { now } = s.simulation;
  t.equal(s.move(0, 1, '0-10'), 'OK');
  t.ok(s.simulation.now - now > 4900);
});

t.test('a copy that must start over during a pause counts as waiting', async (t) => {
  const s = sharded(11, [1, 1]);
  const [source, target] = [s.leader(0), s.leader(1)];
  s.must(source, 'SET', 'b', 1);
  s.simulation.network.setExtraDelay(target.machine.name, source.machine.name, 100);
  new Pending(s.client(source), 'RAFT.SLOTS', 'MOVE', s.id(1), '3300');
  s.groups[0].until('a piece has arrived', () => s.view(target).state.arrivals.length > 0);
  s.must(source, 'RAFT.SLOTS', 'PAUSE', 5000);
  s.must(source, 'FLUSHDB');
  s.pass(500);
  t.has(JSON.parse(s.call(source, 'RAFT.SLOTS', 'STATE')).moves, [{ state: 'waiting' }]);
  s.pass(6000);
  t.ok(s.view(target).serves(3300));
});

t.test('free slots are assigned as redis-cli --cluster fix does it', async (t) => {
  const s = new ShardedCluster(new Simulation({ seed: 12 }));
  const group = s.start(1);
  const node = group.node(0);
  s.must(node, 'CLUSTER', 'ADDSLOTSRANGE', 0, 16380);
  const fix = (slot) => [
    ['MULTI'],
    ['CLUSTER', 'DELSLOTS', slot],
    ['CLUSTER', 'ADDSLOTS', slot],
    ['CLUSTER', 'BUMPEPOCH'],
    ['EXEC'],
  ];
  const replies = pipeline(group, s.client(node), ...['16381', '16382', '16383', '0'].flatMap(fix));
  t.same([replies[4].slice(1), replies[19][1]], [['PENDING', 'STILL 1'], 'ERR']);
  s.settle();
  t.match(s.call(node, 'CLUSTER', 'INFO'), /cluster_state:ok/);
  t.match(s.call(node, 'CLUSTER', 'DELSLOTS', 1), /^-ERR a slot leaves its group only by a move/);
});

t.test('once REPLICATE has answered, a pair survives the loss of its leader', async (t) => {
  const s = sharded(9, [1]);
  const pair = s.start(2);
  s.link(pair);
  pair.node(0).crash('power');
  t.equal(s.leader(1), pair.node(1));
});

t.test('a server on its way to another group knows the other nodes at every moment', async (t) => {
  const s = sharded(13, [3, 1]);
  const spare = s.start(1);
  s.link(spare);
  s.settle();
  const node = s.groups[0].nodes.find((one) => one !== s.leader(0));
  const gone = s.call(spare.node(0), 'CLUSTER', 'MYID');
  s.must(node, 'CLUSTER', 'REPLICATE', s.call(s.leader(1), 'CLUSTER', 'MYID'));
  s.groups[0].until('it has left', () => node.exitCode === 0);
  node.restart();
  const groups = [s.id(1), gone.slice(0, 32)];
  s.groups[0].until('it has a log', () => (node.server?.node.replica ?? null) !== null);
  t.equal(node.server.node.replica.keyspace.slots, null);
  t.ok(groups.every((id) => s.view(node).group(id) !== undefined));
  t.equal(s.call(node, 'CLUSTER', 'FORGET', gone), 'OK');
  t.match(s.call(node, 'CLUSTER', 'FORGET', 'f'.repeat(40)), /^-ERR Unknown node/);
});

t.test('a member that replays its log does not deny the nodes that it will learn of', async (t) => {
  const s = sharded(14, [3]);
  const spare = s.start(1);
  s.link(spare);
  s.settle();
  const gone = s.call(spare.node(0), 'CLUSTER', 'MYID');
  const node = s.groups[0].nodes.find((one) => one !== s.leader(0));
  node.crash('kill');
  node.restart();
  s.groups[0].until('it has its log', () => (node.server?.node.replica ?? null) !== null);
  t.equal(s.view(node), null);
  t.equal(s.call(node, 'CLUSTER', 'FORGET', gone), 'OK');
});

for (const name of ['FORGET', 'SEIZE']) {
  t.test(
    `after ${name}, a record that the group sent earlier does not bring it back`,
    async (t) => {
      const s = new ShardedCluster(new Simulation({ seed: 1 })).form([1, 1, 2]);
      const [lost, first] = [s.id(2), s.leader(0)];
      if (name === 'FORGET') t.equal(s.move(2, 0, '10923-16383'), 'OK');
      s.settle();
      const { network } = s.simulation;
      const others = s.nodes.filter((node) => node !== first).map(({ machine }) => machine.name);
      for (const other of others) {
        network.cut(first.machine.name, other);
        network.cut(other, first.machine.name);
      }
      // Each change of leader raises the version of the record, and only the second group hears of it.
      for (let i = 0; i < 3; i++) {
        s.must(s.leader(2), 'RAFT.TRANSFER_LEADER');
        s.pass(500);
      }
      for (const node of s.groups[2].nodes) node.crash('kill');
      const rest = name === 'SEIZE' ? ['ACCEPT-DATA-LOSS', 'ALSO-LOST', s.id(1)] : [];
      s.must(first, 'RAFT.SLOTS', name, lost, ...rest);
      for (const other of others) network.heal(first.machine.name, other);
      s.settle();
      for (const i of [0, 1]) t.equal(s.view(s.leader(i)).group(lost).status, 'forgotten');
    },
  );
}

t.test('a group that leaves first tells where its slots have gone', async (t) => {
  const s = sharded(1, [1, 1, 1]);
  const [first, second, leaving] = [0, 1, 2].map((i) => s.leader(i));
  const [told, heir] = s.id(0) < s.id(1) ? [first, second] : [second, first];
  const id = s.id(2);
  const { network } = s.simulation;
  network.swallowConnections(leaving.machine.name, told.machine.name);
  network.cut(heir.machine.name, told.machine.name);
  s.must(leaving, 'RAFT.SLOTS', 'MOVE', s.view(heir).state.self, '10923-16383');
  s.must(leaving, 'RAFT.SLOTS', 'LEAVE', leaving.server.node.replica.self);
  t.equal(s.view(told).group(id).status, 'forgotten');
});
