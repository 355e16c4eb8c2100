/** Places of a new queue; a power of two. */
const FIRST_PLACES = 4;
/** A queue that runs empty gives its places back if they are more. */
const KEPT_PLACES = 1024;

/**
 * First in, first out, in a ring that doubles when it is full. Unlike an array, it allocates nothing
 * when it runs empty and fills again. Its owner bounds it.
 */
export class Queue<T extends object> {
  #ring: (T | undefined)[] = places(FIRST_PLACES);
  #head = 0;
  #length = 0;

  get length(): number {
    return this.#length;
  }

  /** The oldest item. */
  get first(): T | undefined {
    return this.#ring[this.#head];
  }

  push(item: T): void {
    if (this.#length === this.#ring.length) this.#grow();
    this.#ring[(this.#head + this.#length++) & (this.#ring.length - 1)] = item;
  }

  /** Removes and returns the oldest item. */
  shift(): T | undefined {
    const ring = this.#ring;
    const item = ring[this.#head];
    if (item === undefined) return undefined;
    ring[this.#head] = undefined;
    this.#head = --this.#length === 0 ? 0 : (this.#head + 1) & (ring.length - 1);
    if (this.#length === 0 && ring.length > KEPT_PLACES) this.#ring = places(FIRST_PLACES);
    return item;
  }

  /** A copy of all items, oldest first. */
  toArray(): T[] {
    const end = this.#head + this.#length;
    const items = this.#ring.slice(this.#head, end) as T[];
    if (items.length === this.#length) return items;
    return items.concat(this.#ring.slice(0, end - this.#ring.length) as T[]);
  }

  /** The item at position `i`, which is below {@link length}. */
  at(i: number): T {
    return this.#ring[(this.#head + i) & (this.#ring.length - 1)] as T;
  }

  #grow(): void {
    const ring = places<T>(this.#length * 2);
    for (let i = 0; i < this.#length; i++) ring[i] = this.at(i);
    this.#ring = ring;
    this.#head = 0;
  }
}

function places<T>(count: number): (T | undefined)[] {
  return new Array<T | undefined>(count).fill(undefined);
}
