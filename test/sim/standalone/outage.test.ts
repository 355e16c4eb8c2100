/** Without a majority the standalone port is slow, and at last closes the connection. */
import t from 'tap';
import { LIMITS } from '../../../src/base/limits.ts';
import { threeGroups } from '../cross-group/three-groups.ts';
import { Simulation } from '../machine/sim-world.ts';
import { SimCluster } from '../sim-cluster.ts';
import { group, PlainClient, STANDALONE } from './plain-client.ts';

const SHORT = 25_000;
const LONG = LIMITS.outageHold + 15_000;

/** Each is sent on a connection of its own, with the replies that it gets if it is served. */
const REQUESTS = [
  [[['INCR', 'n']], [1]],
  [[['GET', 'absent']], [null]],
  [
    [['RPUSH', 'list', 'a'], ['LLEN', 'list'], ['RPUSH', 'list', 'b'], ['PING']],
    [1, 1, 2, 'PONG'],
  ],
  [[['EVAL', "return redis.call('INCR', KEYS[1])", 1, 'script']], [1]],
  [[['BLPOP', 'empty', 1]], [null]],
  [[['XREAD', 'BLOCK', 1000, 'STREAMS', 'empty', 0]], [null]],
  [
    [
      ['RPUSH', 'jobs', 'a'],
      ['BLPOP', 'jobs', 0],
    ],
    [1, ['jobs', 'a']],
  ],
  [[['WATCH', 'watched']], ['OK']],
  [[['PUBLISH', 'nobody', 'hello']], [0]],
  [[['CONFIG', 'SET', 'acllog-max-len', 7]], ['OK']],
] as const;

const FAULTS = {
  killed: (nodes, milliseconds, pass) => {
    for (const node of nodes) node.crash('kill');
    return () => {
      pass(milliseconds);
      for (const node of nodes) node.restart();
    };
  },
  frozen: (nodes, milliseconds, pass) => {
    for (const node of nodes) node.machine.pause(milliseconds);
    return () => pass(milliseconds);
  },
};

/** Leaves one node alone, sends the requests `delay` ms later, and runs until the others are back. */
function outage(role, fault, delay, milliseconds) {
  const { cluster, leader, followers, connect, pass } = group(1);
  const node = role === 'leader' ? leader : followers[0];
  const clients = REQUESTS.map(() => connect(node));
  const subscriber = connect(node);
  subscriber.call('SUBSCRIBE', 'news');
  pass(500);
  const others = cluster.nodes.filter((other) => other !== node);
  const endure = FAULTS[fault](others, milliseconds, pass);
  pass(delay);
  for (const [i, [commands]] of REQUESTS.entries()) clients[i].sendAll(commands);
  endure();
  return { clients, subscriber, pass, connect: () => connect(node) };
}

for (const role of ['leader', 'follower']) {
  for (const fault of Object.keys(FAULTS)) {
    for (const delay of [0, 5000]) {
      const name = `a ${role} whose peers were ${fault} ${delay} ms ago`;

      t.test(`${name} answers when they are back`, async (t) => {
        const { clients, subscriber, pass } = outage(role, fault, delay, SHORT);
        pass(8000);
        t.same(
          clients.map(({ heard }) => heard),
          REQUESTS.map(([, replies]) => replies),
        );
        t.notOk([...clients, subscriber].some(({ isClosed }) => isClosed));
      });

      t.test(`${name} closes the connections if they stay away`, async (t) => {
        const { clients, subscriber, pass, connect } = outage(role, fault, delay, LONG);
        t.ok(subscriber.isClosed);
        for (const [i, { isClosed, heard }] of clients.entries()) {
          const [[[name]]] = REQUESTS[i];
          // A leader that has not noticed the loss yet can still deliver a message.
          if (name !== 'PUBLISH' || heard[0] !== 0) t.same([isClosed, heard], [true, []], name);
        }
        pass(8000);
        const list = connect().call('LRANGE', 'list', 0, -1);
        t.same(list, ['a', 'b'].slice(0, delay === 0 ? list.length : 0));
      });
    }
  }
}

