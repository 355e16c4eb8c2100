import type { Prng } from '../../../../../src/base/prng.ts';
import type { Connection, Words } from '../../connection.ts';
import { pick, shuffled } from '../../random.ts';
import { keepsLastingKeys, levelOf } from '../../settings.ts';
import { inTransaction } from '../commands.ts';
import { described, hasSucceeded, lastOf, Spread, spreadFeature } from './spread.ts';

/** Amounts move between indexed hashes. A search finds each once, a sum of 0, and every acknowledged move. */
class Searched extends Spread {
  override readonly db = 0;
  #isFilled = false;
  #moves = 0;

  override get reads(): Words[] {
    return this.keys.map((key) => ['HGET', key, 'amount']);
  }

  holds(values: readonly unknown[]): boolean {
    return values.reduce<number>((sum, value) => sum + Number(value), 0) === 0;
  }

  async round(connection: Connection, random: Prng): Promise<unknown> {
    if (!this.#isFilled) {
      const fill = inTransaction(this.keys.map((key) => ['HSET', key, 'owner', this.keys[0]]));
      if (hasSucceeded(await lastOf(connection, fill))) this.#isFilled = true;
      return;
    }
    if (random.chance(0.02)) return connection.call('FT.DROPINDEX', this.keys[0]);
    if (random.chance(0.5)) return this.#search(connection, random);
    const [from, to] = shuffled(random, this.keys);
    const move = [
      ['HINCRBY', from, 'amount', '-1'],
      ['HINCRBY', to, 'amount', '1'],
      ['HINCRBY', to, 'moves', '1'],
    ];
    if (hasSucceeded(await lastOf(connection, inTransaction(move)))) this.#moves++;
  }

  async #search(connection: Connection, random: Prng): Promise<void> {
    const { keys } = this;
    const acknowledged = this.#moves;
    const search = [
      'FT.SEARCH',
      keys[0],
      '@owner:{$o}',
      'PARAMS',
      '2',
      'o',
      keys[0],
      'LIMIT',
      '0',
      '100',
      'SORTBY',
      'amount',
      'WITHSORTKEYS',
      'RETURN',
      '1',
      'moves',
    ];
    const before = pick(random, [null, null, null, [], [['HINCRBY', keys[1], 'searches', '1']]]);
    const result = await lastOf(
      connection,
      before === null ? [search] : inTransaction([...before, search]),
    );
    if (/no such index/.test(result.error ?? ''))
      await connection.call(
        'FT.CREATE',
        keys[0],
        'PREFIX',
        `${keys.length}`,
        ...keys,
        'SCHEMA',
        'owner',
        'TAG',
        'amount',
        'NUMERIC',
      );
    if (!hasSucceeded(result)) return;
    const [total, ...rows] = before === null ? result.value : result.value.at(-1);
    const column = (i: number) => rows.filter((_, at) => at % 3 === i);
    const moves = column(2).reduce((sum, [, count = 0]) => sum + Number(count), 0);
    this.run.count('searches');
    // Sort keys come from the index, not from the hashes.
    this.judge(
      described(result),
      column(1).map((sortKey) => sortKey?.slice(1) ?? 0),
    );
    if (
      total !== keys.length ||
      `${column(0).sort()}` !== `${keys.toSorted()}` ||
      moves < acknowledged
    )
      this.fail(
        `${described(result)} finds ${JSON.stringify(result.value)} after ${acknowledged} moves`,
      );
  }
}

export const crossSearch = spreadFeature('cross-search', Searched, {
  clients: 3,
  pause: 120,
  fits: (draft) => keepsLastingKeys(draft) && levelOf(draft) >= 3,
  client: 'search',
});
