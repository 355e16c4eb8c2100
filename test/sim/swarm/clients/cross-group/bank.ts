import type { Prng } from '../../../../../src/base/prng.ts';
import type { Connection, Words } from '../../connection.ts';
import { between, pick, shuffled } from '../../random.ts';
import { inTransaction } from '../commands.ts';
import { hasSucceeded, lastOf, Spread, spreadFeature } from './spread.ts';

/** It reads both accounts first, so that a refusal of either key changes nothing. */
const transfer = (from: string, to: string): string => `
  local a, b = redis.call('GET', ${from}) or 0, redis.call('GET', ${to}) or 0
  redis.call('SET', ${from}, a - ARGV[1])
  return redis.call('SET', ${to}, b + ARGV[1])`;
const AUDIT = `
  local all = {}
  for i, key in ipairs(ARGV) do all[i] = redis.call('GET', key) end
  return all`;

/** Accounts begin at zero and may be overdrawn, so their sum is always zero. */
class Bank extends Spread {
  holds(values: readonly unknown[]): boolean {
    return values.reduce((sum: number, value) => sum + Number(value), 0) === 0;
  }

  async round(connection: Connection, random: Prng): Promise<void> {
    const { keys } = this;
    const audits = [
      [['MGET', ...keys]],
      inTransaction(this.reads),
      [['EVAL_RO', AUDIT, '0', ...keys]],
    ];
    if (random.chance(0.4)) return this.audit(connection, pick(random, audits));
    const [from, to, third] = shuffled(random, keys);
    const amount = between(random, 1, 1000);
    const credit = (key: string, times: number): Words => ['INCRBY', key, `${times * amount}`];
    const declared = ['EVAL', transfer('KEYS[1]', 'KEYS[2]'), '2', from, to, `${amount}`];
    const commands = random.chance(0.3)
      ? await watched(connection, from, to, amount, random.chance(0.4) ? [declared] : [])
      : pick(random, [
          inTransaction([credit(from, -2), credit(to, 1), credit(third, 1)]),
          inTransaction([credit(third, -1), declared, credit(to, 1)]),
          [declared],
          [['EVAL', transfer('KEYS[1]', 'ARGV[2]'), '1', from, `${amount}`, to]],
          [['EVAL', transfer('ARGV[2]', 'ARGV[3]'), '0', `${amount}`, from, to]],
        ]);
    if (commands === null) return connection.close();
    // With reads before it, the node tries to run the pipeline as one batch.
    const result = await lastOf(connection, [
      ...(random.chance(0.4) ? this.reads : []),
      ...commands,
    ]);
    if (hasSucceeded(result) && result.value !== null) this.run.count('bank transfers');
  }
}

/**
 * The transaction that writes the new balances. Null: they are not watched. The commands of `meanwhile`
 * change them, so that it must not run.
 */
async function watched(
  connection: Connection,
  from: string,
  to: string,
  amount: number,
  meanwhile: readonly Words[],
) {
  const results = await connection.send([
    ['WATCH', from, to],
    ['GET', from],
    ['GET', to],
    ...meanwhile,
  ]);
  if (!results.every(hasSucceeded) || !connection.isOpen) return null;
  return inTransaction([
    ['SET', from, `${Number(results[1].value) - amount}`],
    ['SET', to, `${Number(results[2].value) + amount}`],
  ]);
}

export const crossBank = spreadFeature('cross-bank', Bank, { clients: 3, pause: 100 });
