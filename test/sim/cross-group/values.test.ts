import t from 'tap';
import { ShardedCluster } from '../groups/sharded-cluster.ts';
import { Simulation } from '../machine/sim-world.ts';
import { PlainClient, STANDALONE } from '../standalone/plain-client.ts';
import { lowerLimits } from '../swarm/limits.ts';
import { exec, pipeline, threeGroups } from './three-groups.ts';

const { s, connect, follower } = threeGroups(1, [2, 1, 1]);
const client = connect();
const lentBytes = () => follower().server.status.read().sharding.crossGroup.lentBytes;
const MANY = Array.from({ length: 5000 }, (_, i) => `a long name for element ${i}`);

t.beforeEach(() => client.call('FLUSHALL'));

t.test('no queue is copied, and a large value stays where it is', async (t) => {
  for (const key of ['a', 'c']) {
    client.call('RPUSH', key, ...MANY);
    client.call('SADD', `{${key}}set`, ...MANY);
  }
  const before = lentBytes();
  t.equal(client.call('LMOVE', 'a', 'c', 'LEFT', 'RIGHT'), MANY[0]);
  t.same(client.call('BRPOP', 'b', 'c', 'a', 0), ['c', MANY[0]]);
  t.equal(client.call('SMOVE', '{a}set', '{c}set', MANY[1]), 1);
  t.equal(lentBytes(), before);
  client.call('SADD', 'b', MANY[2]);
  for (const set of ['{a}set', '{c}set']) t.equal(client.call('SINTERSTORE', '{b}to', 'b', set), 1);
  t.ok(lentBytes() - before < 1000);
});

t.test('large values are measured although no command may wait for a lock', async (t) => {
  t.teardown(lowerLimits({ lockWaiters: 0 }));
  for (const large of ['a', 'b']) {
    client.call('MSET', 'a', 'x', 'b', 'x', 'c', 'x', large, 'x'.repeat(70_000));
    s.pass(100);
    t.equal(connect(s.leader(1)).call('BITOP', 'OR', '{a}to', 'a', 'b', 'c'), 70_000);
    s.pass(100);
  }
});

t.test('too much to copy is refused, and changes nothing', async (t) => {
  for (const key of ['a', 'c']) client.call('SETRANGE', key, 130 * 2 ** 20, 'x');
  t.match(client.call('RENAME', 'a', 'b'), /^-ERR the command would copy .* cluster keep$/);
  t.match(exec(client, ['SET', 'b', 1], ['RENAME', 'a', 'c']), /^-EXECABORT .* would copy/);
  t.same(client.call('KEYS', '*').sort(), ['a', 'c']);
});

t.test('scripts find their keys and their sources, and keep the order of a pipeline', async (t) => {
  const log = "redis.call('incr', ARGV[1]) return redis.call('rpush', KEYS[1], ARGV[1])";
  const keys = [...'ccaccbcacccc'];
  t.same(
    pipeline(
      client,
      keys.map((key) => ['EVAL', log, 1, '{c}log', key]),
    ),
    keys.map((_, i) => i + 1),
  );
  t.same(client.call('MGET', 'a', 'b', 'c'), ['2', '1', '9']);
  const random = "for i = 1, 30 do redis.call('set', 'r' .. math.random(), 1) end";
  t.equal(client.call('EVAL', `${random} return #redis.call('keys', 'r*')`, 0), 30);
  const source = 'return redis.sha1hex(ARGV[1])';
  const hash = client.call('EVAL', source, 1, 'a', source);
  for (const key of 'bc') t.equal(client.call('EVALSHA', hash, 1, key, source), hash);
  client.call('SCRIPT', 'FLUSH');
  t.match(client.call('EVALSHA', hash, 2, 'a', 'c', source), /^-NOSCRIPT/);
});

