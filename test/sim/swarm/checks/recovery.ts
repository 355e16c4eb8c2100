import { sha1 } from '../../../../src/base/sha1.ts';
import type { Keyspace } from '../../../../src/keyspace/keyspace.ts';
import { joined } from '../../../../src/slots/ranges.ts';
import { forgetFailedJoins } from '../actions/members.ts';
import { assignFreeSlots } from '../actions/sharding.ts';
import { admin } from '../admin.ts';
import type { Feature } from '../feature.ts';
import type { Group } from '../fleet.ts';
import { slotOf, TAGS } from '../keys.ts';
import type { Run } from '../run.ts';
import { whatGatewaysLack } from './gateways.ts';
import { whatIsLeftOver } from './leftovers.ts';
import { whatIsMiscounted } from './subscribers.ts';

/** Milliseconds. It covers the minute after which an abandoned move is dropped. */
const LIMIT = 120_000;

/**
 * Once the faults are over, and the operator has done what the manual says, everything serves again:
 * each slot takes writes, status finds no problem, and the members of each group hold the same.
 */
export async function recover(run: Run, features: readonly Feature[]): Promise<void> {
  const end = run.now + LIMIT;
  const repairs = new Set([
    assignFreeSlots,
    stopStrays,
    ...features.flatMap(({ repair }) => repair ?? []),
  ]);
  for (let pause = 100; ; pause = Math.min(2 * pause, 2000)) {
    for (const repair of repairs) await repair(run);
    const lack =
      (await whatIsUnserved(run)) ??
      (await whatStatusFinds(run)) ??
      whatIsUnsettled(run) ??
      whatIsMiscounted(run) ??
      whatGatewaysLack(run) ??
      (run.isEnding ? whatIsLeftOver(run) : null);
    if (lack === null) break;
    run.say(`not recovered: ${lack}`);
    if (run.now > end) run.fail('recovery', lack);
    await run.sleep(pause);
  }
  if (run.isEnding) for (const group of run.fleet.groups) await compareMembers(run, group);
}

/** Nobody can tell a node of its removal once all the members that it knows have left (docs/operating.md). */
async function stopStrays({ fleet }: Run): Promise<void> {
  for (const node of fleet.nodes.filter(({ isStray }) => isStray)) {
    const leader = node.group.leader.replica;
    if (node.replica.raft.configuration.members.some(({ id }) => leader.member(id))) continue;
    node.isRetired = true;
    node.crash('kill');
  }
}

async function whatIsUnserved(run: Run): Promise<string | null> {
  const [ailment] = run.observer.ailments.keys();
  if (ailment !== undefined) return ailment;
  for (const tag of TAGS) {
    const leader = run.fleet.holder(slotOf(tag))?.leader;
    if (leader === undefined) return `no leader serves slot ${slotOf(tag)}`;
    // It is a write that needs no memory.
    const { error } = await run.ask(leader, 'DEL', `{${tag}}nothing`);
    if (error !== '') return `a write gets: ${error}`;
  }
  return null;
}

async function whatStatusFinds(run: Run): Promise<string | null> {
  const seed = run.fleet.holder(0)?.leader;
  if (seed === undefined) return 'no leader serves slot 0';
  const { status, text } = await admin(run, ['cluster', 'status', seed.at]);
  const problems = text.split('\n').filter((line) => /PROBLEM|^balsa-admin/.test(line));
  const isOnlyFull = problems.length > 0 && problems.every((line) => /memory/i.test(line));
  if (status === 0 || (isOnlyFull && run.conditions.held(['memory'], run.now))) return null;
  await forgetFailedJoins(run, text);
  return `cluster status says: ${problems.join('; ')}`;
}

function whatIsUnsettled({ fleet }: Run): string | null {
  // Nobody tells a forgotten group of later changes.
  const linked = fleet.groups
    .filter(({ id, slots }) => slots?.group(id)?.status !== 'forgotten')
    .flatMap(({ slots }) => slots ?? []);
  if (linked.some(({ state, isMoving }) => isMoving || state.stale.length > 0))
    return 'a move has not ended';
  if (fleet.nodes.some(({ machine, server }) => machine.running && server?.lifecycle.isStopping))
    return 'a server is still stopping';
  // An orchestrator may list a group's slots in several ranges.
  const maps = linked
    .map(({ state }) => joined(state.ranges, (a, b) => a.group === b.group && a.epoch === b.epoch))
    .filter((ranges) => ranges.length > 0);
  if (new Set(maps.map((ranges) => JSON.stringify(ranges))).size > 1) return 'the slot maps differ';
  return fleet.groups.every(({ isWhole }) => isWhole) ? null : 'a change of members has not ended';
}

async function compareMembers(run: Run, group: Group): Promise<void> {
  const isLevel = (): boolean => {
    const last = group.leader?.replica?.raft.last;
    return group.members.every(
      ({ applied, raft, snapshots }) =>
        applied === last && raft.last === last && !snapshots.isLoading,
    );
  };
  if (!(await run.tasks.until(isLevel, LIMIT, 3)))
    run.fail('recovery', `the members of group ${group.name} do not catch up`);
  const states = group.nodes.flatMap(({ replica, server }) => {
    if (replica === null) return [];
    const { expired, expiredFields, streamLimits } = replica.keyspace;
    return `${server?.admin.digest().digest} ${expired} ${expiredFields} ${streamLimits.entries} ${writtenOrder(replica.keyspace)}`;
  });
  if (new Set(states).size > 1) run.fail('divergence', `group ${group.name}: ${states.join('; ')}`);
  if (group.members.some(({ isWitness, keyspace }) => isWitness && keyspace.size > 0))
    run.fail('divergence', `the witness of group ${group.name} holds keys`);
}

/** Searches break ties by it, and digests leave it out. */
function writtenOrder(keyspace: Keyspace): string {
  const db = keyspace.database(0);
  const stamps: string[] = [];
  db.forEachName((key) => stamps.push(`${key} ${db.writtenAt(key)}`));
  return sha1(stamps.sort().join());
}
