/**
 * Faults at the moments that matter. Each of these lasts about a millisecond, so a fault at a random time
 * would hardly ever meet one.
 */
import type { Prng } from '../../../../src/base/prng.ts';
import { move } from '../actions/sharding.ts';
import { JournalClient, journals } from '../clients/journals.ts';
import { Connection, type Words } from '../connection.ts';
import type { Feature } from '../feature.ts';
import type { Group, Node } from '../fleet.ts';
import { slotOf, TAGS } from '../keys.ts';
import { anyScale, between, pick, shuffled } from '../random.ts';
import type { Run } from '../run.ts';
import { hasStandalonePort, levelOf } from '../settings.ts';
import { slowSyncs } from './disks.ts';
import { separate } from './network.ts';
import { keepDown } from './processes.ts';
import { delayCommit, LOOK, type Moment, PATIENCE, RESETS, SILENCES, strikeAt } from './strikes.ts';
import { awaitGroupOf, hasSeveralNodes, hasSpareCopy } from './targets.ts';

/** The most pipelines that are sent during one step's moves. */
const MAX_ROUNDS = 20;

/** The tags of the group's slots, or all if it has none. */
function tagsOf(group: Group): readonly string[] {
  const tags = TAGS.filter((tag) => group.serves(slotOf(tag)));
  return tags.length > 0 ? tags : TAGS;
}

/** A node asks for votes, or has won and has yet to commit an entry. */
function electionIn(group: Group, random: Prng): Moment {
  const isCampaigning = random.chance(0.5);
  const isDue = ({ replica }: Node): boolean =>
    isCampaigning
      ? replica?.raft.role === 'candidate'
      : replica?.isLeader && replica.raft.commit < replica.raft.leadershipStart;
  return () => {
    const candidate = group.nodes.find(isDue);
    return candidate === undefined ? [] : [candidate, ...group.nodes];
  };
}

