/** What happens to copies, to their sources, and between them. */
import type { Prng } from '../../../../src/base/prng.ts';
import { transfer } from '../actions/members.ts';
import { gracefulRestart } from '../actions/restarts.ts';
import { snapshot } from '../actions/settings.ts';
import { clockDrift, clockStep } from '../faults/clocks.ts';
import { damage } from '../faults/damage.ts';
import { failingSnapshots, fullDisk, slowDisk } from '../faults/disks.ts';
import { lostDisk, lostGroup } from '../faults/losses.ts';
import { lostMajority } from '../faults/lost-majority.ts';
import { cut, isolation, lag, partition, reset } from '../faults/network.ts';
import { busy, crash, hungGroup, pause, powerCut, relay, stall } from '../faults/processes.ts';
import { rollback } from '../faults/rollback.ts';
import { awaitTarget, duration } from '../faults/targets.ts';
import type { Feature } from '../feature.ts';
import { anyScale, pick } from '../random.ts';
import type { Run } from '../run.ts';
import { Archive } from './archive.ts';
import type { BalsaSource } from './balsa-source.ts';
import { type Loss, restartEmpty, rollBack } from './losses.ts';
import type { RedisSource } from './redis-source.ts';
import type { Site } from './site.ts';
import type { Source } from './source.ts';
import { Standby } from './standby.ts';

/** A site gets over these without losing a write. */
const FAULTS: readonly Feature[] = [
  ...[crash, powerCut, relay, pause, stall, hungGroup, busy, gracefulRestart, transfer, snapshot],
  ...[partition, isolation, cut, lag, reset, clockStep, clockDrift],
  ...[slowDisk, fullDisk, failingSnapshots, damage, lostDisk, rollback],
];

/** The copies of a run, and the sources that have sites of their own or are a Redis. */
export const newScene = () => ({
  copies: [] as (Standby | Archive)[],
  remotes: [] as { source: BalsaSource; site: Site }[],
  redises: [] as RedisSource[],
});

const standbysOf = (run: Run): Standby[] =>
  run.state(newScene).copies.filter((copy) => copy instanceof Standby);

/** A group goes back to older volumes. With the chance `forGood`, it is lost instead. */
function lose(loss: Loss, random: Prng, forGood: number): Promise<unknown> {
  const { site } = loss;
  if (site.run.fleet.groups.length < 2 || !site.mayLoseGroup || !random.chance(forGood))
    return site.during(() => rollBack(loss, random));
  site.mayLoseGroup = false;
  return site.strike(random, [lostGroup, lostGroup, lostGroup, lostMajority]);
}

/** Applies a change to each link between the sites, in the direction of the copy. */
function eachLink(source: Source, machines: readonly string[]) {
  const pairs = source.machines.flatMap((from) => machines.map((to) => [from, to]));
  return (change: (from: string, to: string) => void): void => {
    for (const [from, to] of pairs) change(from, to);
  };
}

async function cutOff(source: Source, machines: readonly string[], milliseconds: number) {
  const { network } = source.run.simulation;
  const each = eachLink(source, machines);
  source.run.say(`${machines} are cut off from their source for ${milliseconds}`);
  each((from, to) => {
    network.cut(from, to);
    network.cut(to, from);
  });
  await source.run.hold(milliseconds);
  each((from, to) => network.heal(from, to));
}

/** Waits until the first copy has a write from now on, so that a loss at the source concerns it. */
function awaitCopied({ run, writes, copies: [copy] }: Source): Promise<unknown> {
  const earlier = writes.size;
  const isCopied = (): boolean =>
    copy.isFollowing &&
    [...writes.values()]
      .slice(earlier)
      .slice(-8)
      .some((write) => copy.hasStored(write));
  return run.tasks.until(() => run.isCalming || isCopied(), 6000, 250);
}

/** Often the copies learn of a loss only when the source has written on for a while. */
function perhapsUnseen(source: Source, random: Prng): void {
  const machines = source.copies.flatMap((copy) => copy.machines);
  if (random.chance(0.5))
    source.run.tasks.spawn(() => cutOff(source, machines, anyScale(random, 1000, 8000)));
}

