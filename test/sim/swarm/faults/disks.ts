import { SPACE_RETRY_INTERVAL } from '../../../../src/replica/space/log-space.ts';
import { LARGE } from '../../disks/disk-fixture.ts';
import { hasShortage } from '../checks/needs.ts';
import type { Feature } from '../feature.ts';
import type { Node } from '../fleet.ts';
import { between, pick, shuffled } from '../random.ts';
import type { Run } from '../run.ts';
import { anyNode, awaitGroupOf, duration } from './targets.ts';

/** Milliseconds from which a sync counts as hanging. */
const HANGS = 4000;

/** For `milliseconds`, each of the node's syncs takes `sync` ms. */
export async function slowSyncs(
  run: Run,
  node: Node,
  sync: number,
  milliseconds: number,
): Promise<void> {
  run.say(`syncs of ${node.name} take ${sync}`);
  node.machine.disk.slowSyncs(sync);
  const { conditions, availability } = run;
  const ends = [
    conditions.begin('slow-disk'),
    sync >= HANGS ? availability.impairDisk(node) : availability.slowDown([node]),
  ];
  await run.hold(milliseconds);
  node.machine.disk.slowSyncs(0);
  // A turn that has begun may wait for several syncs in a row, and then start one in the background.
  while (node.machine.standsStillFor > 0 || run.now < node.machine.disk.slowUntil)
    await run.sleep(10);
  for (const end of ends) end();
}

/** Syncs are slow, or hang. */
export const slowDisk: Feature = {
  name: 'slow-disk',
  chance: 0.3,
  async run(run, random) {
    const node = anyNode(run, random);
    if (node === undefined) return false;
    const sync = random.chance(0.5) ? HANGS + random.below(4000) : 5 + random.below(300);
    await slowSyncs(run, node, sync, 3000);
  },
};

/** A node notices free space at its next attempt to write, and makes none while it stands still. */
async function retried(run: Run, nodes: readonly Node[]): Promise<void> {
  const isUnaware = ({ machine, members }: Node): boolean =>
    (machine.isPaused || machine.standsStillFor > 0) && members.some(({ space }) => space.isFull);
  for (let since = run.now; run.now < since + SPACE_RETRY_INTERVAL; await run.sleep(10))
    if (nodes.some(isUnaware)) since = run.now;
}

export const fullDisk: Feature = {
  name: 'full-disk',
  chance: 0.25,
  async run(run, random) {
    const group = await awaitGroupOf(run, random, 1);
    if (group === undefined) return false;
    const all = group.nodes;
    const some = shuffled(random, all).slice(0, between(random, 1, all.length));
    const nodes = pick(random, [all, some, all.filter(({ leads }) => leads)]);
    const room = random.chance(0.3) ? random.below(400_000) : 0;
    run.say(`${room} bytes are left on ${nodes.map(({ name }) => name)}`);
    for (const { machine } of nodes) machine.disk.limitSpace(machine.disk.names.used() + room);
    const ends = [run.conditions.begin('full-disk'), run.conditions.begin('outage')];
    // The log has room reserved ahead, which small writes would not use up.
    if (group?.leader) run.tasks.spawn(() => run.ask(group.leader, 'EVAL', 'return 1', '0', LARGE));
    await run.hold(Math.min(duration(random), 8000));
    const isFelt = nodes.some(({ members }) =>
      members.some(({ space }) => space.isFull || hasShortage(space)),
    );
    for (const { machine } of nodes) machine.disk.limitSpace(null);
    await retried(run, nodes);
    for (const end of ends) end();
    return isFelt;
  },
};

/** Writes go on until a log is full. */
export const failingSnapshots: Feature = {
  name: 'failing-snapshots',
  isBackground: true,
  chance: 0.3,
  async run(run, random) {
    const node = anyNode(run, random);
    if (node === undefined) return false;
    run.conditions.mark('failing-snapshots');
    await run.ask(node, 'CONFIG', 'SET', 'raft.snapshot-fail', 'yes');
    // Few runs write enough to start a snapshot by themselves.
    const { isAnswered } = await run.ask(node, 'BGSAVE');
    await run.hold(random.chance(0.5) ? 30_000 : duration(random));
    await run.ask(node, 'CONFIG', 'SET', 'raft.snapshot-fail', 'no');
    return isAnswered;
  },
  async repair(run) {
    for (const node of run.fleet.nodes) {
      if (node.machine.running && node.server?.settings.raftSnapshotFail)
        await run.ask(node, 'CONFIG', 'SET', 'raft.snapshot-fail', 'no');
    }
  },
};
