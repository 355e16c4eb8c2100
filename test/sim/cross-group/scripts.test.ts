import t from 'tap';
import { LIMITS } from '../../../src/base/limits.ts';
import { fill as fillDisk, LARGE } from '../disks/disk-fixture.ts';
import { exec, threeGroups } from './three-groups.ts';

const { s, connect } = threeGroups(1, [1, 1, 1]);
const client = connect();
const COUNT = Number(process.env.KEYS ?? 300);
const IDS = Array.from({ length: COUNT }, (_, i) =>
  (((i + 1) * 2654435761) % 2 ** 32).toString(36),
);
const DEFAULTS = { ...LIMITS };
const sum = (names, value = "cjson.decode(redis.call('GET', 'o:' .. k)).n") =>
  `local n = 0 for _, k in ipairs(${names}) do n = n + ${value} end return n`;
const BY_SET = "redis.call('SMEMBERS', 'set')";

function fill(reruns) {
  Object.assign(LIMITS, { reruns });
  client.call('FLUSHALL');
  const document = (i) => JSON.stringify({ n: 2, next: IDS[i + 1] });
  client.call('MSET', ...IDS.flatMap((id, i) => [`o:${id}`, document(i)]));
  client.call('SADD', 'set', ...IDS);
}

t.afterEach(() => Object.assign(LIMITS, DEFAULTS));

t.test('a script reads 1,000 documents through a list in a few runs', async (t) => {
  fill(5);
  const names = Array.from({ length: 1000 }, (_, i) => `order:${i}`);
  client.call('MSET', ...names.flatMap((name) => [name, '{"n":2}']));
  client.call('RPUSH', 'order', ...names);
  const source = sum(
    "redis.call('LRANGE', KEYS[1], 0, -1)",
    "cjson.decode(redis.call('GET', k)).n",
  );
  t.equal(client.call('EVAL', source, 1, 'order'), 2000);
});

t.test('any index, and any way to call a script, takes a few runs', async (t) => {
  fill(6);
  client.call('HSET', 'hash', ...IDS.flatMap((id, i) => [`f${i}`, id]));
  client.call('ZADD', 'zset', ...IDS.flatMap((id, i) => [i, id]));
  client.call('SET', 'json', JSON.stringify(IDS));
  for (const names of [
    BY_SET,
    "redis.call('HVALS', 'hash')",
    "redis.call('ZREVRANGE', 'zset', 0, -1)",
    "cjson.decode(redis.call('GET', 'json'))",
  ])
    t.equal(client.call('EVAL_RO', sum(names), 0), 2 * COUNT, names);
  t.equal(client.call('EVAL', sum('ARGV'), 0, ...IDS), 2 * COUNT);
  const library = `#!lua name=l\nredis.register_function('sum', function() ${sum(BY_SET)} end)`;
  client.call('FUNCTION', 'LOAD', library);
  t.same(exec(client, ['SET', `o:${IDS[9]}`, '{"n":3}'], ['FCALL', 'sum', 0]), [
    'OK',
    2 * COUNT + 1,
  ]);
});

t.test('so do references from one record to another, and counters with any step', async (t) => {
  fill(10);
  const user = (i) => 1000 + ((i * i * 7919) % 99991);
  client.call(
    'MSET',
    ...IDS.flatMap((id, i) => [
      ...[`user:${user(i)}:age`, 3, `minute:${1_700_000_000 - 60 * i}`, 3],
      ...[`json:${id}`, JSON.stringify({ n: 1, user: user(i) }), `owner:${id}`, user(i)],
    ]),
  );
  exec(client, ...IDS.map((id, i) => ['HSET', `hash:${id}`, 'n', 1, 'user', user(i)]));
  for (const reference of [
    "redis.call('HGET', 'hash:' .. k, 'user')",
    "cjson.decode(redis.call('GET', 'json:' .. k)).user",
    "redis.call('GET', 'owner:' .. k)",
  ]) {
    const age = `redis.call('GET', 'user:' .. ${reference} .. ':age')`;
    t.equal(client.call('EVAL', sum(BY_SET, age), 0), 3 * COUNT, reference);
  }
  const minute = "redis.call('GET', 'minute:' .. 1700000060 - 60 * _)";
  t.equal(client.call('EVAL', sum(BY_SET, minute), 0), 3 * COUNT);
});

t.test('nested counters and sibling prefixes are not found one by one', async (t) => {
  fill(14);
  client.call('MSET', 'hits:01-01:00:07', 1, 'hits:01-02:13:09', 1, 'hits:01-03:23:19', 1);
  const calendar = `local n = 0 for d = 1, 3 do for h = 0, 23 do for m = 0, 19 do
    n = n + redis.call('EXISTS', string.format('hits:01-%02d:%02d:%02d', d, h, m)) end end end return n`;
  t.equal(client.call('EVAL', calendar, 0), 3);
  const hashed =
    "1 + redis.call('EXISTS', 'day:' .. math.floor(_ / 40) .. ':' .. redis.sha1hex(k))";
  t.equal(client.call('EVAL', sum('ARGV', hashed), 0, ...IDS), COUNT);
});

t.test('writes whose replies are ignored are all found in one run', async (t) => {
  fill(1);
  const write =
    "for _, k in ipairs(ARGV) do redis.call('HSET', redis.sha1hex(k), 'f', cmsgpack.pack(3)) end";
  t.equal(client.call('EVAL', write, 0, ...IDS), null);
  Object.assign(LIMITS, { reruns: 30 });
  const value = "cmsgpack.unpack(redis.call('HGET', redis.sha1hex(k), 'f'))";
  t.equal(client.call('EVAL', sum(BY_SET, value), 0), 3 * COUNT);
});

