/**
 * Many brief faults in a row, each with pipelines under way. Few wait for a timeout, so a storm tries many
 * interleavings for the cost of one ordinary fault.
 */
import type { Prng } from '../../../../../src/base/prng.ts';
import { JournalClient, journals } from '../../clients/journals.ts';
import { Connection } from '../../connection.ts';
import type { Feature } from '../../feature.ts';
import type { Group, Node } from '../../fleet.ts';
import { TAGS } from '../../keys.ts';
import { anyScale, between, pick, shuffled } from '../../random.ts';
import type { Run } from '../../run.ts';
import { slowSyncs } from '../disks.ts';
import { disconnect, separate } from '../network.ts';
import { keepDown } from '../processes.ts';
import { awaitGroupOf, hasSeveralNodes, hasSpareCopy, orGateway, tagsOf } from '../targets.ts';
import { fillLog } from './elections.ts';
import { compact, LOOK } from './strikes.ts';

/** Milliseconds for which a round waits for the cluster to recover from the last one. */
const RECOVERY = 400;
const RACE_ROUNDS = 8;

/** Clients at fixed nodes. One that still waits for its replies sits a round out. */
class Senders {
  readonly #run: Run;
  readonly #random: Prng;
  readonly #clients: Map<Node, JournalClient> = new Map();
  readonly #busy: Set<Node> = new Set();

  constructor(run: Run, random: Prng) {
    this.#run = run;
    this.#random = random;
  }

  get isIdle(): boolean {
    return this.#busy.size === 0;
  }

