/**
 * Faults at the moments that matter. Each of these lasts about a millisecond, so a fault at a random time
 * would hardly ever meet one.
 */
import type { Prng } from '../../../../src/base/prng.ts';
import { move } from '../actions/sharding.ts';
import { appendTokens, journals } from '../clients/journals.ts';
import { Connection } from '../connection.ts';
import type { Feature } from '../feature.ts';
import type { Group, Node } from '../fleet.ts';
import { TAGS } from '../keys.ts';
import { between, pick } from '../random.ts';
import type { Run } from '../run.ts';
import { hasStandalonePort, levelOf } from '../settings.ts';
import { slowSyncs } from './disks.ts';
import { disconnect, separate } from './network.ts';
import { keepDown, keepPaused } from './processes.ts';
import { awaitGroupOf, hasSeveralNodes, hasSpareCopy } from './targets.ts';

/** Milliseconds between two looks for a moment, and for which a fault waits for it. */
const LOOK = 0.2;
const PATIENCE = 3000;

/** Returns the nodes that have a part in a moment, or none if it has not come. */
type Moment = () => readonly (Node | undefined)[];

/** The shorter ones leave all leaders in place. The longer ones outlast an election, a lock or a call. */
const lasting = (random: Prng): number =>
  random.chance(0.5) ? between(random, 1, 300) : between(random, 1000, 4500);

function strike(run: Run, random: Prng, node: Node): Promise<unknown> | undefined {
  const others = run.fleet.nodes.filter((other) => other !== node);
  const kind = pick(random, ['crash', 'crash', 'cut', 'cut', 'pause', 'reset', 'reset']);
  if (kind === 'crash') return keepDown(run, random, [node], lasting(random));
  if (kind === 'pause') return keepPaused(run, [node], lasting(random));
  if (kind === 'cut') {
    // In a group of five, a leader and one follower can still talk, but are no majority.
    const mate = pick(
      random,
      others.filter(({ group }) => group === node.group),
    );
    const side =
      node.group?.voters.length > 3 && mate && random.chance(0.5) ? [node, mate] : [node];
    return separate(run, side, lasting(random), { isOneWay: random.chance(0.3) });
  }
  disconnect(run, node, others, pick(random, ['both', 'both', 'half-open']));
}

