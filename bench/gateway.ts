import os from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';
import { launch } from '../test/support/launch.ts';
import {
  eventually,
  freePort,
  isFree,
  OWN_STANDALONE_PORT,
  RealCluster,
  SERVER,
} from '../test/support/real-cluster.ts';
import { type Benchmark, runBenchmark } from './compare/peers.ts';
import { median } from './kit/statistics.ts';
import { cpuSeconds, residentBytes } from './kit/usage.ts';

/**
 * Clients of a gateway beside clients of a follower's standalone port, alternately on one three-node cluster
 * with fsync: 50 clients, 64-byte values, 100 k keys. Prints the median ratio of their rates, the CPU time
 * per request of all servers, and the p99 of the first round. Then it measures the idle gateway. ROUNDS=n.
 */
const LOADS: readonly (Benchmark & { readonly name: string; readonly usesLease?: true })[] = [
  { name: 'SET', test: 'set', clients: 50, pipeline: 1, requests: 40_000 },
  { name: 'GET', test: 'get', clients: 50, pipeline: 1, requests: 60_000 },
  { name: 'SET x 16', test: 'set', clients: 50, pipeline: 16, requests: 120_000 },
  { name: 'GET x 16', test: 'get', clients: 50, pipeline: 16, requests: 240_000 },
  { name: 'GET lease', test: 'get', clients: 50, pipeline: 1, requests: 60_000, usesLease: true },
];
const TITLES = [
  'follower/s',
  'gateway/s',
  'ratio',
  'µs follower',
  'µs gateway',
  'p99 follower',
  'p99 gateway',
];
/** Seconds that the gateway gets to become idle, and for which it is then measured. */
const [SETTLE, IDLE] = [12, 60];

const rounds = Number(process.env['ROUNDS'] ?? 5);
const cluster = await RealCluster.start(3, [OWN_STANDALONE_PORT]);
const port = await freePort();
const nodes = cluster.ports.map((each) => `127.0.0.1:${each}`).join(' ');
const gateway = launch([SERVER, '--port', `${port}`, '--gateway', nodes]);
try {
  await eventually('the gateway to listen', async () => !(await isFree(port)));
  const follower = await cluster.follower();
  const pids = [gateway.pid, ...cluster.nodes.map((node) => node.pid)];
  const cpu = (): number => pids.reduce((sum, pid) => sum + cpuSeconds(pid), 0);
  const measure = (at: number, load: Benchmark): number[] => {
    const before = cpu();
    const { rate, p99 } = runBenchmark(at, load);
    return [rate, ((cpu() - before) * 1e6) / load.requests, p99];
  };
  console.log(`${os.cpus().length} cores, Node ${process.version}, medians of ${rounds} rounds`);
  console.log(''.padEnd(10) + TITLES.map((title) => title.padStart(14)).join(''));
  for (const load of LOADS) {
    for (const node of load.usesLease ? cluster.nodes : [])
      await node.call('CONFIG', 'SET', 'raft.quorum-reads', 'lease');
    const rows = Array.from({ length: rounds + 1 }, () => {
      const [near = 0, nearCpu = 0, nearP99 = 0] = measure(follower.standalonePort, load);
      const [far = 0, farCpu = 0, farP99 = 0] = measure(port, load);
      return [near, far, far / near, nearCpu, farCpu, nearP99, farP99];
    });
    // The first round compiles the code.
    const values = TITLES.map((title, i) =>
      title.startsWith('p99')
        ? (rows[0]?.[i] ?? 0)
        : median(rows.slice(1).map((row) => row[i] ?? 0)),
    );
    const texts = values.map((value, i) => value.toFixed(i < 2 ? 0 : 2).padStart(14));
    console.log(load.name.padEnd(10) + texts.join(''));
  }
  await sleep(SETTLE * 1000);
  const before = cpuSeconds(gateway.pid);
  await sleep(IDLE * 1000);
  const share = (100 * (cpuSeconds(gateway.pid) - before)) / IDLE;
  const megabytes = residentBytes(gateway.pid) / 1e6;
  console.log(
    `Idle after that: ${megabytes.toFixed(0)} MB resident, ${share.toFixed(2)} % of a core`,
  );
} finally {
  await gateway.stop();
  await cluster.stop();
}
