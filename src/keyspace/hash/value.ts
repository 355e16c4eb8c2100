import type { Collection, DigestSink } from '../collection.ts';
import { type DataLimits, DEFAULT_LIMITS } from '../limits.ts';
import { unpackApart } from '../list/packed.ts';
import { stringMemory } from '../string-memory.ts';
import type { KeyHash } from '../tables/key-hash.ts';
import { packedFindKey } from '../tables/packed.ts';
import { trackByCopy, type UndoLog } from '../undo/undoable.ts';
import { feedFields } from './digest.ts';
import {
  expireFields,
  type FieldStore,
  findLive,
  type HashEncoding,
  NEVER,
  overwrite,
  type VisitField,
  visitAt,
} from './fields.ts';
import { FlatFields } from './flat.ts';
import { packedMemory, storeMemory } from './memory.ts';
import {
  packedForEach,
  packedGet,
  packedMerge,
  packedPair,
  packedRemove,
  packedSet,
} from './packed.ts';
import { TableFields } from './table.ts';

/** A table that has shrunk to this is given up, because it would outweigh its content. */
const SHRUNK_FIELDS = 56;
const SHRUNK_BYTES = 16_384;

/**
 * A hash: fields and values, and for some fields a deadline. Fields and values are latin1 strings;
 * those passed in to be kept must be flat, those returned may be views.
 *
 * The order of fields depends only on the changes made: a new field comes last. Fields are numbered
 * from 0 in this order, including those gone but not deleted yet. Methods ignore fields that are
 * gone unless they say otherwise.
 */
export class HashValue implements Collection {
  readonly #hash: KeyHash;
  /** A small hash of short elements without deadlines is one packed string. */
  #form: string | FieldStore;
  /** Number of fields in the packed string. */
  #packed = 0;
  #undo: UndoLog | undefined = undefined;

  /** An empty hash, or one with the fields of a store, whose kind must suit their number. */
  constructor(hash: KeyHash, store?: FieldStore) {
    this.#hash = hash;
    this.#form = store ?? '';
  }

  /** A hash with the {@link packed} text of one that has `size` fields. */
  static ofPacked(hash: KeyHash, packed: string, size: number): HashValue {
    const value = new HashValue(hash);
    value.#form = packed;
    value.#packed = size;
    return value;
  }

  /** All of a small hash. */
  get packed(): string | undefined {
    return typeof this.#form === 'string' ? this.#form : undefined;
  }

  /** The fields of a large hash, for snapshots. */
  get table(): TableFields | undefined {
    return this.#form instanceof TableFields ? this.#form : undefined;
  }

  get type(): 'hash' {
    return 'hash';
  }

  /** Fields whose deadline ≤ this count as gone. Set by the database that returns the value. */
  get asOf(): number {
    return typeof this.#form === 'string' ? 0 : this.#form.asOf;
  }

