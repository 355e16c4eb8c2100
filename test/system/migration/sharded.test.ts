/** One file is spread over the groups of a sharded cluster, and comes back as one. */
import { writeFileSync } from 'node:fs';
import path from 'node:path';
import t from 'tap';
import { Dataset, everyType } from '../../redis-files/fixture.ts';
import { admin } from '../../support/admin-fixture.ts';
import { eventually, RealCluster, temporaryFolder } from '../../support/real-cluster.ts';
import { REDIS_7, RedisProcess } from './redis-process.ts';

const EQUAL = { status: 0, out: /^113 keys compared, no difference/ };

t.test('import, compare and export cover all groups', { skip: REDIS_7.skip }, async (t) => {
  const redis = await RedisProcess.start(REDIS_7, ['--enable-debug-command', 'yes']);
  t.teardown(() => redis.stop());
  await redis.run([...everyType(20), ['DEBUG', 'POPULATE', '100'], ['SAVE']]);
  const cluster = await RealCluster.unformed(2, [
    '--cluster-enabled',
    'yes',
    '--raft.follower-proxy',
    'yes',
  ]);
  t.teardown(() => cluster.stop());
  const [first, second] = cluster.nodes;
  if (first === undefined || second === undefined) throw new Error('there are two nodes');
  const address = `127.0.0.1:${second.port}`;
  const file = path.join(redis.dir, 'dump.rdb');
  await second.call('CLUSTER', 'ADDSLOTSRANGE', '8000', '16383');
  t.match(await admin(['import', '--to', address, file]), {
    error: /is not served. The cluster is unchanged/,
  });
  await first.call('CLUSTER', 'ADDSLOTSRANGE', '0', '7999');
  await first.call('CLUSTER', 'MEET', '127.0.0.1', `${second.port}`);
  await eventually('the groups know each other', async () => {
    const states = await Promise.all(cluster.nodes.map((node) => node.call('CLUSTER', 'INFO')));
    return states.every((state) => /cluster_state:ok/.test(String(state))) || undefined;
  });
  await first.call(
    'FUNCTION',
    'LOAD',
    "#!lua name=old\nredis.register_function('old', function() end)",
  );
  const other = path.join(redis.dir, 'other.rdb');
  writeFileSync(other, new Dataset([['SET', 'other', 'v']]).rdb());
  await redis.run([['SET', 'other', 'v']]);
  t.match(await admin(['import', '--to', address, '--replace', file, other]), {
    out: /^2 files: 113 keys loaded/,
  });
  t.match(await admin(['compare', redis.address, address]), EQUAL);
  for (const node of cluster.nodes) {
    t.match((await node.info('keyspace'))['db0'], /^keys=[4-6]\d,/);
    t.equal(await node.call('FCALL', 'one', '0'), 1);
  }
  const dir = temporaryFolder('redis');
  t.match(await admin(['export', '--from', address, path.join(dir, 'dump.rdb')]), {
    out: /113 keys/,
  });
  const back = await RedisProcess.start(REDIS_7, [], dir);
  t.teardown(() => back.stop());
  t.match(await admin(['compare', address, back.address]), EQUAL);
});
