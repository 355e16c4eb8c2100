/** Faults between the steps of a transaction across groups, or of a pipeline that runs as one. */
import type { Prng } from '../../../../../src/base/prng.ts';
import { JournalClient, journals } from '../../clients/journals.ts';
import type { Feature } from '../../feature.ts';
import type { Node } from '../../fleet.ts';
import { TAGS } from '../../keys.ts';
import { between, pick, shuffled } from '../../random.ts';
import type { Run } from '../../run.ts';
import { hasStandalonePort, levelOf } from '../../settings.ts';
import { disconnect, separate } from '../network.ts';
import { keepDown } from '../processes.ts';
import { awaitGroupOf, orGateway, tagsOf } from '../targets.ts';
import {
  awaitMoment,
  compact,
  delayCommit,
  loseAnswers,
  type Moment,
  PATIENCE,
  SILENCES,
  strandGroup,
  strike,
  strikeAt,
} from './strikes.ts';

/** The id of a transaction begins with so many characters of its coordinator's run id. */
const ID_PREFIX = 12;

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
    const others = run.fleet.nodes.filter((one) => one.isVoter && one.group !== group);
    const node = orGateway(run, random, pick(random, others));
    if (group === undefined || node === undefined) return false;
    const client = new JournalClient(run, random, node);
    await client.connection.call('PING');
    const delay = random.chance(0.6) && delayCommit(run, random, group.nodes[0]);
    const writing = client.send({ reads: 0.5, scripts: 0, tags: tagsOf(group), least: 20 });
    const moment: Moment = () => (group.leader?.replica.proposals.count > 0 ? [group.leader] : []);
    const hasStruck = await (delay || strikeAt(run, random, moment, SILENCES));
    await writing;
    client.connection.close();
    return hasStruck !== false;
  },
};

/** While a transaction is `deciding`, all its groups have answered, and its home is storing an entry. */
type Stage = 'prepared' | 'deciding' | 'decided';

/** The client's node, and the leaders of the home and of a group that has prepared a write for it. */
interface Parties {
  readonly coordinator: Node;
  readonly home: Node;
  readonly writer: Node;
}

interface Aim {
  readonly stage: Stage;
  /** A coordinator that leads the home group needs no call to learn the decision. */
  readonly needsFollower?: true;
  /** The transaction should write in all groups, so that one writer can have a commit that another lacks. */
  readonly isWide?: true;
  hit(run: Run, random: Prng, parties: Parties): Promise<unknown>;
}

/** Any fault at any party. The one that gets the next call is twice as likely. */
function anyFault(stage: Stage, callee: keyof Parties): Aim {
  return {
    stage,
    hit: (run, random, parties) =>
      strike(run, random, [...Object.values(parties), parties[callee]]),
  };
}

/** The writer can neither be told of the commit nor ask for it, so the home must keep it. */
function strandWriter(stage: Stage): Aim {
  return {
    stage,
    isWide: true,
    hit: (run, random, { writer }) => strandGroup(run, random, writer),
  };
}

const AIMS: readonly Aim[] = [
  anyFault('prepared', 'home'),
  anyFault('deciding', 'writer'),
  anyFault('decided', 'writer'),
  // The decision takes longer than a batch waits for it.
  { stage: 'prepared', hit: (run, random, { home }) => delayCommit(run, random, home) },
  // The coordinator never learns the decision, and could still tell the writers to abort.
  {
    stage: 'prepared',
    needsFollower: true,
    hit: (run, random, { home, coordinator }) => loseAnswers(run, random, home, coordinator),
  },
  strandWriter('deciding'),
  strandWriter('decided'),
];

/** A party is back at once, but has lost what it knew, or its lead, or its connections. */
function briefFault(stage: Stage): Aim {
  const hit: Aim['hit'] = async (run, random, { coordinator, home, writer }) => {
    const leader = pick(random, [home, writer]);
    const draw = random.float();
    if (draw < 0.7) {
      if (draw < 0.2) await compact(run, leader);
      await keepDown(run, random, [draw < 0.3 ? leader : coordinator], 1);
    } else if (draw < 0.85)
      await run.conditions.during('outage', () => run.ask(leader, 'RAFT.TRANSFER_LEADER'));
    else
      disconnect(
        run,
        coordinator,
        [home, writer].filter((one) => one !== coordinator),
        'both',
      );
  };
  return { stage, hit };
}

