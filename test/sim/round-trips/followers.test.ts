import t from 'tap';
import { handOver } from '../scene.ts';
import { A, B, C, DistantCluster, REGIONS, takes, ZONES } from './distant-cluster.ts';

const READS = ['--raft.follower-reads', 'yes'];

/** Returns a function that sends a command, and times the push that the listener gets for it. */
function listen(cluster, node, ...subscription) {
  let heardAt = 0;
  const listener = cluster.connect(node, () => {
    heardAt = cluster.simulation.now;
  });
  listener.send(subscription, () => {});
  cluster.pass(700);
  return (client, ...words) => {
    const since = cluster.simulation.now;
    cluster.ask(client, words);
    cluster.until('the push', () => heardAt > since);
    return heardAt - since;
  };
}

const thrice = (measure) => [measure(), measure(), measure()];

for (const geography of [ZONES, REGIONS]) {
  const { name, ab, ac } = geography;
  const followers = [
    [B, ab],
    [C, ac],
  ];

  t.test(`${name}: a message reaches a follower's subscriber in the time of a SET`, async (t) => {
    const cluster = new DistantCluster(geography);
    for (const [node, distance] of followers) {
      const client = cluster.connect(node);
      const push = listen(cluster, node, 'SUBSCRIBE', 'news');
      takes(t, 'SET', [cluster.time(client, 'SET', 'k', 'v')], distance + ab);
      takes(
        t,
        'PUBLISH',
        thrice(() => push(client, 'PUBLISH', 'news', 'x')),
        distance + ab,
      );
    }
  });

  t.test(`${name}: so do notifications and invalidations, also under a new leader`, async (t) => {
    const cluster = new DistantCluster(geography, ['--notify-keyspace-events', 'KA']);
    const notified = listen(cluster, B, 'PSUBSCRIBE', '__keyspace@0__:*');
    const invalidated = listen(cluster, C, 'CLIENT', 'TRACKING', 'ON', 'BCAST');
    handOver(cluster, cluster.node(B));
    cluster.pass(500);
    handOver(cluster, cluster.node(A));
    cluster.pass(500);
    const client = cluster.connect(A);
    takes(
      t,
      'invalidation',
      thrice(() => invalidated(client, 'INCR', 'n')),
      ab + ac / 2,
    );
    takes(
      t,
      'notification',
      thrice(() => notified(client, 'INCR', 'n')),
      ab + ab / 2,
    );
  });

  t.test(`${name}: commands that wait for their follower to catch up`, async (t) => {
    const cluster = new DistantCluster(geography, ['--raft.standalone-port', '6379']);
    const client = cluster.connect(B);
    const infoAfterWrite = () => {
      cluster.ask(client, ['INCR', 'n']);
      return cluster.time(client, 'INFO', 'keyspace');
    };
    takes(t, 'the first INFO asks for commits', [infoAfterWrite()], ab);
    takes(t, 'later ones', thrice(infoAfterWrite), 0);
    // It takes two entries, the value and this node's record of it, and two exchanges with all nodes.
    const configure = (value) => cluster.time(client, 'CONFIG', 'SET', 'maxmemory-samples', value);
    takes(t, 'CONFIG SET', ['6', '7', '8'].map(configure), Math.max(4 * ab, ab + 2 * ac));
  });

  for (const [voters, how] of [
    [3, 'yes'],
    [3, 'lease'],
    [5, 'yes'],
    [5, 'lease'],
  ]) {
    t.test(`${name}: follower reads with ${voters} voters and quorum-reads ${how}`, async (t) => {
      const cluster = new DistantCluster(geography, [...READS, '--raft.quorum-reads', how], voters);
      const barrier = voters === 5 && how === 'yes' ? ab : 0;
      const writer = cluster.connect(A);
      for (const [node, distance] of followers) {
        const client = cluster.connect(node);
        const afterWrite = (by) => {
          cluster.ask(by, ['INCR', 'n']);
          return cluster.time(client, 'GET', 'n');
        };
        takes(t, 'after a write', [writer, writer, client].map(afterWrite), distance + barrier);
        takes(
          t,
          'alone',
          thrice(() => cluster.time(client, 'GET', 'n')),
          distance + barrier,
        );
      }
      const { stats } = cluster.node(C).server.proxy;
      const proxied = stats.requests;
      cluster.load(A, 1, ['INCR', 'n'], 0);
      const times = cluster.load(C, 10, ['GET', 'n']);
      cluster.pass(10 * ac);
      // These are thousands of reads a second over zones, so they share barriers, as proxied ones do.
      takes(t, 'ten beside a writer', times, ac + barrier, geography === ZONES ? barrier : 0);
      t.equal(stats.requests, proxied);
    });
  }
}

t.test('30 writers wait for one round trip of 70 ms, unless the window is limited', async (t) => {
  const timesWith = (options) => {
    const cluster = new DistantCluster({ ...REGIONS, ab: 70 }, options);
    const times = cluster.load(A, 30, ['INCR', 'n'], 70);
    cluster.pass(700);
    return times;
  };
  takes(t, 'INCR', timesWith([]), 70);
  t.ok(Math.max(...timesWith(['--raft.append-req-max-count', '2'])) > 100);
});
