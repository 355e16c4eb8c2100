import { setImmediate } from 'node:timers/promises';
import { assert } from '../../base/assert.ts';
import { settle } from '../level-errors.ts';
import {
  behind,
  Entry,
  type SnapshotEntry,
  type SnapshotRange,
  type StoreView,
} from '../snapshot-store.ts';
import type { RecordQuery } from '../sorted-records.ts';
import { BlockMemory } from './block-memory.ts';
import { Inventory } from './inventory.ts';
import { TableCursor, userKey } from './table-cursor.ts';

/** Other work gets a turn after so many bytes of blocks, even if all their entries were deleted. */
const STEP_BYTES: number = 3 * 1024 * 1024;

/** A table, with its first and last key. */
interface Table {
  readonly name: string;
  readonly first: Buffer;
  readonly last: Buffer;
}

/**
 * Reads the tables of a closed LevelDB whose log is empty: merges them by key, and keeps the latest write
 * of each. An open LevelDB would resume its compactions meanwhile, and allocate two buffers for each entry,
 * which together cost as much CPU time as the rest of a start.
 */
export class TableScan implements StoreView {
  readonly #folder: string;
  /** Sorted by their first keys, from the highest down. */
  readonly #tables: readonly Table[];
  readonly #memory = new BlockMemory();
  /** The tables of the current range that it has not reached, in the same order. */
  #waiting: Table[] = [];
  /** Those that it is in, at most one for each level and a dozen new ones: the next entry's first. */
  readonly #cursors: TableCursor[] = [];
  /** The range of a read that would continue the last one. */
  #rest: SnapshotRange | null = null;
  #isClosed = false;

  constructor(folder: string) {
    this.#folder = folder;
    const keyOf = (stored: string): Buffer => userKey(Buffer.from(stored, 'latin1'));
    this.#tables = [...new Inventory(folder).keyRanges()]
      .map(([name, { first, last }]) => ({ name, first: keyOf(first), last: keyOf(last) }))
      .sort((a, b) => b.first.compare(a.first));
  }

  read(
    query: RecordQuery,
    done: (error: Error | null, entries: readonly SnapshotEntry[]) => void,
  ): void {
    assert(!this.#isClosed, 'a closed scan is not read');
    assert(query.reverse !== true, 'a scan goes forwards');
    settle(this.#folder, this.#read(query), (error, entries) => done(error, entries ?? []));
  }

  close(): void {
    this.#isClosed = true;
    this.#closeCursors();
  }

  async #read(query: RecordQuery): Promise<SnapshotEntry[]> {
    const { from, to } = query;
    this.#memory.nextRead();
    if (this.#rest?.from.equals(from) !== true || !this.#rest.to.equals(to)) this.#seek(from, to);
    this.#rest = null;
    const entries: SnapshotEntry[] = [];
    for (let isOver = false; !isOver && entries.length === 0; ) {
      await setImmediate();
      isOver = this.#isClosed || this.#step(query, entries);
    }
    const last = entries.at(-1);
    if (last !== undefined) this.#rest = { from: behind(last.key), to };
    return entries;
  }

  /** Adds entries to an empty list. Returns whether the range has ended. */
  #step({ from, to, limit, maxBytes }: RecordQuery, entries: SnapshotEntry[]): boolean {
    const memory = this.#memory;
    const end = memory.takenBytes + STEP_BYTES;
    let bytes = 0;
    do {
      const cursor = this.#first(from);
      if (cursor === undefined || compareKey(cursor, to, to.length) >= 0) return true;
      const key = Buffer.allocUnsafe(cursor.keyLength);
      for (let i = 0; i < key.length; i++) key[i] = cursor.key[i] as number;
      const value = cursor.value();
      this.#skip(key);
      if (value === null) continue;
      entries.push(new Entry(key, value));
      bytes += key.length + value.length;
    } while (entries.length < limit && bytes < maxBytes && memory.takenBytes < end);
    return false;
  }

  #seek(from: Buffer, to: Buffer): void {
    this.#closeCursors();
    this.#waiting = this.#tables.filter(
      ({ first, last }) => last.compare(from) >= 0 && first.compare(to) < 0,
    );
  }

  /** The cursor at the latest write of the lowest key from `from` on. Opens the tables that may have it. */
  #first(from: Buffer): TableCursor | undefined {
    for (;;) {
      const lowest = this.#cursors[0];
      const table = this.#waiting.at(-1);
      if (table === undefined) return lowest;
      if (lowest !== undefined && compareKey(lowest, table.first, table.first.length) < 0)
        return lowest;
      this.#waiting.pop();
      const cursor = new TableCursor(this.#folder, table.name, this.#memory, from);
      this.#cursors.unshift(cursor);
      let hasEntry = cursor.next();
      while (hasEntry && compareKey(cursor, from, from.length) < 0) hasEntry = cursor.next();
      this.#moved(hasEntry);
    }
  }

  /** Passes all writes of a key. Every table that has one is open by now. */
  #skip(key: Buffer): void {
    let cursor = this.#cursors[0];
    while (cursor !== undefined && compareKey(cursor, key, key.length) === 0) {
      this.#moved(cursor.next());
      cursor = this.#cursors[0];
    }
  }

  /** Puts the first cursor where it belongs now, or drops it at the end of its table. */
  #moved(hasEntry: boolean): void {
    const cursors = this.#cursors;
    if (!hasEntry) {
      cursors.shift()?.close();
      return;
    }
    const cursor = cursors[0] as TableCursor;
    let at = 0;
    for (; at + 1 < cursors.length; at++) {
      const next = cursors[at + 1] as TableCursor;
      const order = compareKey(cursor, next.key, next.keyLength) || next.sequence - cursor.sequence;
      if (order <= 0) break;
      cursors[at] = next;
    }
    cursors[at] = cursor;
  }

  #closeCursors(): void {
    for (const cursor of this.#cursors.splice(0)) cursor.close();
  }
}

/** Compares a cursor's key with the first bytes of `other`. Keys are too short for a call into the engine. */
function compareKey({ key, keyLength }: TableCursor, other: Buffer, length: number): number {
  const common = Math.min(keyLength, length);
  for (let i = 0; i < common; i++) {
    if (key[i] !== other[i]) return (key[i] as number) - (other[i] as number);
  }
  return keyLength - length;
}
