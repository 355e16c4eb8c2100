import t from 'tap';
import { eventually, RealCluster } from '../../support/real-cluster.ts';
import { REDIS_7, RedisProcess } from '../migration/redis-process.ts';

t.test(
  'a Redis without search follows a cluster that has indexes',
  { skip: REDIS_7.skip },
  async (t) => {
    const cluster = await RealCluster.start(1);
    t.teardown(() => cluster.stop());
    const node = await cluster.leader();
    await node.call('FT.CREATE', 'i', 'SCHEMA', 't', 'TAG');
    await node.call('HSET', 'd', 't', 'x');
    const redis = await RedisProcess.start(REDIS_7, ['--propagation-error-behavior', 'panic']);
    t.teardown(() => redis.stop());
    await redis.run([['REPLICAOF', '127.0.0.1', `${node.port}`]]);
    const hasKeys = (count: number): Promise<boolean> =>
      eventually(
        `it has ${count} keys`,
        async () =>
          (await redis.run([['DBSIZE']]))[0]?.match(/\d+/)?.[0] === `${count}` || undefined,
      );
    t.ok(await hasKeys(1));
    await node.call('FT.ALIASADD', 'a', 'i');
    await node.call('FLUSHALL');
    t.ok(await hasKeys(0));
  },
);
