/** A cluster follows real servers under writes, and takes over from them. Leaders die meanwhile. */
import path from 'node:path';
import t, { type Test } from 'tap';
import { everyType, FAR } from '../../redis-files/fixture.ts';
import { admin } from '../../support/admin-fixture.ts';
import { eventually, RealCluster } from '../../support/real-cluster.ts';
import { PEERS, REDIS_7, REWRITTEN, RedisProcess } from './redis-process.ts';

const PASSWORD = 'secret';

let cluster: RealCluster;
t.before(async () => {
  cluster = await RealCluster.start(3, [
    '--raft.follower-proxy',
    'yes',
    '--raft.cluster-password',
    'nodes',
    '--masterauth',
    PASSWORD,
  ]);
});
t.teardown(() => cluster.stop());

async function linkIsUp(): Promise<void> {
  await eventually('the link is up', async () => {
    const info = await (await cluster.leader()).info('replication');
    return (
      (info['source_state'] === 'following' && info['master_link_status'] === 'up') || undefined
    );
  });
}

async function isEqual(t: Test, redis: RedisProcess): Promise<void> {
  const target = `127.0.0.1:${(await cluster.leader()).port}`;
  t.match(await admin(['compare', '--source-password', PASSWORD, redis.address, target]), {
    status: 0,
    out: /no difference/,
  });
}

for (const [i, peer] of PEERS.entries()) {
  t.test(
    `${peer.name} is followed through a change of leader, and hands over`,
    { skip: peer.skip },
    async (t) => {
      const diskless = [
        '--repl-diskless-sync',
        i === 0 ? 'no' : 'yes',
        '--repl-diskless-sync-delay',
        '0',
      ];
      const redis = await RedisProcess.start(peer, diskless);
      t.teardown(() => redis.stop());
      const timed =
        peer.fieldTtls === null ? [] : [['HPEXPIREAT', 'hash', FAR, 'FIELDS', '1', 'f1']];
      await redis.run([...everyType(600), ...timed, ['CONFIG', 'SET', 'requirepass', PASSWORD]]);
      await (await cluster.follower()).call('REPLICAOF', '127.0.0.1', `${redis.port}`);
      await linkIsUp();
      await redis.run([
        ...REWRITTEN,
        ['SET', 'passing', 'v', 'PX', '50'],
        ['SELECT', '3'],
        ['INCR', 'n'],
      ]);
      t.same(await redis.run([['WAIT', '1', '10000']]), ['1']);
      const before = await cluster.leader();
      if (i === 0) await before.stop('SIGKILL');
      else await before.call('RAFT.TRANSFER_LEADER');
      await redis.run(Array.from({ length: 200 }, () => ['INCR', 'n']));
      await linkIsUp();
      t.match(await redis.run([['INFO', 'stats']]), [/sync_full:1\r\nsync_partial_ok:[1-9]/]);
      const leader = await cluster.leader();
      if (i === 0) {
        await before.start();
        await leader.call('REPLICAOF', 'NO', 'ONE');
      } else {
        await redis.run([
          ['INCR', 'n'],
          ['FAILOVER', 'TO', '127.0.0.1', `${leader.port}`],
        ]);
        await eventually(
          'it leads',
          async () => (await leader.info('replication'))['role'] === 'master' || undefined,
        );
        t.match(await redis.run([['INCR', 'n']]), [/READONLY/]);
      }
      await isEqual(t, redis);
      t.equal(await leader.call('INCR', 'after'), 1);
    },
  );
}

t.test(
  'an import goes on when its node, the leader, is killed',
  { skip: REDIS_7.skip },
  async (t) => {
    const redis = await RedisProcess.start(REDIS_7, [
      '--enable-debug-command',
      'yes',
      '--rdbcompression',
      'no',
    ]);
    t.teardown(() => redis.stop());
    await redis.run([['DEBUG', 'POPULATE', '3000', 'key', '2000'], ['SAVE']]);
    const victim = await cluster.leader();
    const before = await victim.lastIndex();
    const file = path.join(redis.dir, 'dump.rdb');
    const running = admin(['import', '--to', `127.0.0.1:${victim.port}`, '--replace', file]);
    while ((await victim.lastIndex()) < before + 5);
    await victim.stop('SIGKILL');
    t.match(await running, { status: 0, out: /3000 keys loaded/ });
    const follower = `127.0.0.1:${(await cluster.follower()).port}`;
    t.match(await admin(['compare', redis.address, follower]), {
      status: 0,
      out: /^3000 keys compared/,
    });
    await victim.start();
    await cluster.converged();
  },
);
