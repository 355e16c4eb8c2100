import t from 'tap';
import { rulesConflict } from '../../../src/slots/directory.ts';
import { slotOfKey } from '../../../src/slots/key-slot.ts';
import { exec, pipeline, threeGroups } from '../cross-group/three-groups.ts';
import { ShardedCluster } from '../groups/sharded-cluster.ts';
import { Simulation } from '../machine/sim-world.ts';
import { PlainClient, STANDALONE } from '../standalone/plain-client.ts';
import { rule } from './fixture.ts';

const ADD_JOB = `local id = redis.call('INCR', KEYS[1])
  redis.call('HSET', ARGV[1] .. id, 'n', id)
  return redis.call('LPUSH', KEYS[2], id)`;

function cluster(options = [], sizes = [1, 1, 1]) {
  const parts = threeGroups(1, sizes, options);
  const { s, connect, follower } = parts;
  const client = connect();
  const repeat = (words) => {
    for (let i = 0; i < 40; i++) {
      client.call(...words(i));
      s.pass(100);
    }
  };
  return {
    ...parts,
    client,
    repeat,
    addJobs: (prefix) => repeat(() => ['EVAL', ADD_JOB, 2, `${prefix}id`, `${prefix}wait`, prefix]),
    prefixes: () => rule(s, 'LIST').map((one) => one[1]),
    sizes: () => s.groups.map((_, i) => s.call(s.leader(i), 'DBSIZE')),
    crossings: () => follower().server.status.read().sharding.crossGroup.writes,
  };
}

t.test('a queue in use moves into one group, and its clients notice nothing', async (t) => {
  const { s, client, connect, addJobs, prefixes, sizes, crossings } = cluster([], [2, 1, 1]);
  const names = [...'abcdef'].map((name) => `bull:mail:${name}`);
  for (const name of names) client.call('SET', name, name, 'EX', 100);
  client.call('FT.CREATE', 'jobs', 'PREFIX', 1, 'bull:', 'SCHEMA', 'n', 'NUMERIC');
  const workers = names.map(() => connect());
  for (const [i, worker] of workers.entries()) worker.send('BLPOP', `${names[i]}:list`, 0);
  const cache = connect();
  const absent = names.map((name) => `${name}:absent`);
  pipeline(cache, [
    ['HELLO', 3],
    ['CLIENT', 'TRACKING', 'ON'],
    ['MGET', ...absent],
  ]);
  addJobs('bull:mail:');
  t.same(prefixes(), ['bull:mail:']);
  t.same(sizes().sort(), [0, 0, 48]);
  t.same(client.call('MGET', ...names), names);
  for (const name of names) t.equal(client.call('TTL', name), 96);
  const before = crossings();
  addJobs('bull:mail:');
  t.same([crossings() - before, client.call('LLEN', 'bull:mail:wait')], [0, 80]);
  for (const [i, worker] of workers.entries()) {
    client.call('RPUSH', `${names[i]}:list`, 'job');
    t.equal(worker.next()[1], 'job');
  }
  client.call('MSET', ...absent.flatMap((name) => [name, 1]));
  s.pass(100);
  for (const name of absent) t.ok(cache.pushes.some(([, keys]) => keys?.includes(name) ?? true));
  const holder = sizes().findIndex(Boolean);
  t.equal(s.move(holder, (holder + 1) % 3, rule(s, 'LIST')[0][3]), 'OK');
  t.same(client.call('FT.SEARCH', 'jobs', '*', 'LIMIT', 0, 0), [80]);
  addJobs('bull:video:');
  t.same(sizes().sort(), [0, 42, 94], 'the next queue gets another group');
});

t.test('a cluster client is served where it expects the keys, and hash tags hold', async (t) => {
  const { s, client, connect, addJobs, prefixes } = cluster([], [2, 1, 1]);
  client.call('MSET', 'q:{a}', 1, '{a}', 2, '{q:id}:lock', 3);
  addJobs('q:');
  t.same(prefixes(), ['q:']);
  let twin = 0;
  while (slotOfKey(`${twin}`) !== slotOfKey('q:x')) twin++;
  t.same(s.call(s.leader(2), 'MGET', 'q:{a}', '{a}'), ['1', '2']);
  for (const [i, node] of s.nodes.entries()) {
    const aware = connect(node, node.address.port);
    aware.call('CLUSTER', 'SLOTS');
    t.same(aware.call('MGET', 'q:id', '{q:id}:lock'), ['40', '3']);
    t.equal(aware.call('WATCH', 'q:n'), 'OK');
    t.same(exec(aware, ['INCR', 'q:n']), [i + 1]);
    t.equal(aware.call('MSET', 'q:x', i, twin, i), 'OK');
    t.same(exec(aware, ['MGET', 'q:x', twin], ['DEL', 'q:x', twin]), [[`${i}`, `${i}`], 2]);
    t.match(aware.call('MGET', 'q:x', 'other'), /^-CROSSSLOT/);
  }
});

