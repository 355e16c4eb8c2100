import { BLOCK, HEADER, LAST_TYPE, WHOLE } from '../level-log.ts';
import { Cursor } from '../level-table.ts';

/** The fields of an edit, as in LevelDB's version_edit.cc. The others are single numbers. */
const COMPARATOR = 1;
const COMPACT_POINTER = 5;
const DELETED_TABLE = 6;
const NEW_TABLE = 7;

/** The first and the last key of a table as it stores them, in latin1: a view would keep the whole edit. */
export interface KeyRange {
  readonly first: string;
  readonly last: string;
}

/** The tables that a LevelDB consists of, by the edits in its manifest. That has the format of its log. */
export class Manifest {
  /** Bytes by file name. */
  readonly tables: Map<string, number> = new Map();
  readonly keyRanges: Map<string, KeyRange> = new Map();
  /** Where in the file the next record begins. */
  offset = 0;
  /** Of an edit that continues in the next block. */
  readonly #fragments: Buffer[] = [];

  /** `bytes`: the file from {@link offset} on. A record that is still being written is left for later. */
  read(bytes: Buffer): void {
    const start = this.offset;
    for (;;) {
      const room = BLOCK - (this.offset % BLOCK);
      const at = this.offset - start + (room < HEADER ? room : 0);
      if (at + HEADER > bytes.length) return;
      const end = at + HEADER + bytes.readUInt16LE(at + 4);
      if (end > bytes.length) return;
      this.offset = start + end;
      this.#fragments.push(bytes.subarray(at + HEADER, end));
      const type = bytes[at + 6];
      if (type === WHOLE || type === LAST_TYPE)
        this.#apply(Buffer.concat(this.#fragments.splice(0)));
    }
  }

  #apply(edit: Buffer): void {
    const cursor = new Cursor(edit);
    const text = (): string => cursor.bytes(cursor.varint()).latin1Slice();
    while (!cursor.isAtEnd) {
      const field = cursor.varint();
      // All fields but the comparator begin with a number that does not matter here.
      if (field === COMPARATOR) text();
      else cursor.varint();
      if (field === COMPACT_POINTER) text();
      if (field !== DELETED_TABLE && field !== NEW_TABLE) continue;
      const name = tableName(cursor.varint());
      this.tables.delete(name);
      this.keyRanges.delete(name);
      if (field === DELETED_TABLE) continue;
      this.tables.set(name, cursor.varint());
      this.keyRanges.set(name, { first: text(), last: text() });
    }
  }
}

function tableName(number: number): string {
  return `${String(number).padStart(6, '0')}.ldb`;
}
