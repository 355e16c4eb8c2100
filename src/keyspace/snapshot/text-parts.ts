import { type KeyEntries, NO_PART } from '../tables/key-entries.ts';
import { type ByteReader, Malformed } from './byte-reader.ts';
import type { ByteWriter } from './byte-writer.ts';
import { type ChangeLog, KEPT_PARTS } from './parts.ts';
import { TAG_TEXT_APART } from './text-reference.ts';
import { KIND_TEXTS, ValueParts } from './value-parts.ts';

/** The first feature level whose snapshots have such parts. */
export const TEXTS_APART_LEVEL = 2;

const FIRST_PARTS = 8;
const NO_OWNER = -1;

/**
 * The long texts of a database in snapshots. Each is a part, so that it is not rewritten when its deadline
 * or another key of its page changes. A text keeps its part when its key gets another number.
 */
export class TextParts extends ValueParts {
  readonly kind: typeof KIND_TEXTS = KIND_TEXTS;
  #entries: KeyEntries | null;
  /** By part: the entry that has the text. */
  #owners: Int32Array = new Int32Array(FIRST_PARTS).fill(NO_OWNER);
  /** Parts from this on are unused. */
  #end = 0;
  /** The unused ones below it. */
  readonly #free: number[] = [];
  /** Texts that have a part. */
  count = 0;
  /** Of these, how many a load has not filled yet. */
  #blank = 0;

  constructor(changes: ChangeLog, entries: KeyEntries, id?: number) {
    super(changes, id);
    this.#entries = entries;
  }

  override release(): void {
    this.#entries = null;
  }

  header(): void {}

  /** Gives a part to the long text of entry `id`, which has none. */
  add(id: number): void {
    const part = this.#free.pop() ?? this.#end;
    // The snapshot being written may not have recorded yet that the part's last text is gone.
    this.before(part);
    this.#own(part, id);
  }

  /** The value of entry `id` is about to be replaced or removed. */
  remove(id: number): void {
    const part = this.#partOf(id);
    if (part === NO_PART) return;
    this.before(part);
    this.#owners[part] = NO_OWNER;
    this.#free.push(part);
    this.count--;
    if (this.count > 0 || this.#end <= KEPT_PARTS) return;
    this.#owners = new Int32Array(FIRST_PARTS).fill(NO_OWNER);
    this.#free.length = 0;
    this.#end = 0;
  }

  /** Entry `id` has taken over the cell of an entry with another id. */
  renumbered(id: number): void {
    const part = this.#partOf(id);
    if (part !== NO_PART) this.#owners[part] = id;
  }

  /** Writes what stands for the value of entry `id` among the keys; false if it has no part. */
  writeReference(id: number, into: ByteWriter): boolean {
    const part = this.#partOf(id);
    if (part === NO_PART) return false;
    into.byte(TAG_TEXT_APART);
    into.varint(this.id);
    into.varint(part);
    into.varint(this.#entries?.span(id).length ?? 0);
    return true;
  }

  encode(part: number, into: ByteWriter): boolean {
    const id = this.#owners[part] ?? NO_OWNER;
    if (id === NO_OWNER || this.#entries === null) return false;
    this.#entries.writeKey(id, into);
    this.#entries.writeText(id, into);
    return true;
  }

  /** Entry `id` was loaded with a blank text, which is in this part. */
  expect(part: number, id: number): void {
    if ((this.#owners[part] ?? NO_OWNER) !== NO_OWNER) {
      throw new Malformed(`two keys refer to text ${part} of ${this.id}`);
    }
    this.#own(part, id);
    this.#blank++;
  }

  /** Fills a text from its record. Returns false if no key refers to that. */
  load(part: number, from: ByteReader): boolean {
    const id = this.#owners[part] ?? NO_OWNER;
    const entries = this.#entries;
    if (id === NO_OWNER || entries === null) return false;
    const isOwn = entries.hasKey(id, from.text());
    const text = from.span();
    from.end();
    if (!isOwn || text.length !== entries.span(id).length) {
      throw new Malformed(`text ${part} of ${this.id} is not that of its key`);
    }
    entries.fill(id, text);
    this.#blank--;
    return true;
  }

  /** All records are loaded. */
  loaded(): void {
    if (this.#blank !== 0) throw new Malformed(`${this.#blank} texts of ${this.id} have no record`);
    for (let part = this.#end - 1; part >= 0; part--) {
      if (this.#owners[part] === NO_OWNER) this.#free.push(part);
    }
  }

  #partOf(id: number): number {
    return this.#entries?.textPart(id) ?? NO_PART;
  }

  #own(part: number, id: number): void {
    if (part >= this.#owners.length) {
      const owners = new Int32Array(Math.max(part + 1, 2 * this.#owners.length)).fill(NO_OWNER);
      owners.set(this.#owners);
      this.#owners = owners;
    }
    this.#owners[part] = id;
    this.#entries?.setTextPart(id, part);
    this.#end = Math.max(this.#end, part + 1);
    this.count++;
  }
}
