import { rmSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { launchRedis } from '../test/support/launch.ts';
import { freePort, RealCluster, temporaryFolder } from '../test/support/real-cluster.ts';
import { RespClient } from '../test/support/resp-client.ts';
import { percentile } from './kit/statistics.ts';
import { fill, keyOf, steadyWrites } from './loads/steady/writes.ts';

/**
 * A large dataset in one node and in one redis-server: how long a start from the snapshot takes, and how
 * long GETs wait beside RATE writes a second, checkpoints included. KEYS=10000000, TIME=90 seconds.
 */
const KEYS = Number(process.env['KEYS'] ?? 10_000_000);
const RATE = Number(process.env['RATE'] ?? 8000);
const TIME = Number(process.env['TIME'] ?? 90);
const WARM_UP = 5000;
const BAR_PAUSE = 20;

interface Server {
  readonly name: string;
  readonly port: number;
  stop(): Promise<unknown>;
  start(): unknown;
}

/** Waits until a GET is answered, with a value or without. */
async function serving(port: number): Promise<RespClient> {
  for (; ; await sleep(50)) {
    const client = await RespClient.connect(port).catch(() => null);
    const reply = await client?.call('GET', keyOf(0)).catch(() => undefined);
    if (client !== null && (reply === null || typeof reply === 'string')) return client;
    client?.close();
  }
}

async function save(client: RespClient): Promise<void> {
  for (; ; await sleep(500)) {
    const info = await client.info('persistence');
    if (info['rdb_bgsave_in_progress'] !== '0') continue;
    if (info['rdb_changes_since_last_save'] === '0') return;
    await client.call('BGSAVE');
  }
}

async function pauses(port: number, client: RespClient): Promise<string> {
  const writes = steadyWrites(port, { perSecond: RATE, connections: 8, keys: KEYS });
  writes.start();
  await sleep(WARM_UP);
  const waits: number[] = [];
  for (const end = performance.now() + TIME * 1000; performance.now() < end; await sleep(1)) {
    const sent = performance.now();
    await client.call('GET', keyOf(waits.length % KEYS));
    waits.push(performance.now() - sent);
  }
  writes.stop();
  waits.sort((a, b) => a - b);
  const [p99, p999, most] = [0.99, 0.999, 1].map((p) => percentile(waits, p).toFixed(1));
  const over = waits.filter((wait) => wait > BAR_PAUSE).length;
  return `p99 ${p99}, p99.9 ${p999}, longest ${most} ms; ${over} of ${waits.length} above the bar of ${BAR_PAUSE}`;
}

/** Returns the seconds of its start. */
async function measure(server: Server): Promise<number> {
  const { name, port } = server;
  const first = await serving(port);
  console.log(`${name}: writing ${KEYS} keys`);
  await fill(port, KEYS);
  await save(first);
  first.close();
  await server.stop();
  const started = performance.now();
  await server.start();
  const client = await serving(port);
  const seconds = (performance.now() - started) / 1000;
  console.log(
    `${name}: starts with ${await client.call('DBSIZE')} keys in ${seconds.toFixed(1)} s`,
  );
  console.log(`${name}: GET ${await pauses(port, client)}`);
  client.close();
  return seconds;
}

async function ofRedis(): Promise<number> {
  const port = await freePort();
  const dir = temporaryFolder('redis');
  let redis = await launchRedis({ port, dir, keepsDir: true });
  const start = async (): Promise<void> => {
    redis = await launchRedis({ port, dir, keepsDir: true });
  };
  const stop = (): Promise<unknown> => redis.stop();
  try {
    return await measure({ name: 'redis', port, start, stop });
  } finally {
    await stop();
    rmSync(dir, { recursive: true, force: true });
  }
}

async function ofBalsa(): Promise<number> {
  const cluster = await RealCluster.start(1, []);
  try {
    const node = await cluster.leader();
    return await measure({
      name: 'balsa',
      port: node.port,
      start: () => node.spawn(),
      stop: () => node.stop('SIGKILL'),
    });
  } finally {
    await cluster.stop();
  }
}

const redis = await ofRedis();
console.log(`start: ${((await ofBalsa()) / redis).toFixed(2)} times that of redis (bar 1.5)`);
