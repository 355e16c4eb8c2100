import t from 'tap';
import { ShardedCluster } from '../groups/sharded-cluster.ts';
import { Simulation } from '../machine/sim-world.ts';
import { PlainClient, STANDALONE } from '../standalone/plain-client.ts';
import { exec, pipeline, threeGroups } from './three-groups.ts';

const deadlines = (client, ...keys) => keys.map((key) => client.call('PEXPIRETIME', key));
const SET_BOTH = [
  ['SET', 'a', 1, 'PX', 150],
  ['SET', 'b', 1, 'PX', 150],
];
const COUNT_BOTH = "return redis.call('exists', KEYS[1]) + redis.call('exists', KEYS[2])";

/** Two groups, with the keys `b` and `a`. The clock of the second is ahead. */
function twoGroups(ahead, options = []) {
  const s = new ShardedCluster(new Simulation({ seed: 2 }), STANDALONE);
  s.start(1);
  s.start(1, options).node(0).machine.stepWallClock(ahead);
  return { s, clients: s.form([1, 1]).nodes.map((node) => new PlainClient(s.simulation, node)) };
}

/** The holder of the lease `b` writes `a` and `c`, while one of their groups stands still. */
function holdLease(cluster, paused, lease = ['SET', 'b', 'me', 'PX', 300]) {
  const holder = cluster.connect();
  pipeline(holder, [
    ['MSET', 'a', 'old', 'b', '', 'c', 'old'],
    ['DEL', 'b'],
    lease,
    ['WATCH', 'b'],
  ]);
  pipeline(holder, [['MULTI'], ['SET', 'a', 'holder'], ['SET', 'c', 'holder']]);
  cluster.s.leader(paused).machine.pause(500);
  holder.send('EXEC');
  cluster.until(() => cluster.ledger(0).hasLocks);
  return holder;
}

t.test(
  'the holder of a lease does not commit behind the client that has seen it expire',
  async (t) => {
    const cluster = threeGroups(1, [1, 1, 1]);
    for (const lease of [undefined, ['HSETEX', 'b', 'PX', 300, 'FIELDS', 1, 'f', 'me']]) {
      const holder = holdLease(cluster, 1, lease);
      cluster.s.pass(350);
      const reaper = cluster.connect();
      t.same(reaper.call('MGET', 'b', 'a'), [null, 'old']);
      t.same(exec(reaper, ['EXISTS', 'b'], ['SET', 'a', 'reaper']), [0, 'OK']);
      t.same([holder.next(), reaper.call('MGET', 'a', 'c')], [null, ['reaper', 'old']]);
    }
  },
);

t.test('no reader or subscriber learns of an expiry while the key is locked', async (t) => {
  const options = ['--raft.follower-reads', 'yes', '--notify-keyspace-events', 'Ex'];
  const cluster = threeGroups(1, [3, 1, 1], options);
  const { s, connect } = cluster;
  const [subscriber, ...readers] = [s.leader(0), ...s.groups[0].nodes].map((node) => connect(node));
  subscriber.call('SUBSCRIBE', '__keyevent@0__:expired');
  holdLease(cluster, 2);
  t.equal(readers[0].call('GET', 'b'), 'me', 'readers share the lock until the deadline');
  s.pass(400);
  for (const reader of readers) reader.send('GET', 'b');
  s.pass(30);
  t.same(
    [subscriber, ...readers].flatMap(({ heard }) => heard),
    [],
  );
  t.same(
    [subscriber.next()[2], ...readers.map((reader) => reader.next())],
    ['b', null, null, null],
  );
});

t.test('a key under a shared lock is not evicted', async (t) => {
  const cluster = threeGroups(1, [1, 1, 1], ['--maxmemory-policy', 'allkeys-random']);
  const { s } = cluster;
  const holder = holdLease(cluster, 1, ['SET', 'b', 'me']);
  s.must(s.nodes[0], 'CONFIG', 'SET', 'maxmemory', 1);
  s.pass(300);
  t.equal(s.call(s.nodes[0], 'GET', 'b'), 'me');
  t.same(holder.next(), ['OK', 'OK']);
  s.pass(300);
  t.equal(s.call(s.nodes[0], 'GET', 'b'), null);
});

