import { copyFileSync, readdirSync, statSync, truncateSync } from 'node:fs';
import path from 'node:path';
import t, { type Test } from 'tap';
import { admin } from '../../support/admin-fixture.ts';
import { launchFor } from '../../support/launch.ts';
import { eventually, freePort, RealCluster, RealNode, ROOT } from '../../support/real-cluster.ts';
import { REDIS_7, RedisProcess } from './redis-process.ts';

const skip = REDIS_7.skip;
const NO_PREAMBLE = ['--appendonly', 'yes', '--aof-use-rdb-preamble', 'no'];

let cluster: RealCluster;
let node: RealNode;
t.before(async () => {
  cluster = await RealCluster.start(1);
  node = await cluster.leader();
});
t.teardown(() => cluster.stop());

async function started(t: Test, ...options: string[]): Promise<RedisProcess> {
  const always = ['--repl-diskless-sync-delay', '0', '--enable-debug-command', 'yes'];
  const redis = await RedisProcess.start(REDIS_7, [...always, ...options]);
  t.teardown(() => redis.stop());
  return redis;
}

async function shows(redis: RedisProcess, text: RegExp): Promise<void> {
  await eventually(
    `${text}`,
    async () => text.test((await redis.run([['INFO']])).join()) || undefined,
  );
}

async function rewritten(redis: RedisProcess): Promise<string> {
  await redis.run([['BGREWRITEAOF']]);
  await shows(redis, /aof_rewrite_in_progress:0/);
  return path.join(redis.dir, 'appendonlydir');
}

function importing(...words: string[]): ReturnType<typeof admin> {
  return admin(['import', '--to', `127.0.0.1:${node.port}`, '--replace', ...words]);
}

async function foundedOn(t: Test, dir: string, ...options: string[]): Promise<RealNode> {
  const founder = new RealNode(await freePort(), dir, ['--raft.init', 'yes', ...options]);
  t.teardown(() => founder.stop('SIGKILL'));
  founder.spawn();
  return founder;
}

for (const [level, fullSyncs] of [
  ['3', 0],
  ['2', 1],
] as const) {
  t.test(
    `after FAILOVER TO, Redis's replica uses the right database, level ${level}`,
    { skip },
    async (t) => {
      const own = await RealCluster.start(1, ['--raft.max-feature-level', level]);
      t.teardown(() => own.stop());
      const leader = await own.leader();
      const redis = await started(t);
      const replica = await started(t, '--replicaof', '127.0.0.1', `${redis.port}`);
      await shows(replica, /master_link_status:up/);
      // The file that balsa gets then names database 0, though the replica stays in 3.
      await redis.run([
        ['SELECT', '3'],
        ['SET', 'k', 'three'],
      ]);
      await leader.call('REPLICAOF', '127.0.0.1', `${redis.port}`);
      await shows(redis, /state=online.*state=online/s);
      await redis.run([['FAILOVER', 'TO', '127.0.0.1', `${leader.port}`]]);
      await shows(redis, /master_link_status:up/);
      await leader.call('SET', 'k', 'new');
      const both = await eventually('the write arrives', async () => {
        const values = await replica.run([
          ['SELECT', '0'],
          ['GET', 'k'],
          ['SELECT', '3'],
          ['GET', 'k'],
        ]);
        return values.join().includes('new') ? values : undefined;
      });
      t.match(both, ['OK', /new/, 'OK', /three/]);
      t.equal((await leader.info('stats'))['sync_full'], `${fullSyncs}`);
    },
  );
}

t.test('REPLICAOF with another name of the own node ends by itself', async (t) => {
  t.match(await node.call('REPLICAOF', 'localhost', `${node.port}`), { text: /Already connected/ });
  await node.call('REPLICAOF', '::ffff:127.0.0.1', `${node.port}`);
  await eventually('it takes writes', () => node.call('SET', 'k', 'v').catch(() => undefined));
  t.match(node.log, /which is a node of this cluster/);
});

