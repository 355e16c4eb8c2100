import type { Prng } from '../../../../src/base/prng.ts';
import { SLOTS } from '../../../../src/slots/key-slot.ts';
import { normalized, without } from '../../../../src/slots/ranges.ts';
import { admin } from '../admin.ts';
import type { Condition } from '../conditions.ts';
import { anyGroup, anyNode } from '../faults/targets.ts';
import type { Draft, Feature } from '../feature.ts';
import type { Group } from '../fleet.ts';
import { GAP, slotOf, TAGS } from '../keys.ts';
import { anyScale, between, pick, shuffled } from '../random.ts';
import type { Run } from '../run.ts';
import { isAboveFirstLevel, levelOf } from '../settings.ts';
import { clockOffset } from '../shapes.ts';
import { emptyNodes, naming, removing, repairMembers } from './members.ts';
import { retried } from './retry.ts';

const MAX_GROUPS = 4;

/** Why a move may fail. Null: the operator's own request explains it, or another that overlaps. */
const REFUSALS: readonly (readonly [RegExp, readonly Condition[] | null])[] = [
  [/not held by this group|already moving|was cancelled|unknown group|not linked|no longer/, null],
  [/import/, ['load']],
  [/follows|following/, ['following']],
  [/OOM|too full/, null],
  [/malformed/, []],
  [/needs feature level 3/, ['old-level']],
  [/MISCONF/, ['shortage', 'full-disk', 'outage', 'degraded', 'no-holder']],
  [/./, ['outage', 'degraded', 'no-holder']],
];

const isSharded = ({ shape }: Pick<Draft, 'shape'>): boolean => shape.groups.length > 1;

/** Servers with raft.peers would form their group again. */
const canShrink = (draft: Pick<Draft, 'shape'>): boolean => draft.shape.peers === undefined;

const levelIn = ({ members }: Group): number =>
  Math.max(0, ...members.map(({ keyspace }) => keyspace.level));

/** Moves some of the slots that hold keys. Returns whether they have moved. */
export async function moveSome(
  run: Run,
  random: Prng,
  source?: Group,
  target?: Group,
): Promise<boolean> {
  const leader = source?.leader;
  const served = shuffled(random, TAGS.map(slotOf)).filter((slot) => source?.serves(slot));
  const slots = served.filter((_, i) => i === 0 || random.chance(0.6));
  if (leader === undefined || target === undefined || source === target || slots.length === 0)
    return false;
  run.stir();
  await run.sleep(random.float() * 3);
  const { error, start, isAnswered } = await run.conditions.during('moving', () =>
    run.ask(leader, 'RAFT.SLOTS', 'MOVE', target.id, ...slots.map(String)),
  );
  if (error === '') run.count('slots moved', slots.length);
  if (error.includes('was cancelled')) run.count('moves cancelled');
  if (/raft.max-feature-level/.test(error) && levelIn(target) < levelIn(source)) return false;
  const excuses = REFUSALS.find(([pattern]) => pattern.test(error))?.[1] ?? null;
  // A move may wait for others, and for a backup.
  if (excuses === null || !isAnswered || run.conditions.held(excuses, start)) return error === '';
  run.observer.look();
  if (!run.conditions.held(excuses, start))
    run.fail('error', `${error}, for a move from ${leader.name} at ${start.toFixed(0)} ms`);
  return false;
}

/** Returns whether any slot has moved. */
async function moveSeveral(run: Run, random: Prng): Promise<boolean> {
  let hasMoved = false;
  for (let left = pick(random, [1, 1, 3, 8]); left > 0 && !run.isCalming; left--) {
    const source = run.fleet.holder(slotOf(pick(random, TAGS)));
    const others = run.fleet.groups.filter(
      ({ id }) => source?.slots?.group(id) && id !== source.id,
    );
    if (await moveSome(run, random, source, pick(random, others))) hasMoved = true;
    await run.sleep(anyScale(random, 1, 500));
  }
  return hasMoved;
}

export const move: Feature = {
  name: 'move',
  chance: 0.8,
  weight: 3,
  fits: (draft) => isSharded(draft) && isAboveFirstLevel(draft),
  repair: repairMembers,
  run: retried(async (run, random) => {
    await ensureSeveralGroups(run, random);
    return moveSeveral(run, random);
  }),
};

