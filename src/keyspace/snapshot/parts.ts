import { assert } from '../../base/assert.ts';
import type { ByteWriter } from './byte-writer.ts';

/** Each part has a word in each of these columns. The snapshot for which it last changed; 0: never. */
const CHANGED = 0;
/** The snapshot its record was written in; 0: there is none. */
const WRITTEN = 1;
/** The checksum and the bytes of that record. */
const SUM = 2;
const SIZE = 3;
const COLUMNS = 4;
/** With so few, V8 keeps the columns in its heap, where they are much cheaper to make. */
const FIRST_PARTS = 4;
/** The columns shrink only if they are longer than this, and `SPARSE` times as long as needed. */
export const KEPT_PARTS = 1024;
/** Changed parts are sorted this many at a time, which takes a few ms. Under `FEW_PARTS`, it does not pay. */
const SORTED_PARTS = 65_536;
const FEW_PARTS = 64;
const SPARSE = 4;
/** If at least one part in this many has changed, a sweep over all parts finds them in order. */
const SWEPT_ONE_IN = 256;

/** The record of a part. */
export interface WrittenRecord {
  /** The snapshot it was written in; 0 if there is no record. */
  readonly snapshot: number;
  readonly sum: number;
  /** Size of the payload, modulo 4 GB. */
  readonly bytes: number;
}

/** What parts need from the {@link Changes} of their dataset. */
export interface ChangeLog {
  readonly epoch: number;
  readonly frozen: number;
  dirtyParts: number;
  dirtyBytes: number;
  newId(): number;
  noteChanged(parts: Parts): void;
  writeNow(parts: Parts, part: number): void;
  enlist(parts: Parts): void;
  died(parts: Parts): void;
}

export const NO_RECORD: WrittenRecord = { snapshot: 0, sum: 0, bytes: 0 };

/**
 * Something that a snapshot holds in parts: the keys of a database, a large value. Each part is one
 * record of the snapshot, rewritten if it has changed since the last one.
 *
 * Snapshots are numbered. What changes now will be in snapshot number `changes.epoch`. While
 * snapshot `e` is written, the epoch is `e + 1` and `changes.frozen` is `e`: a part that changed
 * for `e` is written before it changes again, so that every snapshot shows one moment.
 *
 * Callers that change a part must call {@link before} first.
 */
export abstract class Parts {
  /** The id of this object in snapshots. Ids are never reused. */
  readonly id: number;
  protected readonly changes: ChangeLog;
  /** The columns, one after the other. Every large value has them, and each array burdens the collector. */
  #words: Uint32Array = new Uint32Array(COLUMNS * FIRST_PARTS);
  #capacity: number = FIRST_PARTS;
  /** The number of parts that have a record, and the total bytes of those records. */
  #records = 0;
  recordBytes = 0;
  /** Parts that changed for the snapshot `changes.epoch`, each once. */
  dirty: number[] = [];
  /** Parts that changed for the snapshot being written; those before `#next` are done. */
  #pending: number[] = [];
  #next = 0;
  /**
   * Parts from `#sweepAt` up to `#sweepEnd` may also have changed for that snapshot. They are written in
   * order, because the store rewrites records several times if they arrive unsorted.
   */
  #sweepAt = 0;
  #sweepEnd = 0;

  constructor(changes: ChangeLog, id: number = changes.newId()) {
    this.changes = changes;
    this.id = id;
  }

  /**
   * Writes the present content of a part to `into`; false if the part no longer exists. Must not
   * change anything but the state of snapshots.
   */
  abstract encode(part: number, into: ByteWriter): boolean;

  /** Called when the object is gone for good and in no future snapshot. Only its records still matter. */
  release(): void {}

