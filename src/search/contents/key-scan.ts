import type { Database } from '../../keyspace/keyspace.ts';

/** A pass down the key table, where a deletion moves only the last key. So it misses none. */
export class KeyScan {
  readonly #db: Database;
  /** The number of keys that it has yet to visit. */
  left: number;
  /** The entry after which it has taken its last step; 0: it has not begun. */
  lastStepAt = 0;
  /** It builds indexes in the background, and none may take a step of it alone. */
  isShared = false;

  constructor(db: Database) {
    this.#db = db;
    this.left = db.size;
  }

  copy(): KeyScan {
    const copy = new KeyScan(this.#db);
    copy.left = this.left;
    copy.lastStepAt = this.lastStepAt;
    return copy;
  }

  /** `entry` is the last one that is applied. Undefined: it is at its end. */
  next(entry: number): string | undefined {
    this.lastStepAt = entry;
    this.left = Math.min(this.left, this.#db.size);
    return this.left > 0 ? this.#db.keyAt(--this.left) : undefined;
  }
}
