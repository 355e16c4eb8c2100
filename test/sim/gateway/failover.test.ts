/** Through the loss of any minority, a gateway's clients notice nothing but a delay. */
import t from 'tap';
import { Prng } from '../../../src/base/prng.ts';
import { oneGroup, severalGroups } from './gateway.ts';

const SHAPES = { 'one group': oneGroup, 'three groups': severalGroups };

/** Each ends when the node runs again. */
const FAULTS = {
  kill(node, pass) {
    node.crash('kill');
    pass(2500);
    node.restart();
  },
  power(node, pass) {
    node.crash('power');
    pass(4000);
    node.restart();
  },
  freeze(node, pass) {
    node.machine.pause(4000);
    pass(4000);
  },
  restart(node, pass) {
    node.machine.call(() => node.server.shutdown('graceful'));
    while (node.server !== null) pass(50);
    node.restart();
  },
};

const SCRIPT = "return redis.call('INCR', KEYS[1]) + redis.call('INCR', KEYS[2])";

/** Clients that each send one round at a time, and know the replies that it must get. */
function workloads(connect) {
  const [pipeline, watcher, scripts, producer, worker, subscriber] = Array.from(
    { length: 6 },
    connect,
  );
  subscriber.call('SUBSCRIBE', 'news');
  return [
    {
      client: pipeline,
      send: () => [
        ['INCR', 'a'],
        ['GET', 'a'],
        ['INCR', 'b'],
        ['GET', 'b'],
        ['INCR', 'c'],
      ],
      replies: (n) => [n, `${n}`, n, `${n}`, n],
    },
    {
      client: watcher,
      send: () => [
        ['WATCH', 'w{a}', 'w{b}'],
        ['MULTI'],
        ['INCR', 'w{a}'],
        ['INCR', 'w{b}'],
        ['EXEC'],
      ],
      replies: (n) => ['OK', 'OK', 'QUEUED', 'QUEUED', [n, n]],
    },
    { client: scripts, send: () => [['EVAL', SCRIPT, 2, 's{a}', 's{c}']], replies: (n) => [2 * n] },
    { client: worker, send: () => [['BLPOP', 'jobs', 0]], replies: (n) => [['jobs', `${n}`]] },
    {
      client: producer,
      send: (n) => [
        ['RPUSH', 'jobs', n],
        ['PUBLISH', 'news', n],
      ],
      replies: () => [1, Number],
    },
    { client: subscriber, send: () => [], replies: (n) => [['message', 'news', `${n}`]] },
  ];
}

for (const [shape, make] of Object.entries(SHAPES))
  for (const [name, fault] of Object.entries(FAULTS))
    t.test(
      `${shape}: every command runs once and in order through a ${name} of each leader`,
      (t) => {
        const { simulation, groups, start, through, pass } = make(11);
        const gateway = start();
        const loads = workloads(() => through(gateway));
        const random = new Prng(5);
        for (let round = 1; round <= 9; round++) {
          const leader = groups[round % groups.length].leader();
          for (const { client, send } of loads) client.sendAll(send(round));
          // The fault meets the commands at another step each time.
          simulation.run(simulation.now + (random.uint32() % 60) / 10);
          fault(leader, pass);
          for (const { client, replies } of loads) {
            const wanted = replies(round);
            const got = wanted.map((one) =>
              one === Number ? typeof client.next() === 'number' && Number : client.next(),
            );
            t.same(got, wanted);
          }
          pass(3000);
        }
        t.same(
          loads.flatMap(({ client }) => client.heard),
          [],
          'nothing has come twice',
        );
        t.end();
      },
    );

for (const [name, bound] of [
  ['kill', 2600],
  ['power', 3200],
  ['freeze', 3200],
])
  t.test(`after a ${name} of the leader, a write waits little longer than the election`, (t) => {
    const { simulation, cluster, start, through } = oneGroup(12);
    const client = through(start());
    client.call('SET', 'k', 1);
    const leader = cluster.leader();
    if (name === 'freeze') leader.machine.pause(20_000);
    else leader.crash(name);
    const since = simulation.now;
    t.equal(client.call('INCR', 'k'), 2);
    t.ok(simulation.now - since < bound, `${simulation.now - since} ms`);
    t.end();
  });

