import type { Prng } from '../../../../src/base/prng.ts';
import { sha1 } from '../../../../src/base/sha1.ts';
import { FakeSource } from '../../follow/fake-source.ts';
import { between, pick } from '../random.ts';
import type { Run } from '../run.ts';

const NAMES: readonly string[] = ['a', 'b', 'c'];
const NEVER = Number.POSITIVE_INFINITY;

/** A hash. The deadline of the key itself is that of the field without a name. */
type Hash = Map<string, number>;

/**
 * A master that expires keys and fields as Redis does, where that differs from balsa's own feed: up to
 * 100 ms late, and with HDEL also for the last field of a hash.
 */
export class RedisSource {
  readonly #run: Run;
  readonly #random: Prng;
  readonly #prefix: string;
  readonly #source: FakeSource;
  readonly #hashes: Map<string, Hash> = new Map();

  constructor(run: Run, random: Prng, tag: string) {
    this.#run = run;
    this.#random = random;
    const { name } = run.newMachine('redis');
    this.#source = new FakeSource(run.simulation, name);
    this.#source.id = sha1(name);
    this.#prefix = `{${tag}}${name}:`;
  }

  get host(): string {
    return this.#source.host;
  }

  /** The fields of each key that it has ever had, sorted. */
  get fields(): [string, string[]][] {
    return NAMES.map((name) => {
      const fields = [...(this.#hashes.get(this.#prefix + name)?.keys() ?? [])];
      return [this.#prefix + name, fields.filter((field) => field !== '').sort()];
    });
  }

  /** Returns when `isOver`, and all TTLs have passed. */
  async write(isOver: () => boolean): Promise<void> {
    const hasDeadlines = (): boolean =>
      [...this.#hashes.values()].some((hash) => Math.min(...hash.values()) < NEVER);
    while (!isOver() || hasDeadlines()) {
      const now = this.#run.clientMachine.world.clock.wall();
      for (const [key, hash] of this.#hashes) this.#expire(key, hash, now);
      if (!isOver()) this.#change(this.#prefix + pick(this.#random, NAMES), now);
      await this.#run.sleep(this.#random.below(100));
    }
  }

  #expire(key: string, hash: Hash, now: number): void {
    const due = [...hash].filter(([, deadline]) => deadline < now).map(([field]) => field);
    if (due.length === 0) return;
    this.#source.write(due.includes('') ? ['DEL', key] : ['HDEL', key, ...due]);
    for (const field of due) hash.delete(field);
    if (due.includes('') || hash.size === Number(hash.has(''))) this.#hashes.delete(key);
  }

  #change(key: string, now: number): void {
    const random = this.#random;
    const hash: Hash = this.#hashes.get(key) ?? new Map();
    const [field, deadline] = [pick(random, NAMES), now + between(random, 1, 300)];
    this.#hashes.set(key, hash.set(field, NEVER));
    this.#source.write(['HSET', key, field, 'v']);
    if (random.chance(0.7)) {
      hash.set(field, deadline);
      this.#source.write(['HPEXPIREAT', key, `${deadline}`, 'FIELDS', '1', field]);
    } else if (random.chance(0.5)) {
      hash.set('', deadline);
      this.#source.write(['PEXPIREAT', key, `${deadline}`]);
    }
  }
}
