/** Faults while a group changes its leader. */
import type { Prng } from '../../../../../src/base/prng.ts';
import { removing, repairMembers } from '../../actions/members.ts';
import { JournalClient, journals } from '../../clients/journals.ts';
import { Connection } from '../../connection.ts';
import type { Feature } from '../../feature.ts';
import type { Group, Node } from '../../fleet.ts';
import { slotOf, TAGS } from '../../keys.ts';
import { anyScale, between, pick, shuffled } from '../../random.ts';
import type { Run } from '../../run.ts';
import { slowSyncs } from '../disks.ts';
import { separate } from '../network.ts';
import { keepDown } from '../processes.ts';
import { awaitGroupOf, hasSpareCopy, tagsOf } from '../targets.ts';
import { awaitMoment, LOOK, type Moment, PATIENCE, strikeAt } from './strikes.ts';

/** It leads, and has yet to commit an entry. */
function hasJustWon({ replica }: Node): boolean {
  return replica?.isLeader && replica.raft.commit < replica.raft.leadershipStart;
}

/** A node asks for votes, or has just won. */
function electionIn(group: Group, random: Prng): Moment {
  const isCampaigning = random.chance(0.5);
  const isDue = isCampaigning
    ? ({ replica }: Node) => replica?.raft.role === 'candidate'
    : hasJustWon;
  return () => {
    const candidate = group.nodes.find(isDue);
    return candidate === undefined ? [] : [candidate, ...group.nodes];
  };
}

/** Sends a read to each of these nodes while a new leader does not know yet which entries are committed. */
async function readAtTakeover(
  run: Run,
  random: Prng,
  group: Group,
  nodes: readonly Node[],
): Promise<void> {
  const clients = nodes.map((node) => new JournalClient(run, random, node));
  await Promise.all(clients.map(({ connection }) => connection.call('PING')));
  await run.tasks.until(() => run.isCalming || nodes.some(hasJustWon), PATIENCE, LOOK);
  // The followers must have heard of it, or they would pass the read on.
  await run.sleep(random.float() * 2);
  const tags = tagsOf(group).slice(0, 1);
  await Promise.all(clients.map((client) => client.send({ reads: 1, tags })));
  for (const { connection } of clients) connection.close();
}

/** The followers of a leader that is cut off restart at once, and are told to campaign during its lease. */
async function restartUnderLease(
  run: Run,
  random: Prng,
  followers: readonly Node[],
): Promise<void> {
  await keepDown(run, random, followers, 1);
  const candidate = pick(random, followers);
  await run.tasks.until(() => followers.every(({ isVoter }) => isVoter), PATIENCE, 5);
  await run.conditions.during('outage', () => run.ask(candidate, 'RAFT.TIMEOUT_NOW'));
}

/** A candidate goes on to the next term while the votes for its present one are still on their way. */
async function hurryCandidate(run: Run, { nodes }: Group): Promise<boolean> {
  const isAsking = ({ replica }: Node): boolean => replica?.raft.role === 'candidate';
  const candidate = await awaitMoment(run, () => nodes.find(isAsking));
  if (candidate === undefined) return false;
  // It asks for votes only when its own is on its slow disk.
  await run.tasks.until(() => run.now >= candidate.machine.disk.slowUntil, PATIENCE, 5);
  await run.conditions.during('outage', () => run.ask(candidate, 'RAFT.TIMEOUT_NOW'));
  return true;
}

export const inElection: Feature = {
  name: 'aim-at-election',
  chance: 0.4,
  weight: 2,
  fits: (draft) => hasSpareCopy(draft) && journals.fits(draft),
  prepare: journals.prepare,
  check: journals.check,
  async run(run, random) {
    const group = await awaitGroupOf(run, random, 2);
    if (group === undefined) return false;
    const { leader, nodes } = group;
    // One follower lacks the last entries, so it must not win.
    const behind = pick(
      random,
      nodes.filter((node) => node !== leader),
    );
    run.stir();
    if (random.chance(0.5)) await separate(run, [behind], 30, { others: [leader] });
    const loss = random.chance(0.5)
      ? keepDown(run, random, [leader], random.below(1000))
      : separate(run, [leader], between(random, 1500, 2500));
    // With slow disks, the new leader is asked for reads long before it has committed an entry.
    const others = nodes.filter((node) => node !== leader && node.isVoter);
    const slow = random.chance(0.4) ? others : [];
    const hasLease = leader.replica?.raft.holdsLease(leader.machine.localTime);
    const restarts = hasLease && random.chance(0.5) && restartUnderLease(run, random, others);
    const reading = readAtTakeover(run, random, group, others);
    const syncs = slow.map((node) => slowSyncs(run, node, between(random, 50, 150), 2500));
    const isHurried = slow.length > 0 && random.chance(0.4);
    const hasStruck = await (isHurried
      ? hurryCandidate(run, group)
      : strikeAt(run, random, electionIn(group, random)));
    await Promise.all([loss, restarts, reading, ...syncs]);
    return hasStruck;
  },
};

