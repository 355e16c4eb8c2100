/** A follower is slow while large writes go on. That excuses only what its death would excuse. */
import type { Prng } from '../../../../src/base/prng.ts';
import { isSafeToLose } from '../actions/members.ts';
import { Connection } from '../connection.ts';
import type { Feature } from '../feature.ts';
import type { Node } from '../fleet.ts';
import { slotOf, TAGS } from '../keys.ts';
import { anyScale, pick } from '../random.ts';
import type { Run } from '../run.ts';
import { awaitTarget, hasSpareCopy } from './targets.ts';

/** Milliseconds. A leader calls a member slow after 5 to 10 s. */
const DURATION = 12_000;
/** Milliseconds in which the node works off what was under way. */
const AFTERMATH = 2000;
/** It fills the log, and not the dataset. */
const ABSENT_NAME = 'n'.repeat(40_000);

/** Writes about 400 KB a second to the node's group, through its leader. */
async function load(run: Run, random: Prng, { group }: Node): Promise<void> {
  const tag = [...TAGS].find((one) => group?.serves(slotOf(one)));
  if (tag === undefined || group.leader === undefined) return run.hold(DURATION);
  const connection = new Connection(run, random, { node: group.leader });
  for (const end = run.now + DURATION; run.now < end && !run.isCalming; await run.sleep(100))
    await connection.call('HDEL', `${run.keys.prefix(tag)}absent`, ABSENT_NAME);
  connection.close();
}

/** `slow` gets a value between `least` and `most`, and null at the end. */
function slowMinority(
  name: string,
  [least, most]: readonly [number, number],
  slow: (node: Node, value: number | null, run: Run) => void,
): Feature {
  return {
    name,
    fits: hasSpareCopy,
    isBackground: true,
    chance: 0.25,
    maxSteps: 1,
    async run(run, random) {
      const isSpare = (one: Node): boolean => !one.leads && isSafeToLose(run, [one]);
      const node = await awaitTarget(run, () => pick(random, run.fleet.nodes.filter(isSpare)));
      if (node === undefined) return false;
      const value = anyScale(random, least, most);
      run.say(`${name} of ${node.name}: ${value}`);
      const { availability, conditions } = run;
      const ends =
        name === 'minority-disk'
          ? [availability.impairDisk(node), conditions.begin('slow-disk')]
          : [availability.impair([node])];
      slow(node, value, run);
      run.tasks.spawn(() => load(run, random, node));
      // A node that gets elected is no longer a minority: it would keep its whole group down.
      const end = run.now + DURATION;
      while (run.now < end && !run.isCalming && !node.leads) await run.hold(250);
      slow(node, null, run);
      await run.sleep(AFTERMATH);
      while (node.machine.standsStillFor > AFTERMATH) await run.sleep(10);
      for (const endState of ends) endState();
    },
  };
}

export const SLOW_MINORITIES: readonly Feature[] = [
  slowMinority('minority-link', [100, 3000], (node, kilobits, { fleet, simulation }) => {
    for (const { name } of fleet.all.filter((other) => other !== node))
      simulation.network.setBandwidth(name, node.name, (kilobits ?? Infinity) / 1000);
  }),
  slowMinority('minority-disk', [200, 2000], ({ machine }, sync) =>
    machine.disk.slowSyncs(sync ?? 0),
  ),
  slowMinority('minority-cpu', [100, 3000], ({ machine }, factor) => machine.slowCpu(factor ?? 1)),
];
