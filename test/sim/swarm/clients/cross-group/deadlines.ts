import type { Prng } from '../../../../../src/base/prng.ts';
import { CLOCK_TOLERANCE } from '../../../../../src/slots/commit/time.ts';
import { earliestEnd, latestEnd } from '../../checks/lifetimes.ts';
import type { Connection } from '../../connection.ts';
import { pick, shuffled } from '../../random.ts';
import { keepsAllKeys, levelOf } from '../../settings.ts';
import { inTransaction } from '../commands.ts';
import { described, hasSucceeded, lastOf, Spread, spreadFeature } from './spread.ts';

/** Milliseconds. At level 3 or over a slow link, a value keeps its deadline between clocks this far apart. */
const SAME_TIME = 1000;
const SET_SECOND = "return redis.call('SET', KEYS[2], 1, 'PX', ARGV[1])";
const SET_BOTH = `
  redis.call('SET', KEYS[1], 1, 'PX', ARGV[1])
  return redis.call('SET', KEYS[2], 1, 'PXAT', redis.call('PEXPIRETIME', KEYS[1]))`;

/**
 * A key gets its TTL from a command across groups, or takes it along. It expires on time, and together with
 * another that has the same deadline.
 */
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
      [SAME_TIME, [['EVAL', SET_BOTH, '2', other, key, `${ttl}`]]],
      [SAME_TIME, [set(other), [pick(random, ['RENAME', 'COPY']), other, key]]],
      [SAME_TIME, [['EVAL', SET_SECOND, '2', other, key, `${ttl}`]]],
    ] as const);
    const maps = this.#maps;
    const hadOneTime = this.#haveOneTime(maps);
    const result = await lastOf(connection, commands);
    if (!hasSucceeded(result) || result.value === 0) return;
    const what = `${key}, with ${ttl} ms from ${described(result)}`;
    const setsBoth = result.words[0] !== 'RENAME' && result.words[1] !== SET_SECOND;
    const areTwins = setsBoth && hadOneTime && this.#haveOneTime(maps);
    while (!run.isEnding) {
      const read = await connection.call('MGET', key, other);
      if (!hasSucceeded(read) || !this.isCurrent) return;
      if (areTwins && read.value[0] !== read.value[1] && this.#haveOneTime(maps))
        run.fail('ttl', `keys with one deadline do not vanish together, for ${what} and ${other}`);
      if (read.value[0] === null) {
        if (read.end + slack < earliestEnd(run, { ttl, result }, read.end))
          run.fail('ttl', `${what} is gone`);
        return run.count('expiries across slots');
      }
      if (read.start > latestEnd(run, { ttl: ttl + slack, result }))
        run.fail('ttl', `${what} is still there`);
      // The reads gather around the deadline.
      await run.sleep(random.float() * Math.min(300, 2 + Math.abs(result.start + ttl - run.now)));
    }
  }

  get #maps(): string {
    return JSON.stringify(
      this.run.fleet.groups.map(({ slots }) => [slots?.state.ranges, slots?.rulesVersion]),
    );
  }

  /**
   * A move, and a copy between groups whose clocks differ by much, keep a key's TTL instead of its
   * deadline. A failover after a partition can set a group's clock back, although its machines' are right.
   */
  #haveOneTime(maps: string): boolean {
    const { scenario, conditions, fleet } = this.run;
    const times = fleet.groups.flatMap(({ leader }) => leader?.replica?.clock.read() ?? []);
    const areClocksRight =
      !conditions.held(['wrong-clock'], 0) &&
      Math.max(...times) - Math.min(...times) < CLOCK_TOLERANCE;
    return levelOf(scenario) > 3 && maps === this.#maps && areClocksRight;
  }
}

export const crossDeadlines = spreadFeature('cross-deadlines', Deadlines, {
  clients: 2,
  pause: 80,
  client: 'renaming',
  fits: keepsAllKeys,
});