  set asOf(time: number) {
    if (typeof this.#form !== 'string') this.#form.asOf = time;
  }

  /** Number of fields, excluding those that are gone. */
  get size(): number {
    const form = this.#form;
    return typeof form === 'string' ? this.#packed : form.count - form.countUntil(form.asOf);
  }

  /** Number of fields, including those gone but not deleted yet. */
  get fields(): number {
    return typeof this.#form === 'string' ? this.#packed : this.#form.count;
  }

  /** The earliest deadline of a field, including those gone but not deleted; Infinity if none. */
  nextDeadline(): number {
    return typeof this.#form === 'string' ? NEVER : this.#form.minDeadline();
  }

  /** Deletes up to `limit` fields whose deadline ≤ `clock`, in order. Returns how many. */
  expire(clock: number, limit: number, names: string[] | null = null): number {
    const form = this.#form;
    if (typeof form === 'string') return 0;
    const count = expireFields(form, clock, limit, names);
    this.#shrink(form);
    return count;
  }

  encoding(): HashEncoding {
    return typeof this.#form === 'string' ? 'listpack' : this.#form.encoding;
  }

  memory(): number {
    const form = this.#form;
    return typeof form === 'string' ? packedMemory(form.length) : storeMemory(form);
  }

  track(log: UndoLog): () => HashValue {
    if (this.encoding() !== 'hashtable') return trackByCopy(log, this.copy(), this.memory());
    this.#undo = log;
    return () => this;
  }

  untrack(): void {
    this.#undo = undefined;
  }

  copy(): HashValue {
    const copy = new HashValue(this.#hash);
    copy.#form = typeof this.#form === 'string' ? this.#form : this.#form.copy();
    copy.#packed = this.#packed;
    return copy;
  }

  feed(sink: DigestSink): void {
    feedFields(sink, (visit) => this.forEach(visit));
  }

  get(field: string): string | undefined {
    const form = this.#form;
    if (typeof form === 'string') return packedGet(form, field);
    const at = findLive(form, field);
    return at === -1 ? undefined : form.value(at);
  }

  has(field: string): boolean {
    return this.get(field) !== undefined;
  }

  /** A field's deadline in ms since the epoch; undefined if it has none or does not exist. */
  deadline(field: string): number | undefined {
    const form = this.#form;
    if (typeof form === 'string') return undefined;
    const at = findLive(form, field);
    const deadline = at === -1 ? NEVER : form.deadline(at);
    return deadline === NEVER ? undefined : deadline;
  }

  /** Field number `at` and its value; undefined if the field is gone. `at` < `fields`. */
  pairAt(at: number): readonly [string, string] | undefined {
    const form = this.#form;
    if (typeof form === 'string') return packedPair(form, at);
    return form.deadline(at) <= form.asOf ? undefined : [form.field(at), form.value(at)];
  }

  /** Visits the fields whose deadline is not ≤ `asOf`, in order. `visit` must change nothing. */
  forEach(visit: VisitField, asOf: number = this.asOf): void {
    const form = this.#form;
    if (typeof form === 'string') packedForEach(form, visit);
    else for (let at = 0; at < form.count; at++) visitAt(form, at, asOf, visit);
  }

  /**
   * Like {@link forEach}, for all stored fields. A new hash given these fields and deadlines in
   * this order, and the same encoding, will always behave like this one.
   */
  forEachStored(visit: VisitField): void {
    this.forEach(visit, Number.NEGATIVE_INFINITY);
  }

  /**
   * Visits some fields from `position` on and returns where to continue, or 0: see `KeyTable.scan`.
   * A hash in a small encoding is visited whole.
   */
  scan(position: number, visit: VisitField): number {
    const form = this.#form;
    if (typeof form === 'string' || form.encoding !== 'hashtable') {
      this.forEach(visit);
      return 0;
    }
    return form.scan(position, (at) => visitAt(form, at, form.asOf, visit));
  }

  /** Sets a field and removes its deadline. Returns whether it is new. */
  set(field: string, value: string, limits: DataLimits = DEFAULT_LIMITS): boolean {
    return this.#set(field, value, false, limits);
  }

  /** Sets a field; an existing one keeps its deadline. Returns whether it is new. */
  update(field: string, value: string, limits: DataLimits = DEFAULT_LIMITS): boolean {
    return this.#set(field, value, true, limits);
  }

  /** Sets fields like {@link set}: field, value, field, value, … Returns how many are new. */
  setAll(pairs: readonly string[], limits: DataLimits = DEFAULT_LIMITS): number {
    return this.#setAll(pairs, false, limits);
  }

  /** The same, like {@link update}. */
  updateAll(pairs: readonly string[], limits: DataLimits = DEFAULT_LIMITS): number {
    return this.#setAll(pairs, true, limits);
  }

  /** Returns whether the field existed. */
  delete(field: string): boolean {
    const form = this.#form;
    if (typeof form === 'string') {
      const at = packedFindKey(form, field);
      if (at === -1) return false;
      this.#form = packedRemove(form, at);
      this.#packed--;
      return true;
    }
    // A field that is gone must stay: a caller that deleted nothing does not report changed deadlines.
    const at = findLive(form, field);
    if (at === -1) return false;
    this.#beforeChange(field);
    form.remove(at);
    this.#shrink(form);
    return true;
  }

  /** Sets a field's deadline in ms since the epoch. Returns whether the field exists. */
  setDeadline(field: string, deadline: number): boolean {
    if (!this.has(field)) return false;
    this.#beforeChange(field);
    const store = this.#store();
    if (store.encoding === 'listpack') this.raiseTo('listpackex');
    store.setDeadline(store.find(field), deadline);
    return true;
  }

  /** Removes a field's deadline. Returns whether it had one. */
  persist(field: string): boolean {
    if (this.deadline(field) === undefined) return false;
    this.#beforeChange(field);
    const store = this.#store();
    store.setDeadline(store.find(field), NEVER);
    return true;
  }

  /** Moves the hash to this encoding unless it has a later one. */
  raiseTo(encoding: HashEncoding): void {
    if (encoding === 'listpack') return;
    const store = this.#store();
    if (!(store instanceof FlatFields)) return;
    if (encoding === 'hashtable' || store.encoding === 'listpack') store.encoding = encoding;
    this.#settle(store);
  }

  #setAll(pairs: readonly string[], keep: boolean, limits: DataLimits): number {
    if (pairs.length > 2) {
      const created = this.#merge(pairs, limits);
      if (created !== -1) return created;
      // A hash that will be a table becomes one first, so that no field is packed in vain.
      const isLong = pairs.some((item) => item.length > limits.hashMaxListpackValue);
      if (isLong || pairs.length > 2 * limits.hashMaxListpackEntries) this.raiseTo('hashtable');
    }
    let created = 0;
    for (let i = 0; i < pairs.length; i += 2) {
      if (this.#set(pairs[i] as string, pairs[i + 1] as string, keep, limits)) created++;
    }
    return created;
  }

  #set(field: string, value: string, keep: boolean, limits: DataLimits): boolean {
    const form = this.#form;
    if (typeof form === 'string' && fitsListpack(field, value, limits)) {
      const at = packedFindKey(form, field);
      if (this.#packed + (at === -1 ? 1 : 0) <= limits.hashMaxListpackEntries) {
        const changed = packedSet(form, at, { field, value });
        if (changed !== undefined) {
          this.#form = changed;
          if (at === -1) this.#packed++;
          return at === -1;
        }
      }
    }
    return this.#put(field, value, keep, limits);
  }

  #put(field: string, value: string, keep: boolean, limits: DataLimits): boolean {
    this.#beforeChange(field);
    if (!fitsListpack(field, value, limits) || this.fields > limits.hashMaxListpackEntries)
      this.raiseTo('hashtable');
    const store = this.#store();
    const at = store.find(field);
    if (at !== -1) {
      const wasGone = overwrite(store, at, { value, keep });
      this.#shrink(store);
      return wasGone;
    }
    store.add(field, value);
    if (store.count > limits.hashMaxListpackEntries) this.raiseTo('hashtable');
    else this.#settle(store);
    return true;
  }