export const cancel: Feature = {
  name: 'cancel',
  chance: 0.15,
  fits: isSharded,
  repair: repairMembers,
  run: retried(async (run, random) => {
    await ensureSeveralGroups(run, random);
    const findSource = (): Group | undefined =>
      run.fleet.groups.find(
        ({ leader }) => leader?.server?.services.sharding.moves.isIdle === false,
      );
    const before = run.counts['moves cancelled'];
    // A move takes milliseconds, so there is rarely one to cancel unless this step starts it.
    const moving = findSource() ? undefined : moveSeveral(run, random);
    await run.tasks.until(findSource, 1000, 1);
    await run.sleep(random.float() * pick(random, [0, 2, 8]));
    const leader = (findSource() ?? anyGroup(run, random))?.leader;
    if (leader) await run.ask(leader, 'RAFT.SLOTS', 'CANCEL', `0-${SLOTS - 1}`);
    await moving;
    return run.counts['moves cancelled'] !== before;
  }),
};

/** A new group of one, as `redis-cli --cluster add-node` and `reshard` make it; also the first sharding. */
async function addOne(run: Run, random: Prng): Promise<boolean> {
  const source = run.fleet.holder(slotOf(pick(random, TAGS)));
  const { leader } = source ?? {};
  if (leader === undefined || run.fleet.groups.length >= MAX_GROUPS) return false;
  const offset = run.scenario.clocks === 'groups' ? clockOffset(random) : undefined;
  const [node] = await emptyNodes(run, 1, offset);
  if (node === undefined) return false;
  const met = await run.ask(node, 'CLUSTER', 'MEET', leader.address.host, '6379');
  const name = await run.ask(leader, 'CLUSTER', 'MYID');
  if (met.error !== '' || name.error !== '') return false;
  // The MEET may have taken so long that it has met another server at that address.
  if (!String(name.value).startsWith(source.id)) {
    await run.ask(node, 'CLUSTER', 'RESET');
    return false;
  }
  const founded = await run.ask(node, 'CLUSTER', 'SETSLOT', '0', 'IMPORTING', String(name.value));
  run.fleet.poll();
  if (founded.error !== '') return false;
  await moveSome(run, random, source, node.group ?? undefined);
  // A scenario that begins with one group has no other steps that move slots back and forth.
  if (!isSharded(run.scenario) && random.chance(0.7)) await moveSeveral(run, random);
  return true;
}

export const addGroup: Feature = {
  name: 'add-group',
  chance: 0.5,
  maxSteps: 2,
  fits: isAboveFirstLevel,
  repair: repairMembers,
  run: retried(addOne),
};

/** Earlier steps may have left only one. */
async function ensureSeveralGroups(run: Run, random: Prng): Promise<void> {
  if (isSharded(run.scenario) && run.fleet.groups.length === 1) await addOne(run, random);
}

export function perhapsInterrupted(random: Prng): { killAfter?: number } {
  return random.chance(0.4) ? { killAfter: anyScale(random, 2, 2000) } : {};
}

export const balance: Feature = {
  name: 'balance',
  chance: 0.25,
  fits: isAboveFirstLevel,
  repair: repairMembers,
  run: retried(async (run, random) => {
    const seed = anyNode(run, random);
    if (seed === undefined) return false;
    const copies = between(random, 1, 3);
    const grows = run.fleet.groups.length < MAX_GROUPS && random.chance(0.7);
    const added = grows ? await emptyNodes(run, copies) : [];
    const args = [
      'cluster',
      'balance',
      seed.at,
      ...added.map(({ at }) => at),
      '--copies',
      `${copies}`,
    ];
    const repeated = async (): Promise<boolean> => {
      const { status } = await admin(run, args, perhapsInterrupted(random));
      if (status === null && !run.isCalming) return (await admin(run, args)).status === 0;
      return status === 0;
    };
    // It also transfers leaders.
    return !seed.isForeign && run.conditions.during('outage', () => naming(run, [seed], repeated));
  }),
};

/** A member that was down while its whole group left has nobody to tell it so. */
async function stopLeftovers(run: Run): Promise<void> {
  const { groups } = run.fleet;
  for (const { id, hasMajority, nodes } of groups) {
    if (
      hasMajority ||
      !groups.some(({ lastSlots }) => lastSlots?.group(id)?.status === 'forgotten')
    )
      continue;
    for (const node of nodes.filter(({ isEmpty }) => !isEmpty)) {
      node.isRetired = true;
      node.crash('kill');
    }
  }
  await repairMembers(run);
}

