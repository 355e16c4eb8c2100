import { execFileSync } from 'node:child_process';
import { launchRedis } from '../../test/support/launch.ts';
import { freePort, RealCluster, temporaryFolder } from '../../test/support/real-cluster.ts';
import { RespClient } from '../../test/support/resp-client.ts';

/** A measured server process, with one connection to it. */
export interface Peer {
  readonly name: 'redis' | 'balsa';
  readonly client: RespClient;
  readonly port: number;
  readonly pid: number;
  stop(): Promise<unknown>;
}

/**
 * A redis-server without snapshots. `logging`: it writes its append-only file, which like the log
 * of {@link startBalsa} is never fsynced, and not rewritten either.
 */
export async function startRedis({
  logging,
  program = 'redis-server',
}: {
  readonly logging: boolean;
  readonly program?: string;
}): Promise<Peer> {
  const port = await freePort();
  const log = ['--appendonly', 'yes', '--appendfsync', 'no', '--auto-aof-rewrite-percentage', '0'];
  const options = ['--loglevel', 'warning', ...(logging ? log : [])];
  const redis = await launchRedis({ program, port, dir: temporaryFolder('redis'), options });
  return {
    name: 'redis',
    client: await RespClient.connect(port),
    port,
    pid: redis.pid,
    stop: () => redis.stop(),
  };
}

/** A cluster of one balsa node that does not fsync its log. */
export async function startBalsa(extra: readonly string[] = []): Promise<Peer> {
  const cluster = await RealCluster.start(1, ['--raft.log-fsync', 'no', ...extra]);
  const leader = await cluster.leader();
  return {
    name: 'balsa',
    client: await RespClient.connect(leader.port),
    port: leader.port,
    pid: leader.pid,
    stop: () => cluster.stop(),
  };
}

/** A run of redis-benchmark. */
export interface Benchmark {
  /** One of its own tests, or the words of a command, in which `__rand_int__` stands for a key's number. */
  readonly test: 'set' | 'get' | readonly string[];
  readonly clients: number;
  readonly pipeline: number;
  readonly requests: number;
  /** 64 unless stated. */
  readonly valueBytes?: number;
  /** 100,000 unless stated. */
  readonly keys?: number;
  readonly isEncrypted?: boolean;
}

/** Returns the requests per second, and the 99th percentile of their latency in ms. */
export function runBenchmark(
  port: number,
  { test, clients, pipeline, requests, valueBytes = 64, keys = 100_000, isEncrypted }: Benchmark,
): { readonly rate: number; readonly p99: number } {
  const words = `-p ${port} -c ${clients} -P ${pipeline} -n ${requests} -d ${valueBytes} -r ${keys} --csv`;
  const tls = isEncrypted === true ? ['--tls', '--insecure'] : [];
  const command = typeof test === 'string' ? ['-t', test] : test;
  const output = execFileSync('redis-benchmark', [...words.split(' '), ...tls, ...command], {
    encoding: 'utf8',
    stdio: ['ignore', 'pipe', 'pipe'],
  });
  // The first column repeats the command, which may have commas.
  const columns = output.trim().replaceAll('"', '').split(',').slice(-7);
  const [rate = 0, , , , , p99 = 0] = columns.map(Number);
  if (!(rate > 0)) throw new Error(`redis-benchmark printed ${output}`);
  return { rate, p99 };
}

export function requestsPerSecond(port: number, benchmark: Benchmark): number {
  return runBenchmark(port, benchmark).rate;
}
