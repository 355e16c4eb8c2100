import type { Database, Keyspace } from '../../keyspace/keyspace.ts';
import { storedText } from '../../keyspace/string/stored-text.ts';
import { catalogVersion, namesOf, resolveIndex } from '../catalog.ts';
import { INDEX } from '../item-names.ts';
import { type Build, renewedBuilds } from './builds.ts';
import { PrefixTable } from './prefix-table.ts';
import { SearchIndex } from './search-index.ts';

/** The contents of all indexes of a keyspace. They follow the catalog whenever they are asked for. */
class Indexes {
  readonly #keyspace: Keyspace;
  readonly #byName: Map<string, SearchIndex> = new Map();
  /** The catalog as {@link all} last saw it. Null: it must look again. */
  #seen: { readonly programs: Database; readonly version: number } | null = null;
  #builds: readonly Build[] = [];

  constructor(keyspace: Keyspace) {
    this.#keyspace = keyspace;
  }

  get bytes(): number {
    let bytes = 0;
    for (const index of this.#byName.values()) bytes += index.bytes;
    return bytes;
  }

  /** By name or alias. It may have a backlog. */
  find(given: string): SearchIndex | undefined {
    const name = resolveIndex(this.#keyspace, given);
    return name === undefined ? undefined : this.#renewed(name);
  }

  /** Only between entries. */
  all(): SearchIndex[] {
    const { programs } = this.#keyspace;
    const version = catalogVersion(this.#keyspace);
    if (this.#seen?.programs !== programs || this.#seen.version !== version) {
      for (const name of [...this.#byName.keys(), ...namesOf(this.#keyspace, INDEX)])
        this.#renewed(name);
      this.#seen = { programs, version };
    }
    for (const [name, index] of this.#byName) if (index.isObsolete) this.#renewed(name);
    return [...this.#byName.values()];
  }

  /** Only after {@link all}. */
  builds(): readonly Build[] {
    this.#builds = renewedBuilds(this.#keyspace, this.#builds, [...this.#byName.values()]);
    return this.#builds;
  }

  /** Frees all memory, also that of a dataset that has been replaced. */
  clear(): void {
    for (const { db } of this.#byName.values()) db.onChange = null;
    this.#byName.clear();
    this.#builds = [];
    this.#seen = null;
  }

  #renewed(name: string): SearchIndex | undefined {
    const definition = storedText(this.#keyspace, INDEX + name);
    const old = this.#byName.get(name);
    if (old?.definition === definition && old?.isObsolete !== true) return old;
    if (definition === undefined) this.#byName.delete(name);
    else this.#byName.set(name, new SearchIndex(this.#keyspace, definition));
    // The transaction that has defined it may be rolled back.
    this.#seen = null;
    if (old !== undefined) this.#listen(old.db);
    this.#listen(this.#keyspace.database(0));
    return this.#byName.get(name);
  }

  #listen(db: Database): void {
    const indexes = [...this.#byName.values()].filter((index) => index.db === db);
    let table: PrefixTable | undefined;
    const noteChange = (key: string): void => {
      table ??= new PrefixTable(indexes);
      for (const index of table.indexesOf(key)) index.noteChange(key);
    };
    db.onChange = indexes.length === 0 ? null : noteChange;
  }
}

const byKeyspace: WeakMap<Keyspace, Indexes> = new WeakMap();

export function indexesOf(keyspace: Keyspace): Indexes {
  let indexes = byKeyspace.get(keyspace);
  if (indexes === undefined) {
    indexes = new Indexes(keyspace);
    byKeyspace.set(keyspace, indexes);
  }
  return indexes;
}
