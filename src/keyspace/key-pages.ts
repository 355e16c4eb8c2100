import type { Expiry } from './expiry.ts';
import type { ByteWriter } from './snapshot/byte-writer.ts';
import type { Changes } from './snapshot/changes.ts';
import { Parts } from './snapshot/parts.ts';
import type { KeyEntries } from './tables/key-entries.ts';
import { encodeValue, TAG_TEXT } from './value-codec.ts';

/**
 * Keys per page, as a power of two: few, so that one changed key costs little; several, so that a
 * database needs fewer records than keys.
 */
export const PAGE_BITS = 3;
export const PAGE_KEYS: number = 1 << PAGE_BITS;

interface Keys {
  readonly entries: KeyEntries;
  readonly expiry: Expiry;
}

/**
 * The keys of a database in snapshots: page by page in id order, which is also the order of
 * loading. For each key: name, version, deadline, and value or a reference to its parts.
 */
export class KeyPages extends Parts {
  readonly #changes: Changes;
  #keys: Keys | null;

  constructor(changes: Changes, keys: Keys, id?: number) {
    super(changes, id);
    this.#changes = changes;
    this.#keys = keys;
  }

  /** Without this, FLUSHALL would free no memory before the next snapshot. */
  override release(): void {
    this.#keys = null;
  }

  /** Entry `id` is about to be changed, added or removed. */
  beforeKey(id: number): void {
    this.before(id >>> PAGE_BITS);
  }

  encode(page: number, into: ByteWriter): boolean {
    if (this.#keys === null) return false;
    const { entries, expiry } = this.#keys;
    const from = page << PAGE_BITS;
    const to = Math.min(from + PAGE_KEYS, entries.count);
    if (from >= to) return false;
    for (let id = from; id < to; id++) {
      entries.writeKey(id, into);
      into.varint(entries.version(id));
      const deadline = expiry.of(id);
      into.byte(deadline === undefined ? 0 : 1);
      if (deadline !== undefined) into.double(deadline);
      if (entries.hasText(id)) {
        into.byte(TAG_TEXT);
        entries.writeText(id, into);
      } else encodeValue(entries.value(id), into, { changes: this.#changes, home: this });
    }
    return true;
  }
}
