import t from 'tap';
import type {
  CommandDocView,
  CommandView,
  KeyPage,
  PrefixPage,
  UsersView,
  ValuePage,
} from '../../../src/status/api-data-types.ts';
import type { ClusterStatsView, Listing } from '../../../src/status/api-types.ts';
import { Pending, pass } from '../scene.ts';
import { basic, type WebScene, webScene } from './support.ts';

/** Neither proxying nor the standalone port is configured. */
const plainScene = (...options: string[]): WebScene =>
  webScene(['--raft.follower-proxy', 'no', ...options]);
const DONE = '200 {}';

t.test('keys are listed by database, pattern and type, and by size', async (t) => {
  const { atFollower: web } = plainScene();
  web.run(`EVAL "for i=1,450 do redis.call('set','k'..i,string.rep('x',20*i)) end" 0`);
  web.run('HSET "h*\\xff" a 1 b 2\nEXPIRE "h*\\xff" 100\nSELECT 3\nSET "" v');
  const keys = (filter: object): string[] =>
    web.pages<KeyPage>('keys/scan', filter).flatMap(({ items }) => items.map(({ key }) => key));
  t.equal(new Set(keys({})).size, 451);
  t.equal(keys({ pattern: 'k44?' }).length, 10);
  t.same(keys({ type: 'hash' }), ['h*\\xff']);
  t.same(keys({ db: 3 }), ['']);
  t.same([...keys({ pattern: 'none' }), ...keys({ pattern: 'k1', type: 'set' })], []);
  const exact = web.call<KeyPage>('keys/scan', { pattern: 'h\\*\\xff' });
  t.has(exact, { scanned: 0, total: 451, items: [{ type: 'hash', length: 2 }] });
  t.ok(Number(exact.items[0]?.ttl) > 90_000);
  t.has(web.call<KeyPage>('keys/biggest', {}).items, [{ key: 'k450' }, { key: 'k449' }]);
  for (const bad of [{ cursor: 'x' }, { type: 'x' }, { db: -1 }])
    t.match(web.post('keys/scan', bad), /^400 /);
  t.match(web.post('keys/scan', { db: 99 }), /^409 .*out of range/);
});

t.test('keys are counted by prefix, in bounded stretches and within permissions', async (t) => {
  const { atFollower: web } = plainScene();
  const fill = "redis.call('set','job:mail:'..i,1) redis.call('set','user:'..i,1)";
  web.run(`EVAL "for i=1,1000 do ${fill} end" 0\nMSET top 1 job: 1 "\\xff:a/b" 1\nSADD job:ids 1`);
  const level = (filter: object, asker = web): Record<string, number> => {
    const counts: Record<string, number> = {};
    for (const { items, prefixes } of asker.pages<PrefixPage>('keys/prefixes', filter)) {
      for (const { key } of items) counts[key] = 0;
      for (const { prefix, keys } of prefixes) counts[prefix] = (counts[prefix] ?? 0) + keys;
    }
    return counts;
  };
  t.same(level({}), { top: 0, 'job:': 1002, 'user:': 1000, '\\xff:': 1 });
  t.same(level({ prefix: 'job:' }), { 'job:': 0, 'job:ids': 0, 'job:mail:': 1000 });
  t.same(level({ pattern: '*:99?' }), { 'job:': 10, 'user:': 10 });
  t.same(level({ pattern: 'job:ids', type: 'hash' }), {});
  t.has(web.call<PrefixPage>('keys/prefixes', { pattern: '*/*', separator: '/' }).prefixes, [
    { prefix: '\\xff:a/', only: { key: '\\xff:a/b', type: 'string' } },
  ]);
  const sizes = web
    .pages<PrefixPage>('keys/prefixes', { prefix: 'user:' })
    .map(({ items }) => items.length);
  t.equal(
    sizes.reduce((sum, size) => sum + size),
    1000,
  );
  t.ok(Math.max(...sizes) < 500, `${sizes}`);
  web.run('ACL SETUSER jobs on >p ~job:mail:* +@read');
  const jobs = web.with(basic('jobs', 'p'));
  t.same(level({}, jobs), { 'job:': 1000 });
  t.has(jobs.call('keys/prefixes', { prefix: 'job:' }), { hidden: 2 });
});