export const copyFault: Feature = {
  name: 'copy-fault',
  chance: 0.7,
  weight: 3,
  async run(run, random) {
    const copy = pick(random, run.state(newScene).copies);
    if (copy instanceof Archive) return copy.restart();
    return copy?.site.strike(random, FAULTS) ?? false;
  },
};

export const copyLoss: Feature = {
  name: 'copy-loss',
  chance: 0.8,
  weight: 2,
  maxSteps: 2,
  async run(run, random) {
    const standby = pick(random, standbysOf(run));
    if (!standby || !(await awaitTarget(run, () => standby.isFollowing || undefined))) return false;
    const { site, watch } = standby;
    return lose({ site, watch, lost: () => (site.rewoundAt = run.now) }, random, 0.7);
  },
};

export const sourceFault: Feature = {
  name: 'source-fault',
  chance: 0.6,
  weight: 2,
  async run(run, random) {
    const remote = pick(random, run.state(newScene).remotes);
    return remote?.site.strike(random, FAULTS) ?? false;
  },
};

export const sourceLoss: Feature = {
  name: 'source-loss',
  chance: 0.9,
  weight: 3,
  maxSteps: 3,
  async run(run, random) {
    const { source, site } = pick(random, run.state(newScene).remotes) ?? {};
    if (source === undefined) return false;
    await awaitCopied(source);
    const lost = (): void => {
      source.noteLoss();
      perhapsUnseen(source, random);
    };
    const loss = { site, watch: source.watch, lost, meanwhile: () => awaitCopied(source) };
    return random.chance(0.15)
      ? site.during(() => restartEmpty(loss, random))
      : lose(loss, random, 0.25);
  },
};

export const redisRestart: Feature = {
  name: 'redis-restart',
  chance: 0.6,
  maxSteps: 3,
  async run(run, random) {
    const source = pick(random, run.state(newScene).redises);
    const how = pick(random, ['fails over', 'restarts', 'restarts empty', 'restarts empty']);
    if (source === undefined) return false;
    run.say(`${source.machines} ${how}`);
    if (how === 'fails over') source.failOver();
    else source.restart(how === 'restarts', pick(random, [0, 3000]));
    perhapsUnseen(source, random);
  },
};

/** The link between the sites is cut, reset, long or narrow. */
export const siteLink: Feature = {
  name: 'site-link',
  chance: 0.8,
  weight: 2,
  isBackground: true,
  async run(run, random) {
    const { source, machines } = pick(random, run.state(newScene).copies) ?? {};
    if (source === undefined) return false;
    const { network } = run.simulation;
    const each = eachLink(source, machines);
    const how = pick(random, ['cut', 'reset', 'long', 'long', 'narrow', 'narrow']);
    if (how === 'cut') return cutOff(source, machines, duration(random));
    const [delay, megabits] = [anyScale(random, 50, 3000), anyScale(random, 2, 200) / 1000];
    run.say(`the link to ${machines} is ${how} (${delay} ms, ${megabits} Mbit/s)`);
    if (how === 'reset') return each((from, to) => network.breakConnections(from, to));
    if (how === 'long') each((from, to) => network.setExtraDelay(from, to, delay));
    else each((from, to) => network.setBandwidth(from, to, megabits));
    await run.hold(2000 + random.below(6000));
    if (how === 'long') each((from, to) => network.setExtraDelay(from, to, 0));
    else each((from, to) => network.setBandwidth(from, to, Number.POSITIVE_INFINITY));
  },
};

export const promotion: Feature = {
  name: 'promotion',
  chance: 0.6,
  maxSteps: 3,
  async run(run, random) {
    const standby = pick(random, standbysOf(run));
    if (!standby || !(await awaitTarget(run, () => standby.isFollowing || undefined))) return false;
    // A node that has just started knows least about its cluster.
    const node = pick(random, standby.site.run.fleet.nodes);
    if (!node.machine.running || random.chance(0.5)) return standby.promote(random);
    standby.site.run.conditions.mark('outage');
    node.crash('kill');
    node.restart();
    return standby.promote(random, node);
  },
};