t.test('a script that runs again pops the same members, and makes the same ids', async (t) => {
  client.call('SADD', 'a', ...MANY);
  const each = (names) => `for i = 1, 20 do redis.call('set', ${names}, 1) end return 1`;
  t.equal(client.call('EVAL', each("redis.call('spop', KEYS[1])"), 1, 'a'), 1);
  t.equal(client.call('EVAL', each("redis.call('xadd', KEYS[1], '*', 'f', 1)"), 1, 'c'), 1);
  t.same([client.call('SCARD', 'a'), client.call('DBSIZE')], [MANY.length - 20, 42]);
});

t.test(
  "a prefix is not invalidated by loans, nor under NOLOOP by the client's own writes",
  async (t) => {
    const cache = connect();
    pipeline(cache, [
      ['HELLO', 3],
      ['CLIENT', 'TRACKING', 'ON', 'BCAST', 'NOLOOP'],
      ['SADD', 'a', 1],
      ['SADD', 'c', 1],
    ]);
    client.call('SUNION', 'a', 'c');
    client.call('SET', '{a}other', 1);
    s.pass(100);
    t.same(cache.pushes, [['invalidate', ['{a}other']]]);
    cache.close();
  },
);

t.test("NOLOOP hides a script's write from its client at the key's leader", async (t) => {
  for (const mode of [[], ['BCAST']]) {
    const cache = connect(s.leader(0));
    pipeline(cache, [
      ['HELLO', 3],
      ['CLIENT', 'TRACKING', 'ON', 'NOLOOP', ...mode],
    ]);
    cache.call('GET', 'b');
    cache.call('EVAL', "redis.call('set', 'b', 1) redis.call('get', 'b')", 1, 'b');
    cache.call('SET', 'b', 2);
    t.same([cache.call('GET', 'b'), cache.pushes], ['2', []]);
    client.call('SET', 'b', 3);
    s.pass(100);
    t.same(cache.pushes, [['invalidate', ['b']]]);
    cache.close();
  }
});

t.test('a script that fails on nil finds many keys in few runs', async (t) => {
  client.call('MSET', ...MANY.slice(0, 2000).flatMap((_, i) => [`k${i}`, 2]));
  const source =
    "local sum = 0 for i = 0, 1999 do sum = sum + redis.call('get', 'k' .. i) end return sum";
  t.equal(client.call('EVAL', source, 0), 4000);
});

t.test('keys are tracked in their own groups, wherever and whenever they are read', async (t) => {
  for (const commands of [
    [['SUNION', 'a', 'b', 'c']],
    [['EVAL', "redis.call('mset', 'a', 1, 'c', 1) return redis.call('mget', 'a', 'b', 'c')", 0]],
    [['MULTI'], ['MSET', 'a', 1, 'b', 1, 'c', 1], ['MGET', 'a', 'b', 'c'], ['EXEC']],
  ]) {
    const cache = connect();
    pipeline(cache, [['HELLO', 3], ['CLIENT', 'TRACKING', 'ON', 'NOLOOP'], ...commands]);
    client.call('MSET', 'a', 2, 'b', 2, 'c', 2);
    s.pass(100);
    t.same(cache.pushes.flatMap(([, keys]) => keys).sort(), ['a', 'b', 'c']);
    cache.close();
  }
});

t.test('permissions are those of the command that the client has sent', async (t) => {
  client.call('ACL', 'SETUSER', 'mover', 'on', '>pw', '~[ac]', '+lmove', '+eval', '+get');
  client.call('RPUSH', 'a', 'job');
  const mover = connect();
  mover.call('AUTH', 'mover', 'pw');
  t.equal(mover.call('LMOVE', 'a', 'c', 'LEFT', 'LEFT'), 'job');
  t.match(mover.call('LMOVE', 'c', 'b', 'LEFT', 'LEFT'), /^-NOPERM/);
  for (const call of ["'get', 'b'", "'del', KEYS[2]"])
    t.match(mover.call('EVAL', `return redis.call(${call})`, 2, 'a', 'c'), /ACL failure/);
  t.match(client.call('raft.outcome', 'abort', 'x'), /unknown command/);
});

