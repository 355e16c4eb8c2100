import type { Feature } from '../feature.ts';
import { pick } from '../random.ts';
import { awaitTarget } from './targets.ts';

/** A follower stands still while its leader compacts the log, so it keeps its clients through a snapshot. */
export const skippedEntries: Feature = {
  name: 'skipped-entries',
  chance: 0.2,
  maxSteps: 2,
  fits: ({ shape }) => shape.groups.some((size) => size > 2),
  async run(run, random) {
    const isSpare = ({ isVoter, leads, group }) =>
      isVoter && !leads && group?.isWhole && group.voters.length > 2;
    const node = await awaitTarget(run, () => pick(random, run.fleet.nodes.filter(isSpare)));
    const leader = node?.group.leader;
    if (leader === undefined) return false;
    const pause = 3000 + random.below(2000);
    node.machine.pause(pause);
    const compact = async () => {
      await run.sleep(pause - 1000);
      run.stir();
      await run.sleep(500);
      await run.ask(leader, 'RAFT.DEBUG', 'COMPACT');
    };
    await run.conditions.during('outage', () => Promise.all([compact(), run.sleep(pause)]));
    return true;
  },
};
