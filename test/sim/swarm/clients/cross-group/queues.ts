import type { Prng } from '../../../../../src/base/prng.ts';
import { checkLosses, checkOrigins, checkWait, Queue } from '../../checks/jobs.ts';
import { latestEnd } from '../../checks/lifetimes.ts';
import { Connection, type Result, type Words } from '../../connection.ts';
import type { Node } from '../../fleet.ts';
import { POLL } from '../../periods.ts';
import { pick, shuffled } from '../../random.ts';
import { inTransaction } from '../commands.ts';
import { described, hasSucceeded, lastOf, optionsFor, Spread, spreadFeature } from './spread.ts';

const CROWD = 6;

/** One producer, and workers that block on all queues. No job is lost, taken twice or overlooked. */
class Queues extends Spread {
  readonly #queue = new Queue();
  readonly #timeouts: Result[] = [];
  readonly #takers: Map<string, Result> = new Map();
  #jobs = 0;

  override get reads(): Words[] {
    return this.keys.map((key) => ['LRANGE', key, '0', '-1']);
  }

  holds(values: readonly unknown[]): boolean {
    return new Set(values.flat()).size === values.flat().length;
  }

  round(connection: Connection, random: Prng, client: number): Promise<void> {
    return client === 0 ? this.#produce(connection, random) : this.#work(connection, random);
  }

  async #produce(connection: Connection, random: Prng): Promise<void> {
    const keys = shuffled(random, this.keys).slice(0, pick(random, [1, 1, 2]));
    const pushes = keys.map((key) => ['LPUSH', key, `${++this.#jobs}`]);
    const result = await lastOf(connection, keys.length > 1 ? inTransaction(pushes) : pushes);
    for (const [, , job] of pushes) this.#queue.pushes.set(job, result);
    await this.run.rest(random.below(400));
  }

  async #work(connection: Connection, random: Prng): Promise<void> {
    const keys = shuffled(random, this.keys);
    const seconds = pick(random, ['0.2', '2']);
    const words = pick(random, [
      ['BRPOP', ...keys, seconds],
      ['BRPOP', ...keys, seconds],
      ['BLMPOP', seconds, `${keys.length}`, ...keys, 'RIGHT'],
      ['BLMOVE', keys[0], `${keys[1]}:working`, 'RIGHT', 'LEFT', seconds],
      ['BRPOP', keys[0], seconds],
    ]);
    const { kind, node } = await this.#pop(connection, random, words, seconds);
    if (kind !== 'done' || !random.chance(0.1)) return;
    // Many like workers on one node wait for their turns, and are then served in batches.
    const options = { ...optionsFor(this), node };
    const crowd = Array.from({ length: CROWD }, () => new Connection(this.run, random, options));
    await Promise.all(crowd.map((one) => this.#pop(one, random, words, seconds)));
    for (const one of crowd) one.close();
  }

  async #pop(connection: Connection, random: Prng, words: Words, seconds: string): Promise<Result> {
    const { keys } = this;
    const { isOpen } = connection;
    const endWatch = this.#watch(keys.filter((key) => words.includes(key)));
    const popping = connection.call(...words);
    if (isOpen && random.chance(0.05)) {
      await this.run.sleep(random.below(100));
      connection.close();
    }
    const result = await popping;
    const lastJobAt = endWatch();
    if (result.kind === 'unknown') this.#queue.doubtful.push(result);
    if (!hasSucceeded(result)) return result;
    if (result.value === null) {
      if (keys.every((key) => words.includes(key))) this.#timeouts.push(result);
      checkWait(this.run, result, 1000 * Number(seconds), lastJobAt);
      return result;
    }
    const job = String([result.value].flat(2).at(-1));
    this.#queue.taken.push(job);
    this.#takers.set(job, result);
    this.run.count('jobs taken from several queues');
    return result;
  }

  /**
   * A backup holds the pop of a job, which another worker may get in the end. The returned function tells
   * when these keys last had a job during such a pause.
   */
  #watch(keys: readonly string[]): () => number {
    const { fleet, simulation } = this.run;
    let [lastAt, isOver] = [0, false];
    const poll = (): void => {
      const leaders = fleet.groups.flatMap(({ leader }) => leader ?? []);
      const hasJob = ({ replica }: Node): boolean =>
        keys.some((key) => replica?.keyspace.database(this.db).has(key));
      if (
        leaders.some(({ server }) => server?.services.sharding.locks.isPaused) &&
        leaders.some(hasJob)
      )
        lastAt = this.run.now;
      if (!isOver) simulation.after(POLL, poll);
    };
    poll();
    return () => {
      isOver = true;
      return lastAt;
    };
  }

  override finish(results: readonly Result[]): void {
    const left = results.flatMap(({ value }) => value as string[]);
    for (const check of [checkOrigins, checkLosses])
      check(this.run, `${this.keys}`, this.#queue, left);
    for (const [job, taker] of this.#takers) {
      const result = this.#queue.pushes.get(job);
      if (result?.kind !== 'done') continue;
      const due = latestEnd(this.run, { ttl: 0, result }, ['full-log', 'clock-wait']);
      const idle = this.#timeouts.find(({ end }) => due < end && end < taker.start);
      if (idle !== undefined)
        this.fail(`${described(idle)} overlooks job ${job}, pushed at ${result.end.toFixed(0)}`);
    }
  }
}

export const crossQueues = spreadFeature('cross-queues', Queues, { clients: 4, pause: 80 });
