/** A gateway's probes and metrics. */
import t from 'tap';
import { basic, HTTP, Web } from '../http/support.ts';
import { bootGateway, isServing, oneGroup, severalGroups } from './gateway.ts';

const PASSWORD = ['--requirepass', 'secret'];

/** A gateway without a password lets only its own machine in. */
class LocalWeb extends Web {
  begin(target, more, done) {
    super.begin(target, { remote: { host: '127.0.0.1', port: 4711 }, ...more }, done);
  }
}

const linksOf = (metrics) =>
  Object.entries(metrics)
    .filter(([name]) => name.startsWith('balsa_gateway_link_up{group='))
    .map(([, value]) => value)
    .sort();

t.test(
  'until it reaches its cluster, a gateway is live, says why it waits, and has no metrics',
  async (t) => {
    const { cluster, simulation, pass } = oneGroup(1);
    for (const node of cluster.nodes) node.crash('kill');
    const gateway = bootGateway(simulation, cluster.nodes, HTTP);
    pass(3000);
    const web = new LocalWeb(cluster, gateway);
    t.equal(web.get('/livez'), '200 ok');
    t.match(web.get('/readyz'), `503 starting: ${cluster.nodes[0].address.host}:`);
    t.match(web.get('/metrics'), /^503 starting/);
    for (const node of cluster.nodes) node.restart();
    cluster.until('the gateway serves', () => isServing(gateway));
    t.equal(web.get('/readyz'), '200 ok');
    t.equal(web.metrics.balsa_ready, 1);
  },
);

t.test('a gateway has neither the console nor the API', async (t) => {
  const { cluster, start } = oneGroup(2);
  const web = new LocalWeb(cluster, start(HTTP));
  const paths = ['/', '/console/main.js', '/api/v1/cluster', '/api/v1/session', '/metrics/'];
  for (const path of paths) t.match(web.get(path), /^404 .*A gateway serves \/livez/, path);
  t.match(web.post('command', { command: 'SET a 1' }), /^404 /);
  t.match(web.get('/metrics', { method: 'POST' }), /^405 /);
});

t.test('it stays ready through an election, and while any group serves', async (t) => {
  const { cluster, groups, start, pass } = severalGroups(3);
  const web = new LocalWeb(cluster, start(HTTP));
  const probes = (milliseconds) => {
    const answers = new Set();
    for (let i = 0; i < milliseconds; i += 250) {
      pass(250);
      answers.add(web.get('/readyz'));
    }
    return [...answers];
  };
  const leaders = groups.map((group) => group.leader());
  for (const leader of leaders) leader.crash('kill');
  t.same(probes(9000), ['200 ok']);
  t.same(linksOf(web.metrics), [1, 1, 1]);
  for (const group of groups.slice(0, 2)) group.leader().crash('kill');
  t.same(probes(9000), ['200 ok']);
  t.same(linksOf(web.metrics), [0, 0, 1]);
  groups[2].leader().crash('kill');
  t.match(probes(9000).at(-1), /^503 group \w{8} has no leader in reach/);
  t.equal(web.get('/livez'), '200 ok');
  t.equal(web.metrics.balsa_ready, 0);
  leaders[1].restart();
  t.equal(probes(9000).at(-1), '200 ok');
});

t.test('a gateway that waits for its last replies is not ready', async (t) => {
  const { cluster, start, through, pass } = oneGroup(4);
  const gateway = start(HTTP);
  const client = through(gateway);
  cluster.leader().machine.pause(500);
  client.send('INCR', 'a');
  pass(20);
  gateway.machine.call(() => gateway.server.shutdown('graceful'));
  t.equal(new LocalWeb(cluster, gateway).get('/readyz'), '503 shutting down');
  t.equal(client.next(), 1);
});

t.test("its metrics have a node's names, and none is about a log or a dataset", async (t) => {
  const { cluster, start, through, pass } = oneGroup(5, HTTP);
  const gateway = start(HTTP);
  const client = through(gateway);
  through(gateway).call('SUBSCRIBE', 'news');
  client.call('SET', 'a', 'x');
  client.call('INCR', 'a');
  cluster.leader().machine.pause(5000);
  t.equal(client.call('INCR', 'b'), 1);
  pass(6000);
  const { metrics } = new LocalWeb(cluster, gateway);
  t.has(metrics, {
    redis_up: 1,
    redis_connected_clients: 2,
    redis_pubsub_clients: 1,
    redis_pubsub_channels: 1,
    redis_commands_processed_total: 4,
    'redis_commands_total{cmd=incr}': 2,
    'redis_errors_total{err=ERR}': 1,
    balsa_proxy_failures_total: 0,
    balsa_gateway_resent_commands_total: 1,
    balsa_gateway_recovered_replies_total: 0,
  });
  t.ok(metrics.balsa_proxy_requests_total >= 3);
  const names = (all) => Object.keys(all).map((name) => name.replace(/\{.*/, ''));
  through(cluster.leader()).call('NOSUCH');
  const ofNode = new Set(names(new LocalWeb(cluster, cluster.leader()).metrics));
  const shared = names(metrics).filter((name) => !name.startsWith('balsa_gateway_'));
  t.same(
    shared.filter((name) => !ofNode.has(name)),
    [],
  );
  const ofData =
    /_(db|rdb|aof|keyspace|log|disk|snapshot|index|leader|term|node|slots)(_|$)|used_bytes$/;
  t.same(
    shared.filter((name) => ofData.test(name)),
    ['balsa_heap_used_bytes'],
  );
});

t.test("the metrics need a login of the cluster's, which a leader checks", async (t) => {
  const { cluster, start, atLeader, pass } = oneGroup(6, ['--raft.cluster-password', 'of-nodes']);
  const boss = atLeader();
  boss.call('ACL', 'SETUSER', 'prometheus', 'on', '>scrape', '+info');
  boss.call('ACL', 'SETUSER', 'shop', 'on', '>sell', '+get');
  boss.call('ACL', 'SETUSER', 'default', '>secret');
  const web = new LocalWeb(cluster, start([...HTTP, ...PASSWORD]));
  const scrape = (user, password) => web.with(basic(user, password)).get('/metrics');
  t.equal(web.get('/readyz'), '200 ok');
  t.match(web.get('/metrics'), /^401 /);
  t.match(scrape('prometheus', 'wrong'), /^401 Wrong/);
  t.match(scrape('shop', 'sell'), /^403 /);
  t.equal(scrape('prometheus', 'scrape'), '200 metrics');
  for (const node of cluster.nodes) node.crash('kill');
  pass(100);
  t.match(scrape('prometheus', 'scrape'), /^503 CLUSTERDOWN/);
  for (const node of cluster.nodes) node.restart();
  t.equal(scrape('prometheus', 'scrape'), '200 metrics');
});

t.test('without a password, only its own machine gets the metrics', async (t) => {
  const { cluster, start } = oneGroup(7);
  t.match(new Web(cluster, start(HTTP)).get('/metrics'), /^403 Protected mode/);
});
