import type { Prng } from '../../../../../src/base/prng.ts';
import type { Connection, Words } from '../../connection.ts';
import { pick, shuffled } from '../../random.ts';
import { inTransaction } from '../commands.ts';
import { hasSucceeded, lastOf, Spread, spreadFeature } from './spread.ts';

const MINT = `
  if redis.call('SETNX', KEYS[1], 1) == 0 then return end
  redis.call('RPUSH', KEYS[2], 'a', 'b', 'c', 'd')
  redis.call('SADD', KEYS[3], 'e', 'f', 'g')
  redis.call('HSET', KEYS[4], 'h', string.rep('x', ARGV[1]))`;
const TOKENS = 'abcdefgh';
/** Bytes. The last is more than a group lends before the coordinator has measured all values. */
const SIZES = ['1', '1', '1', '2000', '70000'];

/** Tokens travel between lists, between sets, and in a renamed hash. Each is always in one place. */
class Tokens extends Spread {
  #areMinted = false;

  override get reads(): Words[] {
    return this.keys.flatMap((key) => [
      ['LRANGE', `${key}:list`, '0', '-1'],
      ['SMEMBERS', `${key}:set`],
      ['HKEYS', `${key}:hash`],
    ]);
  }

  override get isReady(): boolean {
    return this.#areMinted;
  }

  holds(values: readonly unknown[]): boolean {
    return values.flat().sort().join('') === TOKENS;
  }

  async round(connection: Connection, random: Prng): Promise<void> {
    if (!this.#areMinted) return this.#mint(connection, random);
    if (random.chance(0.25)) return this.audit(connection);
    const [from, to, third] = shuffled(random, this.keys);
    const moves = [
      ['LMOVE', `${from}:list`, `${to}:list`, 'LEFT', 'RIGHT'],
      ['BLMOVE', `${to}:list`, `${third}:list`, 'RIGHT', 'LEFT', '0.2'],
      ['SMOVE', `${from}:set`, `${to}:set`, pick(random, [...'efg'])],
      ['RENAME', `${from}:hash`, `${to}:hash`],
      ['RENAMENX', `${third}:list`, `${from}:list`],
    ];
    const merge = [
      ['SUNIONSTORE', `${to}:set`, `${to}:set`, `${from}:set`],
      ['DEL', `${from}:set`],
    ];
    const some = shuffled(random, moves).slice(0, pick(random, [1, 1, 3]));
    const commands = pick(random, [some, some, some, inTransaction(some), inTransaction(merge)]);
    const result = await lastOf(connection, commands);
    if (hasSucceeded(result) && result.value) this.run.count('moves of tokens');
  }

  async #mint(connection: Connection, random: Prng): Promise<void> {
    const keys = ['minted', 'list', 'set', 'hash'].map((name) => `${this.keys[0]}:${name}`);
    const result = await connection.call('EVAL', MINT, '4', ...keys, pick(random, SIZES));
    this.#areMinted ||= hasSucceeded(result);
  }
}

export const crossTokens = spreadFeature('cross-tokens', Tokens, {
  clients: 3,
  pause: 120,
  client: 'renaming',
});
