import os from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';
import { type LaunchedProcess, launch } from '../test/support/launch.ts';
import { eventually, RealCluster, type RealNode } from '../test/support/real-cluster.ts';
import { REDIS_7, RedisProcess } from '../test/system/migration/redis-process.ts';
import { mean, standardError } from './kit/statistics.ts';
import { cpuSeconds } from './kit/usage.ts';

/**
 * What the replication stream costs: CPU time of all nodes per SET.
 *
 * Two clusters take the SETs of 50 clients at the same time, so the machine's noise hits both. Each has a
 * Redis replica on its leader in turns, so what differs between the two cancels out. BASELINE names the
 * `balsa-server` of another build: then the first cluster runs that, and neither has a replica.
 * TURNS=8, DURATION=4 seconds of each, PIPELINE=1.
 */
const TURNS = Number(process.env['TURNS'] ?? 8);
const SECONDS = Number(process.env['DURATION'] ?? 4);
const PIPELINE = process.env['PIPELINE'] ?? '1';
const BASELINE = process.env['BASELINE'];
const WARM_MS = 8000;

interface Subject {
  readonly cluster: RealCluster;
  readonly leader: RealNode;
}

const clusters: RealCluster[] = [];
const loads: LaunchedProcess[] = [];

async function start(program?: string): Promise<Subject> {
  const options = ['--repl-backlog-ttl', '1', '--raft.election-timeout', '10000'];
  const cluster = await RealCluster.start(3, options, null, program);
  clusters.push(cluster);
  return { cluster, leader: await cluster.leader() };
}

function load({ leader }: Subject): void {
  const words = `-p ${leader.port} -t set -c 50 -P ${PIPELINE} -d 64 -r 10000 -n 2000000000 -q`;
  loads.push(launch(['redis-benchmark', ...words.split(' ')]));
}

async function perRequest({ cluster, leader }: Subject): Promise<number> {
  const totals = async (): Promise<[number, number]> => [
    Number((await leader.info('raft_log'))['raft_commit_index']),
    cluster.nodes.reduce((sum, node) => sum + 1e6 * cpuSeconds(node.pid), 0),
  ];
  const before = await totals();
  await sleep(SECONDS * 1000);
  const after = await totals();
  return (after[1] - before[1]) / (after[0] - before[0]);
}

/** Gives the replica to one cluster, and waits until the other has ended its stream. */
async function attach(redis: RedisProcess, to: Subject, other: Subject): Promise<void> {
  await redis.run([['REPLICAOF', '127.0.0.1', `${to.leader.port}`]]);
  const isReady = async (): Promise<true | undefined> => {
    const [fed, idle] = await Promise.all([to, other].map((one) => one.leader.info('replication')));
    const isOnline = /online,offset=[1-9]/.test(fed?.['slave2'] ?? '');
    return (isOnline && idle?.['repl_backlog_active'] === '0') || undefined;
  };
  await eventually('the replica has moved', isReady, 60_000);
}

function report(what: string, pairs: readonly (readonly number[])[]): void {
  const logs = pairs.map(([without = 0, within = 0]) => Math.log(within / without));
  const error = standardError(logs);
  const [before, after] = [0, 1].map((i) => mean(pairs.map((pair) => pair[i] ?? 0)).toFixed(1));
  const percent = `${(100 * Math.expm1(mean(logs))).toFixed(1)} ± ${(100 * error).toFixed(1)} %`;
  console.log(`${os.cpus().length} cores, Node ${process.version}; ± is the standard error`);
  console.log(`${what}: ${before} and ${after} µs of CPU per SET, ${percent} more`);
}

const redis = await RedisProcess.start(REDIS_7);
try {
  const both = [await start(BASELINE), await start()] as const;
  for (const one of both) load(one);
  await sleep(WARM_MS);
  const pairs: number[][] = [];
  for (let turn = 0; turn < TURNS; turn++) {
    const [plain, fed] = BASELINE === undefined && turn % 2 === 1 ? [both[1], both[0]] : both;
    if (BASELINE === undefined) await attach(redis, fed, plain);
    pairs.push(await Promise.all([perRequest(plain), perRequest(fed)]));
  }
  report(BASELINE === undefined ? 'Without and with a replica' : 'BASELINE and this build', pairs);
} finally {
  for (const child of loads) await child.stop();
  await Promise.all([redis.stop(), ...clusters.map((cluster) => cluster.stop())]);
}
