import { MAX_ENTRIES } from './prefixes.ts';
import type { SearchIndex } from './search-index.ts';

const NO_INDEXES: readonly SearchIndex[] = [];

/** Finds the indexes of a key with one look-up for each length of their prefixes, however many they are. */
export class PrefixTable {
  readonly #byPrefix: Map<string, SearchIndex[]> = new Map();
  readonly #lengths: readonly number[];
  /** An entry may stand for several prefixes, and then begins other keys too. */
  readonly #isCoarse: boolean = false;

  constructor(indexes: Iterable<SearchIndex>) {
    for (const index of indexes) {
      if (index.schema.prefixes.length > MAX_ENTRIES) this.#isCoarse = true;
      for (const prefix of index.prefixes.entries) {
        if (!this.#byPrefix.has(prefix)) this.#byPrefix.set(prefix, []);
        this.#byPrefix.get(prefix)?.push(index);
      }
    }
    const lengths = new Set(Array.from(this.#byPrefix.keys(), ({ length }) => length));
    this.#lengths = [...lengths].sort((a, b) => a - b);
  }

  indexesOf(key: string): readonly SearchIndex[] {
    let found = NO_INDEXES;
    for (const length of this.#lengths) {
      if (length > key.length) break;
      const some = this.#byPrefix.get(key.slice(0, length));
      if (some !== undefined) found = found.length === 0 ? some : found.concat(some);
    }
    return this.#isCoarse ? found.filter(({ prefixes }) => prefixes.covers(key)) : found;
  }
}