t.test('the parts of an append-only file are joined, or refused', { skip }, async (t) => {
  const redis = await started(t, '--appendonly', 'yes');
  await redis.run([['MSET', 'gone', '1', 'kept', '1']]);
  const folder = await rewritten(redis);
  await redis.run([['DEL', 'gone']]);
  const all = readdirSync(folder)
    .sort()
    .map((name) => path.join(folder, name));
  const [base = '', increment = ''] = all;
  for (const paths of [all, [increment, base]]) {
    t.match(await importing(...paths), { status: 0 });
    t.same(await node.call('KEYS', '*'), ['kept']);
  }
  const copies = [base, increment].map((file) => path.join(redis.dir, path.basename(file)));
  for (const [i, copy] of copies.entries()) copyFileSync(all[i] as string, copy);
  for (const paths of [[base], [increment], copies])
    t.match(await importing(...paths), { status: 1, error: /appendonly\.aof\.manifest/ });
  t.same(await node.call('KEYS', '*'), ['kept']);
});

t.test('--until before the rewrite of a base without RDB data is refused', { skip }, async (t) => {
  const redis = await started(t, ...NO_PREAMBLE, '--aof-timestamp-enabled', 'yes');
  await redis.run([['SET', 'k', 'v']]);
  const folder = await rewritten(redis);
  await node.call('SET', 'precious', 'yes');
  t.match(await importing('--until', `${Math.floor(Date.now() / 1000) - 60}`, folder), {
    status: 1,
    error: /begins at .* The cluster is unchanged/,
  });
  t.equal(await node.call('GET', 'precious'), 'yes');
});

t.test('a base that is cut short is refused, though nothing follows it', { skip }, async (t) => {
  const redis = await started(t, ...NO_PREAMBLE);
  await redis.run([['DEBUG', 'POPULATE', '1000']]);
  const folder = await rewritten(redis);
  const base = path.join(folder, 'appendonly.aof.2.base.aof');
  truncateSync(base, statSync(base).size - 3);
  t.match(await importing(folder), { status: 1, error: /base\.aof, offset \d+/ });
  const founder = await foundedOn(t, redis.dir, '--appendonly', 'yes');
  t.match([await founder.exited(), founder.log], [1, /Cannot load Redis's data: .*base\.aof/]);
});

t.test('a start on an old RDB file names the append-only file beside it', { skip }, async (t) => {
  const redis = await started(t, '--appendonly', 'yes');
  await redis.run([['SET', 'k', 'old'], ['SAVE'], ['SET', 'k', 'new']]);
  const founder = await foundedOn(t, redis.dir);
  await eventually('it has loaded', async () => /Loaded 1 keys/.test(founder.log) || undefined);
  t.match(founder.log, /WARNING: \S*appendonly\.aof\.manifest is NOT loaded.*appendonly yes/);
});

t.test('an append-only file may use the names of rename-command', { skip }, async (t) => {
  const options = ['--appendonly', 'yes', '--rename-command', 'FLUSHDB', 'wipe'];
  // With everysec, Redis delays writes while its disk is busy.
  const redis = await started(t, ...options, '--appendfsync', 'always');
  await redis.run([['SET', 'gone', '1'], ['wipe'], ['SET', 'kept', '1']]);
  const folder = path.join(redis.dir, 'appendonlydir');
  t.match(await importing('--renamed', 'FLUSHDB', folder), { status: 2 });
  t.match(await importing('--renamed', 'FLUSHDB=wipe', folder), { status: 0 });
  t.same(await node.call('KEYS', '*'), ['kept']);
  const founder = await foundedOn(t, redis.dir, ...options);
  const keys = await eventually('it serves', () =>
    founder.call('KEYS', '*').catch(() => undefined),
  );
  t.same(keys, ['kept']);
});

t.test('follow neither reads nor acknowledges ahead of its reader', { skip }, async (t) => {
  const redis = await started(t, '--repl-backlog-size', '64mb');
  const program = path.join(ROOT, 'bin/balsa-admin');
  const { stdout } = launchFor(t, [
    process.execPath,
    program,
    'follow',
    '--from',
    redis.address,
  ]).process;
  stdout.pause();
  await shows(redis, /state=online/);
  const writes = Array.from({ length: 400 }, () => ['SET', 'k', 'v'.repeat(100_000)]);
  await redis.run(writes);
  t.same(await redis.run([['WAIT', '1', '1500']]), ['0']);
  const [replicas = ''] = await redis.run([['CLIENT', 'LIST', 'TYPE', 'replica']]);
  t.ok(Number(/omem=(\d+)/.exec(replicas)?.[1]) > 20e6, 'most of it waits at the source');
  let lines = 0;
  stdout.resume().on('data', (text: string) => {
    lines += text.split('\n').length - 1;
  });
  t.same(await redis.run([['WAIT', '1', '30000']]), ['1']);
  await eventually('all lines are read', async () => lines === writes.length + 1 || undefined);
});
