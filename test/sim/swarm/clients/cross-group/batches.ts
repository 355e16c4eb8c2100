import type { Prng } from '../../../../../src/base/prng.ts';
import type { Connection, Words } from '../../connection.ts';
import { pick, shuffled } from '../../random.ts';
import { keepsLastingKeys, levelOf } from '../../settings.ts';
import { described, hasSucceeded, SPREAD_DATABASE, Spread, spreadFeature } from './spread.ts';

/** Keys that are only written and deleted together, so they are always equal. */
class Batch extends Spread {
  readonly #seen: Set<unknown> = new Set();
  readonly #refused: string[] = [];
  #writes = 0;

  holds(values: readonly unknown[]): boolean {
    this.#seen.add(values[0]);
    return new Set(values).size === 1;
  }

  async round(connection: Connection, random: Prng): Promise<void> {
    const keys = shuffled(random, this.keys);
    const name = pick(random, [
      'MGET',
      'MGET',
      'MSET',
      'MSET',
      'MSETNX',
      'MSETNX',
      'DEL',
      'EXISTS',
    ]);
    if (name === 'MGET') return this.audit(connection, [[name, ...keys]]);
    if (name.startsWith('MSET')) {
      const written = `${++this.#writes}`;
      const { kind, value } = await connection.call(name, ...keys.flatMap((key) => [key, written]));
      if (kind === 'refused' || value === 0) this.#refused.push(written);
      return;
    }
    const result = await connection.call(name, ...keys);
    if (hasSucceeded(result) && result.value !== 0 && result.value !== keys.length)
      this.fail(`${described(result)} counts ${result.value}`);
  }

  override finish(): void {
    const value = this.#refused.find((one) => this.#seen.has(one));
    if (value !== undefined) this.fail(`the refused write of ${value} to ${this.keys} was read`);
  }
}

/** Its database is also flushed, and swapped with the next one. */
class FlushedBatch extends Batch {
  override readonly db = SPREAD_DATABASE + 1;

  override async round(connection: Connection, random: Prng): Promise<void> {
    if (random.chance(0.8)) return super.round(connection, random);
    const words: Words = pick(random, [['FLUSHDB'], ['SWAPDB', `${this.db}`, `${this.db + 1}`]]);
    if (hasSucceeded(await connection.call(...words))) this.run.count('flushes and swaps');
  }
}

export const crossBatches = spreadFeature('cross-batches', Batch, { clients: 3, pause: 100 });

export const crossFlushes = spreadFeature('cross-flushes', FlushedBatch, {
  clients: 2,
  pause: 100,
  fits: (draft) => keepsLastingKeys(draft) && levelOf(draft) > 2,
});
