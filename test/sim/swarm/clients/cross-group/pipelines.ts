import type { Prng } from '../../../../../src/base/prng.ts';
import { type Operation, violations } from '../../checks/history.ts';
import type { Connection, Result, Words } from '../../connection.ts';
import { between, pick, shuffled } from '../../random.ts';
import { inTransaction } from '../commands.ts';
import { hasSucceeded, Spread, spreadFeature } from './spread.ts';

const DECLARED = "return {redis.call('INCR', KEYS[1]), redis.call('INCR', KEYS[2])}";
const UNDECLARED = "return {redis.call('INCR', KEYS[1]), redis.call('INCR', ARGV[1])}";

/** The reply to its last command has a value for each key. */
type Request = readonly [kind: Operation['kind'], keys: Words, commands: readonly Words[]];

/** Pipelines that mix commands on one counter and on two. Each runs once, and in its order. */
class Counters extends Spread {
  readonly #history: Operation[] = [];

  async round(connection: Connection, random: Prng, client: number): Promise<void> {
    const requests = Array.from({ length: between(random, 1, 6) }, () => this.#draw(random));
    const results = await connection.send(requests.flatMap(([, , commands]) => commands));
    for (const [kind, keys, { length }] of requests)
      this.#record(client, kind, keys, results.splice(0, length).at(-1) as Result);
  }

  #draw(random: Prng): Request {
    const [a, b] = shuffled(random, this.keys);
    return pick<Request>(random, [
      ['incr', [a], [['INCR', a]]],
      ['incr', [a, b], inTransaction([a, b].map((key) => ['INCR', key]))],
      ['incr', [a, b], [['EVAL', DECLARED, '2', a, b]]],
      ['incr', [a, b], [['EVAL', UNDECLARED, '1', a, b]]],
      ['get-counter', [a], [['GET', a]]],
      ['get-counter', [a, b], [['MGET', a, b]]],
    ]);
  }

  #record(client: number, kind: Operation['kind'], keys: Words, result: Result): void {
    if (result.kind === 'refused') return;
    const { start, end, place } = result;
    const outcome = hasSucceeded(result) ? 'ok' : 'unknown';
    if (outcome === 'ok' && keys.length > 1) this.run.count('pipelined across slots');
    for (const [i, key] of keys.entries()) {
      const value = outcome === 'ok' ? `${[result.value].flat()[i] ?? 0}` : null;
      this.#history.push({ client, kind, key, start, end, outcome, value, place, mayBeOld: false });
    }
  }

  override finish(results: readonly Result[]): void {
    for (const result of results) this.#record(-1, 'get-counter', [result.words[1]], result);
    for (const text of violations(this.#history)) this.fail(text);
  }
}

export const crossPipelines = spreadFeature('cross-pipelines', Counters, {
  clients: 2,
  pause: 150,
});
