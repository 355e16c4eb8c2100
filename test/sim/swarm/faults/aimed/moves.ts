/** Faults while slots change their group. */
import type { Prng } from '../../../../../src/base/prng.ts';
import { move } from '../../actions/sharding.ts';
import { JournalClient, journals } from '../../clients/journals.ts';
import type { Words } from '../../connection.ts';
import type { Feature } from '../../feature.ts';
import type { Group } from '../../fleet.ts';
import { TAGS } from '../../keys.ts';
import { pick } from '../../random.ts';
import type { Run } from '../../run.ts';
import { tagsOf } from '../targets.ts';
import { LOOK, PATIENCE, strikeAt } from './strikes.ts';

/** The most pipelines that are sent during one step's moves. */
const MAX_ROUNDS = 20;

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
