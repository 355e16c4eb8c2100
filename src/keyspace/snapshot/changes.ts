import { assert } from '../../base/assert.ts';
import type { ChangeLog, Parts } from './parts.ts';
import type { ValueParts } from './value-parts.ts';
import { WholeParts } from './whole-parts.ts';

/** The records of a snapshot: their number, sum of checksums, and payload bytes. */
export interface SnapshotTotals {
  readonly records: number;
  readonly sum: number;
  readonly bytes: number;
}

/** What changes report to the snapshot being written. */
interface Writing {
  enlist(parts: Parts): void;
  isAlive(parts: Parts): void;
  isDead(parts: Parts): void;
  write(parts: Parts, part: number): void;
}

/** Tracks which parts of a dataset have changed since the last snapshot. */
export class Changes implements ChangeLog {
  /** The snapshot that will hold what changes now. */
  epoch = 1;
  /** The snapshot being written; 0 if none is. */
  frozen = 0;
  /** Of the newest snapshot, updated record by record while another is written. */
  totals: SnapshotTotals = { records: 0, sum: 0, bytes: 0 };
  /** Approximate number of parts that the next snapshot has to write. */
  dirtyParts = 0;
  /** Bytes of the records that these parts have so far. */
  dirtyBytes = 0;
  #nextId = 1;
  #dirty: Set<Parts> = new Set();
  /** Large values in the last snapshot or in the one being written. */
  readonly #values: Set<ValueParts> = new Set();
  /** Values that no key seems to refer to any more, and key tables that were emptied. */
  #dead: Set<Parts> = new Set();
  /** Bytes of those that the snapshot being written will release. */
  #frozenDeadBytes = 0;
  /** Key tables emptied during a snapshot that may still hold them. */
  readonly #emptied: Parts[] = [];
  /** Values in one piece that are too large to be stored among the keys. */
  readonly #wholes: Map<object, WholeParts> = new Map();
  #writing: Writing | null = null;

  newId(): number {
    return this.#nextId++;
  }

  get nextId(): number {
    return this.#nextId;
  }

  /** Something in `parts` has changed for the first time since the last snapshot. */
  noteChanged(parts: Parts): void {
    this.#dirty.add(parts);
  }

  /** A value with parts was found under a key that belongs to the snapshot being written. */
  met(value: ValueParts, home: Parts): void {
    value.home = home;
    this.#values.add(value);
    // Keys emptied since the freeze are in this snapshot but in none after it.
    if (this.#dead.has(home)) this.#dead.add(value);
    this.#writing?.isAlive(value);
  }

  /** All parts of a value that no snapshot held before must be written. */
  enlist(value: ValueParts): void {
    this.#values.add(value);
    this.#writing?.enlist(value);
  }

  /** The value has lost its key. It may get another one in the same entry. */
  died(parts: Parts): void {
    this.#dead.add(parts);
  }

  /** Estimated memory of deleted values that are kept until a snapshot lacks them. Walks them all. */
  get deadBytes(): number {
    let bytes = this.#frozenDeadBytes;
    for (const parts of this.#dead) bytes += parts.recordBytes;
    return bytes;
  }

  /** The parts of a value in one piece that has its own record. */
  whole(value: object): WholeParts | undefined {
    return this.#wholes.get(value);
  }

  setWhole(value: object, parts: WholeParts): void {
    this.#wholes.set(value, parts);
  }

  /** A write has looked up `value` and may change any part of it. */
  found(value: object): void {
    if (this.#wholes.size > 0) this.#wholes.get(value)?.before(0);
  }

  /** The value, which may have been in one piece, is stored in parts from now on. */
  noLongerWhole(value: object): void {
    const parts = this.#wholes.get(value);
    if (parts === undefined) return;
    this.#wholes.delete(value);
    // The record of its key, which is being written, no longer refers to it.
    this.#writing?.isDead(parts);
  }

  /** All keys of a database are gone. */
  emptied(keys: Parts): void {
    this.#dead.add(keys);
    for (const value of this.#values) if (value.home === keys) this.#dead.add(value);
    if (this.#writing === null) keys.release();
    else this.#emptied.push(keys);
  }

  /** Everything changed so far belongs to the next snapshot, which `writing` writes. */
  freeze(writing: Writing): { readonly changed: Set<Parts>; readonly dead: Set<Parts> } {
    assert(this.#writing === null, 'one snapshot is written at a time');
    const changed = this.#dirty;
    const dead = this.#dead;
    this.#frozenDeadBytes = this.deadBytes;
    this.#dirty = new Set();
    this.#dead = new Set();
    this.dirtyParts = 0;
    this.dirtyBytes = 0;
    this.#writing = writing;
    this.frozen = this.epoch;
    this.epoch++;
    for (const parts of changed) parts.freeze();
    return { changed, dead };
  }

  /** The snapshot is complete or was given up. */
  thaw(): void {
    this.frozen = 0;
    this.#writing = null;
    this.#frozenDeadBytes = 0;
    for (const keys of this.#emptied.splice(0)) keys.release();
  }

  /** Nothing refers to `parts` any more. */
  forget(parts: Parts): void {
    this.#values.delete(parts as ValueParts);
    this.#dirty.delete(parts);
    if (!(parts instanceof WholeParts)) return;
    if (this.#wholes.get(parts.value) === parts) this.#wholes.delete(parts.value);
  }

  /** No snapshot is left: the next one holds all of `tables` and all large values. */
  startOver(tables: Iterable<Parts>): void {
    assert(this.#writing === null, 'no snapshot is written while none is there');
    // The records of emptied tables are gone too, and must not be subtracted from the new totals.
    for (const parts of [...tables, ...this.#values, ...this.#dead]) parts.startOver();
    this.totals = { records: 0, sum: 0, bytes: 0 };
  }

  /** A part that belongs to the snapshot being written is about to change. */
  writeNow(parts: Parts, part: number): void {
    this.#writing?.write(parts, part);
  }

  /** Continues after snapshot `snapshot`, whose records are those of the loaded parts. */
  resume(snapshot: number, nextId: number): void {
    this.epoch = snapshot + 1;
    this.#nextId = nextId;
  }
}