t.test('deadlines stay as they are through a failover', async (t) => {
  const { s, connect } = threeGroups(1, [1, 1, 3]);
  const client = connect(s.nodes[1]);
  const throughFailover = (...words) => {
    s.pass(3000);
    client.call('MSET', '{a}x', 1, '{b}x', 1);
    s.leader(2).machine.pause(3000);
    return client.call(...words);
  };
  client.call('SET', 'b', 1, 'EX', 100);
  const [at] = deadlines(client, 'b');
  const run = (script) => throughFailover('EVAL', script, 3, 'a', 'b', '{a}x', at);
  t.equal(run("return redis.call('rename', KEYS[2], KEYS[1])"), 'OK');
  t.same(deadlines(client, 'a', 'b'), [at, -2]);
  t.equal(throughFailover('RENAME', 'a', 'b'), 'OK');
  t.same(deadlines(client, 'a', 'b'), [-2, at]);
  run("for i = 1, 2 do redis.call('set', KEYS[i], 1, 'PXAT', ARGV[1]) end");
  t.same(deadlines(client, 'a', 'b'), [at, at]);
  exec(client, ['PEXPIRE', 'a', 3500], ['PEXPIRE', 'b', 3500]);
  t.equal(run(COUNT_BOTH), 0);
});

for (const ahead of [0, 40]) {
  t.test(`a transaction has one time in groups whose clocks are ${ahead} ms apart`, async (t) => {
    const { clients } = twoGroups(ahead);
    for (const client of clients) {
      exec(client, ...SET_BOTH);
      t.equal(...deadlines(client, 'a', 'b'));
      t.equal(...exec(client, ['PTTL', 'a'], ['PTTL', 'b']));
      t.same(exec(client, ...SET_BOTH, ['PTTL', 'a'], ['PTTL', 'b']).slice(2), [150, 150]);
      const ids = exec(client, ['XADD', '{a}s', '*', 'f', 1], ['XADD', '{b}s', '*', 'f', 1]);
      const lastId = (key) => client.call('XREVRANGE', key, '+', '-')[0][0];
      t.same([ids[1], lastId('{a}s'), lastId('{b}s')], [ids[0], ids[0], ids[0]]);
    }
  });

  t.test(`keys with one deadline vanish together under clocks ${ahead} ms apart`, async (t) => {
    const { s, clients } = twoGroups(ahead);
    const counts = {
      read: (client) => client.call('EXISTS', 'a', 'b'),
      script: (client) => client.call('EVAL', COUNT_BOTH, 2, 'a', 'b'),
      undeclared: (client) => client.call('EVAL', COUNT_BOTH.replace('KEYS[2]', "'b'"), 1, 'a'),
      write: (client) => exec(client, ['EXISTS', 'a', 'b'], ['MSET', '{a}n', 1, '{b}n', 1])[0],
      keys: (client) => exec(client, ['KEYS', '?'])[0].length,
    };
    for (const [name, count] of Object.entries(counts)) {
      for (const client of clients) {
        exec(client, ...SET_BOTH);
        s.pass(100);
        const seen = new Set();
        for (let i = 0; i < 1000 && !seen.has(0); i++) seen.add(count(client));
        t.same(
          [...seen, client.call('GET', 'a'), client.call('GET', 'b')],
          [2, 0, null, null],
          name,
        );
      }
    }
  });
}

t.test('transactions finish although one of their keys expires every millisecond', async (t) => {
  const [client] = twoGroups(5).clients;
  const keys = Array.from({ length: 400 }, (_, i) => `key${i}`);
  exec(client, ...keys.map((key, i) => ['SET', key, 1, 'PX', i + 1]));
  const reads = [
    () => client.call('MGET', ...keys),
    () => exec(client, ['MGET', ...keys], ['MSET', 'a', 1, 'b', 1])[0],
    () => client.call('EVAL', "return redis.call('mget', unpack(ARGV))", 0, ...keys),
  ];
  for (const read of reads) t.match(read().map(Number).join(''), /^0+1+$/);
});

t.test('a commit by recovery runs at the time of the transaction', async (t) => {
  const { s, connect, until, ledger } = threeGroups(1, [1, 1, 1]);
  const client = connect();
  for (const words of [['MULTI'], ['SETEX', 'a', 9, 1], ['SETEX', 'c', 9, 1], ['EXEC']])
    client.send(...words);
  until(() => ledger(2).decisions.size > 0);
  s.nodes[0].crash('kill');
  const [a, c] = deadlines(connect(s.nodes[1]), 'a', 'c');
  t.same([a > 0, c], [true, a]);
});

t.test('a key keeps its time to live between groups whose clocks are 700 ms apart', async (t) => {
  for (const client of twoGroups(700).clients) {
    for (const [from, to] of ['ab', 'ba']) {
      client.call('SET', from, 1, 'PX', 5000);
      client.call('RENAME', from, to);
      const left = client.call('PTTL', to);
      t.ok(Math.abs(left - 5000) < 50, `${left} ms are left`);
    }
  }
});

