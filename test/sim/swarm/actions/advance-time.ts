/** Plays the program that has called `start()`: it tells every node how far the time is to be advanced. */
import { newAdvances } from '../checks/lifetimes.ts';
import type { Feature, Setting } from '../feature.ts';
import type { Node } from '../fleet.ts';
import { anyScale } from '../random.ts';
import type { Run } from '../run.ts';

/** The nodes of `start()` are of one build, and share one machine's clock. */
const OF_SEVERAL_MACHINES: readonly string[] = ['clock-step', 'clock-drift', 'upgrade'];
/** Milliseconds by which the log's time may be ahead of the wall clock and the advances. */
const MAX_LEAD = 20;
/** Without a leader it keeps its last rate, which may be off by this much (docs/deploying.md). */
const MAX_DRIFT = 0.01;

export const ADVANCE_SETTING: Setting = {
  chance: ({ features, settings }) =>
    Number(
      features.includes('advance-time') &&
        !features.some((name) => OF_SEVERAL_MACHINES.includes(name)) &&
        !(features.includes('suspend') && settings['raft.quorum-reads'] === 'lease') &&
        !('raft.max-feature-level' in settings),
    ),
  draw: () => ({ 'enable-advance-time': 'yes' }),
};

function totalOf(run: Run): number {
  return run.state(newAdvances).reduce((sum, { milliseconds }) => sum + milliseconds, 0);
}

function tell(run: Run, { server }: Node): void {
  if (server?.settings.enableAdvanceTime) server.time.advanceTo(totalOf(run));
}

/** Resolves when every group has the new time, or the run ends. */
export async function advance(run: Run, milliseconds: number): Promise<void> {
  const one = { milliseconds, start: run.now, end: Number.POSITIVE_INFINITY };
  run.state(newAdvances).push(one);
  run.say(`the time advances by ${milliseconds}`);
  const total = totalOf(run);
  for (const node of run.fleet.all)
    if (node.machine.running) node.machine.call(() => tell(run, node));
  const lags = ({ replica }: Node): boolean =>
    replica !== null && replica.keyspace.timeOffset < total;
  while (run.fleet.groups.some(({ leader, nodes }) => leader === undefined || nodes.some(lags))) {
    if (run.isCalming) return;
    await run.sleep(5);
  }
  one.end = run.now;
}

export const advanceTime: Feature = {
  name: 'advance-time',
  chance: 0.6,
  maxSteps: 6,
  fits: ({ settings }) => 'enable-advance-time' in settings,
  prepare(run) {
    run.beforeStart.push((node) => {
      const { onReplica } = node;
      node.onReplica = (replica) => {
        onReplica(replica);
        tell(run, node);
      };
    });
  },
  run: (run, random) => advance(run, anyScale(random, 50, 10_000)),
  check(run) {
    const drift = MAX_DRIFT * run.conditions.time(['outage'], 0, run.now);
    for (const { name, replica } of run.fleet.groups.flatMap(({ leader }) => leader ?? [])) {
      const { keyspace, clock } = replica;
      // Another group's clock that is ahead pulls this one's time along (docs/one-keyspace.md).
      const isAhead = run.scenario.clocks === 'right' && clock.lead > MAX_LEAD + drift;
      if (keyspace.timeOffset !== totalOf(run) || isAhead)
        run.fail(
          'ttl',
          `${name} has advanced by ${keyspace.timeOffset} + ${clock.lead} ms, not by ${totalOf(run)}`,
        );
    }
  },
};
