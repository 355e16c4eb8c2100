import type { Prng } from '../../../../../src/base/prng.ts';
import type { Connection, Words } from '../../connection.ts';
import { pick } from '../../random.ts';
import { keepsLastingKeys, levelOf } from '../../settings.ts';
import { inTransaction } from '../commands.ts';
import { described, hasSucceeded, lastOf, Spread, spreadFeature } from './spread.ts';

/** Of the same length. */
const TEXTS = { holder: 'running fast', other: 'resting now' };

/**
 * One of several hashes has the word "running", and transactions pass it on. At every moment a search for
 * its stem has one match with the same score, and an aggregation counts one such text.
 */
class FullText extends Spread {
  override readonly db = 0;
  #isFilled = false;

  override get isReady(): boolean {
    return this.#isFilled;
  }

  override get reads(): Words[] {
    return this.keys.map((key) => ['HGET', key, 'text']);
  }

  holds(values: readonly unknown[]): boolean {
    const holders = values.filter((text) => text === TEXTS.holder).length;
    return holders === 1 && values.length === this.keys.length;
  }

  async round(connection: Connection, random: Prng): Promise<unknown> {
    const [index] = this.keys;
    if (this.#isFilled && random.chance(0.02)) return connection.call('FT.DROPINDEX', index);
    if (this.#isFilled && random.chance(0.02))
      return connection.call('FT.ALTER', index, 'SCHEMA', 'ADD', `n${random.below(3)}`, 'NUMERIC');
    if (this.#isFilled && random.chance(0.6))
      return random.chance(0.5) ? this.#search(connection) : this.#aggregate(connection);
    const holder = pick(random, this.keys);
    const writes = this.keys.map((key) => [
      'HSET',
      key,
      'text',
      TEXTS[key === holder ? 'holder' : 'other'],
    ]);
    if (hasSucceeded(await lastOf(connection, inTransaction(writes)))) this.#isFilled = true;
  }

  /** Null: it has failed. */
  async #read(connection: Connection, command: string, words: string) {
    const { keys } = this;
    const result = await lastOf(connection, [[command, keys[0], ...words.split(' ')]]);
    if (/no such index/i.test(result.error ?? ''))
      await connection.call(
        'FT.CREATE',
        keys[0],
        'PREFIX',
        `${keys.length}`,
        ...keys,
        'SCHEMA',
        'text',
        'TEXT',
      );
    if (!hasSucceeded(result)) return null;
    this.run.count('searches');
    return result;
  }

  async #search(connection: Connection): Promise<void> {
    const result = await this.#read(connection, 'FT.SEARCH', 'run WITHSCORES HIGHLIGHT');
    if (result === null) return;
    const [total, , score, fields] = result.value;
    // With documents of the same length, BM25 is the rarity of the term.
    const expected = Math.log(1 + (this.keys.length - 0.5) / 1.5);
    if (total !== 1 || Math.abs(score - expected) > 1e-5 || fields[1] !== '<b>running</b> fast')
      this.fail(
        `${described(result)} finds ${JSON.stringify(result.value)}, not one score of ${expected}`,
      );
  }

  async #aggregate(connection: Connection): Promise<void> {
    const result = await this.#read(
      connection,
      'FT.AGGREGATE',
      '* GROUPBY 1 @text REDUCE COUNT 0 AS n',
    );
    const texts = result?.value
      .slice(1)
      .flatMap(([, text, , count]) => Array(Number(count)).fill(text));
    if (result !== null) this.judge(described(result), texts);
  }
}

export const crossText = spreadFeature('cross-text', FullText, {
  clients: 3,
  pause: 120,
  fits: (draft) => keepsLastingKeys(draft) && levelOf(draft) >= 4,
  client: 'search',
});
