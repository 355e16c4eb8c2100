/** Approximate bytes for a key and one of its readers, besides the key's name. */
const ITEM_BYTES = 128;
const HEAP_PART = 1 / 16;
/** Keeps the table below the 2^24 entries that a `Map` can hold. */
const MOST_BYTES: number = 1024 ** 3;

/** Memory that the table may take with this heap limit. Reads fill it, and they are never refused. */
export function trackingBytesFor(heap: number): number {
  return Math.min(heap * HEAP_PART, MOST_BYTES);
}

/** Which clients may have cached which keys. */
export class TrackingTable<Client extends object> {
  /** Oldest first. Most keys have one reader, and a set would take more memory than all the rest. */
  readonly #readers: Map<string, Client | Set<Client>> = new Map();
  readonly #keys: Map<Client, Set<string>> = new Map();
  /** Pairs of a key and a client. */
  items = 0;
  bytes = 0;

  get size(): number {
    return this.#readers.size;
  }

  /** A client stays until it is removed, even without keys. */
  get clients(): ReadonlyMap<Client, ReadonlySet<string>> {
    return this.#keys;
  }

  keys(): Iterable<string> {
    return this.#readers.keys();
  }

  add(client: Client, key: string): void {
    const keys = this.#keys.get(client) ?? new Set<string>();
    if (keys.has(key)) return;
    this.#keys.set(client, keys.add(key));
    this.#count(key, 1);
    const readers = this.#readers.get(key);
    if (readers instanceof Set) readers.add(client);
    else this.#readers.set(key, readers === undefined ? client : new Set([readers, client]));
  }

  /** Forgets a key, and returns its readers, if it had any. */
  take(key: string): Iterable<Client> | undefined {
    const found = this.#readers.get(key);
    if (found === undefined) return undefined;
    this.#readers.delete(key);
    const readers = found instanceof Set ? found : [found];
    for (const client of readers) {
      this.#keys.get(client)?.delete(key);
      this.#count(key, -1);
    }
    return readers;
  }

  delete(client: Client, key: string): void {
    if (this.#keys.get(client)?.delete(key) !== true) return;
    const readers = this.#readers.get(key);
    if (readers instanceof Set && readers.size > 1) readers.delete(client);
    else this.#readers.delete(key);
    this.#count(key, -1);
  }

  /** Returns whether the client was there. */
  remove(client: Client): boolean {
    for (const key of this.#keys.get(client) ?? []) this.delete(client, key);
    return this.#keys.delete(client);
  }

  clearKeys(): void {
    this.#readers.clear();
    for (const keys of this.#keys.values()) keys.clear();
    this.items = 0;
    this.bytes = 0;
  }

  #count(key: string, change: 1 | -1): void {
    this.items += change;
    this.bytes += change * (ITEM_BYTES + key.length);
  }
}
