import t from 'tap';
import { exec, threeGroups } from './three-groups.ts';

const numbers = (count) => Array.from({ length: count }, (_, i) => `${i}`);
const texts = ({ heard }) => heard.map((message) => message.at(-1));

for (const [victim, whose] of ['subscriber', 'publisher'].entries()) {
  t.test(`the leader of the ${whose}'s group dies: each message arrives once`, async (t) => {
    const { s, connect, follower, until } = threeGroups(1, [3, 3, 1]);
    const subscriber = connect();
    const publisher = connect(follower(1));
    subscriber.call('SUBSCRIBE', 'results');
    // As Celery stores a result.
    const store = (n) => [
      ['SET', 'c', n],
      ['PUBLISH', 'results', n],
    ];
    const { raft } = follower(1).server.node.replica;
    exec(publisher, ...store(0));
    s.pass(50);
    const { last } = raft;
    for (const words of [['MULTI'], ...store(1), ['EXEC']]) publisher.send(...words);
    until(() => raft.last > last);
    s.leader(victim).crash('power');
    t.same(numbers(4).map(() => publisher.next())[3], ['OK', 1]);
    for (const n of numbers(6).slice(2)) exec(publisher, ...store(n));
    s.pass(5000);
    t.same(texts(subscriber), numbers(6));
  });
}

t.test('a link breaks between messages that have no entry', async (t) => {
  const { s, connect, follower } = threeGroups(2, [3, 1, 1], ['--raft.max-feature-level', '3']);
  const subscriber = connect();
  const publisher = connect(s.leader(1));
  subscriber.call('PSUBSCRIBE', '*');
  for (const n of numbers(6)) {
    if (n === '2') s.simulation.network.cut(follower().machine.name, s.leader(1).machine.name);
    if (n === '5') s.simulation.network.healAll();
    publisher.call('PUBLISH', 'news', n);
    s.pass(n < '2' ? 5 : 4000);
  }
  t.same(texts(subscriber), numbers(6));
});

t.test('a node that is suspended before it has heard of a group hides no gap', async (t) => {
  const { s, connect } = threeGroups(2, [1, 1, 1]);
  const node = s.leader(0);
  const publisher = connect(s.leader(1));
  node.crash('kill');
  s.simulation.network.cut(node.machine.name, s.leader(1).machine.name);
  s.simulation.network.cut(s.leader(1).machine.name, node.machine.name);
  node.restart();
  s.pass(500);
  const subscriber = connect(node);
  subscriber.call('SUBSCRIBE', 'news');
  publisher.call('PUBLISH', 'news', 'missed');
  node.machine.pause(3000);
  node.machine.stopClock();
  s.pass(2990);
  node.machine.startClock();
  s.simulation.network.healAll();
  s.pass(5000);
  t.same([texts(subscriber), subscriber.isClosed], [[], true]);
});

for (const level of ['2', '3', '4']) {
  t.test(`level ${level}: subscribers of both ports hear a message once`, async (t) => {
    const { s, connect } = threeGroups(3, [3, 1, 1], ['--raft.max-feature-level', level]);
    const subscribers = s.nodes.flatMap((node) => [connect(node), connect(node, 6379)]);
    const ofShard = connect();
    for (const subscriber of subscribers) subscriber.call('SUBSCRIBE', 'news');
    ofShard.call('SSUBSCRIBE', 'a');
    for (const n of numbers(3)) {
      connect(s.leader(Number(n))).call('PUBLISH', 'news', n);
      connect(s.leader(Number(n))).call('SPUBLISH', 'a', n);
      s.pass(100);
    }
    for (const subscriber of [...subscribers, ofShard]) t.same(texts(subscriber), numbers(3));
  });
}

t.test('PUBLISH and PUBSUB count the subscribers of all groups, at every node', async (t) => {
  const { s, connect } = threeGroups(4);
  const subscribers = s.nodes.map((node) => connect(node));
  for (const subscriber of subscribers) subscriber.call('SUBSCRIBE', 'news');
  connect(s.leader(1)).call('SUBSCRIBE', 'rare');
  for (const i of [0, 2]) connect(s.leader(i)).call('PSUBSCRIBE', 'n*');
  connect(s.leader(2)).call('SSUBSCRIBE', 'b');
  s.pass(10);
  for (const node of s.nodes) {
    const client = connect(node);
    t.same(client.call('PUBSUB', 'NUMSUB', 'news', 'rare'), ['news', 5, 'rare', 1]);
    t.same(client.call('PUBSUB', 'CHANNELS').sort(), ['news', 'rare']);
    t.equal(client.call('PUBSUB', 'NUMPAT'), 1);
    t.same(client.call('PUBSUB', 'SHARDNUMSUB', 'b'), ['b', 1]);
    t.same([client.call('PUBLISH', 'news', 1), client.call('SPUBLISH', 'b', 1)], [7, 1]);
    t.same(exec(client, ['DEL', 'a'], ['PUBLISH', 'rare', 1]), [0, 1]);
    t.equal(client.call('EVAL', "return redis.call('publish', 'news', 1)", 1, 'a'), 7);
  }
  // Cluster clients add up the masters' counts.
  t.same(connect(s.leader(1), 6379).call('PUBSUB', 'NUMSUB', 'news'), ['news', 1]);
  for (const subscriber of subscribers.slice(1)) subscriber.close();
  s.pass(10);
  t.equal(connect(s.leader(2)).call('EVAL', "return redis.call('publish', 'news', 1)", 0), 3);
});

