import type { Database, Keyspace } from '../../keyspace/keyspace.ts';
import { storedText } from '../../keyspace/string/stored-text.ts';
import { catalogVersion, namesOf, resolveIndex } from '../catalog.ts';
import { INDEX } from '../item-names.ts';
import { Workspace } from '../tables/workspace.ts';
import { type Build, renewedBuilds } from './builds.ts';
import { IndexMemory } from './footprint.ts';
import { PrefixTable } from './prefix-table.ts';
import { SearchIndex } from './search-index.ts';

/** The contents of all indexes of a keyspace. They follow the catalog whenever they are asked for. */
class Indexes {
  readonly #keyspace: Keyspace;
  readonly #byName: Map<string, SearchIndex> = new Map();
  /** The catalog as {@link follow} last saw it. Null: it must look again. */
  #seen: { readonly programs: Database; readonly version: number } | null = null;
  /** The names that it has yet to compare with that catalog, the next one last. */
  #unchecked: string[] = [];
  #builds: readonly Build[] = [];
  /** Null: it has not been needed since the indexes changed. */
  #table: PrefixTable | null = null;
  readonly memory: IndexMemory = new IndexMemory();
  /** It is left out of `maxmemory`, since no eviction would free it. */
  readonly workspace: Workspace = new Workspace();

  constructor(keyspace: Keyspace) {
    this.#keyspace = keyspace;
  }

  get bytes(): number {
    return this.memory.bytes + this.workspace.bytes;
  }

  /** About how many used bytes the indexes free when this key of database 0 is deleted. */
  bytesOf(key: string): number {
    let bytes = 0;
    for (const index of this.#covering(key)) bytes += index.bytesOf(key);
    return bytes;
  }

  /** By name or alias. It may have a backlog. */
  find(given: string): SearchIndex | undefined {
    const name = resolveIndex(this.#keyspace, given);
    if (name === undefined) return undefined;
    // The transaction that has defined it may be rolled back.
    if (this.#renew(name)) this.#seen = null;
    return this.#byName.get(name);
  }

  /** As they are, without following the catalog. So it may be called at any time. */
  present(): SearchIndex[] {
    return [...this.#byName.values()];
  }

  /** Only between entries. */
  all(): SearchIndex[] {
    this.follow(() => false);
    return this.present();
  }

  /**
   * Creates, replaces and drops indexes as the catalog says. Reading a large definition takes milliseconds,
   * so it asks `isOver` after each. Returns false if it has stopped for that. Only between entries.
   */
  follow(isOver: () => boolean): boolean {
    const { programs } = this.#keyspace;
    const version = catalogVersion(this.#keyspace);
    if (this.#seen?.programs !== programs || this.#seen.version !== version) {
      const names = new Set([...this.#byName.keys(), ...namesOf(this.#keyspace, INDEX)]);
      this.#unchecked = [...names].reverse();
      this.#seen = { programs, version };
    }
    for (let name = this.#unchecked.pop(); name !== undefined; name = this.#unchecked.pop())
      if (this.#renew(name) && isOver()) return false;
    for (const [name, index] of this.#byName)
      if (index.isObsolete && this.#renew(name) && isOver()) return false;
    return true;
  }

  /** Only after {@link follow}. */
  builds(): readonly Build[] {
    this.#builds = renewedBuilds(this.#keyspace, this.#builds, this.present());
    return this.#builds;
  }

  /** Frees all memory, also that of a dataset that has been replaced. */
  clear(): void {
    for (const { db, footprint } of this.#byName.values()) {
      db.onChange = null;
      footprint.countIn(null);
    }
    this.#byName.clear();
    this.workspace.free();
    this.#table = null;
    this.#builds = [];
    this.#seen = null;
  }

  /** Returns whether the index had to be created, replaced or dropped. */
  #renew(name: string): boolean {
    const definition = storedText(this.#keyspace, INDEX + name);
    const old = this.#byName.get(name);
    if (old?.definition === definition && old?.isObsolete !== true) return false;
    if (definition === undefined) this.#byName.delete(name);
    else this.#byName.set(name, new SearchIndex(this.#keyspace, definition, name, old?.uses));
    old?.footprint.countIn(null);
    this.#byName.get(name)?.footprint.countIn(this.memory);
    this.#table = null;
    if (old !== undefined) {
      this.#listen(old.db);
      this.workspace.free();
    }
    this.#listen(this.#keyspace.database(0));
    return true;
  }

  #covering(key: string): readonly SearchIndex[] {
    this.#table ??= new PrefixTable(this.#byName.values());
    return this.#table.indexesOf(key);
  }

  #listen(db: Database): void {
    const noteChange = (key: string): void => {
      for (const index of this.#covering(key)) if (index.db === db) index.noteChange(key);
    };
    const isIndexed = this.present().some((index) => index.db === db);
    db.onChange = isIndexed ? noteChange : null;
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
