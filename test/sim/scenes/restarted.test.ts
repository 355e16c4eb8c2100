/** A node that comes back knows for a moment neither its data nor who leads. */
import t from 'tap';
import { formed, send } from '../../support/sent.ts';
import type { SimNode } from '../sim-cluster.ts';

t.test('clients of a node that comes back are not told that it loads, but who leads', (t) => {
  for (let seed = 1; seed <= 10; seed++) {
    const { cluster, followers, leader, simulation } = formed(seed, 3);
    const [node] = followers as [SimNode];
    const writer = cluster.client([leader.address]);
    for (let i = 0; i < 200; i++) cluster.ask(writer, ['SET', `key${i}`, 'x'.repeat(1000)]);
    cluster.ask(cluster.client([node.address]), ['SAVE']);
    node.crash('kill');
    simulation.run(simulation.now + 50);
    node.restart();
    const told = new Set<string | null>();
    for (let i = 0; i < 100; i++) {
      const reply = send(cluster.client([node.address], 0, false), 'SET', 'key', `${i}`);
      simulation.run(simulation.now + 5);
      if (reply.text !== null) told.add(reply.text.split(' ')[0] ?? '');
    }
    t.notOk(told.has('LOADING'), `seed ${seed}: ${[...told].join(', ')}`);
    t.ok(told.has('MOVED'), `seed ${seed}`);
  }
  t.end();
});

/** These followers need two seconds for what is committed. */
function replaying(seed, which) {
  const scene = formed(seed, 3);
  const { cluster, followers, leader, simulation } = scene;
  const client = (node) => cluster.client([node.address], 0, false);
  for (const i of which)
    cluster.ask(client(followers[i]), ['CONFIG', 'SET', 'raft.log-delay-apply', '25000']);
  const writer = client(leader);
  for (let i = 0; i < 100; i++) send(writer, 'INCR', 'n');
  const pass = (milliseconds) => simulation.run(simulation.now + milliseconds);
  pass(500);
  return { ...scene, client, writer, pass };
}

for (const how of ['RAFT.TRANSFER_LEADER', 'SHUTDOWN', 'kill']) {
  t.test(`after ${how}, the node that does not replay leads`, async (t) => {
    for (const slow of [0, 1]) {
      const { leader, followers, writer, pass } = replaying(1, [slow]);
      if (how === 'kill') leader.crash('kill');
      else send(writer, how);
      pass(500);
      t.ok(followers[1 - slow].leads);
    }
  });
}

for (const how of ['RAFT.TRANSFER_LEADER', 'SHUTDOWN']) {
  t.test(`${how} waits for a replay, and the leader serves meanwhile`, async (t) => {
    const { leader, followers, writer, client, pass } = replaying(2, [0, 1]);
    send(client(leader), how);
    pass(500);
    const reply = send(writer, 'INCR', 'n');
    pass(50);
    t.equal(reply.text, '101');
    pass(2500);
    t.ok(followers.some((node) => node.leads));
  });
}

t.test('a transfer to a node that replays for long is refused', async (t) => {
  const { leader, followers, writer, client, pass } = replaying(3, [0]);
  for (let i = 0; i < 100; i++) send(writer, 'INCR', 'n');
  const { self } = followers[0].server.node.replica;
  const reply = send(client(leader), 'RAFT.TRANSFER_LEADER', `${self}`);
  pass(3100);
  t.match(reply.text, /^ERR transfer timed out: node \d+ is still replaying/);
  t.ok(leader.leads);
});

t.test('a restarted node counts as replaying from its first answer on', async (t) => {
  const { cluster, leader, followers, simulation } = formed(4, 3, [
    '--raft.log-delay-apply',
    '20000',
  ]);
  const { raft } = leader.server.node.replica;
  const { self } = followers[0].server.node.replica;
  followers[0].crash('kill');
  simulation.run(simulation.now + 50);
  followers[0].restart();
  cluster.until('it has a leader', () => followers[0].server?.node.replica?.leader > 0);
  simulation.run(simulation.now + 10);
  t.ok(raft.isReplaying(self));
});