async function removeOne(run: Run, random: Prng, group: Group | undefined): Promise<boolean> {
  const seed = run.fleet.groups.find((other) => other !== group)?.leader;
  if (seed === undefined || group?.nodes.some(({ settings }) => 'raft.peers' in settings))
    return false;
  if (!run.fleet.groups.every(({ isWhole }) => isWhole)) return false;
  const args = ['cluster', 'remove', seed.at, `${group?.id}`];
  const { status } = await removing(run, async () => {
    const ran = await admin(run, args, perhapsInterrupted(random));
    return ran.status === null ? admin(run, args) : ran;
  });
  return status === 0;
}

export const removeGroup: Feature = {
  name: 'remove-group',
  chance: 0.15,
  maxSteps: 2,
  fits: (draft) => isSharded(draft) && canShrink(draft),
  repair: stopLeftovers,
  run: retried(async (run, random) => {
    await ensureSeveralGroups(run, random);
    return removeOne(run, random, anyGroup(run, random));
  }),
};

/** The shortest way to a sharded cluster of one group: it meets an empty server, and forgets it. */
async function shardAlone(run: Run, random: Prng, group: Group): Promise<void> {
  const [guest] = await emptyNodes(run, 1);
  if (guest === undefined || group.leader === undefined) return;
  await run.ask(group.leader, 'RAFT.SLOTS', 'LINK', guest.at);
  await run.sleep(anyScale(random, 1, 1500));
  // `cluster balance` may have made it a member meanwhile, and then a reset would remove that.
  if (guest.isEmpty) await run.ask(guest, 'CLUSTER', 'RESET');
  for (const { id, status } of group.slots?.state.groups ?? []) {
    if (status === 'guest' && group.leader) await run.ask(group.leader, 'RAFT.SLOTS', 'FORGET', id);
  }
}

async function askToUnshard(run: Run, random: Prng, { leader }: Group): Promise<void> {
  if (leader === undefined) return;
  if (random.chance(0.5)) await run.ask(leader, 'RAFT.SLOTS', 'UNSHARD');
  else await admin(run, ['cluster', 'unshard', leader.at], perhapsInterrupted(random));
}

/** The request is also made when it must be refused. */
async function endSharding(run: Run, random: Prng): Promise<boolean> {
  const [last, ...others] = shuffled(random, run.fleet.groups);
  if (last === undefined) return false;
  if (last.slots === null && others.length === 0) await shardAlone(run, random, last);
  if (others.length > 0 && random.chance(0.2)) await askToUnshard(run, random, last);
  for (const group of others) await removeOne(run, random, group);
  const wasSharded = last.slots !== null;
  await askToUnshard(run, random, last);
  if (!wasSharded || last.slots !== null) return false;
  run.count('ends of sharding');
  return true;
}

/** The way back to an ordinary cluster. */
export const unshard: Feature = {
  name: 'unshard',
  chance: 0.3,
  weight: 2,
  maxSteps: 2,
  fits: (draft) => levelOf(draft) > 2 && (canShrink(draft) || !isSharded(draft)),
  repair: stopLeftovers,
  run: retried(endSharding),
};

/** Operators give the slots without a group to any group. */
export const claim: Feature = {
  name: 'claim',
  chance: 1,
  weight: 4,
  maxSteps: 1,
  notAfter: ['balance', 'unshard', 'remove-group'],
  fits: ({ shape }) => shape.gap === true,
  run: retried(async (run, random) => {
    const ask = async ({ nodes }: Group): Promise<boolean> => {
      await run.sleep(random.chance(0.7) ? 0 : anyScale(random, 1, 100));
      const node = pick(random, nodes);
      if (!node?.isVoter) return false;
      const { error } = await run.ask(
        node,
        'CLUSTER',
        'ADDSLOTSRANGE',
        `${GAP.first}`,
        `${GAP.last}`,
      );
      return error === '';
    };
    const accepted = await Promise.all(
      shuffled(random, run.fleet.groups)
        .slice(0, between(random, 1, 3))
        .map(ask),
    );
    return accepted.includes(true);
  }),
};

/** What `cluster status` advises for slots without a group. */
export async function assignFreeSlots(run: Run): Promise<void> {
  const { groups } = run.fleet;
  if (groups.some(({ holdsAll }) => holdsAll)) return;
  const known = normalized(groups.flatMap(({ slots }) => slots?.state.ranges ?? []));
  const free = without([{ first: 0, last: SLOTS - 1 }], known);
  const bounds = free.flatMap(({ first, last }) => [`${first}`, `${last}`]);
  const leader = groups.find(({ slots }) => slots !== null)?.leader;
  if (leader && free.length > 0) await run.ask(leader, 'CLUSTER', 'ADDSLOTSRANGE', ...bounds);
}