t.test('caches and subscribers hear of each key once', async (t) => {
  client.call('CONFIG', 'SET', 'notify-keyspace-events', 'KA');
  const [cache, subscriber] = [connect(s.leader(0)), connect()];
  pipeline(cache, [
    ['HELLO', 3],
    ['CLIENT', 'TRACKING', 'ON'],
    ['MGET', 'a', 'b', 'c'],
  ]);
  subscriber.call('PSUBSCRIBE', '*');
  client.call('MSET', 'a', 1, 'b', 1);
  client.call('RENAME', 'a', 'c');
  s.pass(300);
  t.same(cache.pushes.flatMap(([, keys]) => keys).sort(), ['a', 'b', 'c']);
  t.same(subscriber.heard.map(([, , channel, event]) => `${channel.at(-1)} ${event}`).sort(), [
    'a rename_from',
    'a set',
    'b set',
    'c rename_to',
  ]);
});

t.test('MONITOR and the slow log show what runs in other groups', async (t) => {
  const monitor = connect();
  monitor.call('MONITOR');
  client.call('CONFIG', 'SET', 'slowlog-log-slower-than', 0);
  client.call('EVAL', "redis.call('mset', KEYS[1], 1, KEYS[2], 2)", 2, 'a', 'c');
  client.call('INCR', 'a');
  t.match(
    client.call('SLOWLOG', 'GET', 3).map((entry) => entry[3][0]),
    ['INCR', 'EVAL', 'mset'],
  );
  t.match(monitor.heard.join(), /lua\] "mset" "a"/);
  monitor.close();
});

t.test('a reply may be nested deeply', async (t) => {
  const source = 'local t = {1} for i = 1, 120 do t = {t} end return {{{{{{t}}}}}}';
  t.same(client.call('EVAL', source, 2, 'a', 'c').flat(200), [1]);
});

t.test('the main port keeps the rules of Redis Cluster', async (t) => {
  t.match(s.call(s.leader(0), 'MGET', 'b', 'f'), /^-CROSSSLOT/);
  t.match(s.call(s.leader(0), 'SWAPDB', 0, 1), /not allowed in cluster mode/);
});

t.test('a key keeps its time to live between groups whose clocks differ', async (t) => {
  const skewed = new ShardedCluster(new Simulation({ seed: 2 }), STANDALONE);
  skewed.start(1);
  skewed.start(1).node(0).machine.stepWallClock(3_600_000);
  const other = new PlainClient(skewed.simulation, skewed.form([1, 1]).nodes[0]);
  other.call('SET', 'b', 1, 'EX', 100);
  for (const [from, to] of ['ba', 'ab'])
    t.same(
      pipeline(other, [
        ['RENAME', from, to],
        ['TTL', to],
      ]),
      ['OK', 100],
    );
});

t.test('a group below level 3 still runs scripts on one slot', async (t) => {
  const mixed = new ShardedCluster(new Simulation({ seed: 3 }), STANDALONE);
  mixed.start(1);
  mixed.start(1, ['--raft.max-feature-level', '2']);
  const other = new PlainClient(mixed.simulation, mixed.form([1, 1]).nodes[0]);
  t.match(other.call('MSET', 'a', 1, 'b', 1), /^-CROSSSLOT .* level 3/);
  t.equal(other.call('EVAL', "return redis.call('incr', '{a}' .. 1)", 1, 'a'), 1);
  t.equal(other.call('DBSIZE'), 1);
});

t.test('WATCH notices a key that comes and goes in a script of another group', async (t) => {
  const [watcher, other] = [connect(), connect()];
  const script = "redis.call('set', KEYS[1], 1) redis.call('del', KEYS[1])";
  for (const [key, partner] of ['ac', 'ca']) {
    watcher.call('WATCH', key);
    other.call('EVAL', script, 2, key, partner);
    t.equal(exec(watcher, ['SET', 'b', 1]), null);
    watcher.call('WATCH', partner);
    other.call('EVAL', script, 2, key, partner);
    t.same(exec(watcher, ['SET', 'b', 1]), ['OK']);
  }
});
