/** Copies of volumes that are started at new addresses while the cluster runs, as for staging. */
import type { Prng } from '../../../../src/base/prng.ts';
import { copyVolume } from '../../copies/cloning.ts';
import { counterKey } from '../clients/counters.ts';
import type { Feature } from '../feature.ts';
import type { Node } from '../fleet.ts';
import { slotOf, TAGS } from '../keys.ts';
import { pick } from '../random.ts';
import type { Run } from '../run.ts';
import { anyGroup, awaitTarget, duration, moment } from './targets.ts';

/**
 * A copy whose original stays down for longer than this delay is a node that has moved. Originals may stay
 * down for good here, so the copies have the long delay that the manual gives to staging.
 */
const STAGING = { 'raft.address-change-delay': '3600000' };

function chooseOriginals(run: Run, random: Prng): Node[] | undefined {
  const { nodes } = run.fleet;
  const some = nodes.filter(() => random.chance(0.5));
  const chosen = pick(random, [nodes, anyGroup(run, random)?.nodes ?? [], some]);
  const running = chosen.filter(({ members }) => members.length > 0);
  return running.length > 0 ? running : undefined;
}

function copyOf(run: Run, original: Node): Node {
  const copy = run.addNode({ ...original.settings, ...STAGING });
  copy.isForeign = true;
  if (run.harmed.has(original)) run.harmed.add(copy);
  copyVolume(original.machine, copy.machine);
  run.say(`${copy.name} gets a copy of the volume of ${original.name}`);
  return copy;
}

/** What the users of a copy do. The usual checks fail if any of it reaches the original. */
function command(run: Run, random: Prng): string[] {
  const key = (): string => counterKey(run, pick(random, TAGS));
  return pick(random, [
    ['INCRBY', key(), '1000000'],
    ['DEL', key(), key()],
    ['FLUSHALL'],
    ['ACL', 'SETUSER', 'default', '-@write'],
    ['RAFT.SLOTS', 'MOVE', anyGroup(run, random)?.id ?? 'none', `${slotOf(pick(random, TAGS))}`],
  ]);
}

export const clone: Feature = {
  name: 'clone',
  chance: 0.25,
  async run(run, random) {
    await moment(run, random);
    const originals = await awaitTarget(run, () => chooseOriginals(run, random));
    if (originals === undefined) return false;
    const copies = originals.map((original) => copyOf(run, original));
    if (random.chance(0.6)) {
      for (const [i, { settings }] of copies.entries()) {
        const team = copies.filter((_, k) => originals[k].group === originals[i].group);
        settings['raft.peers'] = team.map(({ at }) => at).join(',');
      }
    }
    if (random.chance(0.5)) await run.hold(duration(random));
    for (const copy of copies) copy.boot();
    run.count('volumes cloned', copies.length);
    const end = run.now + 2000 + random.below(6000);
    while (run.now < end && !run.isCalming) {
      await run.hold(random.below(1000));
      const copy = pick(random, copies);
      if (random.chance(0.1) && copy.machine.running) {
        copy.crash('power');
        copy.restart();
      } else await run.ask(copy, ...command(run, random));
    }
    for (const copy of copies) {
      copy.isRetired = true;
      if (copy.machine.running) copy.crash('kill');
    }
    return true;
  },
};
