import { setImmediate } from 'node:timers/promises';
import t from 'tap';
import { enlist } from '../../../src/admin/cluster/enlist.ts';
import { Nodes } from '../../../src/admin/cluster/nodes.ts';
import { Simulation } from '../machine/sim-world.ts';
import { toolsOn } from '../swarm/admin.ts';
import { addressOf, ShardedCluster, sharded } from './sharded-cluster.ts';

/** Another server starts at the node's address. */
function replace(s, node) {
  node.crash('power');
  node.machine.disk.erase();
  node.restart();
  s.pass(1);
}

t.test(
  "an operator's command that is passed to the leader does not reach an empty server there",
  async (t) => {
    const s = new ShardedCluster(new Simulation({ seed: 1 }));
    const group = s.start(3);
    s.must(group.node(0), 'CLUSTER', 'ADDSLOTSRANGE', 0, 99);
    s.link(group);
    s.settle();
    const old = s.leader(0);
    const follower = group.nodes.find((node) => node !== old);
    replace(s, old);
    t.equal(s.call(follower, 'CLUSTER', 'ADDSLOTS', 3300), 'OK');
    t.equal(old.server.node.state, 'uninitialized');
    t.equal(s.call(s.leader(0), 'SET', 'b', 1), 'OK');
  },
);

for (const password of ['', 'other']) {
  const title = password === '' ? 'without a password' : 'with another password';
  t.test(
    `an unrelated cluster ${title} at a leader's address gets nothing, and stops nothing`,
    async (t) => {
      const s = sharded(2, [1, 3], ['--raft.follower-proxy', 'yes']);
      const [a, stranger] = [s.leader(0), s.leader(1)];
      s.must(a, 'SET', 'b', 'kept');
      const target = s.id(1);
      replace(s, stranger);
      s.must(stranger, 'RAFT.CLUSTER', 'INIT');
      if (password !== '') s.must(stranger, 'CONFIG', 'SET', 'requirepass', password);
      t.equal(s.call(a, 'RAFT.SLOTS', 'MOVE', target, 3300), 'OK');
      t.equal(s.call(a, 'ACL', 'SETUSER', 'app', 'on', '>secret'), 'OK');
      t.equal(s.call(a, 'SET', 'foo', 'proxied'), 'OK');
      t.equal(s.call(a, 'GET', 'b'), 'kept');
      s.pass(6000);
      const { keyspace } = stranger.server.node.replica;
      t.same([keyspace.size, keyspace.slots, keyspace.programs.has('user:app')], [0, null, false]);
      t.equal(stranger.server.status.read().notReady, null);
    },
  );
}

t.test('a new group at the address of a lost member is known to all', async (t) => {
  const s = sharded(1, [3, 1]);
  const node = s.groups[0].nodes.find((one) => one !== s.leader(0));
  node.crash('power');
  node.machine.disk.erase();
  node.restart();
  const { host, port } = s.leader(1).address;
  s.pass(100);
  s.must(node, 'CLUSTER', 'MEET', host, port);
  s.pass(1000);
  s.must(node, 'CLUSTER', 'SETSLOT', 0, 'IMPORTING', s.must(s.leader(1), 'CLUSTER', 'MYID'));
  s.pass(1000);
  const { self } = s.view(node).state;
  t.equal(s.call(s.leader(1), 'RAFT.SLOTS', 'MOVE', self, 15495), 'OK');
  t.equal(s.call(node, 'SET', 'a', '1'), 'OK');
});

t.test(
  "a server that is redirected to a dead leader's address joins no other cluster",
  async (t) => {
    const s = sharded(1, [3]);
    const [newcomer] = s.start(1).nodes;
    const old = s.leader(0);
    const follower = s.groups[0].nodes.find((node) => node !== old);
    replace(s, old);
    s.must(old, 'RAFT.CLUSTER', 'INIT');
    t.equal(s.call(newcomer, 'RAFT.CLUSTER', 'JOIN', `${follower.address.host}:6379`), 'OK');
    t.equal(newcomer.server.node.replica.clusterId, follower.server.node.replica.clusterId);
    t.equal(old.server.node.replica.raft.configuration.members.length, 1);
  },
);

t.test("CLUSTER REPLICATE joins no other cluster at a dead leader's address", async (t) => {
  const s = sharded(1, [3]);
  const [newcomer] = s.start(1).nodes;
  const stranger = s.leader(0);
  const { clusterId } = stranger.server.node.replica;
  const follower = s.groups[0].nodes.find((node) => node !== stranger);
  s.must(newcomer, 'CLUSTER', 'MEET', stranger.address.host, 6379);
  const name = s.must(follower, 'CLUSTER', 'MYID');
  replace(s, stranger);
  s.must(stranger, 'RAFT.CLUSTER', 'INIT');
  t.equal(s.call(newcomer, 'CLUSTER', 'REPLICATE', name), 'OK');
  t.equal(newcomer.server.node.replica.clusterId, clusterId);
});

t.test('a server that waits for its cluster joins no other one at that address', async (t) => {
  const s = sharded(1, [3]);
  const [newcomer] = s.start(1).nodes;
  const [asked, ...others] = s.groups[0].nodes;
  for (const node of others) node.crash('kill');
  s.pass(5000);
  let outcome = null;
  s.client(newcomer).send(['RAFT.CLUSTER', 'JOIN', addressOf(asked)], (result) => {
    outcome = result;
  });
  s.pass(50);
  replace(s, asked);
  s.must(asked, 'RAFT.CLUSTER', 'INIT');
  s.groups[0].until('the join ends', () => outcome !== null);
  t.match(outcome.reply.text, /^ERR failed to connect to cluster/);
  t.equal(asked.server.node.replica.raft.configuration.members.length, 1);
});

t.test('nor one that is founded at another of its addresses', async (t) => {
  const s = sharded(1, [2]);
  const [newcomer] = s.start(1).nodes;
  const { nodes } = s.groups[0];
  replace(s, nodes[1]);
  s.pass(5000);
  s.simulation.after(1000, () => s.client(nodes[1]).send(['RAFT.CLUSTER', 'INIT'], () => {}));
  t.match(
    s.call(newcomer, 'RAFT.CLUSTER', 'JOIN', ...nodes.map(addressOf)),
    /^-ERR failed to connect/,
  );
  t.equal(nodes[1].server.node.replica.raft.configuration.members.length, 1);
});

t.test('balsa-admin founds no group beside a member that has returned empty', async (t) => {
  const s = sharded(9, [1, 1]);
  const [member, added] = [s.leader(0), s.start(1).node(0)];
  const [anchor, address] = [member, added].map((node) => `${node.address.host}:6379`);
  replace(s, member);
  s.pass(100);
  const nodes = new Nodes(toolsOn(s.simulation.machine('operator'), []), {
    values: new Map(),
    words: [],
  });
  const outcome = enlist(nodes, [{ group: null, added: [{ address }], slots: [] }], anchor);
  const rejection = t.rejects(outcome, /is no longer in the cluster/);
  for (let i = 0; i < 100; i++) {
    s.pass(5);
    await setImmediate();
  }
  await rejection;
  t.equal(added.server.node.state, 'uninitialized');
});
