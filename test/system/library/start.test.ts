import { existsSync, mkdirSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import t from 'tap';
import { start } from '../../../src/library/start.ts';
import {
  eventually,
  freePort,
  isFree,
  listenOn,
  temporaryFolder,
} from '../../support/real-cluster.ts';
import { call, isAlive } from './calls.ts';

t.setTimeout(120_000);

const base = temporaryFolder('library');
const temporary = path.join(base, 'tmp');
mkdirSync(temporary);
process.env['TMPDIR'] = temporary;
t.teardown(() => rmSync(base, { recursive: true, force: true }));

t.test('servers that start at once are separate, and leave nothing behind', async (t) => {
  const [one, two] = await Promise.all([start(), start()]);
  const pids = [one, two].map(({ nodes }) => nodes[0].pid);
  t.equal(one.url, `redis://127.0.0.1:${one.port}`);
  t.equal(await call(one, 'INCR', 'a'), 1);
  t.equal(await call(two, 'GET', 'a'), null);
  t.equal(readdirSync(temporary).length, 2);
  await t.rejects(one.advanceTime(1), { code: 'NOT_ALLOWED', message: /enable-advance-time/ });
  await t.rejects(call(one, 'CONFIG', 'SET', 'enable-advance-time', 'yes'), /immutable/);
  t.same(await call(one, 'WAITAOF', '1', '0', '0'), [1, 0]);
  await Promise.all([one.stop(), one.stop(), two.stop()]);
  t.same(pids.filter(isAlive), []);
  t.same(readdirSync(temporary), []);
  t.ok(await isFree(one.port));
  await t.rejects(one.nodes[0].restart(), { code: 'STOPPED' });
});

t.test('a dir is locked while it is in use, and reopens with its data', async (t) => {
  const dir = path.join(base, 'new', 'dätä "1"');
  {
    await using server = await start({ dir, maxmemory: '64mb' });
    await call(server, 'SET', 'a', '1');
    await t.rejects(start({ dir }), { code: 'LOCKED', message: /another server is running/ });
    t.equal(await call(server, 'INCR', 'a'), 2);
    await call(server, 'CONFIG', 'SET', 'maxmemory', '1');
  }
  await using again = await start({ dir, maxmemory: '64mb' });
  t.equal(await call(again, 'INCR', 'b'), 1, 'an option beats an old CONFIG SET');
  t.equal(await call(again, 'GET', 'a'), '2');
  t.ok(existsSync(path.join(dir, 'redisraft.db')));
});

t.test('parameters override an included file, and the URL has the password', async (t) => {
  const include = path.join(base, 'redis.conf');
  writeFileSync(include, 'port 1\ndir /nowhere\ndaemonize yes\nmaxmemory 1mb\ntimeout 77\n');
  const lines: string[] = [];
  await using server = await start({
    include,
    maxmemory: '64mb',
    requirepass: 'pä ss/"@',
    'http-port': 'auto',
    log: (line) => lines.push(line),
  });
  t.equal(decodeURIComponent(new URL(server.url).password), 'pä ss/"@');
  t.match(await call(server, 'INFO', 'memory'), 'maxmemory:67108864');
  t.same(await call(server, 'CONFIG', 'GET', 'timeout'), ['timeout', '77']);
  const probe = await fetch(`http://127.0.0.1:${server.nodes[0].ports['http-port']}/livez`);
  t.equal(probe.status, 200);
  await server.stop();
  t.match(lines.join('\n'), 'Ready to accept connections');
});

t.test('a start that fails rejects with the cause, and leaves nothing behind', async (t) => {
  await t.rejects(start({ maxmemroy: 1 }), { code: 'BAD_CONFIG', message: /mean 'maxmemory'/ });
  const port = await freePort();
  const taken = await listenOn(port);
  t.teardown(() => taken?.close());
  await t.rejects(start({ port, dir: path.join(temporary, 'a/b'), loglevel: 'nothing' }), {
    code: 'EADDRINUSE',
    message: new RegExp(`:${port}`),
  });
  await t.rejects(start({ 'http-port': port }), { code: 'EADDRINUSE', message: /http-port/ });
  await t.rejects(start({ logfile: path.join(base, 'no/log') }), {
    code: 'ENOENT',
    message: /no.log/,
  });
  await t.rejects(start({ aclfile: 'none.acl' }), {
    code: 'BAD_CONFIG',
    message: /ENOENT.*Correct the path/,
  });
  await t.rejects(start({ include: 'none.conf' }), {
    code: 'BAD_CONFIG',
    message: /^Cannot include 'none.conf'.*Name a readable file/,
  });
  await t.rejects(start({ unixsocket: 'none/s' }), { message: /directory does not exist. Change/ });
  await t.rejects(start({ startTimeout: 1 }), { code: 'TIMEOUT' });
  t.same(readdirSync(temporary), []);
});

t.test('relative paths keep their meaning when the host changes its directory', async (t) => {
  const before = process.cwd();
  writeFileSync(path.join(base, 'relative.conf'), 'timeout 33\n');
  process.chdir(base);
  const server = await start({ include: 'relative.conf' }).finally(() => process.chdir(before));
  t.teardown(() => server.stop());
  await server.nodes[0].restart();
  t.same(await call(server, 'CONFIG', 'GET', 'timeout'), ['timeout', '33']);
});

t.test('the time does not advance on only one side of a replication', async (t) => {
  const options = { 'enable-advance-time': true };
  await using primary = await start(options);
  await call(primary, 'SET', 'a', '1', 'EX', '600');
  await using replica = await start({ ...options, replicaof: `127.0.0.1 ${primary.port}` });
  await eventually('the copy', async () => (await call(replica, 'GET', 'a')) ?? undefined);
  for (const server of [primary, replica])
    await t.rejects(server.advanceTime(700_000), { code: 'NOT_ALLOWED', message: /replica/ });
  await call(replica, 'REPLICAOF', 'NO', 'ONE');
  await replica.advanceTime(700_000);
  t.same([await call(primary, 'GET', 'a'), await call(replica, 'GET', 'a')], ['1', null]);
});
