/** A gateway follows its cluster, and leaves nothing behind in it. */
import t from 'tap';
import { LIMITS } from '../../../src/base/limits.ts';
import { MAX_FOREIGN_ORIGINS } from '../../../src/replica/outcomes/outcomes.ts';
import { addressOf } from '../groups/sharded-cluster.ts';
import { SimCluster } from '../sim-cluster.ts';
import { bootGateway, isServing, logOf, oneGroup, severalGroups } from './gateway.ts';

const replicaOf = (node) => node.server.node.replica;

t.test('a gateway waits for a cluster that is down, and one address is enough', (t) => {
  const { simulation, cluster, through, pass } = oneGroup(1);
  for (const node of cluster.nodes) node.crash('kill');
  const gateway = bootGateway(simulation, [cluster.node(2)]);
  pass(20_000);
  t.notOk(isServing(gateway));
  t.match(logOf(gateway), /Waiting for the cluster before the port opens/);
  for (const node of cluster.nodes) node.restart();
  cluster.until('it serves', () => isServing(gateway));
  cluster.node(2).crash('kill');
  t.equal(through(gateway).call('INCR', 'n'), 1);
  t.end();
});

t.test('a gateway outlives all the nodes that it was started with', (t) => {
  const { simulation, cluster, start, through, pass } = oneGroup(2);
  const client = through(start());
  const others = new SimCluster(simulation, 3, [], 10);
  for (const [i, node] of others.nodes.entries()) {
    const old = cluster.node(i);
    t.equal(through(node).call('RAFT.CLUSTER', 'JOIN', addressOf(old)), 'OK');
    pass(2000);
    const leader = cluster.leader() ?? others.leader();
    t.equal(through(leader).call('RAFT.NODE', 'REMOVE', replicaOf(old).self), 'OK');
    t.equal(client.call('INCR', 'n'), i + 1);
    pass(4000);
  }
  others.leader().crash('power');
  t.equal(client.call('INCR', 'n'), 4);
  t.end();
});

t.test('a gateway sends nothing to another cluster at its addresses', (t) => {
  const { simulation, cluster, start, through, pass } = oneGroup(3);
  const gateway = start();
  const client = through(gateway);
  const other = new SimCluster(simulation, 1, [], 10);
  other.form('d'.repeat(32));
  t.throws(() => {
    bootGateway(simulation, [cluster.node(0), other.node(0)]);
    pass(3000);
  }, /lists nodes of two clusters/);
  t.equal(client.call('PING'), 'PONG');
  t.end();
});

t.test('a gateway says so when another cluster has taken the place of its own', (t) => {
  const { simulation, cluster, start, through, pass } = oneGroup(4);
  const gateway = start();
  const client = through(gateway);
  const other = new SimCluster(simulation, 1, [], 10);
  other.form('d'.repeat(32));
  for (const node of [...cluster.nodes, other.node(0)]) node.crash('kill');
  other.node(0).machine.moveTo(cluster.node(0).address.host);
  other.node(0).restart();
  client.send('SET', 'k', 1);
  pass(LIMITS.outageHold + 20_000);
  t.ok(client.isClosed);
  t.equal(through(other.node(0)).call('DBSIZE'), 0);
  t.match(logOf(gateway), /it belongs to another cluster\. Correct the addresses/);
  t.end();
});

t.test('commands follow slots that move, also a blocked one', (t) => {
  const { s, start, through, pass } = severalGroups(5, [3, 1, 1]);
  const gateway = start();
  const [client, worker] = [through(gateway), through(gateway)];
  client.call('MSET', 'a', 1, 'b', 1, 'c', 1);
  worker.send('BLPOP', '{b}jobs', 0);
  pass(100);
  t.equal(s.move(0, 2, '0-5460'), 'OK');
  t.same(
    client.pipeline([
      ['INCR', 'b'],
      ['RPUSH', '{b}jobs', 'x'],
    ]),
    [2, 1],
  );
  t.same(worker.next(), ['{b}jobs', 'x']);
  s.settle();
  t.equal(client.call('DBSIZE'), 3);
  t.not(client.info('gateway').gateway_home_group, s.id(0), 'a group without slots is no home');
  t.end();
});

