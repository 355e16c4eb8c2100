import { type Span, textIn } from '../../base/bytes.ts';
import type { Expiry } from '../expiry.ts';
import { readPackedHash } from '../hash/packed-record.ts';
import { TAG_HASH } from '../hash/type.ts';
import type { KeyPages } from '../key-pages.ts';
import { ACCESSED, HASH } from '../tables/entries.ts';
import { type KeyEntries, MAX_CELL_CHARS } from '../tables/key-entries.ts';
import type { KeyHash } from '../tables/key-hash.ts';
import type { UnpackedValues } from '../tables/unpacked-values.ts';
import { MAX_PACKED_VALUE_CHARS } from '../types/value-type.ts';
import type { Value } from '../value.ts';
import { TAG_TEXT } from '../value-codec.ts';
import { keyBytes, packedHashKeyBytes, textKeyBytes } from '../weight.ts';
import { type ByteReader, Malformed } from './byte-reader.ts';
import { TextReference } from './text-reference.ts';

interface Keys {
  readonly entries: KeyEntries;
  readonly expiry: Expiry;
  readonly hash: KeyHash;
  readonly pages: KeyPages;
  readonly unpacked: UnpackedValues;
}

/** Adds saved keys to the entries of a database, past its table. Methods that add one return its id. */
export class Restoring {
  readonly #keys: Keys;
  readonly #accessed: number;
  readonly #weigh: (id: number, bytes: number) => void;

  constructor(keys: Keys, accessed: number, weigh: (id: number, bytes: number) => void) {
    this.#keys = keys;
    this.#accessed = accessed;
    this.#weigh = weigh;
  }

  /** Completes each key that was added. */
  date(id: number, stamp: number, deadline: number | undefined): void {
    const { entries, expiry } = this.#keys;
    entries.setVersion(id, stamp);
    entries.setWord(id, ACCESSED, this.#accessed);
    if (deadline !== undefined) expiry.set(id, deadline);
  }

  value(key: string, value: Value): number {
    const { entries, expiry, hash, unpacked } = this.#keys;
    const id = entries.add(key, value);
    entries.setWord(id, HASH, hash.of(key));
    this.#weigh(id, keyBytes(key, value));
    if (typeof value === 'object') {
      expiry.follow(id, value);
      expiry.keepIfEmptied(id);
      unpacked.pack(id);
    }
    return id;
  }

  /**
   * Adds a key with the next value of a record if that goes into its cell as it is, and so need never be a
   * string or an object. Otherwise reads nothing and returns -1.
   */
  bytes(name: Span, from: ByteReader): number {
    const { entries } = this.#keys;
    const isShort = name.length <= MAX_CELL_CHARS;
    if (from.skip(TAG_TEXT)) {
      const text = from.span();
      if (!isShort || !entries.takes(text.length)) return this.value(textIn(name), textIn(text));
      return this.#named(entries.addText(name, text), name, textKeyBytes(name.length, text.length));
    }
    const reference = TextReference.read(from);
    if (reference !== null) return this.#apart(name, reference);
    const hash = isShort ? readPackedHash(from, TAG_HASH, MAX_PACKED_VALUE_CHARS) : null;
    if (hash === null) return -1;
    const id = entries.addPacked(name, hash.text, TAG_HASH, hash.size);
    return this.#named(id, name, packedHashKeyBytes(name.length, hash.text.length));
  }

  /** Its text stays blank until its record is loaded. */
  #apart(name: Span, { id: textsId, part, length }: TextReference): number {
    const { entries, pages } = this.#keys;
    if (length <= MAX_CELL_CHARS || !entries.takes(length)) {
      throw new Malformed(`a text of ${length} bytes is apart from its key`);
    }
    const id =
      name.length <= MAX_CELL_CHARS
        ? this.#named(entries.addBlank(name, length), name, textKeyBytes(name.length, length))
        : this.value(textIn(name), ' '.repeat(length));
    pages.textsAs(textsId).expect(part, id);
    return id;
  }

  #named(id: number, name: Span, bytes: number): number {
    const { entries, hash } = this.#keys;
    entries.setWord(id, HASH, hash.ofBytes(name.block.bytes, name.start, name.length));
    this.#weigh(id, bytes);
    return id;
  }
}
