import type { Prng } from '../../../../../src/base/prng.ts';
import { earliestEnd, latestEnd } from '../../checks/lifetimes.ts';
import type { Connection } from '../../connection.ts';
import { pick, shuffled } from '../../random.ts';
import { keepsAllKeys } from '../../settings.ts';
import { inTransaction } from '../commands.ts';
import { described, hasSucceeded, lastOf, Spread, spreadFeature } from './spread.ts';

/** Milliseconds. Between groups whose clocks differ by less, a value keeps its deadline and not its TTL. */
const SAME_TIME = 1000;
const SET_SECOND = "return redis.call('SET', KEYS[2], 1, 'PX', ARGV[1])";

/** A key gets its TTL from a command across groups, or takes it along. It expires on time. */
class Deadlines extends Spread {
  #rounds = 0;

  async round(connection: Connection, random: Prng): Promise<void> {
    const { run } = this;
    const round = ++this.#rounds;
    const [other, key] = shuffled(random, this.keys).map((name) => `${name}:${round}`);
    const ttl = pick(random, [5, 300, 2500]);
    const set = (name: string) => ['SET', name, '1', 'PX', `${ttl}`];
    const [slack, commands] = pick(random, [
      [0, inTransaction(shuffled(random, [set(other), set(key)]))],
      [SAME_TIME, [set(other), [pick(random, ['RENAME', 'COPY']), other, key]]],
      [SAME_TIME, [['EVAL', SET_SECOND, '2', other, key, `${ttl}`]]],
    ] as const);
    const result = await lastOf(connection, commands);
    if (!hasSucceeded(result) || result.value === 0) return;
    const what = `${key}, with ${ttl} ms from ${described(result)}`;
    while (!run.isEnding) {
      const read = await connection.call('MGET', key, other);
      if (!hasSucceeded(read) || !this.isCurrent) return;
      if (read.value[0] === null) {
        if (read.end + slack < earliestEnd(run, { ttl, result }, read.end))
          run.fail('ttl', `${what} is gone`);
        return run.count('expiries across slots');
      }
      if (read.start > latestEnd(run, { ttl: ttl + slack, result }))
        run.fail('ttl', `${what} is still there`);
      await run.sleep(random.below(300));
    }
  }
}

export const crossDeadlines = spreadFeature('cross-deadlines', Deadlines, {
  clients: 2,
  pause: 80,
  expects: /^ERR no such key/,
  fits: keepsAllKeys,
});
