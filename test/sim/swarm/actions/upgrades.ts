/**
 * A rolling upgrade, one group in each step, so that groups of two levels work together meanwhile. The
 * servers begin one or two feature levels below the newest. With `BALSA_PREVIOUS` they also run that
 * build's code.
 */
import { NEWEST_LEVEL } from '../../../../src/base/feature-level.ts';
import type { Prng } from '../../../../src/base/prng.ts';
import { type Build, loadBuild, THIS_BUILD } from '../../builds.ts';
import type { Feature, Scenario, Setting } from '../feature.ts';
import type { Group, Node } from '../fleet.ts';
import { pick } from '../random.ts';
import type { Run } from '../run.ts';
import { levelOf } from '../settings.ts';
import { restartGracefully } from './restarts.ts';

const LIMIT = 'raft.max-feature-level';
const OLD_LEVELS: readonly number[] = [NEWEST_LEVEL - 1, NEWEST_LEVEL - 2];
/** Milliseconds for which the operator waits for a restarted node, and in which a level must rise. */
const READY = 5000;
const RISE = 30_000;

const CHECKOUT = process.env['BALSA_PREVIOUS'];
const PREVIOUS: Build | null = CHECKOUT ? await loadBuild(CHECKOUT) : null;

export const OLD_LEVEL_SETTING: Setting = {
  chance: ({ features }) => Number(features.includes('upgrade') && !features.includes('gateways')),
  draw: (random) => ({ [LIMIT]: `${OLD_LEVELS[random.chance(0.75) ? 0 : 1]}` }),
};

/** These meet known faults of the last release, or change a class of this build. */
const NEEDS_THIS_BUILD = /^(cross-replies|poisoned-entry)/;

function suitsPrevious({ clients, steps, limits = {} }: Scenario): boolean {
  // Only this build's limits can be lowered, and these decide what an entry does.
  if (['locks', 'decisions', 'lentBytes'].some((name) => name in limits)) return false;
  return ![...clients, ...steps].some(({ name }) => NEEDS_THIS_BUILD.test(name));
}

const isHeld = (node: Node): boolean => node.build !== THIS_BUILD || node.settings[LIMIT] !== '0';
const levelIn = ({ leader }: Group): number | undefined => leader?.replica?.keyspace.level;
const newUpgrading = (): Set<Group> => new Set();

async function upgradeNode(run: Run, random: Prng, node: Node): Promise<boolean> {
  const install = (): void => {
    if (node.build !== THIS_BUILD) run.count('builds replaced');
    node.build = THIS_BUILD;
    node.settings[LIMIT] = '0';
  };
  if (!node.machine.running) {
    install();
    return true;
  }
  if (node.build === THIS_BUILD && isHeld(node) && random.chance(0.5)) {
    install();
    return (await run.ask(node, 'CONFIG', 'SET', LIMIT, '0')).error === '';
  }
  const hasRestarted = await restartGracefully(run, random, node, install);
  await run.tasks.until(() => node.server?.status.readiness.problem === null, READY, 50);
  return hasRestarted;
}

/** The followers go first. The level must wait for each of the members. */
async function upgradeGroup(run: Run, random: Prng, group: Group): Promise<boolean> {
  const nodes = group.nodes.toSorted((a, b) => Number(a.leads) - Number(b.leads));
  const oldLevel = levelOf(run.scenario);
  const holders = levelIn(group) === oldLevel && group.isWhole ? group.members : [];
  let hasChanged = false;
  for (const node of nodes) {
    if (run.isCalming) break;
    const { replica } = node;
    if (
      isHeld(node) &&
      node.isVoter &&
      holders.includes(replica) &&
      replica.keyspace.level > oldLevel
    )
      run.fail(
        'divergence',
        `group ${group.name} has risen above the level that ${node.name} allows`,
      );
    if (await upgradeNode(run, random, node)) hasChanged = true;
    await run.hold(random.below(500));
  }
  return hasChanged;
}

export const upgrade: Feature = {
  name: 'upgrade',
  chance: 0.25,
  weight: 2,
  maxSteps: 4,
  fits: (draft) => OLD_LEVELS.includes(levelOf(draft)),
  prepare(run) {
    if (PREVIOUS === null || !suitsPrevious(run.scenario)) return;
    // Servers that are added later have the new release.
    run.beforeStart.push((node) => {
      if (run.now === 0) node.build = PREVIOUS;
    });
  },
  async run(run, random) {
    const upgrading = run.state(newUpgrading);
    const idle = (): Group[] => run.fleet.groups.filter((group) => !upgrading.has(group));
    await run.tasks.until(() => idle().length > 0 || run.isCalming, READY);
    // Once all are upgraded, this is a rolling restart, which replays entries of both levels.
    const group =
      pick(
        random,
        idle().filter(({ nodes }) => nodes.some(isHeld)),
      ) ?? pick(random, idle());
    if (group === undefined) return false;
    upgrading.add(group);
    const hasChanged = await upgradeGroup(run, random, group);
    upgrading.delete(group);
    return hasChanged;
  },
  async repair(run) {
    for (const node of run.fleet.nodes)
      if (node.build !== THIS_BUILD) await upgradeNode(run, run.simulation.random, node);
  },
  async check(run) {
    for (const group of run.fleet.groups) {
      const hosts = run.fleet.nodes.filter(({ members }) =>
        members.some(({ clusterId }) => clusterId === group.clusterId),
      );
      if (hosts.some(({ server }) => server.settings.raftMaxFeatureLevel !== 0)) continue;
      if (await run.tasks.until(() => levelIn(group) === NEWEST_LEVEL, RISE))
        run.count('groups upgraded');
      else
        run.fail(
          'recovery',
          `group ${group.name} stays at level ${levelIn(group)} after its upgrade`,
        );
    }
  },
};
