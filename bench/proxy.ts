import os from 'node:os';
import { OWN_STANDALONE_PORT, RealCluster } from '../test/support/real-cluster.ts';
import { type Benchmark, requestsPerSecond } from './compare/peers.ts';
import { median } from './kit/statistics.ts';
import { cpuSeconds } from './kit/usage.ts';

/**
 * Clients of a follower beside clients of the leader, alternately on one three-node cluster with fsync:
 * 50 clients at the standalone ports, 64-byte values, 100 k keys. Prints the median ratio of their rates,
 * and the CPU time per request of both nodes. ROUNDS=n.
 */
interface Load extends Benchmark {
  readonly name: string;
  readonly followerReads: 'yes' | 'no';
}

const SET = { test: 'set', clients: 50, followerReads: 'no' } as const;
const GET = { test: 'get', clients: 50, followerReads: 'no' } as const;
const LOADS: readonly Load[] = [
  { ...SET, name: 'SET', pipeline: 1, requests: 40_000 },
  { ...SET, name: 'SET x 16', pipeline: 16, requests: 150_000 },
  { ...GET, name: 'GET', pipeline: 1, requests: 60_000 },
  { ...GET, name: 'GET, follower reads', pipeline: 1, requests: 60_000, followerReads: 'yes' },
];

const rounds = Number(process.env['ROUNDS'] ?? 5);
const cluster = await RealCluster.start(3, [OWN_STANDALONE_PORT]);
try {
  const leader = await cluster.leader();
  const follower = cluster.nodes.find((node) => node !== leader) ?? leader;
  const pids = [leader, follower].map((node) => node.pid);
  /** Requests a second, and µs of CPU per request on the leader and the follower. */
  const measure = (port: number, load: Load): number[] => {
    const before = pids.map(cpuSeconds);
    const rate = requestsPerSecond(port, load);
    const cpu = pids.map((pid, i) => ((cpuSeconds(pid) - (before[i] ?? 0)) * 1e6) / load.requests);
    return [rate, ...cpu];
  };
  console.log(`${os.cpus().length} cores, Node ${process.version}, medians of ${rounds} rounds`);
  const titles = ['at leader/s', 'at follower/s', 'ratio', 'µs direct', 'µs leader', 'µs follower'];
  console.log(''.padEnd(20) + titles.map((title) => title.padStart(14)).join(''));
  for (const load of LOADS) {
    await follower.call('CONFIG', 'SET', 'raft.follower-reads', load.followerReads);
    const rows = Array.from({ length: rounds + 1 }, () => {
      const [direct = 0, directCpu = 0] = measure(leader.standalonePort, load);
      const [proxied = 0, ...cpu] = measure(follower.standalonePort, load);
      return [direct, proxied, proxied / direct, directCpu, ...cpu];
    });
    // The first round compiles the code.
    const medians = titles.map((_, i) => median(rows.slice(1).map((row) => row[i] ?? 0)));
    const texts = medians.map((value, i) => value.toFixed(i < 2 ? 0 : 2).padStart(14));
    console.log(load.name.padEnd(20) + texts.join(''));
  }
} finally {
  await cluster.stop();
}
