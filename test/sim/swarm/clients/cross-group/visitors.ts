import { Connection, type Words } from '../../connection.ts';
import type { Feature } from '../../feature.ts';
import { spreadPrefix, TAGS } from '../../keys.ts';
import { pick } from '../../random.ts';
import { hasStandalonePort, levelOf } from '../../settings.ts';
import { inTransaction } from '../commands.ts';
import { SPREAD_DATABASE } from './spread.ts';

const KEYS = TAGS.map((tag) => `${spreadPrefix(tag)}visits`);
const WIDE: readonly (readonly Words[])[] = [
  [['MSET', ...KEYS.flatMap((key) => [key, '0'])]],
  [['FLUSHDB']],
  inTransaction([['DBSIZE']]),
  inTransaction([
    ['KEYS', '*'],
    ['MGET', ...KEYS],
  ]),
];
/** The most milliseconds between two visitors. */
const INTERVAL = 600;

const greeting = (): Words[] => [['SELECT', `${SPREAD_DATABASE - 1}`]];

/**
 * New clients keep arriving while the others wait for a group that is down. Some use all groups, and must not
 * hold up those that use one key.
 */
export const crossVisitors: Feature = {
  name: 'cross-visitors',
  chance: 0.3,
  fits: (draft) => hasStandalonePort(draft) && levelOf(draft) > 2,
  async run(run, random) {
    const visit = async (): Promise<void> => {
      const connection = new Connection(run, random, { isStandalone: true, greeting });
      const narrow = [[pick(random, ['GET', 'INCR']), pick(random, KEYS)]];
      await connection.send(random.chance(0.35) ? pick(random, WIDE) : narrow);
      connection.close();
    };
    const visits: Promise<unknown>[] = [];
    for (; !run.isCalming; await run.sleep(random.below(INTERVAL))) {
      await run.awaitActivity();
      visits.push(run.tasks.spawn(visit));
    }
    await Promise.all(visits);
  },
};