  send(node: Node, tags: readonly string[]): void {
    if (this.#busy.has(node) || !node.isServing) return;
    if (!this.#clients.has(node))
      this.#clients.set(node, new JournalClient(this.#run, this.#random, node));
    this.#busy.add(node);
    const mix = {
      tags,
      reads: pick(this.#random, [0, 0.4]),
      loans: pick(this.#random, [0, 0, 0, 0.5]),
    };
    this.#run.tasks
      .spawn(() => this.#clients.get(node).send(mix))
      .then(() => this.#busy.delete(node));
  }

  async close(): Promise<void> {
    await this.#run.tasks.until(() => this.isIdle, Number.POSITIVE_INFINITY);
    for (const { connection } of this.#clients.values()) connection.close();
  }
}

/** With a `gap`, the node is told again, and goes on to the next term while its votes are on their way. */
async function campaign(run: Run, random: Prng, node: Node, gap = 0): Promise<void> {
  const connection = new Connection(run, random, { node, client: 'operator' });
  const commands = new Array(gap > 0 ? 2 : 1).fill(['RAFT.TIMEOUT_NOW']);
  run.say(`${node.name} is told to campaign`);
  await run.conditions.during('outage', () => connection.send(commands, gap));
  connection.close();
}

/** `others` are the followers, in any order. */
type Upset = (run: Run, random: Prng, leader: Node, others: readonly Node[]) => Promise<unknown>;

const transfer: Upset = (run, _, leader) =>
  run.conditions.during('outage', () => run.ask(leader, 'RAFT.TRANSFER_LEADER'));

const hurry: Upset = (run, random, _, [node]) =>
  campaign(run, random, node, 0.2 + 4 * random.float());

const race: Upset = (run, random, _, others) =>
  Promise.all(others.slice(0, between(random, 1, 2)).map((node) => campaign(run, random, node)));

/** The leader is replaced behind its back, and may then campaign with entries that nobody else has. */
const depose: Upset = async (run, random, leader, [node, ...rest]) => {
  const side = rest.length > 2 && random.chance(0.7) ? [leader, rest[0]] : [leader];
  await Promise.all([
    separate(run, side, anyScale(random, 3 * side.length ** 2, 60), {
      isOneWay: random.chance(0.3),
    }),
    fillLog(run, random, leader),
    campaign(run, random, node),
    // A follower with the leader's last entries loses the same term.
    side.length > 1 &&
      random.chance(0.6) &&
      run.sleep(8).then(() => campaign(run, random, rest[0])),
  ]);
  // What a cut has held back would otherwise arrive only with the next retransmission.
  if (random.chance(0.5)) disconnect(run, leader, [node, ...rest], 'both');
  if (random.chance(0.5)) await campaign(run, random, pick(random, side));
};

/** A follower that has just started must remember its vote, its entries and its promise. */
const restart: Upset = async (run, random, _, [node]) => {
  await keepDown(run, random, [node], 1);
  await run.tasks.until(() => node.isVoter, RECOVERY, 2);
  await campaign(run, random, node);
};

const UPSETS: readonly Upset[] = [transfer, hurry, hurry, race, depose, depose, depose, restart];
/** Followers that have promised a lease campaign only when their leader tells them to. */
const UPSETS_UNDER_LEASES: readonly Upset[] = [transfer, transfer, transfer, depose, restart];

function slowSome(run: Run, random: Prng, { nodes }: Group, share: number): Promise<unknown> {
  const slow = nodes.filter(() => random.chance(share));
  return Promise.all(slow.map((node) => slowSyncs(run, node, anyScale(random, 2, 150), 150)));
}

export const electionStorm: Feature = {
  name: 'election-storm',
  chance: 0.2,
  weight: 3,
  fits: (draft) => hasSpareCopy(draft) && journals.fits(draft),
  prepare: journals.prepare,
  check: journals.check,
  async run(run, random) {
    const group = await awaitGroupOf(run, random, 2);
    if (group === undefined) return false;
    const senders = new Senders(run, random);
    const hasLeases = run.scenario.settings['raft.quorum-reads'] === 'lease';
    for (let left = between(random, 6, 12); left > 0 && !run.isCalming; left--) {
      // Some rounds meet a leader that has yet to commit an entry.
      const isReady = random.chance(0.3)
        ? () => group.leader
        : () => senders.isIdle && group.leader?.replica.isEstablished;
      await run.tasks.until(isReady, RECOVERY, 1);
      const nodes = shuffled(random, group.nodes).filter(({ isVoter }) => isVoter);
      const leader = group.leader ?? nodes[0];
      const others = nodes.filter((node) => node !== leader);
      if (others.length === 0) break;
      const syncs = slowSome(run, random, group, pick(random, [0, 0, 0.4]));
      for (const node of [leader, orGateway(run, random, others.at(-1))])
        senders.send(node, tagsOf(group).slice(0, 2));
      await run.sleep(random.float() * pick(random, [0, 2]));
      await pick(random, hasLeases ? UPSETS_UNDER_LEASES : UPSETS)(run, random, leader, others);
      await syncs;
    }
    await senders.close();
    return true;
  },
};

/** The node's commands have reached this leader, and their replies never arrive. */
async function loseReplies(run: Run, random: Prng, node: Node, leader: Node): Promise<void> {
  const syncs = slowSome(run, random, leader.group, pick(random, [0, 0, 1]));
  await separate(run, [leader], anyScale(random, 1, 8), { others: [node], isOneWay: true });
  disconnect(run, node, [leader], random.chance(0.8) ? 'both' : 'half-open');
  // The node then learns their outcomes from a snapshot.
  if (random.chance(0.15) && node.group === leader.group) await compact(run, leader);
  await syncs;
}

export const linkStorm: Feature = {
  name: 'link-storm',
  chance: 0.2,
  weight: 3,
  fits: (draft) => hasSeveralNodes(draft) && journals.fits(draft),
  prepare: journals.prepare,
  check: journals.check,
  async run(run, random) {
    const senders = new Senders(run, random);
    let hasStruck = false;
    for (let left = between(random, 5, 10); left > 0; left--) {
      const group = await awaitGroupOf(run, random, 1);
      if (group === undefined) break;
      const { leader } = group;
      const others = run.fleet.nodes.filter((one) => one.isVoter && one !== leader);
      const node = orGateway(run, random, pick(random, others));
      if (node === undefined) break;
      senders.send(node, random.chance(0.5) ? TAGS : tagsOf(group));
      // A transaction's later steps come after some entries.
      const due = leader.replica.raft.last + pick(random, [0, 1, 1, 2, 4]);
      await run.tasks.until(() => !(leader.replica?.raft.last < due) || senders.isIdle, 50, LOOK);
      if (senders.isIdle || leader.group === null) continue;
      await loseReplies(run, random, node, leader);
      hasStruck = true;
      await run.tasks.until(() => senders.isIdle, RECOVERY, 2);
    }
    await senders.close();
    return hasStruck;
  },
};

/** This has no fault. A reader and two writers send their pipelines without a pause. */
export const clientRace: Feature = {
  name: 'client-race',
  chance: 0.1,
  fits: journals.fits,
  prepare: journals.prepare,
  check: journals.check,
  async run(run, random) {
    const voters = run.fleet.nodes.filter(({ isVoter }) => isVoter);
    if (voters.length === 0) return false;
    const send = async (reads: number): Promise<void> => {
      const client = new JournalClient(run, random, orGateway(run, random, pick(random, voters)));
      for (let left = RACE_ROUNDS; left > 0 && !run.isCalming; left--) {
        await client.send({ reads, scripts: 0, least: reads === 1 ? 6 : 2 });
        await run.sleep(random.float() * 2);
      }
      client.connection.close();
    };
    await Promise.all([1, 0, 0].map(send));
    return true;
  },
};
