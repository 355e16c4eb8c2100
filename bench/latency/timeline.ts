import { setTimeout as sleep } from 'node:timers/promises';
import { eventually, type RealCluster, type RealNode } from '../../test/support/real-cluster.ts';
import { percentile } from '../kit/statistics.ts';
import { otherMix } from '../loads/steady/web-mix.ts';
import { Run } from './run.ts';
import type { Subject } from './subjects.ts';

interface Phase {
  readonly name: string;
  /** In multiples of the usual length. */
  readonly length: number;
  act(run: Run, milliseconds: number): Promise<unknown>;
}

/** The latencies of each second, in milliseconds. */
export interface Series {
  readonly name: string;
  readonly points: readonly Record<'p50' | 'p99' | 'maximum', number>[];
}

/** Starts a node, and waits until it has caught up, as a readiness probe would. */
async function rejoin(cluster: RealCluster, node: RealNode): Promise<void> {
  await node.start();
  const index = await (await cluster.leader()).lastIndex();
  await eventually(
    'the restarted node to catch up',
    async () =>
      Number((await node.info('raft_log'))['raft_last_applied_index']) >= index || undefined,
  );
}

/** Redis has no other node to go on with, so it is neither killed nor restarted. */
export const PHASES: readonly Phase[] = [
  { name: 'start', length: 1, act: async () => {} },
  {
    name: 'another mix',
    length: 1,
    async act({ load }, milliseconds) {
      const { mix } = load;
      load.mix = otherMix();
      await sleep(milliseconds);
      load.mix = mix;
    },
  },
  { name: 'snapshots', length: 1, act: ({ servers }) => servers.takeSnapshots() },
  {
    name: 'leader killed',
    length: 1,
    async act({ servers: { cluster } }, milliseconds) {
      if (cluster === null) return;
      const leader = await cluster.leader();
      await leader.stop('SIGKILL');
      await sleep(milliseconds / 2);
      await rejoin(cluster, leader);
    },
  },
  {
    name: 'rolling restart',
    length: 2,
    async act({ servers: { cluster } }, milliseconds) {
      if (cluster === null) return;
      for (const node of [...(await cluster.followers()), await cluster.leader()]) {
        const pause = sleep(milliseconds / (cluster.nodes.length + 1));
        await node.stop('SIGTERM');
        await Promise.all([rejoin(cluster, node), pause]);
      }
    },
  },
];

/** Takes the subject through all phases, of `seconds` each. */
export async function measureTimeline(subject: Subject, seconds: number): Promise<Series> {
  const [run, spans] = await Run.during(subject, 0, async (run) => {
    const spans = [];
    let from = run.load.startedAt;
    let due = from;
    for (const { name, length, act } of PHASES) {
      due += length * seconds * 1000;
      await act(run, length * seconds * 1000);
      await sleep(Math.max(0, due - performance.now()));
      const to = performance.now();
      if (to > due + 1000) run.say(`${name}: ended later than the chart shows. Raise PHASE`);
      spans.push({ name, from, to });
      from = to;
    }
    return spans;
  });
  for (const span of spans) run.report(span.name, span);
  const { startedAt } = run.load;
  const length = Math.round(((spans.at(-1)?.to ?? 0) - startedAt) / 1000);
  const points = Array.from({ length }, (_, i) => {
    const sorted = run.load.between(startedAt + 1000 * i, startedAt + 1000 * (i + 1));
    return {
      p50: percentile(sorted, 0.5),
      p99: percentile(sorted, 0.99),
      maximum: percentile(sorted, 1),
    };
  });
  return { name: subject.name, points };
}
