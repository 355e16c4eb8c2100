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
import { LOOK, type Moment, PATIENCE, strikeAt } from './strikes.ts';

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
    const reading = readAtTakeover(run, random, group, others);
    const syncs = slow.map((node) => slowSyncs(run, node, between(random, 50, 150), 2500));
    const hasStruck = await strikeAt(run, random, electionIn(group, random));
    await Promise.all([loss, reading, ...syncs]);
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
export async function fillLog(run: Run, random: Prng, node: Node): Promise<void> {
  const tag = TAGS.find((one) => node.group?.serves(slotOf(one)));
  if (tag === undefined) return;
  const connection = new Connection(run, random, { node });
  const write = ['DEL', `${run.keys.prefix(tag)}absent`];
  await connection.send(new Array(anyScale(random, 2, 20)).fill(write));
  connection.close();
}

/** The successor dies, and the old leader asks for votes with its forked log. */
async function revert(run: Run, random: Prng, successor: Node, leader: Node): Promise<void> {
  const loss = keepDown(run, random, [successor], between(random, 1500, 3000));
  // Left alone, the node with the newer log would nearly always ask for votes first.
  for (let left = random.below(4); left > 0; left--) {
    await run.sleep(random.below(300));
    await run.conditions.during('outage', () => run.ask(leader, 'RAFT.TIMEOUT_NOW'));
  }
  await loss;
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
      side.length === 1 && group.isWhole && random.chance(0.5) ? follower.replica?.self : undefined;
    const apart = separate(run, side, () =>
      run.tasks.until(() => run.isCalming || findSuccessor(), PATIENCE, LOOK),
    );
    run.stir();
    const faults = [
      // Its entries may still be on their way to the disk when its successor replaces them.
      random.chance(0.25) && slowSyncs(run, leader, between(random, 500, 900), 3000),
      // A change of members is in force as soon as it is in the log, and must go when that is truncated.
      removed !== undefined &&
        removing(run, () => run.ask(leader, 'RAFT.NODE', 'REMOVE', `${removed}`, 'FORCE')),
      // Its log is to get longer than that of its successor.
      fillLog(run, random, leader),
      // That follower may lose the next term as a candidate, with entries that the winner lacks.
      side.length > 1 &&
        random.chance(0.5) &&
        run.sleep(20).then(() => run.ask(follower, 'RAFT.TIMEOUT_NOW')),
    ];
    await apart;
    const successor = findSuccessor();
    if (successor !== undefined && random.chance(0.75))
      await revert(run, random, successor, leader);
    await Promise.all(faults);
    return successor !== undefined;
  },
};
