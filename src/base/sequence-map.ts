/** A power of two. */
const PLACES = 1024;

/**
 * A map for requests under way: their keys mostly ascend, and they are soon deleted. It keeps the order of
 * insertion. A `Map` would rebuild its table every few requests, and the discarded tables would keep
 * their values alive until the next full garbage collection.
 */
export class SequenceMap<T extends object> {
  /** The newest values, with keys above {@link #low} up to {@link #high}. */
  readonly #ring = new Array<T | undefined>(PLACES).fill(undefined);
  #low = 0;
  #high = 0;
  #inRing = 0;
  /** All were inserted before those in the ring. */
  readonly #older: Map<number, T> = new Map();

  get size(): number {
    return this.#inRing + this.#older.size;
  }

  get(key: number): T | undefined {
    return this.#isRecent(key) ? this.#ring[key & (PLACES - 1)] : this.#older.get(key);
  }

  /** `key` is a safe integer. */
  set(key: number, value: T): void {
    if (key <= this.#high) {
      this.#retire(this.#high);
      this.#older.set(key, value);
      return;
    }
    this.#retire(key - PLACES);
    this.#high = key;
    this.#ring[key & (PLACES - 1)] = value;
    this.#inRing++;
  }

  delete(key: number): boolean {
    return this.#isRecent(key) ? this.#take(key) !== undefined : this.#older.delete(key);
  }

  /** For iteration. The result follows later deletions, but may lack later insertions. */
  inOrder(): ReadonlyMap<number, T> {
    this.#retire(this.#high);
    return this.#older;
  }

  #isRecent(key: number): boolean {
    return key > this.#low && key <= this.#high;
  }

  /** Moves the keys up to `last` out of the ring. */
  #retire(last: number): void {
    while (this.#low < last && this.#inRing > 0) {
      const value = this.#take(++this.#low);
      if (value !== undefined) this.#older.set(this.#low, value);
    }
    if (this.#low < last) this.#low = last;
  }

  #take(key: number): T | undefined {
    const value = this.#ring[key & (PLACES - 1)];
    if (value === undefined) return undefined;
    this.#ring[key & (PLACES - 1)] = undefined;
    this.#inRing--;
    return value;
  }
}