t.test("a cluster client's cache hears of keys that have been placed elsewhere", async (t) => {
  const { s, client, connect, addJobs } = cluster([], [2, 2, 1]);
  const open = () =>
    s.nodes.flatMap((node) =>
      [[], ['BCAST']].map((mode) => {
        const cache = connect(node, node.address.port);
        pipeline(cache, [
          ['HELLO', 3],
          ['CLUSTER', 'SLOTS'],
          ['CLIENT', 'TRACKING', 'ON', ...mode],
        ]);
        return cache;
      }),
    );
  const heard = (cache) => cache.pushes.splice(0).flatMap(([, keys]) => keys);
  const early = open();
  addJobs('q:');
  for (const cache of early) t.ok(heard(cache).includes(null), 'the new rule empties it');
  const caches = [...early, ...open()];
  for (const cache of caches) t.equal(cache.call('GET', 'q:id'), '40');
  client.call('INCR', 'q:id');
  s.pass(100);
  for (const cache of caches) t.same(heard(cache), ['q:id']);
  client.call('SET', 'a', 1);
  s.pass(100);
  t.same(caches.flatMap(heard), ['a', 'a'], 'other keys are announced only in their group');
  for (const cache of caches) cache.call('GET', 'q:id');
  const holder = s.leader(s.groups.findIndex((_, i) => s.call(s.leader(i), 'DBSIZE') > 40));
  holder.crash('kill');
  s.pass(3000);
  const survivors = caches.filter((_, i) => s.nodes[(i >> 1) % s.nodes.length] !== holder);
  for (const cache of survivors) t.ok(heard(cache).includes(null), 'so does a lost leader');
});

t.test('a shard message leaves the group of a rule, also without a standalone port', async (t) => {
  const s = new ShardedCluster(new Simulation({ seed: 1 }));
  const node = s.start(1, STANDALONE).node(0);
  s.form([1, 1]);
  const client = new PlainClient(s.simulation, node);
  client.call('MSET', ...Array.from({ length: 100 }, (_, i) => [`{b}${i}`, 1]).flat());
  const key = [...'abcdef']
    .map((name) => `q:${name}`)
    .find((one) => s.view(node).serves(slotOfKey(one)));
  for (let i = 0; i < 100; i++) {
    client.call('EVAL', ADD_JOB, 2, 'q:id', 'q:wait', 'q:');
    s.pass(40);
  }
  t.notOk(s.view(node).serves(s.view(node).slotOf(0, key)));
  const [listener, sender] = [0, 1].map(
    () => new PlainClient(s.simulation, node, node.address.port),
  );
  listener.call('SSUBSCRIBE', `{${key}}news`);
  sender.call(
    'EVAL',
    "redis.call('SPUBLISH', KEYS[2], redis.call('INCR', KEYS[1]))",
    2,
    key,
    `{${key}}news`,
  );
  t.same(listener.next(), ['smessage', `{${key}}news`, '1']);
});

t.test("an operator's choice stands", async (t) => {
  const { s, client, addJobs, prefixes, sizes } = cluster();
  t.equal(rule(s, 'ADD PREFIX own:'), 'OK');
  t.equal(rule(s, 'DROP PREFIX own:'), 'OK');
  addJobs('q:');
  t.equal(rule(s, 'DROP PREFIX q:'), 'OK');
  t.ok(sizes().every(Boolean));
  for (const prefix of ['q:', 'own:x:', 'app:a:', 'pin:']) addJobs(prefix);
  t.same(prefixes(), ['app:a:', 'pin:']);
  t.equal(rule(s, 'ADD PREFIX app: PREFIX pin:'), 'OK');
  t.same(
    rule(s, 'LIST').map((one) => [one[1], one.length]),
    [
      ['app:', 4],
      ['pin:', 4],
    ],
  );
  t.same(client.call('MGET', 'q:id', 'app:a:id', 'pin:id'), ['80', '40', '40']);
  t.equal(client.call('DBSIZE'), 208);
});

