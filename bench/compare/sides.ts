import { setTimeout as sleep } from 'node:timers/promises';
import { launchRedis } from '../../test/support/launch.ts';
import { freePort, RealCluster, temporaryFolder } from '../../test/support/real-cluster.ts';
import { redis8 } from '../../test/support/redis-8.ts';
import { mean } from '../kit/statistics.ts';
import { cpuClock } from '../kit/usage.ts';

/** One of the systems that are compared. All of them sync a write before they answer it. */
export interface Side {
  /** Of the leader. */
  readonly port: number;
  /** The leader first. */
  readonly pids: readonly number[];
  stop(): Promise<unknown>;
}

/** SCALE=10 runs a load at ten times its usual size. */
export const SCALE: number = countFrom('SCALE', 1);

/** A positive integer from the environment. */
export function countFrom(name: string, usual: number): number {
  const value = Number(process.env[name] || usual);
  if (Number.isInteger(value) && value > 0) return value;
  throw new Error(`${name}=${process.env[name]} is not a positive integer`);
}

/** A list from the environment, separated by spaces or commas. */
export function listFrom(name: string, usual: string[]): string[] {
  return process.env[name]?.match(/[^\s,]+/g) ?? usual;
}

export interface Cost {
  readonly seconds: number;
  /** CPU time in µs: of the leader, the mean of the other nodes, and of this process. */
  readonly leader: number;
  readonly follower: number;
  readonly client: number;
}

export async function costOf(
  { pids }: Pick<Side, 'pids'>,
  work: () => Promise<unknown>,
): Promise<Cost> {
  const clocks = [process.pid, ...pids].map((pid) => cpuClock(pid));
  const start = performance.now();
  await work();
  const seconds = (performance.now() - start) / 1000;
  const [client = 0, leader = 0, ...others] = clocks.map((spent) => spent() * 1e6);
  return { seconds, leader, follower: mean(others), client };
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

/** Redis 8 with `appendfsync always`. */
export async function syncedRedis(more: readonly string[] = []): Promise<Side> {
  const port = await freePort();
  const options = ['--appendonly', 'yes', '--appendfsync', 'always', ...more];
  const redis = await launchRedis({
    program: redis8(),
    port,
    dir: temporaryFolder('redis'),
    options,
  });
  return { port, pids: [redis.pid], stop: () => redis.stop() };
}

export type ClusterSide = Side & { readonly cluster: RealCluster };

/** OPTIONS='more options of the nodes'. */
export function nodeOptions(): string[] {
  return (process.env['OPTIONS'] ?? '').split(' ').filter((word) => word !== '');
}

/** A balsa cluster with its default settings, and the {@link nodeOptions}. */
export async function syncedBalsa(nodes: number, program?: string): Promise<ClusterSide> {
  return sideOf(await RealCluster.start(nodes, nodeOptions(), null, program));
}

export async function sideOf(cluster: RealCluster): Promise<ClusterSide> {
  const leader = await cluster.leader();
  const all = [leader, ...cluster.nodes.filter((node) => node !== leader)];
  return {
    cluster,
    port: leader.port,
    pids: all.map((node) => node.pid),
    stop: () => cluster.stop(),
  };
}