const BRIEF_AIMS: readonly Aim[] = (['prepared', 'deciding', 'deciding', 'decided'] as const).map(
  briefFault,
);

/** Finds a write of this coordinator that a group has prepared for another. */
function transactionAt(
  { fleet: { groups } }: Run,
  coordinator: Node,
  stage: Stage,
): Parties | undefined {
  const prefix = coordinator.server?.runId.slice(0, ID_PREFIX);
  for (const { leader: writer } of groups) {
    for (const lock of writer?.replica.keyspace.crossGroup.ledger.locks.values() ?? []) {
      const home = groups.find(({ id }) => id === lock.home)?.leader;
      if (lock.isShared || !lock.id.startsWith(prefix) || !home || home === writer) continue;
      const { keyspace, applied, raft } = home.replica;
      const isDecided = keyspace.crossGroup.ledger.decisions.has(lock.id);
      const present = isDecided ? 'decided' : applied < raft.last ? 'deciding' : 'prepared';
      if (present === stage) return { coordinator, home, writer };
    }
  }
  return undefined;
}

async function strikeTransaction(run: Run, random: Prng, aims = AIMS): Promise<boolean> {
  const voters = run.fleet.nodes.filter(({ isVoter }) => isVoter);
  const followers = voters.filter(({ leads }) => !leads);
  const { stage, needsFollower, isWide, hit } = pick(random, aims);
  const nodes = needsFollower && followers.length > 0 ? followers : voters;
  const coordinator = orGateway(run, random, pick(random, nodes));
  if (coordinator === undefined) return false;
  // The other clients may not write across groups just now. A pipeline runs as one transaction too.
  const client = new JournalClient(run, random, coordinator);
  const { connection } = client;
  const loans = isWide && run.fleet.groups.length > 2 ? 0 : pick(random, [0, 1, 1]);
  const write = (): Promise<unknown> =>
    random.chance(0.85)
      ? client.send({ reads: pick(random, [0, 0.3]), scripts: 0, loans, least: 8 })
      : connection.call('DEL', ...TAGS.map((tag) => `${run.keys.prefix(tag)}aimed`));
  const writing = write().then(write);
  let isOver = false;
  writing.then(() => (isOver = true));
  await awaitMoment(run, () => (isOver ? true : transactionAt(run, coordinator, stage)));
  const parties = run.isCalming ? undefined : transactionAt(run, coordinator, stage);
  const hasStruck = parties !== undefined && (await hit(run, random, parties)) !== false;
  await writing;
  connection.close();
  return hasStruck;
}

/** A read's locks time out before its coordinator hears of them, and a write gets between its parts. */
async function outlastRead(run: Run, random: Prng): Promise<boolean> {
  const [coordinator, other] = shuffled(random, run.fleet.nodes).filter(({ isVoter }) => isVoter);
  if (other === undefined) return false;
  const clients = [coordinator, other].map((node) => new JournalClient(run, random, node));
  const [reader, writer] = clients;
  // After this read, the next one asks for its locks without a ping.
  await reader.audit();
  const side = run.fleet.nodes.filter(({ group }) => group !== coordinator.group);
  const [hasStruck] = await Promise.all([
    separate(run, side, between(random, 1300, 1700), { others: [coordinator], isOneWay: true }),
    reader.audit(),
    run.sleep(20).then(() => writer.send({ reads: 0, scripts: 0, least: 8 })),
  ]);
  for (const { connection } of clients) connection.close();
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
  run: (run, random) => (random.chance(0.15) ? outlastRead : strikeTransaction)(run, random),
};

/** Several transactions in a row lose a party for a moment. Each is resolved before the next begins. */
export const commitStorm: Feature = {
  ...inTransaction,
  name: 'commit-storm',
  chance: 0.2,
  weight: 3,
  async run(run, random) {
    const isResolved = (): boolean =>
      run.fleet.groups.every(
        ({ leader }) => leader?.replica.keyspace.crossGroup.ledger.locks.size === 0,
      );
    let hasStruck = false;
    for (let left = between(random, 2, 4); left > 0 && !run.isCalming; left--) {
      await run.tasks.until(isResolved, PATIENCE, 10);
      if (await strikeTransaction(run, random, BRIEF_AIMS)) hasStruck = true;
    }
    return hasStruck;
  },
};
