import { setTimeout as sleep } from 'node:timers/promises';
import { RealCluster } from '../test/support/real-cluster.ts';
import { percentile, SteadyWrites } from './loads/steady.ts';
import { requestsPerSecond, startRedis } from './peers.ts';

/**
 * Latency of SET at 50 clients and half of what three nodes can take, checkpoints included; then that of
 * one redis-server that fsyncs each write, at the same rate. It counts from when a write was due.
 * TIME=90 seconds, RATE=writes a second.
 */
const TIME = Number(process.env['TIME'] ?? 90);
const KEYS = 100_000;
const FULL_LOAD = { test: 'set', clients: 50, pipeline: 1, requests: 150_000 } as const;
const WARM_UP = 2000;

async function measure(name: string, port: number, perSecond: number): Promise<void> {
  const writes = new SteadyWrites(port, { perSecond, connections: FULL_LOAD.clients, keys: KEYS });
  const from = performance.now() + WARM_UP;
  writes.start();
  await sleep(WARM_UP + TIME * 1000);
  writes.stop();
  const sorted = writes.between(from, performance.now());
  const [median, p99, most] = [0.5, 0.99, 1].map((p) => percentile(sorted, p).toFixed(2));
  const ratio = (Number(p99) / Number(median)).toFixed(1);
  console.log(
    `${name}, ${perSecond}/s: median ${median}, p99 ${p99}, longest ${most} ms; p99 is ${ratio} medians (bar 2)`,
  );
}

const cluster = await RealCluster.start(3, []);
const leader = await cluster.leader();
requestsPerSecond(leader.port, FULL_LOAD);
const rate = Math.round(
  Number(process.env['RATE'] ?? requestsPerSecond(leader.port, FULL_LOAD) / 2),
);
await measure('balsa', leader.port, rate);
console.log(`checkpoints of the leader: ${(await leader.info('raft'))['raft_snapshots_created']}`);
await cluster.stop();
const redis = await startRedis({ logging: true });
await redis.client.ok('CONFIG', 'SET', 'appendfsync', 'always');
await measure('redis', redis.port, rate);
await redis.stop();
