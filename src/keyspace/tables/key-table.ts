import { assert } from '../../base/assert.ts';
import { type Entries, HASH, NEXT } from './entries.ts';
import type { KeyHash } from './key-hash.ts';

/** Minimum number of buckets. A power of two. */
const MIN_BUCKETS = 16;
/** An empty table does not prepare for more keys than this, which take 64 MB. */
const MAX_RESERVED = 0x1000000;
/** Up to this size a table scans exactly like the flat form that a hash may be loaded in. */
const SMALL_TABLE = 64;
/** From this many buckets on, faulting in a new array at once would be a pause: 100 ms for eight million. */
const MANY_BUCKETS = 0x40000;
/** So the new array is faulted in ahead of time, by this many buckets for each key that is added. */
const PREFAULT_STEP = 64;
/** Positions of a scan are 0 … this - 1. */
export const SCAN_POSITIONS: number = 0x100000000;

/**
 * Finds entries by key: linear hashing over {@link Entries}. It grows and shrinks by one bucket per
 * key, so no operation ever rehashes everything, and its size has no limit (a JS Map ends at 2^24
 * keys, stops for a second when it grows there, and needs more memory).
 *
 * With `level` the greatest power of two ≤ `buckets`, a hash belongs to the bucket of its low bits
 * modulo 2 × level, or modulo level if that bucket does not exist yet. So a bucket holds all hashes
 * that end in certain bits, and these form an interval once the bits are reversed: {@link scan}
 * goes from interval to interval.
 */
export class KeyTable<V> {
  readonly entries: Entries<V>;
  readonly #hash: KeyHash;
  /** First entry of each bucket or -1. Its length is a capacity, a power of two. */
  #heads: Int32Array = new Int32Array(MIN_BUCKETS).fill(-1);
  /** The next array, twice as long. It exists while {@link #heads} is large and nearly full. */
  #nextHeads: Int32Array | null = null;
  #buckets = MIN_BUCKETS;
  #level = MIN_BUCKETS;
  /**
   * The last key looked up, its hash, and its entry or -1: a command looks up a key to read it and
   * again to change it.
   */
  #lastKey: string | undefined = undefined;
  #lastHash = 0;
  #lastId = -1;

  /** `entries` must be empty. */
  constructor(hash: KeyHash, entries: Entries<V>) {
    this.#hash = hash;
    this.entries = entries;
  }

