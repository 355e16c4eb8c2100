import type { Prng } from '../../../../../src/base/prng.ts';
import type { Connection, Words } from '../../connection.ts';
import { pick } from '../../random.ts';
import { keepsLastingKeys, levelOf } from '../../settings.ts';
import { inTransaction } from '../commands.ts';
import { described, hasSucceeded, lastOf, Spread, spreadFeature } from './spread.ts';

const SCHEMA = ['SCHEMA', 'owner', 'TAG'];

/**
 * An index with SKIPINITIALSCAN never finds the keys that preceded it, and with its FILTER always one of the
 * later ones. A temporary index expires again and again beside it, and takes no other key along.
 */
class Chosen extends Spread {
  override readonly db = 0;
  #step = 0;
  readonly #later = this.keys.map((key) => `${key}:later`);
  readonly #brief = this.keys.map((key) => `${key}:brief`);

  override get isReady(): boolean {
    return this.#step > 0;
  }

  override get reads(): Words[] {
    return this.keys.map((key) => ['HGET', key, 'owner']);
  }

  holds(values: readonly unknown[]): boolean {
    return values.every((value) => value === this.keys[0]);
  }

  async round(connection: Connection, random: Prng): Promise<unknown> {
    const [name] = this.keys;
    const search = ['FT.SEARCH', name, '*', 'NOCONTENT'];
    const chosen = pick(random, this.#later);
    const choose = inTransaction(
      this.#later.map((key) => ['HSET', key, 'owner', key === chosen ? name : '']),
    );
    const prefixes = (keys: readonly string[]) => ['PREFIX', `${keys.length}`, ...keys];
    const options = ['SKIPINITIALSCAN', 'FILTER', `@owner=="${name}"`];
    // The first search shows that all groups have the definition.
    const setup = [
      inTransaction(this.keys.map((key) => ['HSET', key, 'owner', name])),
      [['FT.CREATE', name, ...prefixes(this.keys), ...options, ...SCHEMA]],
      [search],
      choose,
    ][this.#step];
    if (setup !== undefined) {
      const result = await lastOf(connection, setup);
      if (hasSucceeded(result) || /already exists/.test(result.error ?? '')) this.#step++;
      return;
    }
    if (random.chance(0.3)) return lastOf(connection, choose);
    if (random.chance(0.1)) {
      const created = await connection.call(
        'FT.CREATE',
        this.#brief[0],
        ...prefixes(this.#brief),
        'TEMPORARY',
        '1',
        ...SCHEMA,
      );
      if (!hasSucceeded(created)) return;
      this.run.count('temporary indexes');
      return lastOf(
        connection,
        inTransaction(this.#brief.map((key) => ['HSET', key, 'owner', ''])),
      );
    }
    const result = await lastOf(connection, [search]);
    if (!hasSucceeded(result)) return;
    this.run.count('searches');
    if (result.value[0] !== 1 || !this.#later.includes(result.value[1]))
      this.fail(`${described(result)} finds ${JSON.stringify(result.value)}`);
  }
}

export const crossIndexOptions = spreadFeature('cross-index-options', Chosen, {
  clients: 1,
  pause: 120,
  fits: (draft) => keepsLastingKeys(draft) && levelOf(draft) >= 5,
  client: 'search',
});
