import t from 'tap';
import { A, B, C, DistantCluster, REGIONS, takes } from './distant-cluster.ts';

const { ab, ac } = REGIONS;
const MB = 1_000_000;
/** Milliseconds that a node takes to read and store a large value, and that a packet of it is ahead. */
const slackFor = (megabytes) => 1 + 1.5 * megabytes;

for (const [command, megabytes] of [
  ['SET', 20],
  ['PUBLISH', 2],
]) {
  t.test(`reads pass a ${command} of ${megabytes} MB`, async (t) => {
    const cluster = new DistantCluster(REGIONS, ['--raft.follower-reads', 'yes']);
    const [atLeader, atFollower] = [A, C].map((node) => cluster.load(node, 1, ['GET', 'k']));
    cluster.ask(cluster.connect(A), [command, 'large', 'x'.repeat(megabytes * MB)]);
    cluster.pass(500);
    takes(t, 'at the leader', atLeader, ab, slackFor(megabytes));
    takes(t, 'at a follower', atFollower, ac, slackFor(megabytes));
  });
}

for (const how of ['entries', 'a snapshot']) {
  t.test(`a follower confirms reads while it catches up by ${how}`, async (t) => {
    const cluster = new DistantCluster(REGIONS);
    const client = cluster.connect(A);
    cluster.node(B).crash('kill');
    for (let i = 0; i < 3; i++) cluster.ask(client, ['SET', `k${i}`, `${i}`.repeat(MB)]);
    if (how === 'a snapshot') cluster.ask(client, ['RAFT.DEBUG', 'COMPACT']);
    cluster.simulation.network.setBandwidth('node1', 'node2', 8);
    const since = cluster.simulation.now;
    cluster.node(B).restart();
    cluster.pass(1500);
    const times = cluster.load(A, 1, ['GET', 'k'], 20);
    cluster.pass(1000);
    t.notOk(cluster.isConverged);
    takes(t, 'GET', times, ab, slackFor(1));
    cluster.converge();
    takes(t, 'the data is sent once', [cluster.simulation.now - since], 3000, 1500);
  });
}

t.test('a follower that lacks committed entries proxies its reads until it has them', async (t) => {
  const cluster = new DistantCluster(REGIONS, ['--raft.follower-reads', 'yes']);
  const [writer, reader] = [cluster.connect(A), cluster.connect(C)];
  const { stats } = cluster.node(C).server.proxy;
  cluster.simulation.network.setBandwidth('node1', 'node3', 8);
  cluster.ask(writer, ['SET', 'large', 'x'.repeat(MB)]);
  takes(t, 'the read that finds out', [cluster.time(reader, 'GET', 'k')], ac, ac + 15);
  takes(t, 'the next', [cluster.time(reader, 'GET', 'k')], ac, slackFor(1));
  t.equal(cluster.ask(reader, ['STRLEN', 'large']), MB);
  cluster.pass(1500);
  const proxied = stats.requests;
  t.same([cluster.ask(reader, ['STRLEN', 'large']), stats.requests], [MB, proxied]);
});
