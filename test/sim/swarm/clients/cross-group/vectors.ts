import type { Prng } from '../../../../../src/base/prng.ts';
import type { Connection, Words } from '../../connection.ts';
import { between } from '../../random.ts';
import { keepsLastingKeys, levelOf } from '../../settings.ts';
import { inTransaction } from '../commands.ts';
import { described, hasSucceeded, lastOf, Spread, spreadFeature } from './spread.ts';

const SCHEMA: Words = 'SCHEMA at VECTOR FLAT 6 TYPE FLOAT32 DIM 2 DISTANCE_METRIC L2'.split(' ');

const vector = (x: number): string => Buffer.from(Float32Array.of(x, 1).buffer).latin1Slice();

/**
 * The keys are points on a line, and each transaction moves all of them by one place. So the number of
 * the last one tells which keys a search must find, in which order and at which distances.
 */
class Points extends Spread {
  override readonly db = 0;
  #sent = 0;
  #acknowledged = 0;
  /** A transaction without an answer may still run after later ones. */
  readonly #inDoubt: Set<number> = new Set();

  override get reads(): Words[] {
    return this.keys.map((key) => ['HGET', key, 'turn']);
  }

  holds(values: readonly unknown[]): boolean {
    return new Set(values).size === 1;
  }

  async round(connection: Connection, random: Prng, client: number): Promise<void> {
    if (client > 0) return this.#search(connection, random);
    const { keys } = this;
    const turn = ++this.#sent;
    const writes = keys.map((key, i) => [
      'HSET',
      key,
      'turn',
      `${turn}`,
      'at',
      vector((i + turn) % keys.length),
    ]);
    const result = await lastOf(connection, inTransaction(writes));
    if (hasSucceeded(result)) this.#acknowledged = turn;
    else if (result.kind === 'unknown') this.#inDoubt.add(turn);
  }

  async #search(connection: Connection, random: Prng): Promise<void> {
    const { keys } = this;
    const [least, count] = [this.#acknowledged, between(random, 1, keys.length)];
    const query = random.chance(0.7)
      ? `*=>[KNN ${count} @at $v AS distance]`
      : `@at:[VECTOR_RANGE ${(count - 0.5) ** 2} $v]=>{$YIELD_DISTANCE_AS: distance}`;
    const options = 'SORTBY distance RETURN 2 distance turn DIALECT 2'.split(' ');
    const result = await connection.call(
      'FT.SEARCH',
      keys[0],
      query,
      'PARAMS',
      '2',
      'v',
      vector(0),
      ...options,
    );
    if (result.error.endsWith('no such index'))
      await connection.call('FT.CREATE', keys[0], 'PREFIX', `${keys.length}`, ...keys, ...SCHEMA);
    if (!hasSucceeded(result) || least === 0) return;
    const turn = Number(result.value[2]?.[3]);
    const rows = Array.from({ length: count }, (_, x) => [
      keys.at((x - turn) % keys.length),
      ['distance', `${x * x}`, 'turn', `${turn}`],
    ]);
    const found = JSON.stringify(result.value);
    this.run.count('vector searches');
    if (
      found !== JSON.stringify([count, ...rows.flat()]) ||
      (turn < least && !this.#inDoubt.has(turn))
    )
      this.fail(`${described(result)} finds ${found} after turn ${least}`);
  }
}

export const crossVectors = spreadFeature('cross-vectors', Points, {
  clients: 2,
  pause: 150,
  fits: (draft) => keepsLastingKeys(draft) && levelOf(draft) >= 3,
  client: 'search',
});
