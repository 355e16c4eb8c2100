import { awaitSafeToLose, isSafeToLose } from '../actions/members.ts';
import type { Feature } from '../feature.ts';
import type { Node } from '../fleet.ts';
import { shuffled } from '../random.ts';
import { hasSpareCopy } from './targets.ts';

/** Milliseconds. It is longer than any client waits, so a command that needs the dead nodes fails the run. */
const WITHOUT_THEM = 10_000;

/**
 * As many servers die as the groups can spare. The others must get over all other faults without them: the
 * dead return only for the last comparison of all members.
 */
export const deadMinority: Feature = {
  name: 'dead-minority',
  chance: 0.2,
  maxSteps: 1,
  fits: hasSpareCopy,
  async run(run, random) {
    if ((await awaitSafeToLose(run, random)) === undefined) return false;
    const dead: Node[] = [];
    for (const node of shuffled(random, run.fleet.nodes))
      if (isSafeToLose(run, [...dead, node])) dead.push(node);
    for (const node of dead) node.crash(random.chance(0.5) ? 'power' : 'kill');
    run.say(`down until the end: ${dead.map(({ name }) => name).join(' ')}`);
    run.conditions.mark('outage');
    await run.hold(Number.POSITIVE_INFINITY);
    await run.sleep(WITHOUT_THEM);
    for (const node of dead) if (!node.machine.running && !node.isRetired) node.restart();
    run.conditions.mark('outage');
    return dead.length > 0;
  },
};
