import type { LogIndex } from '../../base/ids.ts';

/**
 * The entries of a {@link KeyTable}, numbered 0 … count - 1 without gaps. Stored by column in
 * chunks: an object per key would take 40 bytes more and burden the garbage collector. Full-sized
 * chunks are never copied, so growing never stops the process.
 *
 * Numbers are positions: removing an entry moves the last one to its place.
 */
export class Entries<V> {
  /** The number of 32-bit words per entry. Their positions are named below. */
  readonly #stride: number;
  readonly #empty: V;
  readonly #chunks: Chunk<V>[] = [];
  #count = 0;

  /** `empty` fills the places without a value. */
  constructor(stride: number, empty: V) {
    this.#stride = stride;
    this.#empty = empty;
  }

  get count(): number {
    return this.#count;
  }

  /** The chunk of entry `id`; inside it the entry has position `id & CHUNK_MASK`. */
  #chunk(id: number): Chunk<V> {
    // Every id in use is < count, so its chunk exists.
    return this.#chunks[id >>> CHUNK_BITS] as Chunk<V>;
  }

  key(id: number): string {
    return this.#chunk(id).key(id & CHUNK_MASK);
  }

  hasKey(id: number, key: string): boolean {
    return this.key(id) === key;
  }

  /** Like {@link hasKey}, but `key` must be the key that was hashed last, which lets a subclass be faster. */
  hasHashedKey(id: number, key: string): boolean {
    return this.hasKey(id, key);
  }

  value(id: number): V {
    return this.#chunk(id).value(id & CHUNK_MASK);
  }

  setValue(id: number, value: V): void {
    this.#chunk(id).setValue(id & CHUNK_MASK, value);
  }

  /** Reads one of the words named below. A command reads dozens, so this inlines `#chunk`. */
  word(id: number, word: number): number {
    const { words } = this.#chunks[id >>> CHUNK_BITS] as Chunk<V>;
    return words[(id & CHUNK_MASK) * this.#stride + word] as number;
  }

  setWord(id: number, word: number, value: number): void {
    const { words } = this.#chunks[id >>> CHUNK_BITS] as Chunk<V>;
    words[(id & CHUNK_MASK) * this.#stride + word] = value;
  }

  version(id: number): LogIndex {
    return Math.floor(this.stamp(id)) as LogIndex;
  }

  /** Returns the version plus a fraction that orders the writes of one log entry (`write-order.ts`). */
  stamp(id: number): number {
    return this.#chunk(id).versions[(id & CHUNK_MASK) * VERSION_STRIDE + VERSION] as number;
  }

  setVersion(id: number, stamp: number): void {
    this.#chunk(id).versions[(id & CHUNK_MASK) * VERSION_STRIDE + VERSION] = stamp;
  }

  /** Adds an entry with zero in every column but key and value. */
  add(key: string, value: V): number {
    const id = this.#count++;
    const at = id & CHUNK_MASK;
    let chunk = this.#chunks[id >>> CHUNK_BITS];
    if (chunk === undefined) {
      chunk = new Chunk<V>(
        id === 0 ? FIRST_CHUNK_ENTRIES : CHUNK_ENTRIES,
        this.#stride,
        this.#empty,
      );
      this.#chunks.at(-2)?.dropEmptyValues();
      this.#chunks.push(chunk);
    } else if (at >= chunk.capacity) {
      chunk = chunk.resized(chunk.capacity * 2, this.#stride);
      this.#chunks[id >>> CHUNK_BITS] = chunk;
    }
    chunk.setKey(at, key);
    chunk.setValue(at, value);
    return id;
  }

  /** Removes an entry. The last one takes its place, with all its columns. */
  remove(id: number): void {
    const last = --this.#count;
    const source = this.#chunk(last);
    const target = this.#chunk(id);
    const from = last & CHUNK_MASK;
    const to = id & CHUNK_MASK;
    target.setKey(to, source.key(from));
    target.setValue(to, source.value(from));
    source.setKey(from, '');
    source.setValue(from, this.#empty);
    const stride = this.#stride;
    for (let i = 0; i < stride; i++) {
      target.words[to * stride + i] = source.words[from * stride + i] as number;
      source.words[from * stride + i] = 0;
    }
    // One empty chunk is kept, so that a count that hovers around a chunk boundary does not keep allocating.
    if (from === 0 && this.#chunks.length > (last >>> CHUNK_BITS) + 1) this.#chunks.pop();
    if (last * SPARSE_ONE_IN < source.capacity && source.capacity > FIRST_CHUNK_ENTRIES) {
      this.#chunks.length = 1;
      this.#chunks[0] = source.resized(source.capacity / 2, stride);
    }
  }
}

const CHUNK_BITS = 14;
const CHUNK_ENTRIES: number = 1 << CHUNK_BITS;
const CHUNK_MASK: number = CHUNK_ENTRIES - 1;
/** First size of the first chunk, which then doubles: a small database stays small. */
const FIRST_CHUNK_ENTRIES = 16;
/** The first chunk is halved again when fewer than one in this many of its entries are in use. */
const SPARSE_ONE_IN = 3;

/** Words of every entry: its hash, and the next entry in the same bucket, or -1. */
export const HASH = 0;
export const NEXT = 1;
/** Word of an entry that can expire: its place in the deadline heap, from 1; 0: no deadline. */
export const DEADLINE = 2;
/** Word of a key: when and how often it is used, as `Accesses` writes it. */
export const ACCESSED = 3;
/** Words of a key: the slab that has its cell, and where the cell begins. */
export const SLAB = 4;
export const CELL = 5;
/**
 * Words 8 and 9 are one double, the version: position `5 * at + VERSION` of `versions`. It comes last,
 * so that what a read needs more often shares a cache line.
 */
const VERSION_STRIDE = 5;
const VERSION = 4;
/** Place in the heap of hash field deadlines, like {@link DEADLINE}. */
export const FIELD_DEADLINE = 6;
/** Word of a key: what it and its value take in memory, in units of 8 bytes. */
export const WEIGHT = 7;

/** Words of a member of a collection, of a member that can expire, and of a key. */
export const MEMBER_WORDS = 2;
export const EXPIRING_MEMBER_WORDS = 3;
export const KEY_WORDS = 10;

class Chunk<V> {
  readonly capacity: number;
  readonly words: Int32Array;
  readonly versions: Float64Array;
  readonly #empty: V;
  /** Each of these columns stays null until an entry needs it. */
  #keys: string[] | null = null;
  #values: V[] | null = null;

  constructor(capacity: number, stride: number, empty: V) {
    this.capacity = capacity;
    this.#empty = empty;
    this.words = new Int32Array(capacity * stride);
    // Used only if entries have a version, and then the stride is even.
    this.versions = new Float64Array(this.words.buffer, 0, (capacity * stride) >>> 1);
  }

  key(at: number): string {
    return this.#keys === null ? '' : (this.#keys[at] as string);
  }

  setKey(at: number, key: string): void {
    if (this.#keys === null && key === '') return;
    this.#keys ??= new Array<string>(this.capacity).fill('');
    this.#keys[at] = key;
  }

  value(at: number): V {
    return this.#values === null ? this.#empty : (this.#values[at] as V);
  }

  setValue(at: number, value: V): void {
    if (this.#values === null && value === this.#empty) return;
    this.#values ??= new Array<V>(this.capacity).fill(this.#empty);
    this.#values[at] = value;
  }

  /** Frees the value column if it is unused: new collections need it only until they are packed. */
  dropEmptyValues(): void {
    if (this.#values?.every((value) => value === this.#empty)) this.#values = null;
  }

  resized(capacity: number, stride: number): Chunk<V> {
    const chunk = new Chunk<V>(capacity, stride, this.#empty);
    const kept = Math.min(capacity, this.capacity);
    for (let at = 0; at < kept; at++) {
      chunk.setKey(at, this.key(at));
      chunk.setValue(at, this.value(at));
    }
    chunk.words.set(this.words.subarray(0, kept * stride));
    return chunk;
  }
}
