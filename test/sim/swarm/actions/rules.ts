import { admin } from '../admin.ts';
import { SPREAD_DATABASE } from '../clients/cross-group/spread.ts';
import { anyNode } from '../faults/targets.ts';
import type { Feature } from '../feature.ts';
import { slotOf, spreadPrefix, TAGS } from '../keys.ts';
import { pick } from '../random.ts';
import { hasStandalonePort, levelOf } from '../settings.ts';
import { retried } from './retry.ts';
import { perhapsInterrupted } from './sharding.ts';

/** Adds or drops a rule for the keys of the clients across groups, which must not notice. */
export const placementRule: Feature = {
  name: 'placement-rule',
  chance: 0.3,
  weight: 2,
  fits: (draft) => hasStandalonePort(draft) && levelOf(draft) > 2,
  run: retried(async (run, random) => {
    const node = anyNode(run, random);
    if (node === undefined) return false;
    const old = random.chance(0.5)
      ? pick(random, node.group?.slots?.state.placement?.rules ?? [])
      : undefined;
    const scope =
      old ??
      (random.chance(0.2) ? { db: SPREAD_DATABASE } : { prefix: spreadPrefix(pick(random, TAGS)) });
    // Only scenarios with `leader-zone` have one.
    const zone = old ? undefined : node.settings['raft.leader-zone'];
    const args = [
      ...['cluster', old ? 'unkeep' : 'keep', node.at],
      ...('db' in scope ? ['--db', `${scope.db}`] : ['--prefix', scope.prefix]),
      ...(old ? [] : ['--slot', `${slotOf(pick(random, TAGS))}`]),
    ];
    const change = (...more: string[]) =>
      admin(run, [...args, ...more], perhapsInterrupted(random));
    const moves = [...(random.chance(0.3) ? ['--gather'] : []), ...(zone ? ['--zone', zone] : [])];
    const { status } = await (moves.length > 0
      ? run.conditions.during('moving', () => change(...moves))
      : change());
    if (status === 0) run.count(old ? 'rules dropped' : 'rules added');
    if (status === 0 && zone) run.count('rules homed');
    return status === 0;
  }),
};