function alone(options = STANDALONE) {
  const { leader, followers, connect, pass } = group(2, options);
  const others = [leader, followers[1]];
  for (const node of others) node.crash('kill');
  pass(5000);
  const restore = () => {
    for (const node of others) node.restart();
    pass(5000);
  };
  return { node: followers[0], connect: (port?) => connect(followers[0], port), pass, restore };
}

t.test('what clients send to connect and to check health is answered', async (t) => {
  const { connect } = alone();
  const client = connect();
  t.match(client.call('HELLO', 2).join(' '), 'mode standalone');
  const greeting = ['CLIENT SETNAME a', 'CLIENT SETINFO lib-name b', 'SELECT 1', 'PING'];
  t.same(client.pipeline(greeting.map((line) => line.split(' '))), ['OK', 'OK', 'OK', 'PONG']);
  t.has(client.info(), { role: 'master', loading: '0' });
  t.same(client.call('CONFIG', 'GET', 'appendonly'), ['appendonly', 'yes']);
  t.same(client.call('SUBSCRIBE', 'news'), ['subscribe', 'news', 1]);
  const check = connect();
  check.call('CLIENT', 'CAPA', 'balsa');
  t.match(check.call('CLUSTER', 'INFO'), 'cluster_state:fail');
});

t.test('a transaction and CLIENT LIST wait too', async (t) => {
  const { connect, pass, restore } = alone();
  const [client, lister] = [connect(), connect()];
  client.sendAll([['MULTI'], ['INCR', 'n'], ['EXEC']]);
  lister.send('CLIENT', 'LIST');
  pass(SHORT);
  restore();
  t.same(client.heard, ['OK', 'QUEUED', [1]]);
  t.match(lister.heard, [/cmd=exec/]);
});

t.test('the main port, tools and an operator who has set the hold get errors', async (t) => {
  const { connect } = alone();
  t.equal(connect(6379).call('SET', 'a', 1), '-CLUSTERDOWN No raft leader');
  t.same(
    connect().pipeline([
      ['CLIENT', 'CAPA', 'balsa'],
      ['SET', 'a', 1],
    ]),
    ['OK', '-CLUSTERDOWN No raft leader'],
  );
  t.equal(connect().call('RAFT.NODE', 'REMOVE', 1), '-CLUSTERDOWN No raft leader');
  const open = connect();
  t.equal(connect(6379).call('CONFIG', 'SET', 'raft.election-hold', 3000), 'OK');
  t.equal(open.call('SET', 'a', 1), '-TRYAGAIN No raft leader');
  const chosen = alone([...STANDALONE, '--raft.election-hold', '3000']);
  t.equal(chosen.connect().call('SET', 'a', 1), '-TRYAGAIN No raft leader');
});

t.test('nothing runs behind a dropped command, even without replies', async (t) => {
  const { node, connect, pass, restore } = alone();
  const client = connect();
  client.sendAll([['PING'], ['CLIENT', 'REPLY', 'OFF'], ['SET', 'first', 1]]);
  pass(LIMITS.outageHold - 1000);
  client.sendAll([
    ['SET', 'second', 1],
    ['CONFIG', 'SET', 'raft.election-timeout', 777],
  ]);
  pass(2000);
  t.same([client.isClosed, client.heard], [true, ['PONG']]);
  restore();
  t.equal(connect().call('EXISTS', 'first', 'second'), 0);
  t.not(node.server.settings.raftElectionTimeout, 777);
});

t.test('a client that has timed out is not kept, and its command does not run', async (t) => {
  const { connect, pass, restore } = alone();
  const client = connect();
  client.send('SET', 'late', 1);
  pass(5000);
  client.close();
  pass(1000);
  t.equal(connect().info('clients').connected_clients, '1');
  restore();
  t.equal(connect().call('GET', 'late'), null);
});

