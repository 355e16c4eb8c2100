import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { OWN_STANDALONE_PORT, RealCluster, type RealNode } from '../test/support/real-cluster.ts';
import { RealGroups } from '../test/system/sharding/real-groups.ts';
import { countFrom } from './compare/sides.ts';
import { median } from './kit/statistics.ts';
import { cpuClock } from './kit/usage.ts';

/**
 * redis-benchmark at a standalone port of three groups of one node, beside a follower of one group of three.
 * The last loads spread their clients over all three nodes, whose batches then compete for locks.
 * The p99 is that of a load's first round, in which its code is cold. ROUNDS=5, KEYS=100000, ONLY=.
 */
const run = promisify(execFile);
const ROUNDS = countFrom('ROUNDS', 5);
const KEYS = countFrom('KEYS', 100_000);
/** Nodes with clients, clients per node, pipeline depth, and requests per node. */
const LOADS = [
  [1, 1, 100, 40_000],
  [1, 50, 16, 80_000],
  [1, 50, 1, 15_000],
  [3, 1, 100, 15_000],
  [3, 17, 16, 27_200],
] as const;

interface Round {
  readonly rate: number;
  readonly microseconds: number;
  readonly p99: number;
}

async function round(
  nodes: readonly RealNode[],
  test: string,
  [entries, clients, depth, requests]: (typeof LOADS)[number],
): Promise<Round> {
  const words = `-t ${test} -c ${clients} -P ${depth} -n ${requests} -d 64 -r ${KEYS} --csv`;
  const cpu = cpuClock(...nodes.map(({ pid }) => pid));
  const rows = await Promise.all(
    nodes.slice(0, entries).map(async ({ standalonePort }) => {
      const { stdout } = await run('redis-benchmark', `-p ${standalonePort} ${words}`.split(' '));
      return stdout.trim().split('\n').at(-1).replaceAll('"', '').split(',').map(Number);
    }),
  );
  return {
    rate: entries * Math.min(...rows.map((row) => row[1])),
    microseconds: (cpu() * 1e6) / requests / entries,
    p99: Math.max(...rows.map((row) => row[6])),
  };
}

const one = await RealCluster.start(3, [OWN_STANDALONE_PORT]);
const three = await RealGroups.start(3, 1, [OWN_STANDALONE_PORT]);
const leader = await one.leader();
const sides = [three.nodes, [...one.nodes.filter((node) => node !== leader), leader]];
console.log(
  'nodes x clients x depth  share   requests/s (three groups, one)   µs of CPU      cold p99, ms',
);
for (const test of ['set', 'get']) {
  for (const load of LOADS) {
    const name = `${test.toUpperCase()} ${load.slice(0, 3).join(' x ')}`;
    if (!new RegExp(process.env['ONLY'] ?? '').test(name)) continue;
    const results: Round[][] = [[], []];
    for (let i = 0; i <= ROUNDS; i++)
      for (const [side, nodes] of sides.entries())
        results[side].push(await round(nodes, test, load));
    const cold = results.map((rounds) => rounds.shift().p99);
    const medians = (field: keyof Round): number[] =>
      results.map((rounds) => median(rounds.map((each) => each[field])));
    const share = median(results[0].map(({ rate }, i) => rate / results[1][i].rate));
    const cells = [...medians('rate'), ...medians('microseconds'), ...cold].map((value) =>
      value.toFixed(0).padStart(10),
    );
    console.log(`${name.padEnd(25)}${share.toFixed(2)}${cells.join('')}`);
  }
}
await Promise.all([one.stop(), three.stop()]);
