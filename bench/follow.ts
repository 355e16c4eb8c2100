import { setTimeout as sleep } from 'node:timers/promises';
import { admin } from '../test/support/admin-fixture.ts';
import { eventually, RealCluster } from '../test/support/real-cluster.ts';
import { REDIS_7, RedisProcess } from '../test/system/migration/redis-process.ts';

/**
 * Three nodes follow a redis-server with KEYS=1000000 keys under RATE=5000 writes a second. After the load
 * the leader is killed KILLS=3 times; then they cut over, and the data is compared.
 */
const KEYS = Number(process.env['KEYS'] ?? 1_000_000);
const RATE = Number(process.env['RATE'] ?? 5000);
const KILLS = Number(process.env['KILLS'] ?? 3);
const PATIENCE_MS = 600_000;

const redis = await RedisProcess.start(REDIS_7, [
  '--enable-debug-command',
  'yes',
  '--repl-backlog-size',
  '256mb',
]);
const cluster = await RealCluster.start(3);
let writes = 0;
let isWriting = true;

/** Increments show a write that is lost or repeated; some keys expire. */
async function write(): Promise<void> {
  for (const started = performance.now(); isWriting; await sleep(10)) {
    const commands: string[][] = [];
    for (; writes < ((performance.now() - started) * RATE) / 1000; writes++) {
      const key = (writes * 7919) % KEYS;
      if (writes % 10 === 0) commands.push(['SET', `key:${key}`, 'brief', 'PX', '2000']);
      else
        commands.push(
          writes % 2 === 0 ? ['APPEND', `key:${key}`, '+'] : ['INCR', `counter:${key % 1000}`],
        );
    }
    await redis.run(commands);
  }
}

/** Returns the seconds until the cluster has all that the source has now. */
async function caughtUp(): Promise<string> {
  const started = performance.now();
  const goal = Number(
    /master_repl_offset:(\d+)/.exec((await redis.run([['INFO', 'replication']])).join())?.[1],
  );
  const isThere = async (): Promise<true | undefined> => {
    const info = await (await cluster.leader(PATIENCE_MS)).info('replication');
    return (
      (info['master_link_status'] === 'up' && Number(info['source_offset']) >= goal) || undefined
    );
  };
  await eventually('the cluster has caught up', isThere, PATIENCE_MS);
  return ((performance.now() - started) / 1000).toFixed(1);
}

try {
  await redis.run([['DEBUG', 'POPULATE', `${KEYS}`, 'key', '50']]);
  const writing = write();
  await (await cluster.leader()).call('REPLICAOF', '127.0.0.1', `${redis.port}`);
  console.log(`${KEYS} keys loaded after ${await caughtUp()} s`);
  for (let kill = 1; kill <= KILLS; kill++) {
    await sleep(3000);
    const victim = await cluster.leader();
    await victim.stop('SIGKILL');
    await sleep(100);
    console.log(`leader kill ${kill}: following again after ${await caughtUp()} s`);
    await victim.start();
    await eventually(
      'it is back',
      async () => (await victim.info('persistence'))['loading'] === '0' || undefined,
      PATIENCE_MS,
    );
  }
  isWriting = false;
  await writing;
  await caughtUp();
  const leader = await cluster.leader();
  await leader.call('REPLICAOF', 'NO', 'ONE');
  const stats = (await redis.run([['INFO', 'stats']])).join();
  console.log(
    `${writes} writes; ${stats.match(/sync_(full|partial_ok):\d+/g)?.join(', ')} (bar: one full)`,
  );
  const { out, error } = await admin(['compare', redis.address, `127.0.0.1:${leader.port}`]);
  console.log(out + error);
} finally {
  isWriting = false;
  await cluster.stop();
  await redis.stop();
}
