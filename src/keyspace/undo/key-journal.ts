import type { SavedEntry } from '../saved.ts';
import { fitsCell } from '../tables/key-entries.ts';
import type { Value } from '../value.ts';
import type { Journal } from './journal.ts';

/** A `Map` ends at twice as many. */
const KEYS_PER_MAP: number = 2 ** 23;
/** Measured bytes of a key here, besides its name; and in addition of one that existed. */
const KEY_BYTES = 64;
const SAVED_BYTES = 200;

/** A key as it was. A long text is not copied out of its cell unless the key loses it. */
export interface RecordedKey extends Omit<SavedEntry, 'value' | 'version'> {
  readonly stamp: number;
  value: Value | undefined;
}

/** Puts a key back as it was saved; without `saved`, deletes it. */
export type RevertKey = (key: string, saved?: RecordedKey) => void;

/** The part of a {@link Journal} for one database: each key as it was before its first change. */
export class KeyJournal {
  readonly #journal: Journal;
  readonly #revert: RevertKey;
  /** For each recorded key, whether it holds a value from before the journal began. */
  #keys: Map<string, boolean> = new Map();
  readonly #fullMaps: Map<string, boolean>[] = [];
  /** The keys that were recorded without their long texts, and still have them. */
  readonly #uncopied: Map<string, RecordedKey> = new Map();

  constructor(journal: Journal, revert: RevertKey) {
    this.#journal = journal;
    this.#revert = revert;
  }

  has(key: string): boolean {
    return this.#mapOf(key).has(key);
  }

  /** A key that is not recorded yet may be about to change. */
  save(saved: RecordedKey): void {
    const { key, value } = saved;
    const restore = typeof value === 'object' ? this.#journal.track<Value>(value) : undefined;
    // A short string was copied out of its cell, so nothing more is retained when it is replaced.
    const isCopy = typeof value === 'string' && fitsCell(value);
    this.#add(key, !isCopy);
    if (value === undefined) this.#uncopied.set(key, saved);
    this.#journal.record(SAVED_BYTES + (isCopy ? value.length : 0), () => {
      this.#revert(key, { ...saved, value: restore?.() ?? saved.value });
    });
  }

  /** The database is emptied. Its cells stay as they are, and a rollback returns to them. */
  beforeClear(): void {
    this.#uncopied.clear();
  }

  /** A key is about to lose its value, with which it takes `bytes`. */
  beforeDrop(key: string, value: Value, bytes: number): void {
    const keys = this.#mapOf(key);
    if (keys.get(key) !== true) return;
    keys.set(key, false);
    const uncopied = this.#uncopied.get(key);
    if (uncopied !== undefined) uncopied.value = value;
    this.#journal.retain(bytes);
    this.#journal.lastDropped = value;
    this.#journal.lastDroppedBytes = bytes;
  }

  /**
   * A key, new or recorded, is about to get a value. `replaced` is the one it has, and `bytes` what
   * it takes with that.
   */
  beforeSet(key: string, value: Value, replaced?: Value, bytes = 0): void {
    if (value === replaced) return;
    const journal = this.#journal;
    const isMoved = typeof value === 'object' && value === journal.lastDropped;
    if (isMoved) journal.retain(-journal.lastDroppedBytes);
    journal.lastDropped = undefined;
    if (replaced !== undefined) {
      this.beforeDrop(key, replaced, bytes);
    } else if (!this.has(key)) {
      this.#add(key, false);
      journal.record(0, () => this.#revert(key));
    }
    if (isMoved) this.#mapOf(key).set(key, true);
  }

  #add(key: string, holdsOldValue: boolean): void {
    if (this.#keys.size === KEYS_PER_MAP) {
      this.#fullMaps.push(this.#keys);
      this.#keys = new Map();
    }
    this.#keys.set(key, holdsOldValue);
    this.#journal.retain(KEY_BYTES + key.length);
  }

  #mapOf(key: string): Map<string, boolean> {
    for (const map of this.#fullMaps) if (map.has(key)) return map;
    return this.#keys;
  }
}
