import { once } from 'node:events';
import { linkSync, readFileSync, statSync } from 'node:fs';
import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { isError } from '../src/resp/reply.ts';
import { launch } from '../test/support/launch.ts';
import { RealCluster, type RealNode, ROOT, temporaryFolder } from '../test/support/real-cluster.ts';
import { replyText } from '../test/support/resp-client.ts';
import { REDIS_7, RedisProcess } from '../test/system/migration/redis-process.ts';
import { peakResidentBytes, residentBytes } from './kit/usage.ts';

/**
 * An RDB file of about MEGABYTES=150 into one node and into redis-server: time and memory. Then back out,
 * with the longest wait of a writer. SHAPE=strings (100 bytes each), hashes (20 fields) or large (10 keys).
 */
const MEGABYTES = Number(process.env['MEGABYTES'] ?? 150);
const SHAPE = process.env['SHAPE'] ?? 'strings';
const BAR_RATIO = 3;
const BAR_MEGABYTES = 256;
const BATCH = 20_000;

/** Lua that adds element `i` with the random text `v`, and the bytes that this takes in the file. */
const SHAPES: Readonly<Record<string, readonly [add: string, text: number, bytes: number]>> = {
  strings: ["redis.call('SET', 'key:' .. i, v)", 100, 114],
  hashes: ["redis.call('HSET', 'hash:' .. math.floor(i / 20), 'field' .. i % 20, v)", 20, 30],
  large: [
    "local k = 'k' .. i % 10 if i % 2 == 0 then redis.call('ZADD', k, i, v) else redis.call('RPUSH', k, v) end",
    100,
    107,
  ],
};

async function makeFile(): Promise<RedisProcess> {
  const [add, text, bytes] = SHAPES[SHAPE] ?? [];
  if (bytes === undefined) throw new Error(`SHAPE is one of ${Object.keys(SHAPES).join(', ')}`);
  const redis = await RedisProcess.start(REDIS_7);
  const script = `for i = ARGV[1], ARGV[1] + ${BATCH - 1} do
    local v = (redis.sha1hex(i) .. redis.sha1hex(i .. 'b') .. redis.sha1hex(i .. 'c')):sub(1, ${text}) ${add} end`;
  for (let i = 0; i * bytes < MEGABYTES * 1e6; i += BATCH)
    await redis.client.call('EVAL', script, '0', `${i}`);
  await redis.client.call('SAVE');
  return redis;
}

/** As its log has it, without the start of the process. */
async function redisSeconds(file: string): Promise<number> {
  const dir = temporaryFolder('redis');
  linkSync(file, path.join(dir, 'dump.rdb'));
  const redis = await RedisProcess.start(REDIS_7, [], dir);
  const times = [
    ...readFileSync(path.join(dir, 'log'), 'utf8').matchAll(/DB loaded from disk: ([\d.]+)/g),
  ];
  await redis.stop();
  return Number(times.at(-1)?.[1]);
}

function megabytes(bytes: number): number {
  return Math.round(bytes / 1e6);
}

/** Runs balsa-admin. The time includes its start. */
async function admin(...args: string[]): Promise<{ seconds: number; peak: number }> {
  const started = performance.now();
  const child = launch([path.join(ROOT, 'bin/balsa-admin'), ...args], {
    onOutput: (text) => process.stdout.write(text),
  });
  let peak = 0;
  const timer = setInterval(() => {
    peak = Math.max(peak, megabytes(peakResidentBytes(child.pid)));
  }, 100);
  const [code] = await once(child.process, 'exit');
  clearInterval(timer);
  if (code !== 0) throw new Error(`balsa-admin ${args[0]} failed`);
  return { seconds: (performance.now() - started) / 1000, peak };
}

/** The longest wait of a client that writes while `work` goes on, in ms. */
async function longestWait(node: RealNode, work: Promise<unknown>): Promise<number> {
  const client = await node.client();
  let isDone = false;
  const done = work.finally(() => {
    isDone = true;
  });
  let longest = 0;
  for (; !isDone; await sleep(2)) {
    const started = performance.now();
    await client.call('INCR', 'counter');
    longest = Math.max(longest, performance.now() - started);
  }
  client.close();
  await done;
  return Math.round(longest);
}

const source = await makeFile();
const cluster = await RealCluster.start(1);
try {
  const file = path.join(source.dir, 'dump.rdb');
  const keys = replyText(await source.client.call('DBSIZE'));
  console.log(`${SHAPE}: ${Math.round(statSync(file).size / 1e6)} MB, ${keys} keys`);
  const redis = await redisSeconds(file);
  const node = await cluster.leader();
  const address = `127.0.0.1:${node.port}`;
  const imported = await admin('import', '--to', address, file);
  const ratio = (imported.seconds / redis).toFixed(1);
  console.log(
    `import ${imported.seconds.toFixed(2)} s, Redis ${redis} s: ${ratio} times (bar: ${BAR_RATIO})`,
  );
  // A snapshot that the import has caused may be under way.
  while (isError(await node.say('SAVE'))) await sleep(200);
  const peak = megabytes(peakResidentBytes(node.pid));
  await node.stop();
  await node.start();
  await cluster.leader(120_000);
  await node.call('DBSIZE');
  const loaded = megabytes(residentBytes(node.pid));
  console.log(
    `memory: peak ${peak} MB, ${loaded} MB after a restart: ${peak - loaded} MB more ` +
      `(bar: ${BAR_MEGABYTES}); the tool took ${imported.peak} MB`,
  );
  const idle = await longestWait(node, sleep(3000));
  const exporting = admin('export', '--from', address, path.join(cluster.folder, 'out.rdb'));
  console.log(
    `longest wait of a writer: ${await longestWait(node, exporting)} ms in the export, ${idle} ms before`,
  );
} finally {
  await cluster.stop();
  await source.stop();
}
