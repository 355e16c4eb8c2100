/** A volume goes back to a snapshot of itself. No operator helps. */

import { copyVolume } from '../../disks/repair/harm.ts';
import { awaitSafeToLose, isSafeToLose } from '../actions/members.ts';
import type { Feature } from '../feature.ts';
import type { Node } from '../fleet.ts';
import { anyScale, pick } from '../random.ts';
import type { Run } from '../run.ts';
import { levelOf } from '../settings.ts';
import { awaitTarget } from './targets.ts';

/** Milliseconds to wait for the repair. */
const REPAIR_LIMIT = 60_000;

const idsOf = ({ members }: Node): string => members.map(({ self }) => self).join();

/** Otherwise a second fault could leave a majority that has never heard of a write, which loses it. */
function isNotAhead({ fleet }: Run, node: Node): boolean {
  const all = fleet.groups.flatMap(({ members }) => members);
  return node.members.every((own) =>
    all.every(
      ({ clusterId, raft }) => clusterId !== own.clusterId || raft.durable >= own.raft.durable,
    ),
  );
}

export const rollback: Feature = {
  name: 'rollback',
  maxSteps: 2,
  chance: 0.3,
  fits: (draft) => levelOf(draft) > 3 && draft.shape.groups.some((size) => size > 2),
  async run(run, random) {
    const isSafe = (node: Node): boolean =>
      node.machine.running && isSafeToLose(run, [node]) && isNotAhead(run, node);
    if ((await awaitSafeToLose(run, random)) === undefined) return false;
    const copies = new Map<Node, { putBack: () => void; ids: string }>();
    for (const node of run.fleet.nodes)
      if (node.isVoter && node.group?.voters.length > 2)
        copies.set(node, { putBack: copyVolume(node.machine.disk), ids: idsOf(node) });
    await run.hold(anyScale(random, 100, 5000));
    const fits = (node: Node): boolean => isSafe(node) && idsOf(node) === copies.get(node).ids;
    const node = await awaitTarget(run, () => pick(random, [...copies.keys()].filter(fits)));
    if (node === undefined) return false;
    const ends = new Map(node.members.map(({ self, raft }) => [self, raft.commit]));
    run.isDamaged = true;
    run.harmed.add(node);
    run.conditions.mark('outage');
    node.crash('power');
    copies.get(node).putBack();
    run.say(`${node.name}: its volume is rolled back`);
    run.count('volumes rolled back');
    await run.sleep(random.below(1500));
    if (!node.machine.running && !node.isRetired) node.restart();
    const isBack = ({ self, applied, storage }) =>
      storage.state === 'ok' && applied >= (ends.get(self) ?? 0);
    const isRepaired = () =>
      node.isRetired || node.isEmpty || (node.members.length > 0 && node.members.every(isBack));
    await run.conditions.during('outage', () => run.tasks.until(isRepaired, REPAIR_LIMIT, 10));
    run.isDamaged = false;
    return true;
  },
};