t.test('no dataset is piled into one group', async (t) => {
  const { s, client, repeat, addJobs, prefixes, sizes } = cluster();
  const transfer = "redis.call('DECR', KEYS[1]) redis.call('INCR', KEYS[2])";
  repeat((i) => ['EVAL', transfer, 2, `account:${i}`, `account:${1000 + i}`]);
  client.call('CONFIG', 'SET', 'maxmemory', '8mb');
  client.call('SETRANGE', 'large:value', 2 ** 21, 'x');
  for (const prefix of ['large:', 'app:', 'q:']) addJobs(prefix);
  t.same(prefixes(), ['app:', 'q:']);
  client.call('FLUSHALL');
  s.pass(200);
  client.call('EVAL', "for i = 1, 2400 do redis.call('SET', 'q:' .. i, 1) end", 1, 'q:id');
  client.call('MSET', ...Array.from({ length: 2400 }, (_, i) => [`app:cache:${i}`, 1]).flat());
  addJobs('app:');
  t.same(prefixes(), ['q:']);
  t.ok(sizes().every((size) => size > 700));
  t.equal(client.call('DBSIZE'), 4842);
});

t.test('nothing is placed with the switch off, or below feature level 4', async (t) => {
  for (const options of [
    ['--raft.auto-placement', 'no'],
    ['--raft.max-feature-level', '3'],
  ]) {
    const { addJobs, prefixes } = cluster(options);
    addJobs('q:');
    t.same(prefixes(), []);
  }
});

t.test('a power cut during the change loses no key', async (t) => {
  for (const isDecided of [false, true]) {
    const { s, client, connect, ledger, until, prefixes } = cluster();
    for (let i = 0; i < 40; i++) {
      client.call('EVAL', ADD_JOB, 2, 'q:id', 'q:wait', 'q:');
      s.pass(10);
    }
    until(() => ledger(2).locksAllSlots);
    if (isDecided) until(() => ledger(0).decisions.size > 0);
    for (const node of s.nodes) node.crash('power');
    for (const node of s.nodes) node.restart();
    s.pass(8000);
    t.same(prefixes(), isDecided ? ['q:'] : []);
    const jobs = Array.from({ length: 40 }, (_, i) => `q:${i + 1}`);
    t.same(pipeline(connect(), [['EXISTS', ...jobs], ['DBSIZE']]), [40, 42]);
  }
});

t.test(
  'a group that has missed an automatic rule adopts it, and drops its old copies',
  async (t) => {
    const { s, client, addJobs, sizes } = cluster();
    addJobs('q:');
    const missed = sizes().lastIndexOf(0);
    const { keyspace } = s.leader(missed).server.node.replica;
    const { placement, ...older } = keyspace.slots.state;
    t.equal(rulesConflict(older, keyspace.slots.state, null), null);
    keyspace.setSlots(older);
    const db = keyspace.database(0);
    for (let i = 1; i <= 40; i++) if (!db.isForeign(`q:${i}`)) db.set(`q:${i}`, 'old', 0);
    t.ok(db.size > 0);
    s.pass(6000);
    t.same([keyspace.slots.state.placement, db.size], [placement, 0]);
    t.equal(client.call('DBSIZE'), 42);
  },
);

t.test('a rule takes no keys whose names only begin alike, and one key needs none', async (t) => {
  const { s, client, repeat, prefixes } = cluster();
  repeat(() => ['EVAL', "return redis.call('GET', 'a')", 0]);
  t.same(prefixes(), []);
  client.call('RPUSH', 'order', ...[1, 2, 3, 4, 5, 6].map((id) => `order:${id}`));
  repeat(() => [
    'EVAL',
    "return redis.call('MGET', unpack(redis.call('LRANGE', KEYS[1], 0, -1)))",
    1,
    'order',
  ]);
  t.same(prefixes(), ['order:']);
  const slotOf = (key) => s.view(s.leader(0)).slotOf(0, key);
  t.equal(slotOf('order:1'), slotOf('order'));
  t.not(slotOf('orders:1'), slotOf('order'));
});
