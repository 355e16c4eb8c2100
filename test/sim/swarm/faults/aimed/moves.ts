/** Faults while slots change their group. */
import type { Prng } from '../../../../../src/base/prng.ts';
import { move, moveSome } from '../../actions/sharding.ts';
import { JournalClient, journals } from '../../clients/journals.ts';
import { Connection, type Words } from '../../connection.ts';
import type { Feature } from '../../feature.ts';
import type { Group } from '../../fleet.ts';
import { slotOf, TAGS } from '../../keys.ts';
import { anyScale, between, pick } from '../../random.ts';
import type { Run } from '../../run.ts';
import { hasStandalonePort, levelOf } from '../../settings.ts';
import { slowSyncs } from '../disks.ts';
import { disconnect } from '../network.ts';
import { tagsOf } from '../targets.ts';
import { LOOK, PATIENCE, strikeAt } from './strikes.ts';

/** The most pipelines that are sent during one step's moves. */
const MAX_ROUNDS = 20;
/** Milliseconds for which a storm waits for a phase of a move. */
const SOON = 200;
/** No other client uses it. */
const FLUSHED_DATABASE = '7';

/** While keys are being copied, writes follow each other without a pause. Some of them delete keys. */
async function writeDuring(run: Run, random: Prng, moving: Promise<unknown>): Promise<void> {
  const client = new JournalClient(run, random);
  const toggle = (tag: string): Words => {
    const key = `${run.keys.prefix(tag)}aimed${random.below(2)}`;
    return random.chance(0.5) ? ['SET', key, 'x'.repeat(100)] : ['DEL', key];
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

/** What happens beside one move of a storm. It starts the move when it is ready. */
type Company = (
  run: Run,
  random: Prng,
  source: Group,
  start: () => Promise<unknown>,
) => Promise<unknown>;

const writes: Company = (run, random, _, start) => {
  const moving = start();
  return Promise.all([writeDuring(run, random, moving), writeDuring(run, random, moving)]);
};

/** A database is flushed when the first of its keys are on their way. */
const flush: Company = async (run, random, source, start) => {
  if (!hasStandalonePort(run.scenario) || levelOf(run.scenario) < 3) return start();
  const greeting = (): Words[] => [['SELECT', FLUSHED_DATABASE]];
  const connection = new Connection(run, random, { isStandalone: true, greeting });
  await connection.send(tagsOf(source).map((tag) => ['SET', `{${tag}}flushed`, 'x']));
  const moving = start();
  await run.tasks.until(
    () => source.leader?.server.services.sharding.moves.isIdle !== true,
    SOON,
    LOOK,
  );
  await run.sleep(random.float() * 4);
  await connection.call('FLUSHDB');
  connection.close();
  return moving;
};

/** A pipeline, or a chain of scripts, goes to a group that has just released some of its slots. */
const pipelineAtRelease: Company = async (run, random, source, start) => {
  const node = pick(
    random,
    run.fleet.nodes.filter((one) => one.isVoter && one !== source.leader),
  );
  const client = new JournalClient(run, random, node);
  const tags = tagsOf(source);
  await client.connection.call('PING');
  const moving = start();
  if (await run.tasks.until(() => source.slots?.state.departure, SOON, LOOK))
    await client.send({ reads: 0, scripts: pick(random, [0, 0, 1]), tags, least: 6 });
  client.connection.close();
  return moving;
};

/** The source loses the answer to a piece. */
const lostAnswer: Company = async (run, random, source, start) => {
  const writing = writeDuring(run, random, start());
  const isReleased = random.chance(0.6);
  const isDue = (): unknown =>
    isReleased
      ? source.slots?.state.departure
      : source.leader?.server.services.sharding.moves.isIdle === false;
  await run.tasks.until(isDue, SOON, LOOK);
  await run.sleep(random.float() * 3);
  const others = run.fleet.nodes.filter(({ group }) => group !== source);
  if (source.leader !== undefined) disconnect(run, source.leader, others, 'both');
  return writing;
};

const COMPANIES: readonly Company[] = [
  writes,
  flush,
  pipelineAtRelease,
  pipelineAtRelease,
  lostAnswer,
];

/** Moves in quick succession, each of which meets something else. */
export const moveStorm: Feature = {
  name: 'move-storm',
  chance: 0.15,
  weight: 2,
  fits: (draft) => inMove.fits(draft),
  prepare: journals.prepare,
  check: journals.check,
  repair: move.repair,
  async run(run, random) {
    let hasMoved = false;
    for (let left = between(random, 4, 7); left > 0 && !run.isCalming; left--) {
      const source = run.fleet.holder(slotOf(pick(random, TAGS)));
      const target = pick(
        random,
        run.fleet.groups.filter((group) => group !== source),
      );
      if (source?.leader === undefined || target?.leader === undefined) break;
      // With a slow target, each phase of the move lasts long enough for a client to get into it.
      const slow = random.chance(0.5) ? target.nodes : [];
      let moving: Promise<unknown>;
      await pick(random, COMPANIES)(run, random, source, () => {
        const syncs = slow.map((node) => slowSyncs(run, node, anyScale(random, 3, 20), 100));
        const done = moveSome(run, random, source, target).then((is) => (hasMoved ||= is));
        moving = Promise.all([done, ...syncs]);
        return done;
      });
      await moving;
    }
    return hasMoved;
  },
};

/** A target receives keys, or a source has released slots that their target does not serve yet. */
export const inMove: Feature = {
  name: 'aim-at-move',
  chance: 0.5,
  fits: (draft) => move.fits(draft) && journals.fits(draft),
  prepare: journals.prepare,
  check: journals.check,
  repair: move.repair,
  async run(run, random) {
    const { fleet } = run;
    const isReleased = random.chance(0.5);
    const leaderOf = (id: string) => fleet.groups.find((group) => group.id === id)?.leader;
    const moving = move.run(run, random);
    const writing = writeDuring(run, random, moving);
    const hasStruck = await strikeAt(run, random, () =>
      fleet.groups.flatMap(({ slots, leader }) => {
        const other = isReleased
          ? slots?.state.departure?.target
          : slots?.state.arrivals[0]?.source;
        return other === undefined ? [] : [leader, leaderOf(other)];
      }),
    );
    await Promise.all([moving, writing]);
    return hasStruck;
  },
};