  /** The part is about to be changed, added or removed. */
  before(part: number): void {
    if (this.#word(CHANGED, part) !== this.changes.epoch) this.#first(part);
  }

  /** All part numbers are below this. */
  get capacity(): number {
    return this.#capacity;
  }

  /** The snapshot that holds the part's record; 0 if none does. */
  writtenIn(part: number): number {
    return this.#word(WRITTEN, part);
  }

  sumOf(part: number): number {
    return this.#word(SUM, part);
  }

  bytesOf(part: number): number {
    return this.#word(SIZE, part);
  }

  wrote(part: number, { snapshot, sum, bytes }: WrittenRecord): void {
    this.#grow(part);
    this.#records += Math.sign(snapshot) - Math.sign(this.writtenIn(part));
    this.recordBytes += bytes - this.bytesOf(part);
    this.#setWord(WRITTEN, part, snapshot);
    this.#setWord(SUM, part, sum);
    this.#setWord(SIZE, part, bytes);
  }

  /** Everything changed so far goes into the snapshot about to be written. */
  freeze(): void {
    assert(!this.hasPending, 'one snapshot is written at a time');
    this.forgetPending();
    if (this.dirty.length * SWEPT_ONE_IN >= this.capacity) this.#sweepEnd = this.capacity;
    else this.#pending = this.dirty;
    this.dirty = [];
  }

  /** Adds parts 0 to `count` - 1 to the snapshot being written, for a value that no snapshot holds yet. */
  protected freezeAll(count: number): void {
    const snapshot = this.changes.frozen;
    if (count > 0) this.#grow(count - 1);
    for (let part = 0; part < count; part++) {
      this.#setWord(CHANGED, part, snapshot);
      this.#pending.push(part);
    }
  }

  /** Like {@link freezeAll}, for a single part. */
  protected freezePart(part: number): void {
    this.#grow(part);
    this.#setWord(CHANGED, part, this.changes.frozen);
    this.#pending.push(part);
  }

  get hasPending(): boolean {
    return this.#sweepAt < this.#sweepEnd || this.#next < this.#pending.length;
  }

  /** Takes the next part that the snapshot being written needs; -1 if none is left. */
  takePending(): number {
    while (this.#sweepAt < this.#sweepEnd) {
      const part = this.#sweepAt++;
      if (this.isPending(part)) return part;
    }
    while (this.#next < this.#pending.length) {
      if (this.#next % SORTED_PARTS === 0) this.#sortNext();
      const part = this.#pending[this.#next++] as number;
      if (this.isPending(part)) return part;
    }
    this.forgetPending();
    return -1;
  }

  /** Records in the order of their keys make tables that overlap little, so the store compacts less. */
  #sortNext(): void {
    if (this.#pending.length < FEW_PARTS) return;
    const sorted = new Uint32Array(
      this.#pending.slice(this.#next, this.#next + SORTED_PARTS),
    ).sort();
    for (let i = 0; i < sorted.length; i++) this.#pending[this.#next + i] = sorted[i] as number;
  }

  forgetPending(): void {
    this.#pending = [];
    this.#next = 0;
    this.#sweepAt = 0;
    this.#sweepEnd = 0;
  }

  isPending(part: number): boolean {
    const { frozen } = this.changes;
    return frozen !== 0 && this.#word(CHANGED, part) === frozen && this.writtenIn(part) !== frozen;
  }

  /** The part no longer exists: it has no record from now on. */
  wasGone(part: number): void {
    this.wrote(part, NO_RECORD);
    this.#setWord(CHANGED, part, 0);
  }

  /** The snapshot being written was given up: its remaining parts belong to the next one. */
  thaw(): void {
    const left = this.#pending.slice(this.#next);
    for (let part = this.#sweepAt; part < this.#sweepEnd; part++) {
      if (this.#word(CHANGED, part) === this.changes.epoch - 1) left.push(part);
    }
    this.forgetPending();
    for (const part of left) this.before(part);
  }

  /** Forgets all records because the stored snapshot is lost, so that the next one writes every part. */
  startOver(): void {
    for (let part = 0; part < this.capacity; part++) {
      if (this.writtenIn(part) === 0) continue;
      this.wrote(part, NO_RECORD);
      this.before(part);
    }
  }

  /** Shrinks the columns after a snapshot is complete, if most parts are gone. */
  trim(): void {
    const most = this.capacity / SPARSE;
    if (this.capacity <= KEPT_PARTS || this.#records > most) return;
    let end = this.capacity;
    while (end > 0 && this.#word(CHANGED, end - 1) === 0 && this.writtenIn(end - 1) === 0) end--;
    if (end <= most) this.#resize(Math.max(end, FIRST_PARTS));
  }

  #first(part: number): void {
    const { changes } = this;
    this.#grow(part);
    if (this.isPending(part)) changes.writeNow(this, part);
    this.#setWord(CHANGED, part, changes.epoch);
    if (this.dirty.length === 0) changes.noteChanged(this);
    this.dirty.push(part);
    changes.dirtyParts++;
    changes.dirtyBytes += this.bytesOf(part);
  }

  #grow(part: number): void {
    if (part < this.#capacity) return;
    this.#resize(Math.max(part + 1, this.#capacity * 2));
  }

  #resize(capacity: number): void {
    const words = new Uint32Array(COLUMNS * capacity);
    const kept = Math.min(capacity, this.#capacity);
    for (let column = 0; column < COLUMNS; column++) {
      const start = column * this.#capacity;
      words.set(this.#words.subarray(start, start + kept), column * capacity);
    }
    this.#words = words;
    this.#capacity = capacity;
  }

  #word(column: number, part: number): number {
    return part < this.#capacity ? (this.#words[column * this.#capacity + part] as number) : 0;
  }

  /** The part must be below the capacity. */
  #setWord(column: number, part: number, word: number): void {
    this.#words[column * this.#capacity + part] = word;
  }
}
