import { setTimeout as sleep } from 'node:timers/promises';
import { RealCluster, type RealNode } from '../test/support/real-cluster.ts';
import { RespClient } from '../test/support/resp-client.ts';
import { batchOf, Pipeline } from './compare/pipeline.ts';
import { percentile } from './kit/statistics.ts';
import { cpuSeconds, residentBytes } from './kit/usage.ts';
import { fill, keyOf, steadyWrites } from './loads/steady/writes.ts';

/**
 * The cost of checkpoints: KEYS keys of 16 bytes with 64-byte values; latency of RATE writes a
 * second with and without a checkpoint in the same run, memory, a checkpoint of 1,000 changed keys
 * compared with a full one, a restart, and a node that must be sent the snapshot. NODES=1 or 3.
 */
const KEYS = Number(process.env['KEYS'] ?? 1_000_000);
const RATE = Number(process.env['RATE'] ?? 10_000);
const NODES = Number(process.env['NODES'] ?? 1);
const CALM_MS = 8000;
const CHANGED = 1000;
const SCATTERED = 50_000;
const SCATTERED_ROUNDS = 5;
/** Milliseconds in which old records are deleted and the store compacts. */
const AFTERMATH_MS = 4000;
const MB = 1024 * 1024;
const NEVER = ['--raft.log-max-file-size', '0', '--raft.snapshot-max-dirty', '0'];

async function change(port: number, keys: number = CHANGED): Promise<void> {
  const pipeline = new Pipeline(port);
  const words = Array.from({ length: keys }, () => [
    ...['SET', keyOf(Math.floor(Math.random() * KEYS)), 'x'.repeat(64)],
  ]);
  await pipeline.run(batchOf(words));
  pipeline.close();
}

/** Milliseconds until a checkpoint is durable. */
async function compact(client: RespClient): Promise<number> {
  const started = performance.now();
  await client.ok('BGSAVE');
  for (;;) {
    const { rdb_bgsave_in_progress: running } = await client.info('persistence');
    if (running === '0') return performance.now() - started;
    await sleep(5);
  }
}

function show(name: string, text: string): void {
  console.log(`${name.padEnd(42)} ${text}`);
}

function latencies(name: string, sorted: ArrayLike<number>): number {
  const p99 = percentile(sorted, 0.99);
  const figures = [0.5, 0.99, 0.999, 1].map((p) => percentile(sorted, p).toFixed(2)).join(' / ');
  show(name, `p50/p99/p99.9/max ms ${figures}  (${sorted.length} writes)`);
  return p99;
}

/** A checkpoint under load, compared with the same load without one. */
async function underLoad(node: RealNode, client: RespClient): Promise<void> {
  const pid = node.pid;
  const before = residentBytes(pid);
  let most = before;
  const watch = setInterval(() => {
    most = Math.max(most, residentBytes(pid));
  }, 50);
  const load = steadyWrites(node.port, { perSecond: RATE, connections: 20, keys: KEYS });
  await sleep(200);
  load.start();
  await sleep(2000);
  const calmFrom = performance.now();
  await sleep(CALM_MS);
  const from = performance.now();
  const took = await compact(client);
  const to = performance.now();
  await sleep(CALM_MS);
  const end = performance.now();
  load.stop();
  clearInterval(watch);
  const calm = [...load.between(calmFrom, from), ...load.between(to, end)].sort((a, b) => a - b);
  const p99 = latencies('without a checkpoint', calm);
  const busy = latencies(
    `during a full checkpoint (${(took / 1000).toFixed(1)} s)`,
    load.between(from, to),
  );
  show('p99 ratio', `${(busy / p99).toFixed(2)} (bar 2)`);
  const ratio = most / before;
  show(
    'resident memory',
    `${(before / MB).toFixed(0)} MB, at most ${(most / MB).toFixed(0)}: ${ratio.toFixed(2)} (bar 1.3)`,
  );
}

async function increments(port: number, client: RespClient): Promise<void> {
  await client.ok('CONFIG', 'SET', 'raft.snapshot-disable', 'no');
  const times: number[] = [];
  for (let i = 0; i < 5; i++) {
    await change(port);
    times.push(await compact(client));
  }
  times.sort((a, b) => a - b);
  const median = times[2] ?? Number.NaN;
  // Every key is rewritten, so that everything has changed.
  await fill(port, KEYS);
  const full = await compact(client);
  show(
    `checkpoint of ${CHANGED} changed keys`,
    `${median.toFixed(0)} ms, of all ${full.toFixed(0)} ms: ${((100 * median) / full).toFixed(2)} % (bar 2 %)`,
  );
}

/** CPU time of all threads, for keys that change all over the dataset. */
async function costPerKey(node: RealNode, client: RespClient): Promise<void> {
  const pid = node.pid;
  let seconds = 0;
  await sleep(2 * AFTERMATH_MS);
  for (let round = 0; round < SCATTERED_ROUNDS; round++) {
    await change(node.port, SCATTERED);
    const before = cpuSeconds(pid);
    await compact(client);
    await sleep(AFTERMATH_MS);
    seconds += cpuSeconds(pid) - before;
  }
  const each = (seconds * 1e6) / (SCATTERED * SCATTERED_ROUNDS);
  show(`checkpoint of ${SCATTERED} changed keys`, `${each.toFixed(1)} µs of CPU for each`);
}

async function restart(node: RealNode): Promise<void> {
  await node.stop();
  const started = performance.now();
  node.spawn();
  for (;;) {
    await sleep(10);
    try {
      const client = await RespClient.connect(node.port);
      const reply = await client.ok('GET', keyOf(KEYS - 1));
      client.close();
      if (typeof reply === 'string') break;
    } catch {
      // Not listening yet, loading, or no leader yet.
    }
  }
  show(
    'restart until a key is read',
    `${((performance.now() - started) / 1000).toFixed(2)} s (bar 6)`,
  );
}

async function lagging(cluster: RealCluster): Promise<void> {
  const leader = await cluster.leader();
  const follower = await cluster.follower();
  const { raft_current_term: term } = await leader.info('raft');
  await follower.stop('SIGKILL');
  await change(leader.port);
  const client = await leader.client();
  await client.ok('RAFT.DEBUG', 'COMPACT');
  follower.spawn();
  let connected = 0;
  for (;;) {
    await sleep(20);
    let info: Record<string, string>;
    try {
      info = await follower.info('raft');
    } catch {
      continue;
    }
    if (connected === 0) connected = performance.now();
    const applied = await leader.lastIndex();
    if (info['raft_state'] === 'up' && Number(info['raft_last_applied_index']) >= applied) {
      const { raft_snapshots_received: received } = info;
      const after = (await leader.info('raft'))['raft_current_term'];
      const seconds = (performance.now() - connected) / 1000;
      const elections = after === term ? 'no election' : `term ${term} became ${after}`;
      show(
        'lagging node in step',
        `${seconds.toFixed(2)} s (bar 15), ${received} snapshot received, ${elections}`,
      );
      return;
    }
  }
}

async function main(): Promise<void> {
  const cluster = await RealCluster.start(NODES, NEVER);
  const leader = await cluster.leader();
  const client = await leader.client();
  await fill(leader.port, KEYS);
  console.log(`${KEYS} keys, ${RATE} writes/s, ${NODES} node(s)`);
  await underLoad(leader, client);
  await increments(leader.port, client);
  await costPerKey(leader, client);
  if (NODES > 1) await lagging(cluster);
  else await restart(leader);
  client.close();
  await cluster.stop();
}

await main();
