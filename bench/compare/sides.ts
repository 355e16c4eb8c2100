import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readdirSync, readFileSync, rmSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import {
  eventually,
  freePort,
  RealCluster,
  temporaryFolder,
} from '../../test/support/real-cluster.ts';
import { redis8 } from '../../test/support/redis-8.ts';
import { RespClient } from '../../test/support/resp-client.ts';

/** One of the systems that are compared. All of them sync a write before they answer it. */
export interface Side {
  /** Of the leader. */
  readonly port: number;
  /** The leader first. */
  readonly pids: readonly number[];
  stop(): Promise<void>;
}

/** SCALE=10 runs a load at ten times its usual size. */
export const SCALE: number = countFrom('SCALE', 1);

/** A positive integer from the environment. */
export function countFrom(name: string, usual: number): number {
  const value = Number(process.env[name] || usual);
  if (Number.isInteger(value) && value > 0) return value;
  throw new Error(`${name}=${process.env[name]} is not a positive integer`);
}

/** CPU time of a process's threads so far, in µs. Finer than the ticks of /proc/PID/stat. */
function cpuMicros(pid: number): number {
  let nanos = 0;
  for (const task of readdirSync(`/proc/${pid}/task`)) {
    nanos += Number.parseInt(readFileSync(`/proc/${pid}/task/${task}/schedstat`, 'latin1'), 10);
  }
  return nanos / 1000;
}

export interface Cost {
  readonly seconds: number;
  /** CPU time in µs: of the leader, the mean of the other nodes, and of this process. */
  readonly leader: number;
  readonly follower: number;
  readonly client: number;
}

export async function costOf({ pids }: Side, work: () => Promise<unknown>): Promise<Cost> {
  const before = pids.map(cpuMicros);
  const usage = process.cpuUsage();
  const start = performance.now();
  await work();
  const seconds = (performance.now() - start) / 1000;
  const [leader = 0, ...others] = pids.map((pid, i) => cpuMicros(pid) - (before[i] ?? 0));
  const follower = others.reduce((sum, one) => sum + one, 0) / others.length;
  const { user, system } = process.cpuUsage(usage);
  return { seconds, leader, follower, client: user + system };
}

const QUIET_MS = 100;
const QUIET_MICROS = 10_000;
const MAX_QUIET_WAITS = 100;

/** Waits for the end of what earlier requests have left to do, such as a snapshot. */
export async function quiet(side: Side): Promise<void> {
  for (let i = 0; i < MAX_QUIET_WAITS; i++) {
    const { leader, follower } = await costOf(side, () => sleep(QUIET_MS));
    if (Math.max(leader, follower || 0) < QUIET_MICROS) return;
  }
}

/** Starts a program that ends with this process at the latest, and then removes `dir`. */
export function startProgram(
  program: string,
  words: readonly string[],
  dir: string,
): { readonly pid: number; stop(): Promise<void> } {
  const child = spawn(program, words, { stdio: 'ignore' });
  const closed = once(child, 'close');
  const end = (): void => {
    child.kill('SIGKILL');
    rmSync(dir, { recursive: true, force: true, maxRetries: 3 });
  };
  process.once('exit', end);
  return {
    pid: child.pid ?? 0,
    async stop() {
      process.off('exit', end);
      child.kill('SIGKILL');
      await closed;
      end();
    },
  };
}

/** Redis 8 with `appendfsync always`. */
export async function syncedRedis(more: readonly string[] = []): Promise<Side> {
  const port = await freePort();
  const dir = temporaryFolder('redis');
  const options = `--port ${port} --bind 127.0.0.1 --appendonly yes --appendfsync always`;
  const words = [...options.split(' '), '--save', '', '--dir', dir, ...more];
  const { pid, stop } = startProgram(redis8(), words, dir);
  const client = await eventually('Redis to listen', () =>
    RespClient.connect(port).catch(() => undefined),
  );
  client.close();
  return { port, pids: [pid], stop };
}

/** A balsa cluster with its default settings, and OPTIONS='more options of the nodes'. */
export async function syncedBalsa(nodes: number, program?: string): Promise<Side> {
  const options = (process.env['OPTIONS'] ?? '').split(' ').filter((word) => word !== '');
  const cluster = await RealCluster.start(nodes, options, null, program);
  const leader = await cluster.leader();
  const all = [leader, ...cluster.nodes.filter((node) => node !== leader)];
  return {
    port: leader.port,
    pids: all.map((node) => node.process?.pid ?? 0),
    stop: () => cluster.stop(),
  };
}