  /** Sets several fields with one copy of the packed string. Returns -1 if they may not fit. */
  #merge(pairs: readonly string[], limits: DataLimits): number {
    const form = this.#form;
    if (typeof form !== 'string' || this.#packed + pairs.length / 2 > limits.hashMaxListpackEntries)
      return -1;
    const merged = packedMerge(form, pairs, limits.hashMaxListpackValue);
    if (merged === undefined) return -1;
    this.#form = merged.packed;
    this.#packed += merged.created;
    return merged.created;
  }

  /** The fields in a store, which replaces a packed string. */
  #store(): FieldStore {
    const form = this.#form;
    if (typeof form !== 'string') return form;
    const store = new FlatFields(this.#hash, 'listpack', unpackApart(form));
    this.#form = store;
    this.#packed = 0;
    return store;
  }

  #beforeChange(field: string): void {
    if (this.#undo !== undefined) this.#record(this.#undo, field);
  }

  #record(log: UndoLog, field: string): void {
    const value = this.get(field);
    const deadline = this.deadline(field);
    log.record(stringMemory(field) + stringMemory(value ?? ''), () => {
      if (value === undefined) this.delete(field);
      else this.set(field, value);
      if (deadline !== undefined) this.setDeadline(field, deadline);
    });
  }

  /** Returns to the smaller form that the fields would get when loaded from a snapshot. */
  #shrink(store: FieldStore): void {
    if (store instanceof FlatFields) {
      const packed = store.packed();
      if (packed === undefined) return;
      this.#form = packed;
      this.#packed = store.count;
    } else if (
      store.count <= SHRUNK_FIELDS &&
      store.stringBytes <= SHRUNK_BYTES &&
      store.longNames === 0
    ) {
      this.table?.parts?.abandon();
      this.#form = FlatFields.of(this.#hash, store);
    }
  }

  /** Adapts the form to the encoding and the number of fields. */
  #settle(store: FieldStore): void {
    if (!(store instanceof FlatFields)) return;
    if (store.encoding === 'hashtable' && !store.isHandy) {
      this.#form = TableFields.of(this.#hash, store);
    }
  }
}

function fitsListpack(field: string, value: string, { hashMaxListpackValue }: DataLimits): boolean {
  return field.length <= hashMaxListpackValue && value.length <= hashMaxListpackValue;
}
