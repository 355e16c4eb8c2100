import { stringMemory } from '../string-memory.ts';
import type { KeyHash } from '../tables/key-hash.ts';
import { reverseBits, SCAN_POSITIONS } from '../tables/key-table.ts';
import { pack } from '../tables/packed.ts';
import { type FieldStore, type HashEncoding, isShort, MAX_FLAT_FIELDS, NEVER } from './fields.ts';
import { MAX_PACKED_CHARS } from './packed.ts';

/** A scan step visits one of this many ranges of positions, as in a small table. */
const STRETCHES = 16;

/**
 * Few fields: an array of field, value, field, value, searched linearly. It costs only the strings
 * and two words per field, where a table would cost hundreds of bytes.
 */
export class FlatFields implements FieldStore {
  asOf = 0;
  encoding: HashEncoding;
  stringBytes = 0;
  #chars = 0;
  readonly #hash: KeyHash;
  #items: string[];
  /** Undefined while no field has a deadline. */
  #deadlines: number[] | undefined = undefined;

  /** `items`: field, value, field, value, … as flat strings. The array is kept, not copied. */
  constructor(hash: KeyHash, encoding: HashEncoding, items: string[]) {
    this.#hash = hash;
    this.encoding = encoding;
    this.#items = items;
    for (const item of items) this.#added(item);
  }

  /** The same content and order as `fields`. */
  static of(hash: KeyHash, fields: FieldStore): FlatFields {
    const flat = new FlatFields(hash, fields.encoding, []);
    for (let at = 0; at < fields.count; at++) {
      flat.add(fields.field(at), fields.value(at));
      flat.setDeadline(at, fields.deadline(at));
    }
    flat.asOf = fields.asOf;
    return flat;
  }

  /** A long name moves the fields to a table. */
  get longNames(): number {
    return 0;
  }

  /** The fields as one packed string; undefined if they do not fit that form. */
  packed(): string | undefined {
    const fits = this.#chars + this.#items.length <= MAX_PACKED_CHARS;
    return fits && this.encoding === 'listpack' ? pack(this.#items) : undefined;
  }

  get count(): number {
    return this.#items.length >>> 1;
  }

  /** Whether a linear search is still cheap. Only for the encoding `hashtable`. */
  get isHandy(): boolean {
    const { count } = this;
    if (count > MAX_FLAT_FIELDS) return false;
    for (let at = 0; at < count; at++) if (!isShort(this.field(at))) return false;
    return true;
  }

  find(field: string): number {
    const items = this.#items;
    for (let i = 0; i < items.length; i += 2) {
      const name = items[i] as string;
      // Comparing strings is a call, and comparing their lengths is not.
      if (name.length === field.length && name === field) return i >>> 1;
    }
    return -1;
  }

  field(at: number): string {
    return this.#items[2 * at] as string;
  }

  value(at: number): string {
    return this.#items[2 * at + 1] as string;
  }

  deadline(at: number): number {
    return this.#deadlines === undefined ? NEVER : (this.#deadlines[at] as number);
  }

  add(field: string, value: string): void {
    // Not pushed: an array that grows by push reserves half as much again.
    const items = this.#items;
    const { length } = items;
    const grown = new Array<string>(length + 2);
    for (let i = 0; i < length; i++) grown[i] = items[i] as string;
    grown[length] = field;
    grown[length + 1] = value;
    this.#items = grown;
    this.#added(field);
    this.#added(value);
    this.#deadlines = this.#deadlines?.concat(NEVER);
  }

  setValue(at: number, value: string): void {
    this.#removed(this.value(at));
    this.#added(value);
    this.#items[2 * at + 1] = value;
  }

  setDeadline(at: number, deadline: number): void {
    if (this.#deadlines === undefined) {
      if (deadline === NEVER) return;
      this.#deadlines = new Array<number>(this.count).fill(NEVER);
    }
    this.#deadlines[at] = deadline;
  }

  remove(at: number): void {
    this.#removed(this.field(at));
    this.#removed(this.value(at));
    const items = this.#items;
    const deadlines = this.#deadlines;
    // Not shortened in place, which would keep the larger backing store.
    if (this.encoding === 'hashtable') {
      const last = this.count - 1;
      items[2 * at] = items[2 * last] as string;
      items[2 * at + 1] = items[2 * last + 1] as string;
      this.#items = items.slice(0, -2);
      if (deadlines !== undefined) {
        deadlines[at] = deadlines[last] as number;
        this.#deadlines = deadlines.slice(0, -1);
      }
    } else {
      this.#items = items.toSpliced(2 * at, 2);
      this.#deadlines = deadlines?.toSpliced(at, 1);
    }
  }

  minDeadline(): number {
    return this.#deadlines === undefined || this.count === 0
      ? NEVER
      : (this.#deadlines[this.minDeadlineAt()] as number);
  }

  minDeadlineAt(): number {
    let first = 0;
    for (let at = 1; at < this.count; at++) {
      if (this.#goesBefore(at, first)) first = at;
    }
    return first;
  }

  countUntil(time: number): number {
    let count = 0;
    for (const deadline of this.#deadlines ?? []) {
      if (deadline <= time) count++;
    }
    return count;
  }

  scan(position: number, visit: (at: number) => void): number {
    const width = SCAN_POSITIONS / STRETCHES;
    const end = (Math.floor(position / width) + 1) * width;
    for (let at = 0; at < this.count; at++) {
      const place = reverseBits(this.#hash.of(this.field(at)));
      if (place >= position && place < end) visit(at);
    }
    return end === SCAN_POSITIONS ? 0 : end;
  }

  copy(): FlatFields {
    const copy = new FlatFields(this.#hash, this.encoding, []);
    copy.#items = this.#items.slice();
    copy.#chars = this.#chars;
    copy.stringBytes = this.stringBytes;
    copy.#deadlines = this.#deadlines?.slice();
    copy.asOf = this.asOf;
    return copy;
  }

  #added(item: string): void {
    this.#chars += item.length;
    this.stringBytes += stringMemory(item);
  }

  #removed(item: string): void {
    this.#chars -= item.length;
    this.stringBytes -= stringMemory(item);
  }

  /** The same order as in the deadline heap of a large hash. */
  #goesBefore(a: number, b: number): boolean {
    const x = this.deadline(a);
    const y = this.deadline(b);
    if (x !== y) return x < y;
    if (x === NEVER) return false;
    const hashA = this.#hash.of(this.field(a));
    const hashB = this.#hash.of(this.field(b));
    return hashA < hashB || (hashA === hashB && this.field(a) < this.field(b));
  }
}