const CHASE = `local n, id = 0, ARGV[1]
  while id do
    local node = cjson.decode(redis.call('GET', 'o:' .. id))
    n = n + redis.call('INCRBY', 'seen:' .. id, node.n)
    id = node.next
  end return n`;

t.test('a linked list is fetched by its prefix, and new keys reach their groups', async (t) => {
  fill(30);
  t.equal(client.call('EVAL', CHASE, 0, IDS[0]), 2 * COUNT);
  t.same(
    client.call('MGET', ...IDS.map((id) => `seen:${id}`)),
    IDS.map(() => '2'),
  );
  t.equal(client.call('DBSIZE'), 2 * COUNT + 1);
});

t.test('no run gets a false value', async (t) => {
  fill(30);
  client.call('MSET', 'a', 7, 'c', 8);
  client.call('RPUSH', '{b}list', 'a');
  const monitor = connect();
  monitor.call('MONITOR');
  for (const [before, value] of [
    ['', "select(2, pcall(redis.call, 'GET', 'a'))"],
    ['', "coroutine.wrap(function() return redis.pcall('GET', 'a') end)()"],
    ['', "redis.call('SORT', '{b}list', 'BY', 'nosort', 'GET', '*')[1]"],
    ['', "#redis.call('KEYS', '[ac]') + 5"],
    ["redis.call('DECR', 'c')", "redis.call('GET', 'c')"],
    ["redis.call('COPY', 'a', 'b')", "redis.call('GET', 'b')"],
  ])
    client.call(
      'EVAL',
      `${before} redis.call('SET', KEYS[1], 'saw ' .. tostring(${value}))`,
      1,
      '{b}saw',
    );
  s.pass(100);
  t.same(monitor.heard.join().match(/"saw \w+/g), Array(6).fill('"saw 7'));
  monitor.close();
});

t.test('a large key that is predicted and never used does not fail the script', async (t) => {
  fill(30);
  Object.assign(LIMITS, { lentBytes: 50_000 });
  for (const id of IDS.slice(12, 20)) client.call('SETRANGE', `o:${id}`, 60_000, ' ');
  t.equal(client.call('EVAL', sum('{unpack(ARGV, 1, 12)}'), 0, ...IDS), 24);
  t.match(client.call('EVAL', sum('ARGV'), 0, ...IDS), /^-ERR the command would copy/);
});

t.test('a script may take longer than the timeout of a command', async (t) => {
  fill(30);
  client.call('CONFIG', 'SET', 'raft.proxy-response-timeout', 1000);
  const { network } = s.simulation;
  for (const i of [1, 2]) {
    const latency = { ...network.options.latency, minimum: 150 };
    network.setLatency(s.leader(0).machine.name, s.leader(i).machine.name, latency);
  }
  t.equal(client.call('EVAL', CHASE, 0, IDS[0]), 2 * COUNT);
});

t.test('at feature level 3, a script that adds up numbers still takes few runs', async (t) => {
  Object.assign(LIMITS, { reruns: 10 });
  const old = threeGroups(1, [1, 1, 1], ['--raft.max-feature-level', '3']).connect();
  old.call('MSET', ...IDS.flatMap((id) => [id, 2]));
  t.equal(old.call('EVAL', sum('ARGV', "redis.call('GET', k)"), 0, ...IDS), 2 * COUNT);
});

t.test('a script does not wait out a lost group that only its prefetch needs', async (t) => {
  const three = threeGroups(1, [1, 1, 1]);
  const { simulation } = three.s;
  const near = three.connect();
  const links = IDS.slice(0, 20).map((id, i) => `link:${id}:{${'bc'[i % 2]}}`);
  near.call('MSET', 'b', 1, 'c', 2, ...links.flatMap((link, i) => [link, links[i + 1] ?? '']));
  three.s.leader(2).crash('power');
  simulation.run(1000);
  const follow =
    "local k, n = ARGV[1], 0 while k ~= '' do k, n = redis.call('GET', k), n + 1 end return n";
  for (const [expected, script, ...args] of [
    // The last argument is not used as a key, but looks like the next one.
    [3, sum('{ARGV[1], ARGV[2]}', "redis.call('GET', k)"), 'c', 'b', 'a'],
    [links.length, follow, links[0]],
  ]) {
    const start = simulation.now;
    t.equal(near.call('EVAL', script, 0, ...args), expected);
    t.ok(simulation.now - start < 1500, `${simulation.now - start} ms`);
  }
});

// A group that has answered a moment ago gets no ping, so only the request for its lock is refused.
for (const [error, wait, provoke] of [
  ['MISCONF', 20, (node) => fillDisk(node)],
  ['OOM', 3000, (node) => Object.assign(node.server.world.process.limits, { usable: 1 << 20 })],
]) {
  t.test(`a script gets no ${error} from a group that only its prefetch needs`, async (t) => {
    const three = threeGroups(1, [1, 1, 1]);
    const [near, far] = [three.connect(), three.connect(three.s.leader(2))];
    near.call('MSET', 'b', 1, 'c', 2, '{a}other', 3);
    provoke(three.s.leader(2));
    far.send('SET', 'a', LARGE);
    three.s.pass(wait);
    const script = sum('{ARGV[1], ARGV[2]}', "redis.call('INCR', k)");
    t.equal(near.call('EVAL', script, 0, 'c', 'b', 'a'), 5);
    t.match(near.call('SET', 'a', 1), new RegExp(`^-${error}`));
  });
}
