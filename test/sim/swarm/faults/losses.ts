/** Disks that are gone for good, and addresses that other servers take over. */
import { rangeAt } from '../../../../src/slots/ranges.ts';
import { restoreGroup, saveGroup } from '../actions/backups.ts';
import { awaitSafeToLose, isNamed, isSafeToLose, repairMembers } from '../actions/members.ts';
import type { Feature } from '../feature.ts';
import type { Group, Node } from '../fleet.ts';
import type { Run } from '../run.ts';
import { anyGroup, awaitTarget, duration, hasSpareCopy, moment } from './targets.ts';

function wipe(run: Run, node: Node): void {
  run.say(`${node.name} loses its disk`);
  if (node.machine.running) node.crash('power');
  node.machine.disk.erase();
  // It may be another cluster's before the next poll, and the checks do not look at those.
  run.availability.poll();
}

async function comeBack(run: Run, node: Node, milliseconds: number): Promise<void> {
  await run.hold(milliseconds);
  if (!node.machine.running && !node.isRetired) node.restart();
}

export const lostDisk: Feature = {
  name: 'lost-disk',
  notAfter: ['dead-minority'],
  maxSteps: 2,
  fits: hasSpareCopy,
  chance: 0.35,
  repair: repairMembers,
  async run(run, random) {
    await moment(run, random);
    const node = await awaitSafeToLose(run, random);
    if (node === undefined) return false;
    wipe(run, node);
    run.conditions.mark('outage');
    run.count('disks lost');
    await comeBack(run, node, random.below(2000));
    if (random.chance(0.6)) await repairMembers(run);
  },
};

/** An unrelated cluster with the same passwords begins at a member's address. */
export const reusedAddress: Feature = {
  name: 'reused-address',
  notAfter: ['dead-minority'],
  maxSteps: 1,
  fits: hasSpareCopy,
  chance: 0.2,
  async run(run, random) {
    const node = await awaitSafeToLose(run, random);
    if (node === undefined) return false;
    wipe(run, node);
    run.conditions.mark('outage');
    await run.hold(random.below(500));
    if (isNamed(run, node)) return comeBack(run, node, 0);
    const { 'cluster-enabled': enabled } = node.settings;
    node.settings = { ...run.scenario.settings, 'cluster-enabled': enabled };
    node.isForeign = true;
    node.restart();
    await run.sleep(random.below(100));
    await run.ask(node, 'RAFT.CLUSTER', 'INIT');
    run.count('addresses reused');
  },
  async repair(run) {
    for (const node of run.fleet.all.filter(({ isForeign, group }) => isForeign && group)) {
      const ours = new Set(
        [...run.fleet.groups, ...run.fleet.lostGroups].map(({ clusterId }) => clusterId),
      );
      const joined = node.members.find(({ clusterId }) => ours.has(clusterId));
      if (joined !== undefined || (node.replica?.keyspace.size ?? 0) > 0)
        run.fail('holder', `${node.name} is in another cluster, and has data of this one`);
    }
    await repairMembers(run);
  },
};

function isAtStake({ groups }: Run['fleet'], lost: Group, slot: number): boolean {
  const holder = groups.find((group) => group !== lost && group.slots?.serves(slot));
  const isComing = lost.slots?.state.arrivals.some(({ slots }) => rangeAt(slots, slot));
  return holder === undefined || isComing === true;
}

/** All its disks. Its keys are gone; all others must be neither lost nor served twice. */
export const lostGroup: Feature = {
  name: 'lost-group',
  notAfter: ['dead-minority', 'unshard', 'remove-group'],
  maxSteps: 1,
  chance: 0.3,
  fits: ({ shape }) => shape.groups.length > 1,
  repair: giveUpLostGroups,
  async run(run, random) {
    const { fleet } = run;
    const group = anyGroup(run, random);
    await awaitTarget(run, () => !group || isSafeToLose(run, group.nodes, group) || undefined);
    const saved = group && random.chance(0.4) ? await saveGroup(run, group) : null;
    const others = fleet.groups.filter((other) => other !== group && other.slots !== null);
    if (group?.isLost !== false || others.length === 0 || fleet.lostGroups.length > 0) return false;
    const { nodes } = group;
    if (run.isCalming || !isSafeToLose(run, nodes, group)) return false;
    run.keys.destroy((slot) => isAtStake(fleet, group, slot));
    group.isLost = true;
    for (const node of nodes) wipe(run, node);
    run.count('groups lost');
    await run.hold(duration(random));
    await Promise.all(nodes.map((node) => comeBack(run, node, random.below(200))));
    // A backup is of use only if no slot has moved to or from the group since.
    const isCurrent = group.slots?.state === saved?.state && !group.slots?.isMoving;
    if (saved !== null && isCurrent) await restoreGroup(run, saved);
  },
};

/** A restored group, or one that servers with `raft.peers` have formed anew, can call no other. */
async function linkGroups(run: Run): Promise<void> {
  const known = ({ slots }: Group): number =>
    slots?.state.groups.filter(({ nodes }) => nodes.length > 0).length ?? 0;
  const [main, ...others] = run.fleet.groups.toSorted((a, b) => known(b) - known(a));
  for (const { id, leader, slots } of others) {
    const isRestored = slots?.state.groups.some(({ nodes }) => nodes.length === 0);
    if (leader && main.leader && (isRestored || main.slots?.group(id) === undefined))
      await run.ask(leader, 'CLUSTER', 'MEET', main.leader.address.host, '6379');
  }
}

/** docs/sharding-recovery.md, "When a group is lost". */
async function giveUpLostGroups(run: Run): Promise<void> {
  const { fleet } = run;
  await repairMembers(run);
  await linkGroups(run);
  for (const lost of fleet.lostGroups) {
    const knowing = fleet.groups.filter(({ slots }) => slots?.group(lost.id)?.status === 'active');
    const waiting = knowing.find(({ slots }) => slots?.state.departure?.target === lost.id);
    const holding = knowing.filter(({ slots }) =>
      slots?.state.ranges.some((r) => r.group === lost.id),
    );
    const maps = new Set(knowing.map(({ slots }) => JSON.stringify(slots?.state.ranges)));
    const leader = (waiting ?? holding[0] ?? knowing[0])?.leader;
    if (leader === undefined || (waiting === undefined && maps.size > 1)) continue;
    if (waiting === undefined && holding.length === 0) {
      await run.ask(leader, 'RAFT.SLOTS', 'FORGET', lost.id);
      continue;
    }
    run.keys.destroy((slot) => fleet.holder(slot) === undefined);
    await run.ask(leader, 'RAFT.SLOTS', 'SEIZE', lost.id, 'ACCEPT-DATA-LOSS');
  }
}
