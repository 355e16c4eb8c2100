import type { Prng } from '../../../../src/base/prng.ts';
import type { Feature } from '../feature.ts';
import type { Node } from '../fleet.ts';
import { pick } from '../random.ts';
import type { Run } from '../run.ts';
import { anyNode, awaitGroupOf, duration, hasSpareCopy, holdOrGiveWay, moment } from './targets.ts';

/** The death of a minority excuses errors for a moment, not for as long as it lasts. */
export async function keepDown(
  run: Run,
  random: Prng,
  nodes: readonly Node[],
  milliseconds: number,
): Promise<boolean> {
  const running = nodes.filter(({ machine }) => machine.running);
  for (const node of running) node.crash(random.chance(0.5) ? 'power' : 'kill');
  run.say(`down: ${running.map(({ name }) => name).join(' ')}`);
  run.conditions.mark('outage');
  run.observer.look();
  const lives = running.map(({ machine }) => machine.lives);
  await holdOrGiveWay(run, milliseconds);
  for (const [i, node] of running.entries())
    if (node.machine.lives === lives[i] && !node.isRetired) node.restart();
  run.conditions.mark('outage');
  return running.length > 0;
}

export function keepPaused(run: Run, nodes: readonly Node[], milliseconds: number): Promise<void> {
  run.say(`pause ${nodes.map(({ name }) => name)} for ${milliseconds}`);
  for (const { machine } of nodes) machine.pause(milliseconds);
  return run.conditions.during('outage', () => run.sleep(milliseconds));
}

export const crash: Feature = {
  name: 'crash',
  chance: 0.7,
  weight: 3,
  async run(run, random) {
    await moment(run, random);
    const node = anyNode(run, random);
    return node !== undefined && keepDown(run, random, [node], duration(random));
  },
};

/** The group goes on without it for long, and compacts what it lacks. */
export const absence: Feature = {
  name: 'absence',
  fits: hasSpareCopy,
  maxSteps: 2,
  isBackground: true,
  chance: 0.4,
  async run(run, random) {
    const group = await awaitGroupOf(run, random, 2);
    const followers = group?.nodes.filter(({ leads, machine }) => !leads && machine.running) ?? [];
    return followers.length > 0 && keepDown(run, random, [pick(random, followers)], 30_000);
  },
};

export const powerCut: Feature = {
  name: 'power-cut',
  maxSteps: 3,
  chance: 0.25,
  async run(run, random) {
    await moment(run, random);
    const group = await awaitGroupOf(run, random, 1);
    if (group === undefined) return false;
    const nodes = random.chance(0.5) ? run.fleet.nodes : group.nodes;
    return keepDown(run, random, nodes, random.below(3000));
  },
};

/** A member returns just as the leader fails: only a third one, perhaps a witness, has everything. */
export const relay: Feature = {
  name: 'relay',
  fits: hasSpareCopy,
  chance: 0.25,
  async run(run, random) {
    const group = await awaitGroupOf(run, random, 2);
    const leader = group?.leader;
    const other = group?.nodes.find((node) => node !== leader && !node.isWitness);
    if (leader === undefined || other === undefined) return false;
    await keepDown(run, random, [other], 100 + random.below(2500));
    await keepDown(run, random, [leader], 500 + random.below(2000));
  },
};

export const pause: Feature = {
  name: 'pause',
  chance: 0.6,
  weight: 2,
  async run(run, random) {
    await moment(run, random);
    const node = anyNode(run, random);
    if (node === undefined) return false;
    await keepPaused(run, [node], Math.min(duration(random), 7000));
  },
};

/** All followers stand still, so their leader appends commands that it cannot commit yet. */
export const stall: Feature = {
  name: 'stall',
  fits: hasSpareCopy,
  chance: 0.2,
  async run(run, random) {
    const group = await awaitGroupOf(run, random, 2);
    if (group === undefined) return false;
    const followers = group.nodes.filter(({ leads, machine }) => !leads && machine.running);
    await keepPaused(run, followers, 100 + random.below(1500));
  },
};

/** All servers of a group stand still for longer than a client waits. The other groups must go on. */
export const hungGroup: Feature = {
  name: 'hung-group',
  chance: 0.3,
  maxSteps: 1,
  fits: ({ shape }) => shape.groups.length > 1,
  async run(run, random) {
    const group = await awaitGroupOf(run, random, 1);
    if (group === undefined) return false;
    // Sometimes after the burst of commands that a step begins with, so that none is under way.
    await run.sleep(pick(random, [0, 400]));
    await keepPaused(run, group.nodes, 8000 + random.below(4000));
  },
};

/** One long command, during which the keepalive thread answers for the node. */
export const busy: Feature = {
  name: 'busy',
  chance: 0.15,
  async run(run, random) {
    const milliseconds = Math.min(duration(random), 5000);
    const node = anyNode(run, random);
    if (node === undefined) return false;
    node.machine.keepBusy(milliseconds);
    await run.conditions.during('outage', () => run.sleep(milliseconds));
  },
};
