import { setTimeout as sleep } from 'node:timers/promises';
import { skipWithoutRedis8 } from '../test/support/redis-8.ts';
import { RespClient } from '../test/support/resp-client.ts';
import { requestsPerSecond } from './compare/peers.ts';
import { meetsBar, type Ratio, recordRatios } from './compare/ratios.ts';
import { countFrom, SCALE, syncedBalsa, syncedRedis } from './compare/sides.ts';
import { percentile } from './kit/statistics.ts';
import { fill, SteadyWrites } from './loads/steady.ts';

/**
 * Latency of SET at 50 clients and half of what the cluster can take, snapshots included; then that of
 * Redis 8 with `appendfsync always`, at the same rate. It counts from when a write was due.
 * It lasts until the leader has taken a snapshot and cut its log, and at least TIME=60 seconds.
 * RATE=writes a second, NODES=3, SCALE=10 (keys).
 */
const BAR = 2;
const TIME: number = countFrom('TIME', 60);
const NODES: number = countFrom('NODES', 3);
const KEYS: number = 100_000 * SCALE;
const FULL_LOAD = { test: 'set', clients: 50, pipeline: 1, requests: 150_000 } as const;
const WARM_UP = 2000;
const LOOK_MS = 2000;

/** Writes until `waiting` is over. Returns the p99, and the milliseconds that it took. */
async function measure(
  name: string,
  { port, perSecond }: { readonly port: number; readonly perSecond: number },
  waiting: () => Promise<unknown>,
): Promise<{ readonly p99: number; readonly took: number }> {
  await fill(port, KEYS);
  const writes = new SteadyWrites(port, { perSecond, connections: FULL_LOAD.clients, keys: KEYS });
  writes.start();
  await sleep(WARM_UP);
  const from = performance.now();
  await waiting();
  writes.stop();
  const took = performance.now() - from;
  const sorted = writes.between(from, from + took);
  const [median, p99, most] = [0.5, 0.99, 1].map((p) => percentile(sorted, p).toFixed(2));
  const load = `${perSecond}/s for ${Math.round(took / 1000)} s`;
  console.log(`${name}, ${load}: median ${median}, p99 ${p99}, longest ${most} ms`);
  return { p99: Number(p99), took };
}

async function logIsCut(port: number): Promise<void> {
  const client = await RespClient.connect(port);
  const entries = async (): Promise<number> =>
    Number(/raft_log_entries:(\d+)/.exec(String(await client.ok('INFO', 'raft')))?.[1]);
  for (let before = 0, now = await entries(); now >= before; now = await entries()) {
    before = now;
    await sleep(LOOK_MS);
  }
  client.close();
}

async function main(): Promise<void> {
  const balsa = await syncedBalsa(NODES);
  const half = (): number => Math.round(requestsPerSecond(balsa.port, FULL_LOAD) / 2);
  // The first load warms the nodes up.
  half();
  const perSecond = countFrom('RATE', half());
  const ours = await measure('balsa', { ...balsa, perSecond }, () =>
    Promise.all([sleep(TIME * 1000), logIsCut(balsa.port)]),
  );
  await balsa.stop();
  const redis = await syncedRedis();
  const theirs = await measure('redis', { ...redis, perSecond }, () => sleep(ours.took));
  await redis.stop();
  const row: Ratio = {
    group: "Latency, as a multiple of Redis's",
    label: `p99 of SET at half load, ${NODES} ${NODES === 1 ? 'node' : 'nodes'}`,
    ratio: ours.p99 / theirs.p99,
    bar: BAR,
    better: 'lower',
  };
  console.log(
    `${row.label}: ${row.ratio.toFixed(1)}, bar ${BAR} ${meetsBar(row) ? 'ok' : 'ABOVE'}`,
  );
  recordRatios([row]);
}

const missing: string | false = skipWithoutRedis8();
if (missing) console.log(`Skipped: ${missing}`);
else await main();
