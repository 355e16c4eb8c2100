import { type LogIndex, maxIndex, type UnixMs } from '../base/ids.ts';
import { type Accesses, idleSeconds } from './accesses.ts';
import type { Expiry } from './expiry.ts';
import { ACCESSED, WEIGHT } from './tables/entries.ts';
import type { KeyTable } from './tables/key-table.ts';
import type { Value } from './value.ts';

/** Unit of the weight of a key, in bytes. */
export const WEIGHT_UNIT = 8;

/** Which keys are evicted first: unused or unchanged for longest, least often used, next to expire, any. */
export type EvictionOrder = 'lru' | 'lrm' | 'lfu' | 'ttl' | 'random';

/** What eviction wants to know about the keys of a database. Valid until the next change. */
export class Candidates {
  readonly #table: KeyTable<Value>;
  readonly #expiry: Expiry;
  readonly #accesses: Accesses;
  readonly #swappedAt: LogIndex;

  constructor(table: KeyTable<Value>, expiry: Expiry, accesses: Accesses, swappedAt: LogIndex) {
    this.#swappedAt = swappedAt;
    this.#table = table;
    this.#expiry = expiry;
    this.#accesses = accesses;
  }

  /** Number of keys, or of those with a deadline. */
  count(isVolatile: boolean): number {
    return isVolatile ? this.#expiry.keys : this.#table.entries.count;
  }

  /** The id of one of the {@link count} keys, numbered from 0 in no particular order. */
  idAt(at: number, isVolatile: boolean): number {
    return isVolatile ? this.#expiry.idAt(at) : at;
  }

  /** The id of a key, or -1. */
  find(key: string): number {
    return this.#table.find(key);
  }

  key(id: number): string {
    return this.#table.entries.key(id);
  }

  /** It also changes by SWAPDB, which can bring another key with the same name and last write. */
  version(id: number): LogIndex {
    return maxIndex(this.#table.entries.version(id), this.#swappedAt);
  }

  /** About how much is free when the key is gone. */
  bytes(id: number): number {
    return this.#table.entries.word(id, WEIGHT) * WEIGHT_UNIT;
  }

  /** The key with the highest rank is evicted first. */
  rank(id: number, order: EvictionOrder, now: UnixMs): number {
    const word = this.#table.entries.word(id, ACCESSED);
    switch (order) {
      case 'lru':
      case 'lrm':
        return idleSeconds(word, now);
      case 'lfu':
        return -this.#accesses.frequency(word, now);
      case 'ttl':
        return -(this.#expiry.of(id) ?? Number.POSITIVE_INFINITY);
      case 'random':
        return 0;
    }
  }
}