t.test('help covers the commands of COMMAND LIST, and needs permission', async (t) => {
  const { cluster, direct, atFollower: web } = plainScene('--rename-command', 'flushall', 'wipe');
  const names = web
    .api<{ items: CommandDocView[] }>('command/docs')
    .items.map(({ name }) => name.toLowerCase().replace(' ', '|'));
  t.same(names.toSorted(), (cluster.ask(direct, ['COMMAND', 'LIST']) as string[]).toSorted());
  t.same([names.includes('flushdb'), names.includes('flushall')], [true, false]);
  web.run('ACL SETUSER reader on >p +get');
  t.match(web.with(basic('reader', 'p')).get('/api/v1/command/docs'), /^403 .*command\|docs/);
});

t.test('every type is read in pages', async (t) => {
  const { atFollower: web } = plainScene();
  const fill =
    "c('hset','hash',i,i) c('rpush','list',i) c('sadd','set','m'..i) c('zadd','zset',i,i) c('xadd','stream',i,'f',i)";
  web.run(`EVAL "local c=redis.call for i=1,600 do ${fill} end" 0\nSETRANGE string 131072 z`);
  for (const key of ['hash', 'list', 'set', 'zset', 'stream']) {
    const pages = web.pages<ValuePage>('keys/read', { key });
    const names = pages.flatMap(({ items }) => items.map(({ name }) => name));
    t.same(
      [pages[0]?.type, pages.length > 1, names.length, new Set(names).size],
      [key, true, 600, 600],
    );
  }
  const parts = web
    .pages<ValuePage>('keys/read', { key: 'string' })
    .map(({ items }) => items[0]?.value);
  t.ok(parts.length === 3 && parts.join('') === `${'\\x00'.repeat(131_072)}z`);
  t.match(web.post('keys/read', { key: 'none' }), /^404 /);
  t.match(web.post('keys/read', { key: 'list', cursor: '-1' }), /^400 /);
});

t.test(
  'a document is found, read and replaced, unless it has changed or is cut short',
  async (t) => {
    const { atFollower: web } = plainScene();
    const one = { key: 'doc', type: 'ReJSON-RL' };
    const old = '{"n":9007199254740993}';
    const read = () => web.call<ValuePage>('keys/read', { key: 'doc' }).items[0];
    t.match(web.post('keys/create', { ...one, value: '{', ttl: 1000 }), /^409 /);
    t.equal(web.post('keys/create', { ...one, value: old, ttl: 1000 }), DONE);
    t.has(web.call<KeyPage>('keys/scan', { type: one.type }).items, [{ ...one, length: null }]);
    t.equal(web.post('keys/update', { ...one, old, value: '[ "ä" ]' }), DONE);
    t.match(web.post('keys/update', { ...one, old, value: '1' }), /^409 .*no longer/);
    t.match(web.post('keys/add', { ...one, value: '1' }), /^400 /);
    t.equal(read().value, '["ä"]');
    t.match(web.run('TTL doc'), /\d{3}$/);
    web.run(`EVAL "redis.call('json.set','doc','$',cjson.encode(string.rep('x',65536)))" 0`);
    t.equal(read().valueOmitted, 2);
    t.match(web.post('keys/update', { ...one, old: read().value, value: '1' }), /^409 /);
  },
);

t.test('a Bloom filter is found, described, and takes items', async (t) => {
  const { atFollower: web } = plainScene();
  const one = { key: 'seen', type: 'MBbloom--' };
  t.equal(web.post('keys/create', { ...one, name: 'a' }), DONE);
  t.equal(web.post('keys/add', { ...one, name: 'b' }), DONE);
  t.match(web.post('keys/add', { ...one, name: 'a' }), /^409 .*probably/);
  t.has(web.call<KeyPage>('keys/scan', { type: one.type }).items, [{ ...one, length: 2 }]);
  t.has(web.call<ValuePage>('keys/read', { key: 'seen' }).items, [
    { name: 'Capacity', value: '100' },
  ]);
});