export const inTransfer: Feature = {
  name: 'aim-at-transfer',
  chance: 0.4,
  fits: hasSpareCopy,
  async run(run, random) {
    const group = await awaitGroupOf(run, random, 2);
    if (group === undefined) return false;
    const { leader } = group;
    const transfer = run.conditions.during('outage', () => run.ask(leader, 'RAFT.TRANSFER_LEADER'));
    const hasStruck = await strikeAt(run, random, () => {
      const target = leader.replica?.raft.transferTarget;
      return target ? [leader, group.nodes.find(({ replica }) => replica?.self === target)] : [];
    });
    await transfer;
    return hasStruck;
  },
};

/** Sends the node a pipeline of writes that change nothing. */
async function fillLog(run: Run, random: Prng, node: Node): Promise<void> {
  const tag = TAGS.find((one) => node.group?.serves(slotOf(one)));
  if (tag === undefined) return;
  const connection = new Connection(run, random, { node });
  const write = ['DEL', `${run.keys.prefix(tag)}absent`];
  await connection.send(new Array(anyScale(random, 2, 20)).fill(write));
  connection.close();
}

/**
 * A leader is cut off while its log grows. It returns as soon as its successor has committed an entry.
 * Mostly the successor dies just then, so that the next election is between logs that have forked.
 */
export const inFork: Feature = {
  name: 'aim-at-fork',
  chance: 0.4,
  weight: 2,
  fits: ({ shape }) => shape.groups.some((size) => size > 2),
  repair: repairMembers,
  async run(run, random) {
    const group = await awaitGroupOf(run, random, 3);
    if (group === undefined) return false;
    const { leader } = group;
    const findSuccessor = (): Node | undefined =>
      group.nodes.find((node) => node !== leader && node.replica?.isEstablished);
    // In a group of five, one follower gets the leader's entries, which can still not be committed.
    const [follower, ...others] = shuffled(random, group.nodes).filter((node) => node !== leader);
    const side = others.length > 2 && random.chance(0.7) ? [leader, follower] : [leader];
    const removed =
      side.length === 1 && group.isWhole && random.chance(0.3) ? follower.replica?.self : undefined;
    const apart = separate(run, side, () =>
      run.tasks.until(() => run.isCalming || findSuccessor(), PATIENCE, LOOK),
    );
    run.stir();
    // Its entries may still be on their way to the disk when its successor replaces them.
    if (random.chance(0.25))
      run.tasks.spawn(() => slowSyncs(run, leader, between(random, 500, 900), 3000));
    // A change of members is in force as soon as it is in the log, and must go when that is truncated.
    if (removed !== undefined)
      run.tasks.spawn(() =>
        removing(run, () => run.ask(leader, 'RAFT.NODE', 'REMOVE', `${removed}`, 'FORCE')),
      );
    // Its log is to get longer than that of its successor.
    run.tasks.spawn(() => fillLog(run, random, leader));
    // That follower may lose the next term as a candidate, with entries that the winner lacks.
    if (side.length > 1 && random.chance(0.5))
      run.tasks.spawn(() => run.sleep(20).then(() => run.ask(follower, 'RAFT.TIMEOUT_NOW')));
    await apart;
    const successor = findSuccessor();
    if (successor === undefined) return false;
    if (random.chance(0.25)) return true;
    const loss = keepDown(run, random, [successor], between(random, 1500, 3000));
    // Left alone, the node with the newer log would nearly always ask for votes first.
    for (let left = random.below(4); left > 0; left--) {
      await run.sleep(random.below(300));
      await run.conditions.during('outage', () => run.ask(leader, 'RAFT.TIMEOUT_NOW'));
    }
    return loss;
  },
};