/** Waits for a moment, and strikes one of its nodes within the next millisecond. */
async function strikeAt(run: Run, random: Prng, moment: Moment): Promise<boolean> {
  run.stir();
  const nodes = (): Node[] => moment().filter((node) => node?.machine.running);
  await run.tasks.until(() => run.isCalming || nodes().length > 0, PATIENCE, LOOK);
  const node = pick(random, nodes());
  if (run.isCalming || node === undefined) return false;
  await run.sleep(random.float() * pick(random, [0, 1]));
  if (!node.machine.running) return false;
  await strike(run, random, node);
  return true;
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

const inElection: Feature = {
  name: 'aim-at-election',
  chance: 0.4,
  fits: hasSpareCopy,
  async run(run, random) {
    const group = await awaitGroupOf(run, random, 2);
    if (group === undefined) return false;
    const { leader } = group;
    const loss = random.chance(0.5)
      ? keepDown(run, random, [leader], random.below(1000))
      : separate(run, [leader], between(random, 1500, 2500));
    const hasStruck = await strikeAt(run, random, electionIn(group, random));
    await loss;
    return hasStruck;
  },
};

const inTransfer: Feature = {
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

/**
 * A leader is cut off while its log grows. Its successor dies as soon as it has committed an entry, and the
 * first one returns: so the next election is between logs that have forked.
 */
const inFork: Feature = {
  name: 'aim-at-fork',
  chance: 0.4,
  fits: ({ shape }) => shape.groups.some((size) => size > 2),
  async run(run, random) {
    const group = await awaitGroupOf(run, random, 3);
    if (group === undefined) return false;
    const { leader } = group;
    const findSuccessor = (): Node | undefined =>
      group.nodes.find((node) => node !== leader && node.replica?.isEstablished);
    const apart = separate(run, [leader], () =>
      run.tasks.until(() => run.isCalming || findSuccessor(), PATIENCE, LOOK),
    );
    run.stir();
    await apart;
    const successor = findSuccessor();
    return (
      successor !== undefined && keepDown(run, random, [successor], between(random, 1500, 3000))
    );
  },
};

/** The entry is not committed yet, and its client may be on any member. */
const inWrite: Feature = {
  name: 'aim-at-write',
  chance: 0.6,
  weight: 2,
  fits: hasSeveralNodes,
  async run(run, random) {
    const group = await awaitGroupOf(run, random, 1);
    if (group === undefined) return false;
    // With slow disks, it is still not committed when a broken link is open again.
    const slow = random.chance(0.5) ? group.nodes : [];
    const syncs = slow.map((node) => slowSyncs(run, node, between(random, 150, 300), 600));
    const hasStruck = await strikeAt(run, random, () =>
      group.leader?.replica.proposals.count > 0
        ? [group.leader, ...group.nodes, ...run.fleet.nodes]
        : [],
    );
    await Promise.all(syncs);
    return hasStruck;
  },
};

/** A group has prepared a write, which its home has yet to decide, or has just committed. */
async function strikeTransaction(run: Run, random: Prng): Promise<boolean> {
  const { fleet } = run;
  const coordinator = pick(
    random,
    fleet.nodes.filter(({ isVoter }) => isVoter),
  );
  if (coordinator === undefined) return false;
  // The other clients may not write across groups just now. A pipeline runs as one transaction too.
  const connection = new Connection(run, random, { node: coordinator, isStandalone: true });
  const write = (): Promise<unknown> =>
    random.chance(0.5)
      ? appendTokens(run, random, connection)
      : connection.call('DEL', ...TAGS.map((tag) => `${run.keys.prefix(tag)}aimed`));
  const writing = write().then(write);
  const isDecided = random.chance(0.5);
  const ledgerOf = (group?: Group) => group?.leader?.replica.keyspace.crossGroup.ledger;
  const hasStruck = await strikeAt(run, random, () =>
    fleet.groups.flatMap((group) =>
      [...(ledgerOf(group)?.locks.values() ?? [])].flatMap(({ id, home, isShared }) => {
        const decider = fleet.groups.find((one) => one.id === home && one !== group);
        if (isShared || ledgerOf(decider)?.decisions.has(id) !== isDecided) return [];
        // The next call goes to the home before the decision, and to the writer after it.
        return [
          coordinator,
          group.leader,
          decider.leader,
          isDecided ? group.leader : decider.leader,
        ];
      }),
    ),
  );
  await writing;
  connection.close();
  return hasStruck;
}

export const inTransaction: Feature = {
  name: 'aim-at-transaction',
  chance: 0.7,
  weight: 3,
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

/** A target receives keys, or a source has released slots that their target does not serve yet. */
export const inMove: Feature = {
  name: 'aim-at-move',
  chance: 0.5,
  fits: move.fits,
  repair: move.repair,
  async run(run, random) {
    const { fleet } = run;
    const isReleased = random.chance(0.5);
    const leaderOf = (id: string) => fleet.groups.find((group) => group.id === id)?.leader;
    const moving = move.run(run, random);
    const hasStruck = await strikeAt(run, random, () =>
      fleet.groups.flatMap(({ slots, leader }) => {
        const other = isReleased
          ? slots?.state.departure?.target
          : slots?.state.arrivals[0]?.source;
        return other === undefined ? [] : [leader, leaderOf(other)];
      }),
    );
    await moving;
    return hasStruck;
  },
};

export const AIMED_FAULTS: readonly Feature[] = [
  inElection,
  inFork,
  inTransfer,
  inWrite,
  inTransaction,
  inMove,
];