t.test('a client that keeps sending is not read further', async (t) => {
  const { node, connect, pass } = alone();
  const client = connect();
  const value = 'x'.repeat(100_000);
  for (let i = 0; i < 200; i++) client.send('SET', 'a', value);
  pass(SHORT);
  const held = [...node.server.clients.all()].map(({ heldBytes }) => heldBytes);
  t.ok(Math.max(...held) > 0 && Math.max(...held) < 2_000_000, `${held} bytes`);
});

t.test('a node that stops does not wait for the majority', async (t) => {
  const { node, connect, pass } = alone();
  const client = connect();
  client.send('SET', 'a', 1);
  pass(5000);
  connect().send('SHUTDOWN');
  pass(1000);
  t.same([client.isClosed, client.heard, node.machine.running], [true, [], false]);
});

t.test('a node without a cluster holds commands until it has one', async (t) => {
  const simulation = new Simulation({ seed: 3 });
  const cluster = new SimCluster(simulation, 1, STANDALONE);
  simulation.run(500);
  const [early, client] = [0, 1].map(() => new PlainClient(simulation, cluster.node(0)));
  early.send('SET', 'a', 1);
  simulation.run(simulation.now + LONG);
  t.same([early.isClosed, early.heard], [true, []]);
  client.sendAll([['MULTI'], ['INCR', 'a'], ['EXEC']]);
  simulation.run(simulation.now + SHORT);
  t.match(new PlainClient(simulation, cluster.node(0)).call('RAFT.CLUSTER', 'INIT'), /^OK/);
  t.same([client.next(), client.next(), client.next()], ['OK', 'QUEUED', [1]]);
});

t.test("a script's own errors are replies, whatever their codes", async (t) => {
  const { leader, followers, connect } = group(4);
  for (const client of [connect(leader), connect(followers[0])]) {
    for (const text of ['TIMEOUT the lease has ended', 'TRYAGAIN later'])
      for (const name of ['EVAL', 'EVAL_RO'])
        t.equal(client.call(name, 'return redis.error_reply(ARGV[1])', 0, text), `-${text}`);
  }
});

/** The key `a` is in the group that is down, and the client's own group has `b`. */
const ACROSS_GROUPS = [
  [
    [
      ['INCR', '{a}1'],
      ['INCR', '{b}1'],
    ],
    [1, 1],
  ],
  [
    [
      ['MSET', '{a}2', 1, '{b}2', 1],
      ['INCR', '{b}2'],
    ],
    ['OK', 2],
  ],
  [
    [
      ['MSETNX', '{a}3', 1, '{a}4', 1],
      ['SET', '{b}3', 1],
    ],
    [1, 'OK'],
  ],
  [
    [
      ['MGET', '{a}5', '{b}5'],
      ['SET', '{b}5', 1],
    ],
    [[null, null], 'OK'],
  ],
  [
    [
      ['EVAL', "return redis.call('INCR', ARGV[1])", 1, '{b}6', '{a}6'],
      ['SET', '{b}6', 1],
    ],
    [1, 'OK'],
  ],
  [[['BLPOP', '{a}7', '{b}7', 1]], [null]],
  [[['KEYS', 'absent']], [[]]],
  [[['CLIENT', 'TRACKING', 'ON', 'BCAST']], ['OK']],
] as const;

