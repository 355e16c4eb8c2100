/** What scrubbing costs an idle node: two nodes with the same data, one of which has it turned off. */
import { randomBytes } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { RealCluster, type RealNode } from '../test/support/real-cluster.ts';
import { cpuClock } from './kit/usage.ts';

const SECONDS = Number(process.env['DURATION'] ?? 120);
/** About as many as a pass reads in that time, so that the scrubber hardly rests. */
const KEYS = 2000 * SECONDS;
const PIPELINE = 1000;

async function fill(node: RealNode): Promise<void> {
  const client = await node.client();
  for (let first = 0; first < KEYS; first += PIPELINE) {
    const set = (_: unknown, i: number): Promise<unknown> =>
      client.call('SET', `key:${first + i}`, randomBytes(i === 0 ? 20_000 : 50).toString('hex'));
    await Promise.all(Array.from({ length: PIPELINE }, set));
  }
  await client.call('SAVE');
  client.close();
}

const clusters = [
  await RealCluster.start(1),
  await RealCluster.start(1, ['--raft.scrub-rate', '0']),
];
try {
  const nodes = clusters.flatMap((cluster) => cluster.nodes);
  await Promise.all(nodes.map(fill));
  // Compactions and garbage collections end first.
  await sleep(SECONDS * 250);
  const clocks = nodes.map(({ pid }) => cpuClock(pid));
  await sleep(SECONDS * 1000);
  const [on, off] = clocks.map((spent) => (100 * spent()) / SECONDS);
  console.log(`${KEYS} keys, idle for ${SECONDS} s, in % of a core:`);
  console.log(`scrubbing ${on.toFixed(2)}, not ${off.toFixed(2)}, cost ${(on - off).toFixed(2)}`);
} finally {
  await Promise.all(clusters.map((cluster) => cluster.stop()));
}
