import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync, rmSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { freePort, RealCluster, temporaryFolder } from '../../test/support/real-cluster.ts';
import { RespClient } from '../../test/support/resp-client.ts';

/** A measured server process, with one connection to it. */
export interface Peer {
  readonly name: 'redis' | 'balsa';
  readonly client: RespClient;
  readonly port: number;
  readonly pid: number;
  stop(): Promise<void>;
}

/** Clock tick of /proc, the same on every machine. */
const TICK_SECONDS = 0.01;
/** Fields of /proc/PID/stat, counted after the name, which may contain blanks. */
const USER_TIME = 11;
const SYSTEM_TIME = 12;

/** CPU time of all threads of a process so far, in seconds. */
export function cpuSeconds(pid: number): number {
  const stat = readFileSync(`/proc/${pid}/stat`, 'latin1');
  const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
  return (Number(fields[USER_TIME]) + Number(fields[SYSTEM_TIME])) * TICK_SECONDS;
}

/** Resident memory of a process in bytes. */
export function residentBytes(pid: number): number {
  const status = readFileSync(`/proc/${pid}/status`, 'latin1');
  return Number(/^VmRSS:\s+(\d+) kB/m.exec(status)?.[1]) * 1024;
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
  const dir = temporaryFolder('redis');
  const options = ['--port', String(port), '--bind', '127.0.0.1', '--dir', dir];
  const log = ['--appendonly', 'yes', '--appendfsync', 'no', '--auto-aof-rewrite-percentage', '0'];
  const child = spawn(
    program,
    [...options, '--save', '', '--loglevel', 'warning', ...(logging ? log : [])],
    { stdio: 'ignore' },
  );
  const end = (): void => {
    child.kill('SIGKILL');
    rmSync(dir, { recursive: true, force: true });
  };
  process.once('exit', end);
  return {
    name: 'redis',
    client: await connect(port),
    port,
    pid: child.pid ?? 0,
    stop: async () => {
      process.off('exit', end);
      child.kill('SIGKILL');
      await once(child, 'close');
      end();
    },
  };
}

/** A cluster of one balsa node that does not fsync its log. */
export async function startBalsa(extra: readonly string[] = []): Promise<Peer> {
  const cluster = await RealCluster.start(1, ['--raft.log-fsync', 'no', ...extra]);
  const leader = await cluster.leader();
  return {
    name: 'balsa',
    client: await connect(leader.port),
    port: leader.port,
    pid: leader.process?.pid ?? 0,
    stop: () => cluster.stop(),
  };
}

async function connect(port: number): Promise<RespClient> {
  for (let tries = 0; ; tries++) {
    try {
      return await RespClient.connect(port);
    } catch (error) {
      if (tries === 200) throw error;
      await sleep(20);
    }
  }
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

export function median(values: readonly number[]): number {
  const sorted = [...values].sort((a, b) => a - b);
  return sorted[sorted.length >> 1] ?? 0;
}
