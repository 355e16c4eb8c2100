import t from 'tap';
import { SlowStart } from '../../../src/replica/applying/slow-start.ts';
import { formed, send } from '../../support/sent.ts';

/** The backlog every 10 ms, for 20 s of steady writes. */
function backlogs(perSecond) {
  const start = new SlowStart();
  let applied = 0;
  return Array.from({ length: 2000 }, (_, step) => {
    const commit = (step * perSecond) / 100;
    applied = start.limit(applied, commit, 10 * step, true);
    return commit - applied;
  });
}

t.test('light traffic is not delayed, and any other only briefly', async (t) => {
  t.equal(Math.max(...backlogs(200)), 0);
  for (const rate of [1000, 2000, 5000, 100_000]) {
    const all = backlogs(rate);
    const most = Math.max(...all);
    t.ok(most > 0 && most <= Math.min(4096, 1.8 * rate), `${most} at ${rate} a second`);
    t.equal(Math.max(...all.slice(500)), 0, 'none after five seconds');
  }
});

function paced() {
  const { cluster, leader, followers, simulation } = formed(1, 3);
  const client = (node) => cluster.client([node.address], 0, false);
  const pass = (milliseconds) => simulation.run(simulation.now + milliseconds);
  const writer = client(leader);
  cluster.ask(writer, ['ACL', 'SETUSER', 'ann', 'on', '>secret']);
  for (let i = 0; i < 600; i++) send(writer, 'INCR', 'n');
  cluster.ask(writer, ['WAIT', '2', '0']);
  pass(30);
  const { replica } = followers[0].server.node;
  return {
    cluster,
    leader,
    followers,
    client,
    pass,
    backlog: () => replica.raft.commit - replica.applied,
  };
}

t.test('a client of a paced follower sees all that is committed', async (t) => {
  const { followers, client, pass, backlog } = paced();
  t.ok(backlog() > 100);
  const reader = client(followers[0]);
  send(reader, 'READONLY');
  const read = send(reader, 'GET', 'n');
  pass(20);
  t.equal(read.text, '600');
});

t.test('a change of users holds on a paced follower when it is acknowledged', async (t) => {
  for (const words of ['ACL DELUSER ann', 'acl setuser default >pw']) {
    const { cluster, leader, followers, client, backlog } = paced();
    const { keyspace } = followers[0].server.node.replica;
    const { usersVersion } = keyspace;
    t.ok(backlog() > 100);
    cluster.ask(client(leader), words.split(' '));
    t.ok(keyspace.usersVersion > usersVersion, words);
  }
});

t.test('the backlog is applied when the leader is lost, or the writes pause', async (t) => {
  const [lost, idle] = [paced(), paced()];
  lost.leader.crash('kill');
  lost.pass(20);
  idle.pass(250);
  t.same([lost.backlog(), idle.backlog()], [0, 0]);
});