t.test('a client that caches keys is told to drop them when the leader changes', (t) => {
  const { cluster, start, through, pass } = oneGroup(13);
  const gateway = start();
  const [cache, prefixes, writer] = [through(gateway), through(gateway), through(start())];
  for (const client of [cache, prefixes]) client.call('HELLO', 3);
  cache.call('CLIENT', 'TRACKING', 'ON');
  prefixes.call('CLIENT', 'TRACKING', 'ON', 'BCAST', 'PREFIX', 'k');
  const heard = () => {
    pass(200);
    return [cache.pushes.splice(0), prefixes.pushes.splice(0)];
  };
  cache.call('GET', 'k');
  writer.call('SET', 'k', 1);
  t.same(heard(), [[['invalidate', ['k']]], [['invalidate', ['k']]]]);
  cache.call('GET', 'k');
  cluster.leader().crash('kill');
  writer.call('SET', 'k', 2);
  for (const pushes of heard()) t.same(pushes[0], ['invalidate', null]);
  t.equal(cache.call('GET', 'k'), '2');
  writer.call('SET', 'k', 3);
  t.same(heard(), [[['invalidate', ['k']]], [['invalidate', ['k']]]]);
  t.end();
});

t.test('a login and a subscription that begin during an election succeed', (t) => {
  const { cluster, start, through, atLeader } = oneGroup(14);
  atLeader().call('ACL', 'SETUSER', 'shop', 'on', '>secret', '~*', '&*', '+@all');
  const gateway = start();
  cluster.leader().crash('power');
  const [user, subscriber] = [through(gateway), through(gateway)];
  subscriber.send('SUBSCRIBE', 'news');
  t.equal(user.call('AUTH', 'shop', 'secret'), 'OK');
  t.same(subscriber.next(), ['subscribe', 'news', 1]);
  t.equal(atLeader().call('PUBLISH', 'news', 'hello'), 1);
  t.same(subscriber.next(), ['message', 'news', 'hello']);
  t.end();
});

t.test('subscriptions begin at once, while an election delays their confirmation', (t) => {
  const { groups, start, through, pass } = severalGroups(17);
  const gateway = start();
  const [subscriber, publisher] = [through(gateway), through(gateway)];
  subscriber.call('SUBSCRIBE', 'old');
  groups[2].leader().crash('power');
  subscriber.sendAll([['UNSUBSCRIBE', 'old'], ['SUBSCRIBE', 'x'], ['PING'], ['SUBSCRIBE', 'y']]);
  pass(10);
  for (const channel of ['old', 'x', 'y']) publisher.call('PUBLISH', channel, 'text');
  t.same(subscriber.heard, [], 'nothing is confirmed yet');
  pass(5000);
  t.same(subscriber.heard, [
    ['unsubscribe', 'old', 0],
    ['subscribe', 'x', 1],
    ['pong', ''],
    ['subscribe', 'y', 2],
    ['message', 'x', 'text'],
    ['message', 'y', 'text'],
  ]);
  t.end();
});

t.test('a subscriber gets what clients of the nodes publish while its gateway is cut off', (t) => {
  const { simulation, cluster, start, through, atLeader } = oneGroup(15);
  const gateway = start();
  const subscriber = through(gateway);
  subscriber.call('PSUBSCRIBE', 'n*');
  for (const { machine } of cluster.nodes)
    simulation.network.cut(machine.name, gateway.machine.name);
  for (const text of ['1', '2']) {
    atLeader().call('PUBLISH', 'news', text);
    atLeader().call('PUBLISH', 'other', text);
    const leader = cluster.leader();
    leader.crash('kill');
    cluster.until(
      'another leads',
      () => cluster.leader()?.server.node.replica.servesReads === true,
    );
    leader.restart();
    cluster.converge();
  }
  simulation.network.healAll();
  t.same(
    [subscriber.next(), subscriber.next()].map((message) => message.at(-1)),
    ['1', '2'],
  );
  t.same(subscriber.call('PING'), ['pong', '']);
  t.end();
});

t.test('the first write after a long idle time survives a failover', (t) => {
  const { cluster, start, through, pass } = oneGroup(16);
  const client = through(start());
  client.call('INCR', 'n');
  pass(11 * 60_000);
  cluster.leader().crash('power');
  t.equal(client.call('INCR', 'n'), 2);
  t.end();
});
