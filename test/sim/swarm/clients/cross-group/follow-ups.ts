import type { Prng } from '../../../../../src/base/prng.ts';
import type { Connection } from '../../connection.ts';
import { pick } from '../../random.ts';
import { described, hasSucceeded, Spread, spreadFeature } from './spread.ts';

/** A write across groups is followed at once by a deletion that would have nothing to do without it. */
class FollowUps extends Spread {
  #rounds = 0;

  async round(connection: Connection, random: Prng): Promise<void> {
    const round = ++this.#rounds;
    const keys = this.keys.map((key) => `${key}:${round}`);
    if (!hasSucceeded(await connection.call('MSET', ...keys.flatMap((key) => [key, '1'])))) return;
    const deleted = await connection.call('DEL', pick(random, keys));
    if (hasSucceeded(deleted) && deleted.value !== 1)
      this.fail(`${described(deleted)} has not found the key of the MSET before it`);
    // Keeps the dataset small. A deletion without effect also makes the leader go on trying them.
    await connection.call('DEL', ...keys);
    await connection.call('DEL', pick(random, keys));
  }
}

export const crossFollowUps = spreadFeature('cross-follow-ups', FollowUps, {
  clients: 2,
  pause: 120,
});