export const inElection: Feature = {
  name: 'aim-at-election',
  chance: 0.4,
  fits: hasSpareCopy,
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
    const slow = random.chance(0.3) ? nodes.filter((node) => node !== leader) : [];
    const syncs = slow.map((node) => slowSyncs(run, node, between(random, 50, 150), 2500));
    const hasStruck = await strikeAt(run, random, electionIn(group, random));
    await Promise.all([loss, ...syncs]);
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
  async run(run, random) {
    const group = await awaitGroupOf(run, random, 3);
    if (group === undefined) return false;
    const { leader } = group;
    const findSuccessor = (): Node | undefined =>
      group.nodes.find((node) => node !== leader && node.replica?.isEstablished);
    // In a group of five, one follower gets the leader's entries, which can still not be committed.
    const [follower, ...others] = shuffled(random, group.nodes).filter((node) => node !== leader);
    const side = others.length > 2 && random.chance(0.7) ? [leader, follower] : [leader];
    const apart = separate(run, side, () =>
      run.tasks.until(() => run.isCalming || findSuccessor(), PATIENCE, LOOK),
    );
    run.stir();
    // Its log is to get longer than that of its successor.
    run.tasks.spawn(() => fillLog(run, random, leader));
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

/** A pipeline has reached the leader, which has yet to commit its writes, or to send their replies. */
export const inWrite: Feature = {
  name: 'aim-at-write',
  chance: 0.6,
  weight: 3,
  fits: (draft) => hasSeveralNodes(draft) && journals.fits(draft),
  prepare: journals.prepare,
  check: journals.check,
  async run(run, random) {
    const group = await awaitGroupOf(run, random, 1);
    if (group === undefined) return false;
    const voters = run.fleet.nodes.filter(({ isVoter }) => isVoter);
    const node = pick(
      random,
      random.chance(0.7) ? group.nodes.filter((one) => voters.includes(one)) : voters,
    );
    const client = new JournalClient(run, random, node);
    await client.connection.call('PING');
    // With slow disks, it is still not committed when a broken link is open again.
    const slow = random.chance(0.4) ? group.nodes : [];
    const syncs = slow.map((one) => slowSyncs(run, one, between(random, 150, 300), 600));
    const writing = client.send({ reads: 0.4, tags: tagsOf(group).slice(0, 2) });
    const moment: Moment = () =>
      group.leader?.replica.proposals.count > 0 ? [group.leader, node, node] : [];
    const hasStruck = await strikeAt(
      run,
      random,
      moment,
      slow.length > 0 && random.chance(0.6) ? RESETS : undefined,
    );
    await Promise.all([writing, ...syncs]);
    client.connection.close();
    return hasStruck;
  },
};

/** Reads and writes of one group run as a batch, whose decision is slow, or never gets back to its node. */
export const inBatch: Feature = {
  name: 'aim-at-batch',
  chance: 0.3,
  weight: 2,
  fits: (draft) => inTransaction.fits(draft),
  prepare: journals.prepare,
  check: journals.check,
  async run(run, random) {
    const group = await awaitGroupOf(run, random, 1);
    const node = pick(
      random,
      run.fleet.nodes.filter((one) => one.isVoter && one.group !== group),
    );
    if (group === undefined || node === undefined) return false;
    const client = new JournalClient(run, random, node);
    await client.connection.call('PING');
    const delay = random.chance(0.4) && delayCommit(run, random, group.nodes[0]);
    const writing = client.send({ reads: 0.5, scripts: 0, tags: tagsOf(group), least: 12 });
    const moment: Moment = () => (group.leader?.replica.proposals.count > 0 ? [group.leader] : []);
    const hasStruck = await (delay || strikeAt(run, random, moment, SILENCES));
    await writing;
    client.connection.close();
    return hasStruck !== false;
  },
};

/** While a transaction is `deciding`, all its groups have answered, and its home is storing an entry. */
const STAGES = ['prepared', 'deciding', 'decided'] as const;

/** For each write that a group has prepared for another: the leaders of both. */
function transactionsAt(
  { fleet: { groups } }: Run,
  stage: (typeof STAGES)[number],
): { writer: Node; home: Node }[] {
  return groups.flatMap(({ leader: writer }) =>
    [...(writer?.replica.keyspace.crossGroup.ledger.locks.values() ?? [])].flatMap((lock) => {
      const home = groups.find(({ id }) => id === lock.home)?.leader;
      if (lock.isShared || home === undefined || home === writer) return [];
      const { keyspace, applied, raft } = home.replica;
      const isDecided = keyspace.crossGroup.ledger.decisions.has(lock.id);
      const present = isDecided ? 'decided' : applied < raft.last ? 'deciding' : 'prepared';
      return present === stage ? [{ writer, home }] : [];
    }),
  );
}

async function strikeTransaction(run: Run, random: Prng): Promise<boolean> {
  const { fleet } = run;
  const coordinator = pick(
    random,
    fleet.nodes.filter(({ isVoter }) => isVoter),
  );
  if (coordinator === undefined) return false;
  // The other clients may not write across groups just now. A pipeline runs as one transaction too.
  const client = new JournalClient(run, random, coordinator);
  const { connection } = client;
  const write = (): Promise<unknown> =>
    random.chance(0.7)
      ? client.send({ reads: pick(random, [0, 0.3]), scripts: 0, least: 4 })
      : connection.call('DEL', ...TAGS.map((tag) => `${run.keys.prefix(tag)}aimed`));
  const writing = write().then(write);
  const stage = pick(random, STAGES);
  const isSilenced = stage === 'deciding' && random.chance(0.6);
  const moment: Moment = () =>
    transactionsAt(run, stage).flatMap(({ writer, home }) => {
      // The next call goes to the home before the decision, and to the writer after it.
      const callee = stage === 'prepared' ? home : writer;
      return isSilenced ? [writer, writer, home] : [coordinator, writer, home, callee];
    });
  const hasStruck = await strikeAt(run, random, moment, isSilenced ? SILENCES : undefined);
  await writing;
  connection.close();
  return hasStruck;
}

export const inTransaction: Feature = {
  name: 'aim-at-transaction',
  chance: 0.7,
  weight: 4,
  fits: (draft) =>
    draft.shape.groups.length > 1 &&
    levelOf(draft) > 2 &&
    hasStandalonePort(draft) &&
    journals.fits(draft),
  prepare: journals.prepare,
  check: journals.check,
  async run(run, random) {
    let hasStruck = false;
    for (let left = between(random, 1, 3); left > 0 && !run.isCalming; left--)
      if (await strikeTransaction(run, random)) hasStruck = true;
    return hasStruck;
  },
};

/** While keys are being copied, writes follow each other without a pause. Some of them delete keys. */
async function writeDuring(run: Run, random: Prng, moving: Promise<unknown>): Promise<void> {
  const client = new JournalClient(run, random);
  const toggle = (tag: string): Words => {
    const key = `${run.keys.prefix(tag)}aimed${random.below(2)}`;
    return random.chance(0.5) ? ['SET', key, 'x'] : ['DEL', key];
  };
  let isOver = false;
  moving.then(() => (isOver = true));
  const isCopying = (): boolean => run.fleet.groups.some(({ slots }) => slots?.isMoving);
  for (let left = MAX_ROUNDS; left > 0 && !isOver; left--) {
    await (random.chance(0.5) ? client.send() : client.connection.send(TAGS.map(toggle)));
    await run.tasks.until(() => isOver || isCopying(), PATIENCE, 1);
  }
  client.connection.close();
}

/** A chain of scripts goes to a group that has just released some of their slots. */
async function chainAtRelease(run: Run, random: Prng): Promise<void> {
  const { fleet } = run;
  const node = pick(
    random,
    fleet.nodes.filter(({ isVoter }) => isVoter),
  );
  const client = new JournalClient(run, random, node);
  const before = new Map(fleet.groups.map((group) => [group, tagsOf(group)]));
  const findSource = (): Group | undefined =>
    fleet.groups.find(({ slots }) => slots?.state.departure);
  await client.connection.call('PING');
  if (await run.tasks.until(() => run.isCalming || findSource(), PATIENCE, LOOK))
    await client.send({ reads: 0, scripts: 1, tags: before.get(findSource()), least: 4 });
  client.connection.close();
}

/** A target receives keys, or a source has released slots that their target does not serve yet. */
export const inMove: Feature = {
  name: 'aim-at-move',
  chance: 0.5,
  weight: 2,
  fits: (draft) => move.fits(draft) && journals.fits(draft),
  prepare: journals.prepare,
  check: journals.check,
  repair: move.repair,
  async run(run, random) {
    const { fleet } = run;
    const isReleased = random.chance(0.5);
    const leaderOf = (id: string) => fleet.groups.find((group) => group.id === id)?.leader;
    const moving = move.run(run, random);
    const writing = [writeDuring(run, random, moving), chainAtRelease(run, random)];
    const hasStruck = await strikeAt(run, random, () =>
      fleet.groups.flatMap(({ slots, leader }) => {
        const other = isReleased
          ? slots?.state.departure?.target
          : slots?.state.arrivals[0]?.source;
        return other === undefined ? [] : [leader, leaderOf(other)];
      }),
    );
    await Promise.all([moving, ...writing]);
    return hasStruck;
  },
};
