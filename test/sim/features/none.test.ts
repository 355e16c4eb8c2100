/** A server without any feature is a replicated Redis all the same. */
import t from 'tap';
import { clusterWith } from './cluster.ts';

const none = () => [];

t.test('without features, every write runs once through a failover', async (t) => {
  for (const seed of [1, 2, 3]) {
    const { cluster, leader, follower, connect } = clusterWith(seed, none);
    t.same(follower.server.services, {});
    const [client, worker, subscriber] = [1, 2, 3].map(() => connect(follower));
    const counts = Array.from({ length: 100 }, (_, i) => i + 1);
    const increments = counts.slice(0, 50).map(() => ['INCR', 'n']);
    subscriber.call('SUBSCRIBE', 'news');
    worker.send('BLPOP', 'jobs', 0);
    const replies = client.pipeline(increments);
    client.sendAll(increments);
    cluster.simulation.run(cluster.simulation.now + seed / 2);
    leader.crash('power');
    t.same([...replies, ...increments.map(() => client.next())], counts);
    t.same([client.call('RPUSH', 'jobs', 'a'), worker.next()], [1, ['jobs', 'a']]);
    t.same([client.call('PUBLISH', 'news', 'b'), subscriber.next()], [1, ['message', 'news', 'b']]);
    leader.restart();
    cluster.simulation.run(cluster.simulation.now + 3000);
    t.equal(leader.server.status.readiness.problem, null);
    t.equal(connect(leader).call('GET', 'n'), '100');
  }
});

t.test('without features, a node runs scripts, describes itself and stops', async (t) => {
  const { cluster, leader, follower, connect } = clusterWith(4, none);
  const [client, main] = [connect(follower), connect(leader, leader.address.port)];
  const transaction = [
    ['MULTI'],
    ['SET', 'a', 1],
    ['EVAL', 'return redis.call("GET", "a")', 0],
    ['EXEC'],
  ];
  t.same(client.pipeline(transaction).at(-1), ['OK', '1']);
  t.equal(client.call('WAIT', 2, 1000), 2);
  t.has(client.info('everything'), { role: 'master', raft_hosted_witnesses: '0', sync_full: '0' });
  t.equal(client.info('everything').search_number_of_indexes, undefined);
  t.match(client.call('CLIENT', 'LIST'), /^id=/);
  t.equal(client.call('CONFIG', 'SET', 'maxmemory-policy', 'allkeys-lru'), 'OK');
  t.equal(main.call('ROLE')[0], 'master');
  t.same(main.call('CLUSTER', 'SLOTS')[0].slice(0, 2), [0, 16383]);
  t.equal(main.call('SAVE'), 'OK');
  main.send('SHUTDOWN');
  cluster.until('it has stopped', () => leader.exitCode !== null);
  t.same([leader.exitCode, client.call('GET', 'a')], [0, '1']);
});

t.test('a command of a missing feature says so', async (t) => {
  const { leader, connect } = clusterWith(5, none);
  const main = connect(leader, leader.address.port);
  t.equal(main.call('CLUSTER', 'MEET', '10.0.0.9', 6379), '-ERR this server runs without sharding');
  t.equal(main.call('PSYNC', '?', -1), '-ERR this server runs without replication');
  t.equal(main.call('FT.CURSOR', 'DEL', 'index', 1), '-ERR this server runs without search');
  t.equal(main.call('PING'), 'PONG');
});