t.test('an edit keeps bytes and TTLs, and never saves over what was not seen', async (t) => {
  const { cluster, direct, atFollower: web } = plainScene();
  for (const type of ['string', 'hash', 'list', 'set', 'zset', 'stream']) {
    const name = { list: '0' }[type] ?? '1';
    const one = { key: type, type, name, value: type === 'stream' ? 'f "a b"' : '1' };
    t.equal(web.post('keys/create', { ...one, ttl: 1000 }), DONE);
    t.match(web.post('keys/create', one), /^409 .*exists/);
    if (type === 'stream') continue;
    t.equal(web.post('keys/update', { ...one, old: '1', value: '2' }), DONE);
    t.match(web.post('keys/update', { ...one, old: '1', value: '3' }), /^409 .*no longer/);
    t.has(web.call<ValuePage>('keys/read', { key: type }).items, [
      type === 'set' ? { name: '2' } : { value: '2' },
    ]);
    t.match(web.run(`TTL ${type}`), /\d{3}$/);
  }
  const field = { key: 'hash', type: 'hash', name: '1' };
  web.run('HEXPIRE hash 500 FIELDS 1 1');
  t.equal(web.post('keys/update', { ...field, old: '2', value: 'ä\\xff\\r\\\\' }), DONE);
  t.equal(cluster.ask(direct, ['HGET', 'hash', '1']), '\xc3\xa4\xff\r\\');
  t.ok(web.call<ValuePage>('keys/read', { key: 'hash' }).items[0]?.ttl);
  t.match(web.post('keys/add', { ...field, value: 'v' }), /^409 .*already has/);
  t.match(web.post('keys/add', { ...field, value: '\\q' }), /^400 .*invalid escape/);

  web.run(`HSET hash 1 ${'x'.repeat(70_000)}\nSET string ${'x'.repeat(70_000)}`);
  for (const key of ['hash', 'string']) {
    const old = web.call<ValuePage>('keys/read', { key }).items[0]?.value;
    t.match(web.post('keys/update', { key, type: key, name: '1', old, value: old }), /^409 /);
  }
  web.run('RPUSH list b 2');
  t.equal(web.post('keys/remove', { key: 'list', type: 'list', name: 2, old: '2' }), DONE);
  t.equal(web.run('LRANGE list 0 -1'), '1) "2"\n2) "b"');
  t.match(web.post('keys/expire', { key: 'list', ttl: 0 }), /^400 /);
  t.equal(web.post('keys/expire', { key: 'list', ttl: '' }), DONE);
  t.equal(web.run('TTL list'), '(integer) -1');
  t.equal(web.post('keys/delete', { key: 'list' }), DONE);
  t.match(
    web.post('keys/add', { key: 'list', type: 'list', value: 'v' }),
    /^409 .*no longer exists/,
  );
});

t.test(
  'the prompt prints like redis-cli, and refuses what needs a lasting connection',
  async (t) => {
    const { atFollower: web, atLeader } = plainScene();
    t.equal(web.run(`SET 'a b' "ä\\n\\""\n\nget "a b"\nGET no`), 'OK\n"\\xc3\\xa4\\n\\""\n(nil)');
    t.match(
      web.run('EVAL "return {1,2,3,4,5,6,7,8,{},{1,{2,3}}}" 0'),
      ' 9) (empty array)\n10) 1) (integer) 1\n    2) 1) (integer) 2\n       2) (integer) 3',
    );
    t.equal(web.run('WATCH n\nMULTI\nINCR n\nEXEC'), 'OK\nOK\nQUEUED\n1) (integer) 1');
    t.has(web.call('command', { command: 'SELECT 2' }), { db: 2 });
    t.match(web.run('SELECT 99\nDEL n'), /out of range\n\(not run\)$/);
    for (const line of [
      'SUBSCRIBE c',
      'raft monitor',
      'AUTH x',
      'HELLO 3',
      'CLIENT REPLY OFF',
      'MULTI',
      'GET "a',
    ]) {
      t.match(web.post('command', { command: `DEL n\n${line}` }), /^400 /, line);
    }
    t.equal(web.run('GET n'), '"1"');
    t.match(web.run('CLUSTER INFO'), /^cluster_state:ok\n/);
    t.match(web.run('SETRANGE big 999999 x\nGET big').slice(-30), '"... (934464 more bytes)');
    t.equal(web.run('CONFIG SET maxmemory-samples 7'), 'OK');
    t.match(atLeader.run('CONFIG GET maxmemory-samples'), '"7"');
  },
);

t.test('a blocking command is served, or cancelled without taking anything', async (t) => {
  const { cluster, direct, leader, follower, atFollower: web } = plainScene();
  const clients = follower.server?.clients.count;
  t.match(web.run('BLPOP q 0\nDEL q'), /^\(error\) TIMEOUT .*\n\(not run\)$/);
  cluster.ask(direct, ['RPUSH', 'q', 'job']);
  pass(cluster, 500);
  t.equal(follower.server?.clients.count, clients);
  new Pending(direct, 'BLPOP', 'delay', '1');
  new Pending(direct, 'RENAME', 'q', 'r');
  t.equal(web.run('BLPOP r 0'), '1) "r"\n2) "job"');
  leader.crash('kill');
  t.equal(web.run('INCR n'), '(integer) 1', 'a command waits for the next leader');
});

