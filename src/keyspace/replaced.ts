import { WEIGHT_UNIT } from './candidates.ts';
import { Database } from './database.ts';
import type { SavedDatabase } from './saved.ts';
import type { SharedState } from './state.ts';
import type { KeyHash } from './tables/key-hash.ts';

/**
 * The databases that an import replaces, kept until it ends so that it can be undone. They are replicated
 * state, and snapshots have them. No command sees them, and their keys neither expire nor are evicted.
 */
export class ReplacedDatabases {
  readonly #state: SharedState;
  readonly #hash: KeyHash;
  /** The keyspace's own list of the databases that commands see. */
  readonly #visible: Database[];
  /** Empty, or one for each number. */
  databases: Database[] = [];
  /** Their part of the keyspace's bytes. */
  get bytes(): number {
    let bytes = 0;
    for (const database of this.databases) bytes += database.weight * WEIGHT_UNIT;
    return bytes;
  }

  constructor(state: SharedState, hash: KeyHash, visible: Database[]) {
    this.#state = state;
    this.#hash = hash;
    this.#visible = visible;
  }

  get areKept(): boolean {
    return this.databases.length > 0;
  }

  /** Sets all databases aside, and puts empty ones in their place. */
  keep(): void {
    this.databases = this.#visible.map(({ index }) => new Database(index, this.#state, this.#hash));
    this.#exchange();
  }

  /** Brings them back, and deletes what has taken their place. */
  putBack(): void {
    this.#exchange();
    this.drop();
  }

  drop(): void {
    for (const database of this.databases.splice(0)) database.clear();
  }

  /** Prepares to be filled from a snapshot. */
  reset(saved: readonly SavedDatabase[] = []): void {
    this.databases = saved.map((one, index) => databaseFor(one, index, this.#state, this.#hash));
  }

  #exchange(): void {
    this.databases = this.databases.map((coming, index) => {
      const going = this.#visible[index] as Database;
      this.#visible[index] = coming;
      Database.swap(going, coming);
      coming.dropSlotIndex();
      this.#state.noteDeadline(coming.nextDeadline());
      return going;
    });
  }
}

/** An empty database, to be filled from a snapshot. */
export function databaseFor(
  saved: SavedDatabase,
  index: number,
  state: SharedState,
  hash: KeyHash,
): Database {
  const database = new Database(index, state, hash, saved.id);
  database.history.clearedAt = saved.clearedAt;
  database.history.swappedAt = saved.swappedAt;
  return database;
}
