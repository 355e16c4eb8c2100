/** Strings that a snapshot stores apart from their keys reach every reader of snapshots. */
import path from 'node:path';
import t from 'tap';
import { admin, folderOf } from '../../support/admin-fixture.ts';
import { RealCluster, temporaryFolder } from '../../support/real-cluster.ts';
import { REDIS_7, RedisProcess } from './redis-process.ts';

function* sessions(): Iterable<string[]> {
  for (const db of ['0', '3']) {
    yield ['SELECT', db];
    for (let i = 0; i < 60; i++) {
      const text = `${db}:${i}:`.padEnd(400 + 140 * i, `${i}`);
      yield ['SET', `k${i}`, text, ...(i % 2 === 0 ? ['EX', `${9000 + i}`] : [])];
    }
    yield ['SAVE'];
    yield ['DEL', 'k5', 'k20', 'k21'];
    yield ['SET', 'k'.repeat(600), 'v'.repeat(600)];
    yield ['EXPIRE', 'k7', '8000'];
    yield ['HSET', 'k20', 'f', 'v'];
  }
}

t.test('export, backup and a new node have them all', { skip: REDIS_7.skip }, async (t) => {
  const cluster = await RealCluster.start(1);
  t.teardown(() => cluster.stop());
  const node = await cluster.leader();
  const address = `127.0.0.1:${node.port}`;
  const client = await node.client();
  for (const words of sessions()) await client.ok(...words);
  client.close();

  const dir = temporaryFolder('redis');
  t.match(await admin(['export', '--from', address, path.join(dir, 'dump.rdb')]), { status: 0 });
  const redis = await RedisProcess.start(REDIS_7, [], dir);
  t.teardown(() => redis.stop());
  t.match(await admin(['compare', address, redis.address]), {
    status: 0,
    out: /^118 keys compared, no difference/,
  });

  const backup = path.join(folderOf(t), 'backup');
  t.match(await admin(['backup', '--from', address, backup]), { status: 0 });
  t.match(await admin(['verify', backup]), { status: 0 });

  for (const key of ['k8', 'k9']) await node.call('EXPIRE', key, '7000');
  await node.call('RAFT.DEBUG', 'COMPACT');
  const newcomer = await cluster.newcomer();
  await newcomer.start();
  await newcomer.call('RAFT.CLUSTER', 'JOIN', address);
  await cluster.voting(2);
  await cluster.converged();
  await t.resolves(cluster.digest());
});