  /** Prepares an empty table for `count` keys, so that it need not grow step by step. */
  reserve(count: number): void {
    assert(this.entries.count === 0, 'only an empty table is prepared');
    this.#buckets = Math.max(MIN_BUCKETS, Math.min(count, MAX_RESERVED));
    this.#level = MIN_BUCKETS;
    while (this.#level * 2 <= this.#buckets) this.#level *= 2;
    const capacity = this.#level === this.#buckets ? this.#level : this.#level * 2;
    this.#heads = new Int32Array(capacity).fill(-1);
    this.#nextHeads = null;
  }

  /** The entry of `key`, or -1. */
  find(key: string): number {
    if (key === this.#lastKey) return this.#lastId;
    const hash = this.#hash.of(key);
    let id = this.#heads[this.#bucketOf(hash)] as number;
    const { entries } = this;
    while (id !== -1 && !(entries.word(id, HASH) === hash && entries.hasHashedKey(id, key))) {
      id = entries.word(id, NEXT);
    }
    this.#lastKey = key;
    this.#lastHash = hash;
    this.#lastId = id;
    return id;
  }

  /** Adds a new key. */
  add(key: string, value: V): number {
    assert(this.find(key) === -1, 'a key is added once');
    const hash = this.#lastHash;
    const id = this.entries.add(key, value);
    this.#link(id, hash);
    this.#lastId = id;
    if (this.entries.count > this.#buckets) this.#split();
    return id;
  }

  /**
   * Links the entries from `first` on, which were added directly to `entries` with their hashes. In a large
   * table each bucket is a cache miss; in this short loop the processor waits for several at once.
   */
  linkFrom(first: number): void {
    const { count } = this.entries;
    for (let id = first; id < count; id++) this.#link(id, this.#hashAt(id));
    while (count > this.#buckets) this.#split();
    this.#lastKey = undefined;
  }

  /** Removes entry `id`. Returns the old id of the entry that took its place, or -1. */
  remove(id: number): number {
    this.#unlink(id);
    const last = this.entries.count - 1;
    if (id !== last) this.#unlink(last);
    this.entries.remove(id);
    if (id !== last) this.#link(id, this.#hashAt(id));
    this.#lastKey = undefined;
    while (this.#buckets > MIN_BUCKETS && this.entries.count * 2 < this.#buckets) this.#merge();
    return id === last ? -1 : last;
  }

  /**
   * Visits the entries of the interval at `position` and returns the position of the next one, 0
   * after the last. Starting from 0, each entry that stays in the table is visited exactly once,
   * whatever is added or removed in between. The position is the only state, and means the same in
   * every table with the same hash seed. Positions are unsigned 32-bit integers.
   *
   * Scripts scan on every node, so intervals depend only on the number of entries, which are visited
   * by id. Buckets and their chains would not do: they depend on how the table grew or was loaded.
   */
  scan(position: number, visit: (id: number) => void): number {
    const { count } = this.entries;
    const intervals = count <= SMALL_TABLE ? MIN_BUCKETS : 1 << (31 - Math.clz32(count));
    const end = endOf(position, SCAN_POSITIONS / intervals);
    const ids: number[] = [];
    for (let from = position; from < end; ) from = this.#collect(from, end, ids);
    for (const id of ids) visit(id);
    return end === SCAN_POSITIONS ? 0 : end;
  }

  /** Sorts the entries of one bucket, from `position` up to `end`, into `ids`. Returns its end. */
  #collect(position: number, end: number, ids: number[]): number {
    const bucket = this.#bucketOf(reverseBits(position));
    const bits = bucket + this.#level < this.#buckets || bucket >= this.#level ? 1 : 0;
    for (let id = this.#heads[bucket] as number; id !== -1; id = this.entries.word(id, NEXT)) {
      const place = reverseBits(this.#hashAt(id));
      if (place < position || place >= end) continue;
      let at = ids.length;
      for (; at > 0 && (ids[at - 1] as number) > id; at--) ids[at] = ids[at - 1] as number;
      ids[at] = id;
    }
    return endOf(position, SCAN_POSITIONS / (this.#level << bits));
  }

  #bucketOf(hash: number): number {
    const bucket = hash & (2 * this.#level - 1);
    return bucket < this.#buckets ? bucket : bucket & (this.#level - 1);
  }

  #hashAt(id: number): number {
    return this.entries.word(id, HASH);
  }

  #link(id: number, hash: number): void {
    const bucket = this.#bucketOf(hash);
    this.entries.setWord(id, HASH, hash);
    this.entries.setWord(id, NEXT, this.#heads[bucket] as number);
    this.#heads[bucket] = id;
  }

  #unlink(id: number): void {
    const bucket = this.#bucketOf(this.#hashAt(id));
    const next = this.entries.word(id, NEXT);
    let at = this.#heads[bucket] as number;
    if (at === id) {
      this.#heads[bucket] = next;
      return;
    }
    while (at !== -1) {
      const successor = this.entries.word(at, NEXT);
      if (successor === id) {
        this.entries.setWord(at, NEXT, next);
        return;
      }
      at = successor;
    }
    assert(false, 'every entry is in the bucket of its hash');
  }

  /** Adds a bucket and gives it its share of the one it is split from. */
  #split(): void {
    const level = this.#level;
    const added = this.#buckets;
    this.#growHeads(added);
    const source = added - level;
    let id = this.#heads[source] as number;
    let stay = -1;
    let leave = -1;
    while (id !== -1) {
      const next = this.entries.word(id, NEXT);
      if ((this.#hashAt(id) & level) !== 0) {
        this.entries.setWord(id, NEXT, leave);
        leave = id;
      } else {
        this.entries.setWord(id, NEXT, stay);
        stay = id;
      }
      id = next;
    }
    this.#heads[source] = stay;
    this.#heads[added] = leave;
    this.#buckets = added + 1;
    if (this.#buckets === 2 * level) this.#level = 2 * level;
  }

  #growHeads(bucket: number): void {
    const { length } = this.#heads;
    const ahead = (length - bucket) * PREFAULT_STEP;
    if (ahead >= (length < MANY_BUCKETS ? 1 : length)) return;
    this.#nextHeads ??= new Int32Array(2 * length);
    this.#nextHeads[ahead] = -1;
    if (ahead > 0) return;
    this.#nextHeads.set(this.#heads);
    this.#heads = this.#nextHeads;
    this.#nextHeads = null;
  }

  /** Removes the last bucket: the reverse of {@link #split}. */
  #merge(): void {
    const removed = this.#buckets - 1;
    this.#buckets = removed;
    if (removed < this.#level) this.#level /= 2;
    const target = removed - this.#level;
    let id = this.#heads[removed] as number;
    let head = this.#heads[target] as number;
    while (id !== -1) {
      const next = this.entries.word(id, NEXT);
      this.entries.setWord(id, NEXT, head);
      head = id;
      id = next;
    }
    this.#heads[target] = head;
    this.#heads[removed] = -1;
    if (removed * 4 === this.#heads.length && removed > MIN_BUCKETS) {
      this.#heads = this.#heads.slice(0, removed * 2);
      this.#nextHeads = null;
    }
  }
}

/** The end of the interval of this width that holds `position`. */
function endOf(position: number, width: number): number {
  return Math.floor(position / width) * width + width;
}

/** The 32 bits of `value` in reverse order, unsigned. */
export function reverseBits(value: number): number {
  let v = value;
  v = ((v >>> 1) & 0x55555555) | ((v & 0x55555555) << 1);
  v = ((v >>> 2) & 0x33333333) | ((v & 0x33333333) << 2);
  v = ((v >>> 4) & 0x0f0f0f0f) | ((v & 0x0f0f0f0f) << 4);
  v = ((v >>> 8) & 0x00ff00ff) | ((v & 0x00ff00ff) << 8);
  return ((v >>> 16) | (v << 16)) >>> 0;
}
