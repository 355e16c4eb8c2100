import type { Keyspace } from '../../keyspace/keyspace.ts';
import type { KeyChange, KeyObserver } from '../../keyspace/observer.ts';

/** Hands each change of a key to those who listen. While nobody does, the keyspace tells nothing. */
export class KeyObservers implements KeyObserver {
  readonly #observers: Set<KeyObserver> = new Set();
  #keyspace: Keyspace | null = null;

  /** The dataset of this node is there, or is another one. */
  attach(keyspace: Keyspace): void {
    this.#keyspace = keyspace;
    this.#listen();
  }

  has(observer: KeyObserver): boolean {
    return this.#observers.has(observer);
  }

  set(observer: KeyObserver, isListening: boolean): void {
    if (isListening) this.#observers.add(observer);
    else this.#observers.delete(observer);
    this.#listen();
  }

  #listen(): void {
    if (this.#keyspace !== null) {
      this.#keyspace.observer = this.#observers.size > 0 ? this : null;
    }
  }

  changed(db: number, key: string, how: KeyChange): void {
    // Scripts are kept like keys, in a database that clients do not know.
    if (db >= (this.#keyspace?.count ?? 0)) return;
    for (const observer of this.#observers) observer.changed(db, key, how);
  }

  replaced(db: number): void {
    for (const observer of this.#observers) observer.replaced(db);
  }
}
