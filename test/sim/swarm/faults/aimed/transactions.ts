/** Faults between the steps of a transaction across groups, or of a pipeline that runs as one. */
import type { Prng } from '../../../../../src/base/prng.ts';
import { JournalClient, journals } from '../../clients/journals.ts';
import type { Feature } from '../../feature.ts';
import type { Node } from '../../fleet.ts';
import { TAGS } from '../../keys.ts';
import { between, pick } from '../../random.ts';
import type { Run } from '../../run.ts';
import { hasStandalonePort, levelOf } from '../../settings.ts';
import { awaitGroupOf, tagsOf } from '../targets.ts';
import { delayCommit, type Moment, SILENCES, strikeAt } from './strikes.ts';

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
