import t from 'tap';
import { Simulation } from '../machine/sim-world.ts';
import { handOver, pass, pipeline, scene } from '../scene.ts';
import { SimCluster } from '../sim-cluster.ts';

/** A cluster that does not proxy, and clients of its leader that do not follow MOVED. */
function plainScene(seed) {
  const s = scene(seed, ['--raft.follower-proxy', 'no']);
  const connect = (...first) => {
    const client = s.cluster.client([s.leader.address], 0, false);
    s.cluster.ask(client, first);
    return client;
  };
  return { ...s, connect };
}

t.test('a deposed leader disconnects a plain client after redirecting it', async (t) => {
  const s = plainScene(1);
  const clients = [s.connect('SET', 'k', 'v'), s.connect('PING'), s.connect('CLUSTER', 'SLOTS')];
  s.cluster.ask(clients[2], ['GET', 'k']);
  handOver(s.cluster, s.followers[0]);
  pass(s.cluster, 11_000);
  for (const client of clients) t.same(pipeline(s.cluster, client, ['GET', 'k']), ['MOVED']);
  pass(s.cluster, 1000);
  t.same(
    clients.map(({ connection }) => connection),
    [2, 1, 1],
    'only the one that it had served',
  );
});

t.test(
  'a follower behind a role check disconnects a client that the balancer misled',
  async (t) => {
    const s = plainScene(3);
    const client = s.cluster.client([s.followers[0].address], 0, false);
    for (const _ of [1, 2]) s.cluster.ask(client, ['INFO', 'replication']);
    t.same(pipeline(s.cluster, client, ['GET', 'k']), ['MOVED']);
    pass(s.cluster, 1000);
    t.equal(client.connection, 2);
  },
);

t.test('a node without a cluster fails the role check', async (t) => {
  const cluster = new SimCluster(new Simulation({ seed: 1 }), 1);
  t.match(cluster.ask(cluster.client(), ['INFO', 'replication']), /^role:slave\r$/m);
});

t.test('behind a role check it proxies until the balancer has noticed', async (t) => {
  const s = plainScene(2);
  const old = s.connect('SET', 'k', 'v');
  for (const _ of [1, 2]) s.connect('INFO', 'replication').close();
  handOver(s.cluster, s.followers[0]);
  pass(s.cluster, 6000);
  const late = s.connect('INCR', 'n');
  t.same(pipeline(s.cluster, old, ['INCR', 'n']), [2]);
  pass(s.cluster, 5000);
  t.same([old.connection, late.connection], [2, 2], 'then they have to connect again');
  t.same(pipeline(s.cluster, old, ['INCR', 'n']), ['MOVED']);
});
