/** Slows down the disk and the network of servers from outside, with two small C programs for Linux. */
import { execFileSync, spawnSync } from 'node:child_process';
import { rmSync } from 'node:fs';
import path from 'node:path';
import { inCheckout } from '../../test/checkout.ts';
import { launch } from '../../test/support/launch.ts';
import { freePort, RealCluster, temporaryFolder } from '../../test/support/real-cluster.ts';
import { type ClusterSide, nodeOptions, sideOf } from '../compare/sides.ts';

/** The time that is added to each sync, and to each round trip between two nodes. */
export const SYNC_US: number = microsecondsFrom('SYNC_US', 1000);
export const ROUND_TRIP_US: number = microsecondsFrom('ROUND_TRIP_US', 500);

const FOLDER: string = temporaryFolder('cloud');
const SLOW_SYNC: string = path.join(FOLDER, 'slow-sync.so');
const SLOW_LINK: string = path.join(FOLDER, 'slow-link');
process.on('exit', () => rmSync(FOLDER, { recursive: true, force: true }));

/** A port that leads to another one, with the added round trip. */
export interface Link {
  readonly port: number;
  stop(): Promise<unknown>;
}

function microsecondsFrom(name: string, usual: number): number {
  const value = Number(process.env[name] || usual);
  if (Number.isInteger(value) && value >= 0) return value;
  throw new Error(`${name}=${process.env[name]} is not a whole number of microseconds`);
}

/** The reason why this machine cannot add the delays, or false. */
export function skipWithoutDelays(): string | false {
  if (SYNC_US + ROUND_TRIP_US === 0) return false;
  const isAble = process.platform === 'linux' && spawnSync('cc', ['--version']).status === 0;
  return !isAble && 'the delays need Linux and a C compiler named cc';
}

function compile(output: string, microseconds: number, ...options: string[]): void {
  const source = inCheckout(`bench/cloud/${path.parse(output).name}.c`);
  execFileSync('cc', ['-O2', `-DADDED_US=${microseconds}`, ...options, '-o', output, source]);
}

/** Compiles the programs. Every process that this one starts afterwards has the slower syncs. */
export function prepareDelays(): void {
  if (ROUND_TRIP_US > 0) compile(SLOW_LINK, ROUND_TRIP_US, '-pthread');
  if (SYNC_US === 0) return;
  compile(SLOW_SYNC, SYNC_US, '-shared', '-fPIC');
  process.env['LD_PRELOAD'] = `${SLOW_SYNC} ${process.env['LD_PRELOAD'] ?? ''}`.trim();
  // Some versions of Node.js sync through io_uring, which the library would not see.
  process.env['UV_USE_IO_URING'] = '0';
}

export async function linkTo(target: number): Promise<Link> {
  if (ROUND_TRIP_US === 0) return { port: target, stop: async () => {} };
  const port = await freePort();
  const link = launch([SLOW_LINK, `${port}`, `${target}`]);
  await link.until('a slow link', () => link.output.includes('listening') || undefined);
  return { port, stop: () => link.stop() };
}

/** A cluster whose nodes reach each other through slow links. Its clients connect directly. */
export async function linkedBalsa(size: number, program: string): Promise<ClusterSide> {
  const cluster = await RealCluster.unformed(0);
  const links: Link[] = [];
  const stop = async (): Promise<void> => {
    await cluster.stop();
    await Promise.all(links.map((link) => link.stop()));
  };
  try {
    while (links.length < size) {
      const node = await cluster.newcomer(nodeOptions());
      const link = await linkTo(node.port);
      links.push(link);
      node.program = program;
      node.words = [...node.words, '--raft.addr', `127.0.0.1:${link.port}`];
    }
    await Promise.all(cluster.nodes.map((node) => node.start()));
    await cluster.form();
    return { ...(await sideOf(cluster)), stop };
  } catch (error) {
    await stop();
    throw error;
  }
}
