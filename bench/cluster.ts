import os from 'node:os';
import { launchRedis } from '../test/support/launch.ts';
import { freePort, RealCluster, temporaryFolder } from '../test/support/real-cluster.ts';
import { redis8 } from '../test/support/redis-8.ts';
import { RespClient } from '../test/support/resp-client.ts';
import { TestCertificates } from '../test/support/test-certificates.ts';
import { type Benchmark, requestsPerSecond, runBenchmark } from './compare/peers.ts';
import { meetsBar, type Ratio, recordRatios } from './compare/ratios.ts';
import { counter, NOT_COUNTED, systemCalls } from './compare/system-calls.ts';
import { median } from './kit/statistics.ts';
import { cpuClock } from './kit/usage.ts';
import { WRITE_LOADS, WRITE_SCRIPTS } from './loads/writes.ts';

/**
 * A three-node balsa cluster with fsync against one redis-server that fsyncs each write, measured
 * alternately in one run by redis-benchmark: 64-byte values, 100 k keys. Prints requests per second and the
 * median ratio for each kind of load, and what depends less on the machine: CPU time and system calls per
 * request. ROUNDS=n, ONLY=part of a name, OPTIONS='more options of the nodes'; LEASE=yes or TLS=yes
 * for GET with leases, or with encrypted clients. WRITES=yes measures hashes, sorted sets, scripts and large
 * values instead, beside Redis 8.
 */
interface Load extends Benchmark {
  readonly name: string;
  /** The least rate, and the most CPU time of the leader, as multiples of Redis's. */
  readonly bar?: number;
  readonly cpuBar?: number;
}

const HAS_LEASES = process.env['LEASE'] === 'yes';
const IS_ENCRYPTED = process.env['TLS'] === 'yes';
const HAS_OTHER_WRITES = process.env['WRITES'] === 'yes';

const LEASED: readonly Load[] = [
  load('GET, 1 client', 60_000, 0.8),
  load('GET, 50 clients', 300_000, 1),
];
const ENCRYPTED: readonly Load[] = [load('GET, 50 clients', 200_000, 0.6)];
/** So that reads find their keys. */
const FILLING = load('SET, 50 clients x 16', 400_000, 0);
const LOADS: readonly Load[] = [
  load('SET, 1 client', 12_000, 0.45),
  load('SET, 50 clients', 150_000, 0.55),
  load('SET, 50 clients x 16', 800_000, 0.45),
  load('GET, 1 client', 30_000, 0.4),
  load('GET, 50 clients', 300_000, 0.85),
  load('GET, 50 clients x 16', 1_500_000, 0.65),
];

/** `name` says it all: command, number of clients, length of their pipelines. */
function load(name: string, requests: number, bar: number): Load {
  const [, test = '', clients, pipeline = 1] =
    /^(\w+), (\d+) clients?(?: x (\d+))?$/.exec(name) ?? [];
  return {
    name,
    test: test === 'SET' ? 'set' : 'get',
    clients: Number(clients),
    pipeline: Number(pipeline),
    requests,
    bar,
    isEncrypted: IS_ENCRYPTED,
  };
}

/** One of the servers that are compared, and the processes that work for it. */
interface Side {
  readonly port: number;
  readonly pid: number;
  readonly others: readonly number[];
}

/** What one side needed for a load, in each round: requests per second; µs of CPU per request. */
class Costs {
  readonly rates: number[] = [];
  readonly cpu: number[] = [];
  readonly cpuOfOthers: number[] = [];
  calls = Number.NaN;
  /** In ms, of the run before the rounds. */
  coldP99 = Number.NaN;

  /** Both sides start cold, and one of them is compiled while it runs. */
  warmUp({ port }: Side, load: Load): void {
    this.coldP99 = runBenchmark(port, { ...load, requests: Math.ceil(load.requests / 3) }).p99;
  }

  measure({ port, pid, others }: Side, load: Load): void {
    const [own, theirs] = [cpuClock(pid), cpuClock(...others)];
    this.rates.push(requestsPerSecond(port, load));
    this.cpu.push((own() * 1e6) / load.requests);
    this.cpuOfOthers.push((theirs() * 1e6) / others.length / load.requests);
  }
}

async function startRedis(
  dir: string,
  tls: readonly string[],
): Promise<Side & { stop(): Promise<unknown> }> {
  const port = await freePort();
  const options = [
    '--appendonly',
    'yes',
    '--appendfsync',
    'always',
    '--loglevel',
    'warning',
    ...tls,
  ];
  if (IS_ENCRYPTED) options.push('--port', '0', '--tls-port', `${port}`);
  const program = HAS_OTHER_WRITES ? redis8() : 'redis-server';
  const redis = await launchRedis({ program, port, dir, options });
  return { port, pid: redis.pid, others: [], stop: () => redis.stop() };
}

async function sideOf(cluster: RealCluster): Promise<Side> {
  const leader = await cluster.leader();
  const others = cluster.nodes.filter((node) => node !== leader);
  return {
    port: leader.port,
    pid: leader.pid,
    others: others.map((node) => node.pid),
  };
}

interface Row {
  readonly load: Load;
  readonly redis: Costs;
  readonly balsa: Costs;
}

