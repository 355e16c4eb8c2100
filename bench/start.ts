/**
 * What a node costs before it has work: its start, its first script, and waiting with idle connections.
 * `PARTS='start idle'` selects, and `CLIENTS='plain subscribed blocked'` says what the connections do.
 * They go to a follower, whose leader then has a session for most of them too, or with `AT=leader` to that.
 * `ROUNDS=5 DURATION=10 SETTLE=60` gives steadier figures.
 */
import { rmSync } from 'node:fs';
import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { start } from '../src/library/start.ts';
import {
  freePort,
  OWN_STANDALONE_PORT,
  RealCluster,
  RealNode,
  temporaryFolder,
} from '../test/support/real-cluster.ts';
import { RespClient } from '../test/support/resp-client.ts';
import { median } from './kit/statistics.ts';
import { cpuClock, cpuSeconds } from './kit/usage.ts';

const ROUNDS = Number(process.env['ROUNDS'] ?? 1);
const IS_AT_LEADER = process.env['AT'] === 'leader';
const PARTS = (process.env['PARTS'] ?? 'start idle').split(' ');
const CLIENTS = (process.env['CLIENTS'] ?? 'plain subscribed blocked').split(' ');
const CONNECTIONS = Number(process.env['CONNECTIONS'] ?? 10_000);
const IDLE_MS = 1000 * Number(process.env['DURATION'] ?? 2);
/** For the nodes to become idle. The compiler's and the collector's threads have work for about a minute. */
const SETTLE_MS = 1000 * Number(process.env['SETTLE'] ?? 4);
const START_TIMEOUT_MS = 30_000;
const CONNECTING_AT_ONCE = 200;

/** In milliseconds. */
interface Cost {
  readonly wall: number;
  readonly cpu: number;
}

async function firstWrite(
  began: number,
  port: number,
  nodes: readonly { readonly pid: number }[],
): Promise<Cost> {
  for (;;) {
    try {
      const client = await RespClient.connect(port);
      await client.ok('SET', 'a', '1').finally(() => client.close());
      break;
    } catch (error) {
      if (performance.now() - began > START_TIMEOUT_MS) throw error;
      await sleep(10);
    }
  }
  const wall = performance.now() - began;
  return { wall, cpu: 1000 * nodes.reduce((sum, { pid }) => sum + cpuSeconds(pid), 0) };
}

async function startLibrary(nodes: number): Promise<Cost> {
  const began = performance.now();
  await using server = await start({ nodes });
  return await firstWrite(began, server.port, server.nodes);
}

async function firstScript(node: RealNode): Promise<Cost> {
  const spent = cpuClock(node.pid);
  const began = performance.now();
  await node.call('EVAL', "return redis.call('INCR', KEYS[1])", '1', 'a');
  const wall = performance.now() - began;
  return { wall, cpu: 1000 * spent() };
}

/** The cost of starting `balsa-server`s; or with `next`, of that. */
async function startServers(count: number, next?: typeof firstScript): Promise<Cost> {
  const folder = temporaryFolder('start');
  const first = await freePort(count);
  const ports = Array.from({ length: count }, (_, i) => first + i);
  const peers = ports.map((port) => `127.0.0.1:${port}`).join(' ');
  const words = ['--bind', '127.0.0.1', '--raft.follower-proxy', 'yes'];
  words.push(...(count === 1 ? ['--raft.init', 'yes'] : ['--raft.peers', peers]));
  const nodes = ports.map((port) => new RealNode(port, path.join(folder, `${port}`), words));
  try {
    const began = performance.now();
    for (const node of nodes) node.spawn();
    const cost = await firstWrite(began, first, nodes);
    return (await next?.(nodes[0])) ?? cost;
  } finally {
    await Promise.all(nodes.map((node) => node.stop('SIGKILL')));
    rmSync(folder, { recursive: true });
  }
}

async function report(title: string, measure: () => Promise<Cost>): Promise<void> {
  const runs: Cost[] = [];
  for (let round = 0; round < ROUNDS; round++) runs.push(await measure());
  const cell = (field: keyof Cost): string =>
    median(runs.map((run) => run[field]))
      .toFixed(0)
      .padStart(5);
  console.log(`${title.padEnd(36)}${cell('wall')} ms ${cell('cpu')} ms of CPU`);
}

async function reportStarts(): Promise<void> {
  console.log(`Until the first write is answered; Node ${process.version}, medians of ${ROUNDS}`);
  // It leaves the compiled code, if this is the first start after a build.
  await startLibrary(1);
  await report('balsa-server', () => startServers(1));
  await report('three of them, with raft.peers', () => startServers(3));
  await report('the first EVAL', () => startServers(1, firstScript));
  await report('start()', () => startLibrary(1));
  await report('start({ nodes: 3 })', () => startLibrary(3));
}

/** Every second one uses the standalone port. */
async function idleClient(node: RealNode, i: number): Promise<RespClient> {
  const client = await RespClient.connect(i % 2 === 0 ? node.port : node.standalonePort);
  const kind = CLIENTS[(i >> 1) % CLIENTS.length];
  if (kind === 'plain') await client.ok('GET', 'a');
  else if (kind === 'subscribed') await client.ok('SUBSCRIBE', `channel:${i}`);
  else if (kind === 'blocked') client.call('BLPOP', `list:${i}`, '3600').catch(() => {});
  else throw new Error(`Unknown kind of client: ${kind}. Use plain, subscribed or blocked`);
  return client;
}

async function reportIdle(title: string, nodes: readonly RealNode[]): Promise<void> {
  await sleep(SETTLE_MS);
  const clocks = nodes.map(({ pid }) => cpuClock(pid));
  await sleep(IDLE_MS);
  const shares = clocks.map((spent) => ((100 * 1000 * spent()) / IDLE_MS).toFixed(1));
  console.log(`${title.padEnd(36)}${shares.map((share) => `${share.padStart(5)} %`).join(' ')}`);
}

async function reportConnections(): Promise<void> {
  const cluster = await RealCluster.start(3, [
    ...['--bind', '127.0.0.1', '--raft.follower-proxy', 'yes', OWN_STANDALONE_PORT],
    ...['--timeout', '3600', '--maxclients', `${CONNECTIONS + 100}`],
  ]);
  try {
    const nodes = [await cluster.leader(), ...(await cluster.followers())];
    console.log(`CPU of an idle leader and its followers; clients: ${CLIENTS.join(', ')}`);
    await reportIdle('no connections', nodes);
    const [node, role] = IS_AT_LEADER ? [nodes[0], 'the leader'] : [nodes[1], 'the first follower'];
    const clients: RespClient[] = [];
    while (clients.length < CONNECTIONS) {
      const length = Math.min(CONNECTING_AT_ONCE, CONNECTIONS - clients.length);
      const more = Array.from({ length }, (_, i) => idleClient(node, clients.length + i));
      clients.push(...(await Promise.all(more)));
    }
    await cluster.converged();
    await reportIdle(`${CONNECTIONS} at ${role}`, nodes);
    for (const client of clients) client.close();
  } finally {
    await cluster.stop();
  }
}

if (PARTS.includes('start')) await reportStarts();
if (PARTS.includes('idle')) await reportConnections();
