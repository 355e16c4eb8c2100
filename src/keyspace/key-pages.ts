import type { Expiry } from './expiry.ts';
import { writePackedHash } from './hash/packed-record.ts';
import { TAG_HASH } from './hash/type.ts';
import { type ByteReader, Malformed } from './snapshot/byte-reader.ts';
import type { ByteWriter } from './snapshot/byte-writer.ts';
import type { Changes } from './snapshot/changes.ts';
import { Parts } from './snapshot/parts.ts';
import { TextParts } from './snapshot/text-parts.ts';
import { type KeyEntries, NO_PART } from './tables/key-entries.ts';
import { placeOf } from './tables/write-order.ts';
import { encodeInline, encodeValue, type ObjectValue, TAG_TEXT } from './value-codec.ts';

/** The flags that follow the version of a key. */
export const HAS_DEADLINE = 1;
export const HAS_PLACE = 2;

/** After the name of a key in a page: passes over its version, and returns its deadline. */
export function readDeadline(from: ByteReader): number | undefined {
  from.varint();
  const flags = from.byte();
  if ((flags & HAS_PLACE) !== 0) from.varint();
  return (flags & HAS_DEADLINE) === 0 ? undefined : from.double();
}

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
  /** Null until a long text is stored apart from its page. */
  texts: TextParts | null = null;

  constructor(changes: Changes, keys: Keys, id?: number) {
    super(changes, id);
    this.#changes = changes;
    this.#keys = keys;
  }

  /** Without this, FLUSHALL would free no memory before the next snapshot. */
  override release(): void {
    this.#keys = null;
    this.texts?.release();
  }

  /** Entry `id` is about to be changed, added or removed. */
  beforeKey(id: number): void {
    this.before(id >>> PAGE_BITS);
  }

  /**
   * After {@link beforeKey}: gives a part to each long text of the page that has none. That is a new one, or
   * one from before the feature level allowed it.
   */
  separateTexts(id: number): void {
    const entries = this.#keys?.entries;
    if (entries === undefined) return;
    const end = Math.min((id | (PAGE_KEYS - 1)) + 1, entries.count);
    this.#separate(entries, id);
    for (let other = id & -PAGE_KEYS; other < end; other++) {
      if (entries.longTexts === (this.texts?.count ?? 0)) return;
      this.#separate(entries, other);
    }
  }

  #separate(entries: KeyEntries, id: number): void {
    if (entries.hasLongText(id) && entries.textPart(id) === NO_PART) this.textsAs().add(id);
  }

  /** Its {@link texts}, created if need be. `id`: theirs in the snapshot that is being loaded. */
  textsAs(id?: number): TextParts {
    if (this.texts === null) {
      this.texts = new TextParts(this.#changes, (this.#keys as Keys).entries, id);
      this.#changes.met(this.texts, this);
    }
    if (id !== undefined && id !== this.texts.id) {
      throw new Malformed(`the texts of one database have the ids ${this.texts.id} and ${id}`);
    }
    return this.texts;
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
      const place = placeOf(entries.stamp(id));
      into.byte((deadline === undefined ? 0 : HAS_DEADLINE) | (place === 0 ? 0 : HAS_PLACE));
      if (place !== 0) into.varint(place);
      if (deadline !== undefined) into.double(deadline);
      if (entries.hasText(id)) {
        if (this.texts?.writeReference(id, into) === true) continue;
        into.byte(TAG_TEXT);
        entries.writeText(id, into);
      } else if (entries.isPacked(id)) encodePacked(entries, id, into);
      else encodeValue(entries.value(id), into, { changes: this.#changes, home: this });
    }
    return true;
  }
}

function encodePacked(entries: KeyEntries, id: number, into: ByteWriter): void {
  if (entries.packedForm(id) === TAG_HASH) {
    into.byte(TAG_HASH);
    if (writePackedHash(entries.span(id), into)) return;
    into.rewind(into.length - 1);
  }
  encodeInline(entries.value(id) as ObjectValue, into);
}