t.test('while its home is down, a gateway serves the other groups and their logins', (t) => {
  const { s, start, through, atLeader } = severalGroups(6, [1, 1, 1]);
  atLeader().call('ACL', 'SETUSER', 'shop', 'on', '>secret', '~*', '&*', '+@all');
  const gateway = start();
  const [early, subscriber] = [through(gateway), through(gateway)];
  s.leader(0).crash('power');
  t.equal(early.call('INCR', 'a'), 1);
  s.pass(6000);
  t.same(subscriber.call('SUBSCRIBE', 'news'), ['subscribe', 'news', 1]);
  t.same(
    through(gateway).pipeline([
      ['AUTH', 'shop', 'secret'],
      ['PUBLISH', 'news', 'x'],
    ]),
    ['OK', 1],
  );
  t.same(subscriber.next(), ['message', 'news', 'x']);
  t.end();
});

t.test('scripts that keep using keys across groups get a placement rule', (t) => {
  const { s, start, through, pass } = severalGroups(7, [1, 1, 1]);
  const client = through(start());
  const script =
    "redis.call('INCR', KEYS[1]); redis.call('INCR', KEYS[2]); return redis.call('INCR', KEYS[3])";
  for (let i = 1; i <= 150; i++) {
    t.equal(client.call('EVAL', script, 3, 'queue:a', 'queue:b', 'queue:c'), i);
    pass(30);
  }
  t.match(s.view(s.leader(0)).state.placement.rules, [{ prefix: 'queue:', isAutomatic: true }]);
  t.end();
});

for (const fault of ['kill', 'power', 'freeze'])
  t.test(`after a ${fault} a gateway takes no further job`, (t) => {
    const { start, through, atLeader, pass } = oneGroup(8);
    const gateway = start();
    through(gateway).send('BLPOP', 'jobs', 0);
    pass(15_000);
    if (fault === 'freeze') gateway.machine.pause(60_000);
    else gateway.crash(fault);
    pass(20);
    const producer = atLeader();
    producer.call('RPUSH', 'jobs', 'first');
    pass(1500);
    producer.call('RPUSH', 'jobs', 'second');
    t.same(producer.call('LRANGE', 'jobs', 0, -1), ['first', 'second']);
    t.end();
  });

t.test('the replies, the line in the status and the policy of a dead gateway expire', (t) => {
  const { cluster, start, through, pass } = oneGroup(9);
  const gateway = start();
  const leader = cluster.leader();
  const kept = () =>
    cluster.nodes.map((node) =>
      replicaOf(node)
        .outcomes.save()
        .some(({ outcomes }) => outcomes.length > 0),
    );
  through(gateway).call('INCR', 'n');
  pass(7000);
  t.match(leader.server.services.gateways.list(), [
    { user: 'default', clients: 1, address: /:6379$/ },
  ]);
  gateway.crash('power');
  t.same(kept(), [true, true, true]);
  pass(15_000);
  t.same(leader.server.services.gateways.list(), []);
  t.ok(leader.server.pubsub.hasGateways);
  pass(11 * 60_000);
  t.same(kept(), [false, false, false]);
  t.notOk(leader.server.pubsub.hasGateways);
  t.end();
});

t.test(
  'an idle gateway keeps its history of outcomes while thousands of others come and go',
  (t) => {
    const { cluster, start, through, pass } = oneGroup(10);
    const client = through(start());
    const leader = cluster.leader();
    for (let i = 0; i < MAX_FOREIGN_ORIGINS + 100; i++) {
      if (i % 1000 === 0) pass(1000);
      for (const node of cluster.nodes) {
        const { outcomes, applied } = replicaOf(node);
        outcomes.begin({ node: 2 ** 32 - 1 - i, incarnation: 1, acknowledged: 0 }, 0, applied);
      }
    }
    pass(1000);
    leader.crash('power');
    t.equal(client.call('INCR', 'n'), 1);
    t.end();
  },
);

t.test(
  'a stopping gateway answers what is under way, and its blocked clients take nothing',
  (t) => {
    const { cluster, start, through, atLeader, pass } = oneGroup(11);
    const gateway = start();
    const [writer, worker] = [through(gateway), through(gateway)];
    worker.send('BLPOP', 'jobs', 0);
    pass(100);
    writer.send('INCR', 'n');
    cluster.until('it is proxied', () => gateway.server.proxy.outstanding === 2);
    gateway.machine.call(() => gateway.server.shutdown('graceful'));
    t.equal(writer.next(), 1);
    t.equal(worker.next(), 'closed');
    cluster.until('it has ended', () => gateway.exitCode === 0);
    t.same(
      atLeader().pipeline([
        ['RPUSH', 'jobs', 'x'],
        ['LLEN', 'jobs'],
      ]),
      [1, 1],
    );
    t.end();
  },
);
