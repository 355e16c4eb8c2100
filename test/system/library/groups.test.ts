import { rmSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { Cluster, Redis } from 'ioredis';
import t from 'tap';
import { start } from '../../../src/library/start.ts';
import { temporaryFolder } from '../../support/real-cluster.ts';
import { call } from './calls.ts';

t.setTimeout(180_000);

const HOUR = 3_600_000;

t.test('groups serve plain and cluster clients, advance their time, and reopen', async (t) => {
  const dir = temporaryFolder('library-groups');
  t.teardown(() => rmSync(dir, { recursive: true, force: true }));
  writeFileSync(path.join(dir, 'users.acl'), 'user default on >secret ~* &* +@all\n');
  const options = {
    dir,
    groups: 2,
    aclfile: 'users.acl',
    maxmemory: '64mb',
    unixsocket: 'redis.sock',
    'enable-advance-time': true,
  };
  {
    await using server = await start(options);
    const cluster = new Cluster([server.url], { redisOptions: { password: 'secret' } });
    t.teardown(() => cluster.disconnect());
    for (const key of ['a', 'b']) await cluster.set(key, key, 'PX', 2 * HOUR);
    t.same(await Promise.all(cluster.nodes('master').map((node) => node.dbsize())), [1, 1]);
    cluster.disconnect();
    for (const wrong of [-1, 0.5, '1', Number.NaN, undefined, 1e13])
      await t.rejects(server.advanceTime(wrong), { code: 'BAD_ARGUMENT' });
    await t.rejects(server.leader(2), { code: 'BAD_ARGUMENT' });
    await server.advanceTime(HOUR);
    await call(server, 'CONFIG', 'SET', 'maxmemory', '1');
    await (await server.leader(1)).kill();
    await t.rejects(server.advanceTime(HOUR), { code: 'NO_MAJORITY', message: /group 1/ });
  }
  await using again = await start(options);
  t.same(await call(again, 'MGET', 'a', 'b'), ['a', 'b']);
  const local = new Redis(path.join(again.nodes[0].dir, 'redis.sock'), { password: 'secret' });
  t.teardown(() => local.disconnect());
  t.same(await local.mget('a', 'b'), ['a', 'b'], 'a Unix socket serves all groups');
  local.disconnect();
  const fill = "for i = 1, 10000 do redis.call('SET', KEYS[1] .. i, i, 'EX', 600) end";
  await call(again, 'EVAL', fill, '1', '{a}');
  await again.advanceTime(HOUR);
  t.equal(await call(again, 'DBSIZE'), 0);
  t.equal(await call(again, 'MSETNX', 'a', '1', 'b', '2'), 1);
});
