import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { rmSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { createSecureContext } from 'node:tls';
import {
  eventually,
  freePort,
  OWN_STANDALONE_PORT,
  RealCluster,
} from '../test/support/real-cluster.ts';
import { skipWithoutRedis8 } from '../test/support/redis-8.ts';
import { RespClient } from '../test/support/resp-client.ts';
import { TestCertificates } from '../test/support/test-certificates.ts';
import { costOf, countFrom, quiet, type Side, syncedRedis } from './compare/sides.ts';
import { median, percentile } from './kit/statistics.ts';
import { churn, storm, type Target } from './loads/connections.ts';

/**
 * New connections at three balsa nodes, beside Redis 8 with `appendfsync always`: the CPU time of a
 * connection for each GET, and the time to open many while 50 clients send pipelines of 16 SETs.
 * Rounds alternate, and each row begins on new servers. ROUNDS=5, CONNECTIONS=400, REQUESTS=3000,
 * ONLY='plain login follower tls', PARTS='churn storm', PROGRAM=path/to/another/balsa-server.
 */
const CPU_BAR = 3;
const STORM_BAR = 2;
const ROUNDS: number = countFrom('ROUNDS', 5);
const CONNECTIONS: number = countFrom('CONNECTIONS', 400);
const REQUESTS: number = countFrom('REQUESTS', 3000);
const CLIENTS = 50;
/** How long the SETs run before a storm. */
const LOAD_MS = 500;
const PASSWORD = 'bench';
const ROWS = {
  plain: 'Plain text at the leader',
  login: 'AUTH, HELLO 3, two CLIENT SETINFO and SELECT first',
  follower: "At a follower's standalone port",
  tls: 'TLS with client certificates',
} as const;
type Row = keyof typeof ROWS;
const LOGIN = [
  `AUTH ${PASSWORD}`,
  'HELLO 3',
  'CLIENT SETINFO LIB-NAME bench',
  'CLIENT SETINFO LIB-VER 1',
  'SELECT 1',
];

/** Its `port` takes plain text, and its first process is the one that the clients connect to. */
interface Server extends Side {
  readonly target: Target;
}

function isChosen(variable: string, name: string): boolean {
  return (process.env[variable] || name).split(' ').includes(name);
}

/** Returns the results of Redis and of balsa. */
async function alternate<T>(
  servers: readonly [Server, Server],
  rounds: number,
  run: (server: Server) => Promise<T>,
): Promise<[T[], T[]]> {
  const results: [T[], T[]] = [[], []];
  for (let round = 0; round < rounds; round++) {
    for (const side of [0, 1] as const) {
      results[side].push(await run(servers[side]));
      await quiet(servers[side]);
    }
  }
  return results;
}

function print<T>(
  label: string,
  results: [T[], T[]],
  figure: (one: T) => number,
  bar?: number,
): void {
  const [redis = 0, balsa = 0] = results.map((all) => median(all.map(figure)));
  const cells = [redis.toFixed(0), balsa.toFixed(0), (balsa / redis).toFixed(2)];
  const verdict = bar === undefined ? '' : `   bar ${bar} ${balsa / redis <= bar ? 'ok' : 'ABOVE'}`;
  console.log(`  ${label.padEnd(50)}${cells.map((cell) => cell.padStart(8)).join('')}${verdict}`);
}

async function churnOnce(
  server: Server,
): Promise<Record<'cpu' | 'total' | 'rate' | 'p99', number>> {
  const requests = server.target.secureContext === null ? REQUESTS : Math.ceil(REQUESTS / 20);
  let p99 = 0;
  const { leader, follower, seconds } = await costOf(server, async () => {
    p99 = percentile(await churn(server.target, requests, CLIENTS), 0.99);
  });
  const total = leader + (follower || 0) * (server.pids.length - 1);
  return { cpu: leader / requests, total: total / requests, rate: requests / seconds, p99 };
}

async function stormUnderLoad({ port, target }: Server): Promise<number> {
  const hasPassword = target.login.length > 0;
  const observer = await RespClient.connect(port);
  if (hasPassword) await observer.call('AUTH', PASSWORD);
  const words = `-p ${port} -t set -c ${CLIENTS} -P 16 -d 64 -r 100000 -n 100000000`.split(' ');
  if (hasPassword) words.push('-a', PASSWORD);
  const load = spawn('redis-benchmark', words, { stdio: 'ignore' });
  const exited = once(load, 'exit');
  try {
    await eventually('all writers to be connected', async () => {
      const writers = String(await observer.call('CLIENT', 'LIST')).split('cmd=set').length - 1;
      return writers >= CLIENTS || undefined;
    });
    await sleep(LOAD_MS);
    const elapsed = await storm(target, CONNECTIONS);
    if (load.exitCode !== null) throw new Error('redis-benchmark ended before the storm did');
    return elapsed;
  } finally {
    observer.close();
    load.kill();
    await exited;
  }
}

async function compare(servers: readonly [Server, Server]): Promise<void> {
  if (isChosen('PARTS', 'churn')) {
    const cold = await alternate(servers, 1, churnOnce);
    const warm = await alternate(servers, ROUNDS, churnOnce);
    print('a connection per GET: CPU of its node, µs', warm, ({ cpu }) => cpu, CPU_BAR);
    print('  CPU of all nodes, µs', warm, ({ total }) => total);
    print('  requests a second', warm, ({ rate }) => rate);
    print('  p99, ms', warm, ({ p99 }) => p99);
    print('  cold: CPU of its node, µs', cold, ({ cpu }) => cpu);
    print('  cold: requests a second', cold, ({ rate }) => rate);
    print('  cold: p99, ms', cold, ({ p99 }) => p99);
  }
  if (isChosen('PARTS', 'storm')) {
    const times = await alternate(servers, ROUNDS, stormUnderLoad);
    print(`${CONNECTIONS} new connections under load, ms`, times, (ms) => ms, STORM_BAR);
    print('  the first round, ms', [times[0].slice(0, 1), times[1].slice(0, 1)], (ms) => ms);
  }
}

async function measure(row: Row, certificates: TestCertificates): Promise<void> {
  const password = row === 'login' ? PASSWORD : null;
  const options = row === 'tls' ? certificates.options() : [];
  if (password !== null) options.push('--requirepass', password);
  const secureContext = row === 'tls' ? createSecureContext(certificates.client('node')) : null;
  const client = { secureContext, login: password === null ? [] : LOGIN };
  const tlsPort = row === 'tls' ? await freePort() : 0;
  const redis = await syncedRedis([...options, '--tls-port', `${tlsPort}`]);
  if (row === 'follower') options.push(OWN_STANDALONE_PORT);
  const cluster = await RealCluster.start(3, options, password, process.env['PROGRAM']);
  const stop = (): Promise<void> => cluster.stop();
  try {
    const node = await (row === 'follower' ? cluster.follower() : cluster.leader());
    const port = node.standalonePort || node.port;
    const pids = [node, ...cluster.nodes.filter((other) => other !== node)].map(({ pid }) => pid);
    console.log(`${ROWS[row].padEnd(52)}   Redis   balsa   ratio`);
    await compare([
      { ...redis, target: { ...client, port: tlsPort || redis.port } },
      { port, pids, stop, target: { ...client, port } },
    ]);
  } finally {
    await stop();
    await redis.stop();
  }
}

const missing: string | false = skipWithoutRedis8();
if (missing) console.log(`Skipped: ${missing}`);
else {
  const certificates = await TestCertificates.create();
  try {
    for (const row of Object.keys(ROWS) as Row[]) {
      if (isChosen('ONLY', row)) await measure(row, certificates);
    }
  } finally {
    rmSync(certificates.folder, { recursive: true, force: true });
  }
}
