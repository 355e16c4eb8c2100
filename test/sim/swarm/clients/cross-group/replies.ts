import type { Prng } from '../../../../../src/base/prng.ts';
import { REPLY_LOST } from '../../checks/exemptions/exemption.ts';
import type { Connection, Result, Words } from '../../connection.ts';
import { between, pick, shuffled } from '../../random.ts';
import { inTransaction } from '../commands.ts';
import { hasSucceeded, lastOf, Spread, spreadFeature } from './spread.ts';

/** A few of these exceed the room for replies that `limits.ts` draws. */
const DOCUMENT_BYTES = 40_000;
const COUNT_AND_READ = `
  local documents = {}
  for i, key in ipairs(ARGV) do documents[i] = redis.call('GET', key) end
  for _, key in ipairs(KEYS) do redis.call('INCR', key) end
  return documents`;

/**
 * Each transaction adds one to all counters, and reads large values. It runs wholly, even if its reply is
 * lost.
 */
class LargeReplies extends Spread {
  #hasDocuments = false;
  /** Counts the transactions that have run, and those that may have. */
  #certain = 0;
  #possible = 0;

  holds(values: readonly unknown[]): boolean {
    return new Set(values).size === 1;
  }

  async round(connection: Connection, random: Prng): Promise<void> {
    const { keys } = this;
    const documents = keys.map((key) => `${key}:document`);
    if (!this.#hasDocuments) {
      const writes = documents.map((key) => ['SETRANGE', key, `${DOCUMENT_BYTES}`, 'x']);
      this.#hasDocuments = (await connection.send(writes)).every(hasSucceeded);
    }
    if (random.chance(0.3)) return this.audit(connection);
    const some = shuffled(random, documents).slice(0, between(random, 1, 2));
    const read = Array.from({ length: between(random, 1, 5) }, () => pick(random, some));
    const steps: Words[] = [
      ...keys.map((key) => ['INCR', key]),
      ...read.map((key) => ['GET', key]),
    ];
    const script = ['EVAL', COUNT_AND_READ, `${keys.length}`, ...keys, ...read];
    const result = await lastOf(
      connection,
      random.chance(0.2) ? [script] : inTransaction(shuffled(random, steps)),
    );
    if (hasSucceeded(result) || REPLY_LOST.test(result.error)) this.#certain++;
    if (result.kind !== 'refused') this.#possible++;
    if (REPLY_LOST.test(result.error)) this.run.count('writes without room for their reply');
  }

  override finish([{ value }]: readonly Result[]): void {
    if (Number(value) < this.#certain || Number(value) > this.#possible)
      this.fail(
        `${value} transactions have run, and their replies say ${this.#certain} to ${this.#possible}`,
      );
  }
}

export const crossReplies = spreadFeature('cross-replies', LargeReplies, {
  clients: 1,
  pause: 200,
});
