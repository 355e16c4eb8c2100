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

/** A run of redis-benchmark, with 64-byte values and 100 k keys. */
export interface Benchmark {
  readonly test: 'set' | 'get';
  readonly clients: number;
  readonly pipeline: number;
  readonly requests: number;
  readonly isEncrypted?: boolean;
}

export function requestsPerSecond(
  port: number,
  { test, clients, pipeline, requests, isEncrypted }: Benchmark,
): number {
  const words = `-p ${port} -t ${test} -c ${clients} -P ${pipeline} -n ${requests} -d 64 -r 100000 --csv`;
  const tls = isEncrypted === true ? ['--tls', '--insecure'] : [];
  const output = execFileSync('redis-benchmark', [...words.split(' '), ...tls], {
    encoding: 'utf8',
    stdio: ['ignore', 'pipe', 'pipe'],
  });
  const row = output.trim().split('\n').at(-1) ?? '';
  const rate = Number((row.split(',')[1] ?? '').replaceAll('"', ''));
  if (!(rate > 0)) throw new Error(`redis-benchmark printed ${output}`);
  return rate;
}
