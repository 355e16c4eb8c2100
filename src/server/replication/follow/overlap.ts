import type { Keyspace } from '../../../keyspace/keyspace.ts';

const MAX_SAMPLES = 1000;

/**
 * Estimates from a sample how many of a dataset's keys a file has too. Counting the file's keys would not
 * do: a source that has lost its data is soon filled with others.
 */
export class Overlap {
  /** The sampled keys that were not found yet, by database. */
  readonly #missing: readonly Set<string>[];
  readonly #sampled: number;

  /** Keys that have expired are left out, since no source would have them. */
  constructor(keyspace: Keyspace) {
    const stride = Math.ceil(keyspace.size / MAX_SAMPLES);
    this.#missing = keyspace.databases().map((database) => {
      const keys = new Set<string>();
      const add = (key: string): void => {
        if (!database.isForeign(key)) keys.add(key);
      };
      for (let id = 0; id < database.size; id += stride) database.forEach(add, id, id + 1);
      return keys;
    });
    this.#sampled = this.#missingCount;
  }

  found(db: number, key: string): void {
    this.#missing[db]?.delete(key);
  }

  get lacksMost(): boolean {
    return 2 * this.#missingCount > this.#sampled;
  }

  get #missingCount(): number {
    return this.#missing.reduce((sum, keys) => sum + keys.size, 0);
  }
}
