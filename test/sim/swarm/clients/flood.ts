/** Large values, which fill logs and memory and make moves take long. */
import { Connection } from '../connection.ts';
import type { Feature } from '../feature.ts';
import { pick } from '../random.ts';
import { someTags } from './pace.ts';

const VALUE = 'v'.repeat(50_000);
const KEYS = 8;
/** Milliseconds between two values, at most. */
const PAUSE = 300;
/** Elements of a list that moves in parts. */
const LIST = '{3000, 30}';
const FILL = `local n, width = unpack(${LIST})
  for i = redis.call('LLEN', KEYS[1]), n do redis.call('RPUSH', KEYS[1], string.rep(i, width)) end`;

export const flood: Feature = {
  name: 'flood',
  chance: 0.15,
  async run(run, random) {
    const connection = new Connection(run, random, { client: 'flood' });
    const tags = someTags(random);
    while (!run.isCalming) {
      const prefix = run.keys.prefix(pick(random, tags));
      const list = `${prefix}long`;
      const set = ['SET', `${prefix}large${random.below(KEYS)}`, VALUE];
      await connection.send([
        random.chance(0.3) ? [...set, 'PX', '20000'] : set,
        random.chance(0.01) ? ['EVAL', FILL, '1', list] : ['LMOVE', list, list, 'LEFT', 'RIGHT'],
      ]);
      await run.rest(random.below(PAUSE));
    }
  },
};
