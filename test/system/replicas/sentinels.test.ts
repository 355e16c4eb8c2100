/** Real Sentinels, one of each installed release, fail over lone servers. */
import { mkdirSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { Redis } from 'ioredis';
import t, { type Test } from 'tap';
import { folderOf } from '../../support/admin-fixture.ts';
import { eventually, freePort, RealNode } from '../../support/real-cluster.ts';
import { PEERS, type Peer, REDIS_7 } from '../migration/redis-process.ts';

const PASSWORD = 'secret1';
const TIMEOUT = 90_000;

async function configured(t: Test, lines: readonly string[], flag: string): Promise<RealNode> {
  const node = new RealNode(await freePort(), path.join(folderOf(t), 'data'));
  const file = path.join(node.dir, 'redis.conf');
  mkdirSync(node.dir);
  writeFileSync(
    file,
    ['bind 127.0.0.1', `port ${node.port}`, `dir ${node.dir}`, ...lines, ''].join('\n'),
  );
  node.words = [file, flag];
  t.teardown(() => node.stop('SIGKILL'));
  return node;
}

async function server(t: Test, ...lines: string[]): Promise<RealNode> {
  const node = await configured(
    t,
    [`requirepass ${PASSWORD}`, `masterauth ${PASSWORD}`, ...lines],
    '--standalone',
  );
  node.password = PASSWORD;
  await node.start();
  return node;
}

async function sentinel(t: Test, peer: Peer, primary: RealNode): Promise<RealNode> {
  const lines = [
    `sentinel monitor main 127.0.0.1 ${primary.port} 2`,
    `sentinel auth-pass main ${PASSWORD}`,
    'sentinel down-after-milliseconds main 3000',
    'sentinel failover-timeout main 10000',
  ];
  const node = await configured(t, lines, '--sentinel');
  node.program = (peer.skip === false ? peer : REDIS_7).program();
  await node.start();
  await node.call('SENTINEL', 'DEBUG', 'info-period', '1000', 'publish-period', '500');
  return node;
}

async function until(what: string, holds: () => Promise<boolean>): Promise<void> {
  await eventually(what, async () => (await holds()) || undefined, TIMEOUT);
}

async function follow(primary: RealNode, ...replicas: RealNode[]): Promise<void> {
  for (const replica of replicas) {
    await until(`${replica.port} follows ${primary.port}`, async () => {
      const info = await replica.info('replication');
      return info['master_port'] === `${primary.port}` && info['master_link_status'] === 'up';
    });
  }
}

t.test(
  'Sentinels promote a replica, demote the old primary, and fail back',
  { skip: REDIS_7.skip },
  async (t) => {
    const a = await server(t);
    const line = `replicaof 127.0.0.1 ${a.port}`;
    const [b, c] = await Promise.all([server(t, line), server(t, line, 'replica-priority 0')]);
    await follow(a, b, c);
    const sentinels = await Promise.all(PEERS.map((peer) => sentinel(t, peer, a)));
    const agreeOn = async ({ port }: RealNode): Promise<void> => {
      const view = `status=ok,address=127.0.0.1:${port},slaves=2,sentinels=3`;
      for (const one of sentinels)
        await until(
          view,
          async () => (await one.info('sentinel'))['master0']?.endsWith(view) === true,
        );
    };
    await agreeOn(a);
    const client = new Redis({
      name: 'main',
      sentinels: sentinels.map(({ port }) => ({ host: '127.0.0.1', port })),
      password: PASSWORD,
      maxRetriesPerRequest: null,
    }).on('error', () => {});
    t.teardown(() => client.disconnect());
    t.same([await client.incr('n'), await client.wait(2, 0)], [1, 2]);

    await a.stop('SIGKILL');
    await agreeOn(b);
    t.equal(await client.incr('n'), 2);
    await a.start();
    await follow(b, a, c);
    for (const { log } of [a, b, c]) t.match(log, "Redis's guarantee, not balsa's");

    // A Sentinel accepts SENTINEL FAILOVER by what it saw last, and gives up if the replica is not ready.
    for (const one of sentinels) {
      await until('the Sentinel sees both replicas in sync', async () => {
        const seen = String(await one.call('SENTINEL', 'REPLICAS', 'main'));
        return seen.match(/flags,slave,link|master-link-status,ok/g)?.length === 4;
      });
    }
    await until(
      'a failover starts',
      async () => (await sentinels[0]?.call('SENTINEL', 'FAILOVER', 'main')) !== undefined,
    );
    await agreeOn(a);
    await follow(a, b, c);
    t.same(
      [await client.incr('n'), await client.wait(2, 0), await c.call('GET', 'n')],
      [3, 2, '3'],
    );
  },
);