t.test('a time to live holds in groups whose clocks are an hour apart', async (t) => {
  for (const client of twoGroups(3_600_000).clients) {
    exec(client, ['SETEX', 'a', 100, 1], ['SETEX', 'b', 100, 1]);
    t.same(
      pipeline(client, [
        ['TTL', 'a'],
        ['TTL', 'b'],
      ]),
      [100, 100],
    );
    t.same(exec(client, ['TTL', 'a'], ['TTL', 'b']), [100, 100]);
    t.same(exec(client, ['TTL', 'a'], ['TTL', 'b'], ['DEL', 'a', 'b']), [100, 100, 2]);
  }
});

for (const ahead of [150, 300, 950]) {
  t.test(`clocks that are ${ahead} ms apart hold no transaction up for long`, async (t) => {
    const { s, clients } = twoGroups(ahead);
    for (const client of clients) {
      // The key is in the group that is behind, and has already expired by the other group's clock.
      client.call('SET', 'b', 1, 'PX', 100);
      const start = s.simulation.now;
      exec(client, ['KEYS', '*'], ['MSET', '{a}n', 1, '{b}n', 1]);
      t.ok(s.simulation.now - start < 300, `it took ${s.simulation.now - start} ms`);
    }
  });
}

t.test('a group at level 3 takes part in all kinds of transactions', async (t) => {
  for (const client of twoGroups(0, ['--raft.max-feature-level', '3']).clients) {
    const replies = exec(client, ...SET_BOTH, ['PTTL', 'a'], ['PTTL', 'b']);
    t.same(replies, ['OK', 'OK', 150, 150]);
    t.same(exec(client, ['DBSIZE'], ['MGET', 'a', 'b']), [2, ['1', '1']]);
    t.equal(client.call('RENAME', 'a', 'b'), 'OK');
  }
});

t.test('a script that runs again does not set back the time of its transaction', async (t) => {
  const [client] = twoGroups(0).clients;
  client.call(
    'MSET',
    'b',
    '{a}0',
    ...[0, 1, 2, 3, 4, 5].flatMap((i) => [`{a}${i}`, `{a}${i + 1}`]),
  );
  const chain = ['EVAL', "local k = KEYS[1] while k do k = redis.call('get', k) end", 1, 'b'];
  t.same(exec(client, chain, ['SET', '{b}n', 5, 'PX', 1], ['INCR', '{b}n']), [null, 'OK', 6]);
  for (const stream of ['{a}s', '{b}s']) {
    const [, id] = exec(client, chain, ['XADD', stream, '*', 'f', 'v']);
    t.equal(client.call('XRANGE', stream, '-', '+')[0][0], id);
  }
});

t.test('a script can make keys of other groups from the time', async (t) => {
  const [client] = twoGroups(0).clients;
  for (const time of ["redis.call('time')[2]", "redis.call('xadd', KEYS[1], '*', 'f', 1)"]) {
    const script = `local key = '{a}' .. ${time} redis.call('set', key, 1) return key`;
    t.equal(client.call('GET', client.call('EVAL', script, 1, 'b')), '1');
  }
});

t.test('a lent hash lacks the fields that have expired for the lender', async (t) => {
  const { s, clients } = twoGroups(100);
  const [home, lender] = clients;
  const { clock } = s.leader(1).server.node.replica;
  const deadline = Math.floor(clock.read()) + 2000;
  lender.call('HSET', 'a', 'n', 5, 'other', 1);
  lender.call('HPEXPIREAT', 'a', deadline, 'FIELDS', 1, 'n');
  // These keys expire first, so the field is not deleted at once.
  const fill = "for i = 1, 6000 do redis.call('SET', '{a}' .. i, 1, 'PXAT', ARGV[1]) end";
  lender.call('EVAL', fill, 1, 'a', deadline - 1);
  home.call('SET', 'b', 1);
  s.pass(deadline - clock.read() + 1);
  t.equal(lender.call('HGET', 'a', 'n'), null);
  const script = "redis.call('GET', KEYS[1]) return redis.call('HINCRBY', KEYS[2], 'n', 1)";
  t.equal(home.call('EVAL', script, 2, 'b', 'a'), 1);
  t.equal(lender.call('HGET', 'a', 'n'), '1');
});

t.test('a batch tells the deadlines that its keys keep', async (t) => {
  for (const ahead of [-40, 40]) {
    const [client] = twoGroups(ahead).clients;
    const keys = ['{a}0', '{b}0', '{a}1', '{b}1', '{a}2', '{b}2'];
    const commands = keys.flatMap((key) => [
      ['SET', key, 1, 'PX', 100_000],
      ['PEXPIRETIME', key],
    ]);
    const told = pipeline(client, commands).filter((_, i) => i % 2 === 1);
    t.same(told, deadlines(client, ...keys));
  }
});