/** The median of the rounds' ratios, and as text with their range and whether it meets the bar. */
function ratioOf(
  balsa: readonly number[],
  redis: readonly number[],
  goal: Pick<Ratio, 'bar' | 'better'>,
): { readonly ratio: number; readonly text: string } {
  const ratios = balsa.map((one, i) => one / (redis[i] ?? Number.NaN));
  const ratio = median(ratios);
  const range = `(${Math.min(...ratios).toFixed(2)} to ${Math.max(...ratios).toFixed(2)})`;
  const verdict = meetsBar({ label: '', ratio, ...goal }) ? 'ok' : 'MISSED';
  const bar = goal.bar === undefined ? '' : `${goal.bar.toFixed(2).padStart(10)} ${verdict}`;
  return { ratio, text: `${ratio.toFixed(2).padStart(8)} ${range}${bar}` };
}

function print(rows: readonly Row[], rounds: number): void {
  console.log(`${os.cpus().length} cores, Node ${process.version}, medians of ${rounds} rounds`);
  console.log('load                    redis/s    balsa/s   ratio (least to most)   bar');
  for (const { load, redis, balsa } of rows) {
    const { ratio, text } = ratioOf(balsa.rates, redis.rates, { bar: load.bar });
    console.log(
      `${load.name.padEnd(22)}${median(redis.rates).toFixed(0).padStart(9)}` +
        `${median(balsa.rates).toFixed(0).padStart(11)}${text}`,
    );
    recordRatios([{ group: "Rate, as a multiple of Redis's", label: load.name, ratio }]);
  }
  console.log('\ncold p99 (ms) of          redis      balsa   CPU of the leader ÷ redis   bar');
  for (const { load, redis, balsa } of rows) {
    const { text } = ratioOf(balsa.cpu, redis.cpu, { bar: load.cpuBar, better: 'lower' });
    console.log(
      `${load.name.padEnd(22)}${redis.coldP99.toFixed(1).padStart(9)}` +
        `${balsa.coldP99.toFixed(1).padStart(11)}${text}`,
    );
  }
  console.log(
    '\nper request             CPU of redis, leader, follower (µs)   system calls of redis, leader',
  );
  for (const { load, redis, balsa } of rows) {
    const cpu = [redis.cpu, balsa.cpu, balsa.cpuOfOthers].map((all) => median(all).toFixed(1));
    const calls = [redis.calls, balsa.calls].map((one) => one.toFixed(2));
    const [first = '', ...others] = [...cpu, ...calls];
    console.log(load.name.padEnd(22) + [first, ...others].map((one) => one.padStart(12)).join(''));
  }
}

function chosenLoads(): readonly Load[] {
  if (HAS_OTHER_WRITES) return WRITE_LOADS;
  if (IS_ENCRYPTED) return ENCRYPTED;
  return HAS_LEASES ? LEASED : LOADS;
}

async function prepare({ port }: Side): Promise<void> {
  if (!HAS_OTHER_WRITES) {
    requestsPerSecond(port, FILLING);
    return;
  }
  const client = await RespClient.connect(port);
  for (const script of WRITE_SCRIPTS) await client.call('SCRIPT', 'LOAD', script);
  client.close();
}

async function compare(redis: Side, balsa: Side, rounds: number): Promise<readonly Row[]> {
  const only = process.env['ONLY'] ?? '';
  const rows = chosenLoads()
    .filter(({ name }) => name.includes(only))
    .map((each) => ({ load: each, redis: new Costs(), balsa: new Costs() }));
  for (const side of [redis, balsa]) await prepare(side);
  for (const row of rows) {
    row.redis.warmUp(redis, row.load);
    row.balsa.warmUp(balsa, row.load);
  }
  for (let round = 1; round <= rounds; round++) {
    for (const row of rows) {
      row.redis.measure(redis, row.load);
      row.balsa.measure(balsa, row.load);
      process.stderr.write(`round ${round} of ${rounds}: ${row.load.name}\n`);
    }
  }
  if (counter === undefined) console.log(NOT_COUNTED);
  else {
    for (const row of rows) {
      const fewer = { ...row.load, requests: Math.ceil(row.load.requests / 10) };
      for (const [costs, side] of [
        [row.redis, redis],
        [row.balsa, balsa],
      ] as const) {
        const [calls = 0] = await systemCalls([side.pid], () =>
          requestsPerSecond(side.port, fewer),
        );
        costs.calls = calls / fewer.requests;
      }
    }
  }
  return rows;
}

async function main(): Promise<void> {
  const rounds = Number(process.env['ROUNDS'] ?? 3);
  const options = (process.env['OPTIONS'] ?? '').split(' ').filter((word) => word !== '');
  if (HAS_LEASES) options.push('--raft.quorum-reads', 'lease');
  const certificates = IS_ENCRYPTED ? await TestCertificates.create() : null;
  const tls = certificates === null ? [] : [...certificates.options(), '--tls-auth-clients', 'no'];
  const dir = certificates?.folder ?? temporaryFolder('bench');
  const redis = await startRedis(dir, tls);
  const cluster = await RealCluster.start(3, [...options, ...tls]);
  try {
    print(await compare(redis, await sideOf(cluster), rounds), rounds);
  } finally {
    await cluster.stop();
    await redis.stop();
  }
}

await main();
