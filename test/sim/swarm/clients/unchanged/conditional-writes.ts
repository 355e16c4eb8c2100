/** Writes that mostly change nothing, and so are answered without an entry. */
import type { Prng } from '../../../../../src/base/prng.ts';
import { Connection, type Words } from '../../connection.ts';
import type { Feature } from '../../feature.ts';
import { between, pick } from '../../random.ts';
import { keepsLastingKeys } from '../../settings.ts';
import { counterKey, newHistory, pipelines } from '../counters.ts';
import { repeat, someTags } from '../pace.ts';

/** It returns the counter, and negated if it has incremented that. */
const sometimes = (key: string): string => `local n = tonumber(redis.call('GET', ${key}) or 0)
  if n % 5 == tonumber(ARGV[1]) then return -redis.call('INCR', ${key}) end return n`;

function anyCommand(random: Prng, counter: string): Words {
  const remainder = `${random.below(5)}`;
  return pick(random, [
    ['SET', counter, '0', 'NX', 'GET'],
    ['SET', counter, '0', 'NX', 'GET'],
    ['EVAL', sometimes('KEYS[1]'), '1', counter, remainder],
    ['EVAL', sometimes('KEYS[1]'), '1', counter, remainder],
    // In a sharded cluster, a script that computes its keys goes by the coordinator.
    ['EVAL', sometimes("KEYS[1] .. ''"), '1', counter, remainder],
    ['GET', counter],
    ['INCR', counter],
  ]);
}

export const conditionalWrites: Feature = {
  name: 'conditional-writes',
  chance: 0.5,
  weight: 2,
  fits: keepsLastingKeys,
  check: pipelines.check,
  run(run, random) {
    const history = run.state(newHistory);
    const id = ++history.clients;
    const connection = new Connection(run, random);
    const tags = someTags(random);
    return repeat(run, random, 120, async () => {
      const count = random.chance(0.4) ? between(random, 2, 5) : 1;
      const keys = Array.from({ length: count }, () => counterKey(run, pick(random, tags)));
      const gap = count > 1 && random.chance(0.5) ? 2 * random.float() : 0;
      const results = await connection.send(
        keys.map((key) => anyCommand(random, key)),
        gap,
      );
      for (const [i, result] of results.entries()) {
        const [name] = result.words;
        const value = Number(result.value ?? 0);
        const mayWrite = name === 'EVAL' && (result.error !== '' || value < 0);
        const kind = name === 'INCR' || mayWrite ? 'incr' : 'get-counter';
        history.record(run, id, { kind, key: keys[i] }, result, Math.abs(value));
      }
    });
  },
};
