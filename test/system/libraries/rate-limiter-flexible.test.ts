import { RateLimiterRedis } from 'rate-limiter-flexible';
import t, { type Test } from 'tap';
import type { RealCluster } from '../../support/real-cluster.ts';
import { ioredis, killLeader, nodeRedis, startCluster } from './clients.ts';

t.setTimeout(120_000);

const POINTS = 30;
const DURATION_S = 600;

let cluster: RealCluster;

t.before(async () => {
  cluster = await startCluster(t);
});

/** Asks all limiters in turn, `times` times, at once. Returns how often the answer was yes. */
async function consume(limiters: readonly RateLimiterRedis[], times: number): Promise<number> {
  const asked = Array.from({ length: times }, (_, i) => limiters[i % limiters.length]);
  const answers = await Promise.allSettled(asked.map((limiter) => limiter?.consume('guest')));
  return answers.filter(({ status }) => status === 'fulfilled').length;
}

async function keepsTheLimit(t: Test, limiters: readonly RateLimiterRedis[]): Promise<void> {
  const first = Array.from({ length: POINTS / 2 }, (_, i) => limiters[i % limiters.length]);
  const granted = await Promise.all(first.map((limiter) => limiter?.consume('guest')));
  t.equal(new Set(granted.map((answer) => answer?.consumedPoints)).size, POINTS / 2);
  const [during] = await Promise.all([consume(limiters, POINTS / 3), killLeader(cluster)]);
  const after = await consume(limiters, POINTS);
  t.ok(during + after <= POINTS / 2, `${during} and ${after} more`);
  t.equal(await consume(limiters, 1), 0);
  t.equal((await limiters[1]?.consume('other'))?.remainingPoints, POINTS - 1);
}

t.test('rate-limiter-flexible keeps its limit on all nodes with ioredis', async (t) => {
  const clients = cluster.nodes.map(ioredis);
  t.teardown(() => clients.map((client) => client.disconnect()));
  const options = { points: POINTS, duration: DURATION_S, keyPrefix: 'ioredis' };
  const limiters = clients.map((storeClient) => new RateLimiterRedis({ storeClient, ...options }));
  await keepsTheLimit(t, limiters);
});

t.test('rate-limiter-flexible keeps its limit on all nodes with node-redis', async (t) => {
  const clients = await Promise.all(cluster.nodes.map(nodeRedis));
  t.teardown(() => clients.map((client) => client.destroy()));
  const options = {
    points: POINTS,
    duration: DURATION_S,
    keyPrefix: 'redis',
    useRedisPackage: true,
  };
  const limiters = clients.map((storeClient) => new RateLimiterRedis({ storeClient, ...options }));
  await keepsTheLimit(t, limiters);
});
