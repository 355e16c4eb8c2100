import type { Prng } from '../../../../src/base/prng.ts';
import { isSafeToLose } from '../actions/members.ts';
import type { Condition } from '../conditions.ts';
import type { Feature } from '../feature.ts';
import type { Group, Node } from '../fleet.ts';
import { slotOf, TAGS } from '../keys.ts';
import { pick } from '../random.ts';
import type { Run } from '../run.ts';
import { awaitGroupOf } from './targets.ts';

/** What a volume has besides the node's files when it gets its capacity. */
const ROOM = 4_500_000;
const VALUE = 'v'.repeat(60_000);
/** Keys before another program fills the volume: deleting them must free more than the reserve. */
const SOME_KEYS = 35;
/** Their snapshot is a little larger than the reserve, and fits on the volume once. */
const KEPT_KEYS = 42;
/** The manual promises nothing against another program until the ballast has grown back. */
const BALLAST_WITHIN = 7000;
const MAKES_WAY_WITHIN = 7000;
const FREED_WITHIN = 20_000;
/** Other faults, which may keep a deletion from freeing space. */
const OBSTACLES: readonly Condition[] = [
  ...(['outage', 'lag', 'degraded', 'failing-snapshots', 'memory'] as const),
  ...(['load', 'following', 'moving', 'no-holder'] as const),
];

/** Volumes fill up with live data, or by another program. Deleting that data must free them. */
export const smallVolumes: Feature = {
  name: 'small-volumes',
  maxSteps: 1,
  chance: 0.08,
  async run(run, random) {
    const group = await awaitGroupOf(run, random, 1);
    if (group === undefined) return false;
    const all = group.nodes;
    const followers = all.filter(({ leads }) => !leads);
    const nodes = pick(random, [all, all, followers, all.filter(() => random.chance(0.5))]);
    const volumes = nodes.map(({ machine }) => machine.disk.volume);
    for (const volume of volumes) volume.capacity = 2 * volume.used + ROOM;
    run.say(`small volumes on ${nodes.map(({ name }) => name)}`);
    await run.conditions.during('full-disk', async () => {
      await fillAndFree(run, random, { group, nodes });
      for (const volume of volumes) Object.assign(volume, { capacity: null, foreign: 0 });
    });
    return nodes.length > 0 && TAGS.some((tag) => group.serves(slotOf(tag)));
  },
};

async function fillAndFree(
  run: Run,
  random: Prng,
  { group, nodes }: { group: Group; nodes: readonly Node[] },
): Promise<void> {
  const tag = TAGS.find((one) => group.serves(slotOf(one)));
  if (tag === undefined) return;
  const started = run.now;
  const ask = async (...words: string[]): Promise<string> =>
    group.leader === undefined ? 'no leader' : (await run.ask(group.leader, ...words)).error;
  const isForeign = random.chance(0.4);
  // The reserve grows with the capacity, which is larger if the node had many files before.
  const largest = Math.max(ROOM, ...nodes.map(({ machine }) => machine.disk.volume.capacity));
  const some = (SOME_KEYS * largest) / ROOM;
  const keys: string[] = [];
  let error = '';
  while (error === '' && keys.length < (isForeign ? some : ROOM / VALUE.length)) {
    if (run.isCalming) break;
    const key = `${run.keys.prefix(tag)}filler${keys.length}`;
    keys.push(key);
    error = await ask('SET', key, VALUE, 'PX', String(3 * FREED_WITHIN));
  }
  await run.hold(isForeign ? BALLAST_WITHIN : 1000);
  if (isForeign && error === '' && !run.isCalming) {
    run.say('another program fills the volumes');
    for (const { machine } of nodes) machine.disk.volume.fill();
    await run.hold(500);
  }
  if (keys.length === 0) return;
  if (!isForeign && random.chance(0.6)) await leaveBehind(run, { group, nodes, keys });
  const isFreed = (): boolean =>
    nodes.every(({ members }) => members.every(({ snapshots }) => !snapshots.reserve.isLow));
  const isObstructed = (): boolean =>
    run.conditions.held(OBSTACLES, started) ||
    (group.leader?.replica?.keyspace.bytes ?? 0) > ROOM / 12;
  const wasLow = !isFreed();
  const refusal = await ask('DEL', ...keys);
  await run.tasks.until(() => isFreed() || isObstructed(), FREED_WITHIN, 100);
  if (refusal.startsWith('MISCONF') && !run.conditions.held(OBSTACLES, started))
    run.fail('recovery', `DEL on a full volume: ${refusal}`);
  else if (!isFreed() && !isObstructed()) run.fail('recovery', 'DEL did not free a full volume');
  else if (wasLow && isFreed()) run.count('volumes freed');
}

/** A member misses a compaction, and the snapshot that it then needs may fit only in place of its own. */
async function leaveBehind(
  run: Run,
  { group, nodes, keys }: { group: Group; nodes: readonly Node[]; keys: readonly string[] },
): Promise<void> {
  const node = nodes.find(({ leads }) => !leads);
  if (node === undefined || run.isCalming || !isSafeToLose(run, [node])) return;
  const ask = async (...words: string[]) => group.leader && run.ask(group.leader, ...words);
  await run.conditions.during('outage', async () => {
    node.crash('kill');
    await ask('DEL', ...keys.slice(KEPT_KEYS), `${keys[0]}-absent`);
    await ask('SAVE');
    for (let i = 0; i < 2; i++) await ask('PEXPIRE', keys[0], String(3 * FREED_WITHIN));
    await ask('RAFT.DEBUG', 'COMPACT');
    if (!node.machine.running && !node.isRetired) node.restart();
  });
  await run.hold(MAKES_WAY_WITHIN);
}