t.test('everything runs as the logged-in user', async (t) => {
  const { atFollower: admin } = plainScene();
  admin.run('ACL SETUSER app on >p ~app:* %R~ro:* +@read +@write\nMSET app:1 a ro:1 b secret c');
  const web = admin.with(basic('app', 'p'));
  for (const route of ['keys/scan', 'keys/biggest']) {
    const { items, hidden } = web.call<KeyPage>(route, {});
    t.same([items.map(({ key }) => key).sort(), hidden], [['app:1', 'ro:1'], 1]);
  }
  t.same(admin.api<UsersView>('users').denials, []);
  t.match(web.post('keys/read', { key: 'secret' }), /^403 .*NOPERM/);
  t.match(web.post('keys/scan', { pattern: 'absent' }), /^403 .*NOPERM/);
  t.match(web.post('keys/delete', { key: 'ro:1' }), /^403 /);
  t.match(web.post('keys/scan', { db: 1 }), /^403 .*select/);
  t.match(web.get('/api/v1/users'), /^403 /);
  const hash = { key: 'app:h', type: 'hash', name: 'f', value: 'v' };
  t.match(web.post('keys/create', { ...hash, ttl: 5 }), /^403 .*watch/);
  t.equal(web.post('keys/create', hash), DONE);
  t.match(web.run('MULTI\nDEL app:1\nEXEC'), /NOPERM.*\n\(not run\)/);
  t.match(web.run('GET secret'), /^\(error\) NOPERM/);
  const users = admin.api<UsersView>('users?search=app');
  t.same(users.items, [
    { name: 'app', isOn: true, passwords: 1, rules: '~app:* %R~ro:* -@all +@read +@write' },
  ]);
  t.has(users.denials, [{ user: 'app', object: 'secret', count: 2, client: '10.9.9.9:4711' }]);
  admin.run('ACL SETUSER app off');
  t.match(web.post('command', { command: 'GET app:1' }), /^401 /);
});

t.test('a default user that requirepass protects is not shown as open', async (t) => {
  const { cluster, direct, atLeader } = plainScene();
  const web = atLeader.with(basic('default', 'p'));
  const passwords = () => web.api<UsersView>('users').items.map((user) => user.passwords);
  web.run('ACL SETUSER guest on nopass');
  t.same(passwords(), [null, null]);
  cluster.ask(direct, ['CONFIG', 'SET', 'requirepass', 'p']);
  t.same(passwords(), [1, null]);
});

t.test('renames and the guards of the port hold for data', async (t) => {
  const { atFollower: web } = plainScene(
    '--rename-command',
    'DEL',
    'ERASE',
    '--rename-command',
    'MONITOR',
    'SPY',
  );
  web.run('SET k v');
  t.match(web.post('keys/delete', { key: 'k' }), /^403 .*renamed/);
  t.match(web.run('DEL k'), /unknown command/);
  t.match(web.post('command', { command: 'SPY' }), /^400 /);
  const erase = { command: 'ERASE k' };
  for (const headers of [
    { origin: 'http://other.test' },
    { host: 'other.test' },
    { 'content-type': 'text/plain' },
  ]) {
    t.match(web.with(headers).post('command', erase), /^40[03] /);
  }
  t.match(web.get('/api/v1/command?command=ERASE+k'), /^405 /);
  t.equal(web.run('ERASE k\nCONFIG SET protected-mode yes'), '(integer) 1\nOK');
  t.match(web.post('command', erase), /^403 .*Protected mode/);
});

t.test('commands have percentiles, and an evicted key counts once', async (t) => {
  const { cluster, atFollower: web, atLeader } = plainScene('--maxmemory-policy', 'allkeys-random');
  web.run(Array.from({ length: 20 }, (_, i) => `SETRANGE k${i} 9999 x`).join('\n'));
  const { items } = atLeader.api<Listing<CommandView>>('commands?search=setrange');
  t.match(items, [{ name: 'setrange', calls: 20, failed: 0, p99: Number }]);
  web.run('CONFIG SET maxmemory 1\nSET a b');
  pass(cluster, 3000);
  const { points } = web.api<ClusterStatsView>('cluster/stats');
  const evicted = points.reduce((sum, point) => sum + point.evictedPerSecond, 0);
  t.ok(evicted > 17 && evicted < 24, `${evicted} keys`);
});

t.test('a scan names a disabled command instead of hiding all keys', async (t) => {
  const { atFollower: web } = plainScene('--rename-command', 'MEMORY', 'MEM');
  web.run('SET a 1');
  t.match(web.post('keys/biggest'), /^403 .*'memory' command is renamed/);
  t.has(web.call<KeyPage>('keys/scan', {}).items, [{ key: 'a', bytes: null }]);
});