for (const fault of Object.keys(FAULTS)) {
  for (const milliseconds of [SHORT, LONG]) {
    t.test(`one group of three is ${fault} for ${milliseconds} ms`, async (t) => {
      const { s, connect } = threeGroups(5);
      const clients = ACROSS_GROUPS.map(() => connect());
      const endure = FAULTS[fault](s.groups[2].nodes, milliseconds, (ms) => s.pass(ms));
      for (const [i, [commands]] of ACROSS_GROUPS.entries()) clients[i].sendAll(commands);
      t.equal(connect().call('MSET', 'b', 1, 'c', 1), 'OK', 'the other groups serve');
      endure();
      s.pass(8000);
      const isServed = milliseconds === SHORT;
      t.same(
        clients.map(({ isClosed, heard }) => [isClosed, heard]),
        ACROSS_GROUPS.map(([, replies]) => (isServed ? [false, replies] : [true, []])),
      );
      const later = ['{b}1', '{b}2', '{b}3', '{b}5', '{b}6'];
      t.equal(connect().call('EXISTS', ...later), isServed ? later.length : 0);
    });
  }
}

t.test('a transaction that waits for a dead group releases the others meanwhile', async (t) => {
  const { s, connect, follower, ledger, until } = threeGroups(6);
  const waiting = connect();
  // The death shows before the lock does. A decision that had been sent would keep the lock.
  s.simulation.network.setExtraDelay(s.leader(1).machine.name, follower().machine.name, 20);
  waiting.send('MSET', 'c', 'late', 'a', 'late');
  until(() => ledger(1).hasLocks);
  const endure = FAULTS.killed(s.groups[2].nodes, 1000, (ms) => s.pass(ms));
  s.pass(10_000);
  t.notOk(ledger(1).hasLocks);
  t.equal(connect().call('SET', 'c', 'early'), 'OK');
  endure();
  t.same([waiting.next(), waiting.call('MGET', 'c', 'a')], ['OK', ['late', 'late']]);
});

/** Both are in group 1, and only the slot of the first is locked. */
const keysOf = (client) => [`{c}${client}`, `{g}${client}`];

for (const milliseconds of [SHORT, LONG]) {
  t.test(`a slot stays locked for ${milliseconds} ms by a group that is down`, async (t) => {
    const { s, connect, follower, ledger, until } = threeGroups(6);
    const clients = [s.leader(0), s.leader(1), undefined].map((node) => connect(node));
    const coordinator = s.groups[0].nodes.find((node) => ![s.leader(0), follower()].includes(node));
    connect(coordinator).send('MSET', 'c', 1, 'a', 1);
    until(() => ledger(1).hasLocks);
    const endure = FAULTS.killed([coordinator, ...s.groups[2].nodes], milliseconds, (ms) =>
      s.pass(ms),
    );
    for (const [i, client] of clients.entries())
      client.sendAll(keysOf(i).map((key) => ['SET', key, 1]));
    endure();
    s.pass(8000);
    const isServed = milliseconds === SHORT;
    for (const [i, { isClosed, heard }] of clients.entries()) {
      t.same([isClosed, heard], isServed ? [false, ['OK', 'OK']] : [true, []]);
      t.equal(connect().call('EXISTS', ...keysOf(i)), isServed ? 2 : 0);
    }
  });
}

t.test('nothing runs behind a locked write of a client that has hung up', async (t) => {
  const { s, connect, follower, ledger, until } = threeGroups(6);
  const client = connect(s.leader(0));
  const coordinator = s.groups[0].nodes.find((node) => ![s.leader(0), follower()].includes(node));
  connect(coordinator).send('MSET', 'c', 1, 'a', 1);
  until(() => ledger(1).hasLocks);
  const endure = FAULTS.killed([coordinator, ...s.groups[2].nodes], SHORT, (ms) => s.pass(ms));
  // The commands wait for a new link to their group.
  const [from, to] = [s.leader(0), s.leader(1)].map(({ machine }) => machine.name);
  s.simulation.network.setExtraDelay(from, to, 100);
  s.simulation.network.breakConnections(from, to);
  client.sendAll(keysOf(0).map((key) => ['SET', key, 1]));
  client.halfClose();
  endure();
  s.pass(8000);
  t.same(connect().call('MGET', ...keysOf(0)), [null, null]);
});