t.test("a group's subscribers count through its elections, and not while it is down", async (t) => {
  const { s, connect, follower } = threeGroups(5, [1, 3, 1]);
  const client = connect();
  const count = () => client.call('PUBSUB', 'NUMSUB', 'news')[1];
  for (const node of [follower(1), s.leader(1), s.leader(2)])
    connect(node).call('SUBSCRIBE', 'news');
  s.pass(10);
  t.equal(count(), 3);
  s.leader(1).crash('process');
  const seen = new Set();
  for (let i = 0; i < 500; i++) {
    s.pass(10);
    seen.add(count());
  }
  t.same([...seen], [3, 2]);
  s.simulation.network.isolate(s.leader(2).machine.name);
  s.pass(6000);
  t.equal(count(), 1);
  s.simulation.network.healAll();
  s.pass(3000);
  t.equal(count(), 2);
});

t.test('only the reads that a client has sent report missing keys', async (t) => {
  const { s, connect } = threeGroups(1, [1, 1, 1], ['--notify-keyspace-events', 'Em']);
  const [client, subscriber] = [connect(), connect()];
  subscriber.call('SUBSCRIBE', '__keyevent@0__:keymiss');
  const misses = (command) => {
    client.call(...command.split(' '));
    s.pass(300);
    return subscriber.heard.splice(0).map((message) => message.at(-1));
  };
  client.call('RPUSH', 'c', 1);
  for (const command of ['BLPOP a b c 0', 'BZPOPMIN a b c 0.1', 'LMPOP 3 a b c LEFT'])
    t.same(misses(command), [], command);
  t.same(misses('MGET a b c').sort(), ['a', 'b', 'c']);
});

t.test("a removed member's subscribers stop counting, although its link outlasts it", async (t) => {
  const { s, connect, follower } = threeGroups(5, [1, 4, 1]);
  const count = () => connect().call('PUBSUB', 'NUMSUB', 'news')[1];
  const leaving = follower(1);
  connect(leaving).call('SUBSCRIBE', 'news');
  s.pass(1000);
  t.equal(count(), 1);
  const { self } = leaving.server.node.replica;
  leaving.machine.pause(2000);
  // The link stays until the removal is committed.
  for (const node of s.groups[1].nodes) node.machine.disk.slowSyncs(300);
  s.must(s.leader(1), 'RAFT.NODE', 'REMOVE', self);
  s.pass(5000);
  t.equal(count(), 0);
});

t.test("messages are in flight while the subscriber's node loads a snapshot", async (t) => {
  const { s, connect, follower } = threeGroups(4, [3, 1, 1]);
  const { network } = s.simulation;
  const node = follower();
  const [subscriber, publisher] = [connect(node), connect(s.leader(1))];
  const leader = s.leader(0);
  const operator = connect(leader, 6379);
  subscriber.call('SUBSCRIBE', 'news');
  network.setLatency(node.machine.name, s.leader(1).machine.name, {
    ...network.options.latency,
    minimum: 40,
  });
  network.cut(node.machine.name, leader.machine.name);
  s.pass(12_000);
  for (const n of numbers(200)) operator.call('SET', `{b}${n}`, 'x'.repeat(5000));
  operator.call('RAFT.DEBUG', 'COMPACT');
  network.healAll();
  let again = null;
  let first = 0;
  for (const n of numbers(1000)) {
    if (again === null && node.server.node.replica.snapshots.received > 0) {
      [again, first] = [connect(node), Number(n)];
      again.call('SUBSCRIBE', 'news');
    }
    publisher.call('PUBLISH', 'news', n);
    s.pass(5);
  }
  s.pass(1000);
  t.equal(node.server.node.replica.snapshots.received, 1);
  t.ok(subscriber.isClosed);
  t.same(texts(again), numbers(1000).slice(Math.min(first, texts(again)[0])));
});

t.test('a group that is being removed is heard until it stops', async (t) => {
  const { s, connect } = threeGroups(9, [1, 1, 1]);
  const [subscriber, publisher] = [connect(), connect(s.leader(2))];
  subscriber.call('SUBSCRIBE', 'news');
  t.equal(s.move(2, 0, '10923-16383'), 'OK');
  s.pass(500);
  s.must(s.leader(0), 'RAFT.SLOTS', 'FORGET', s.id(2));
  for (const text of ['one', 'two']) {
    t.equal(publisher.call('PUBLISH', 'news', text), 1);
    t.same(subscriber.next(), ['message', 'news', text]);
    s.pass(500);
  }
});
