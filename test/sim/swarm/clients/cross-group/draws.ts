import type { Prng } from '../../../../../src/base/prng.ts';
import type { Connection, Result, Words } from '../../connection.ts';
import { between, pick } from '../../random.ts';
import { inTransaction } from '../commands.ts';
import { described, hasSucceeded, Spread, spreadFeature } from './spread.ts';

/**
 * Pipelines that change their group often enough for a batch, with commands that must stay out of one: a
 * draw of a random member, and a transaction that watches a key.
 */
class Draws extends Spread {
  readonly #drawn: Set<unknown> = new Set();
  #members = 0;

  override get reads(): Words[] {
    return this.keys.map((key) => ['SMEMBERS', key]);
  }

  round(connection: Connection, random: Prng): Promise<void> {
    return random.chance(0.6) ? this.#draw(connection, random) : this.#watch(connection, random);
  }

  #add(key: string): Words {
    return ['SADD', key, `${++this.#members}`, `${++this.#members}`];
  }

  async #draw(connection: Connection, random: Prng): Promise<void> {
    const commands = Array.from({ length: between(random, 4, 10) }, () => {
      const key = pick(random, this.keys);
      return random.chance(0.6) ? ['SPOP', key] : this.#add(key);
    });
    for (const result of await connection.send(commands)) {
      if (result.words[0] !== 'SPOP' || !hasSucceeded(result) || result.value === null) continue;
      if (this.#drawn.has(result.value))
        this.fail(`${described(result)} gets ${result.value} again`);
      this.#drawn.add(result.value);
    }
  }

  /** The pipeline changes the watched key itself, so its transaction must not run. */
  async #watch(connection: Connection, random: Prng): Promise<void> {
    const key = pick(random, this.keys);
    if (!hasSucceeded(await connection.call('WATCH', key)) || !connection.isOpen) return;
    const others = this.keys.map((one) => this.#add(one));
    const commands = [this.#add(key), ...others, ...inTransaction([this.#add(key)])];
    const results = await connection.send(commands);
    const exec = results.at(-1);
    if (hasSucceeded(results[0]) && Array.isArray(exec.value))
      this.fail(`${described(exec)} has run, although its pipeline has changed ${key}`);
  }

  override finish(results: readonly Result[]): void {
    const left = results.flatMap(({ value }) => value).find((member) => this.#drawn.has(member));
    if (left !== undefined) this.fail(`member ${left} was drawn, and is still in ${this.keys}`);
  }
}

export const crossDraws = spreadFeature('cross-draws', Draws, { clients: 1, pause: 400 });
