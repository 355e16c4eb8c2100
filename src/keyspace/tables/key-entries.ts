import { putText, type Span } from '../../base/bytes.ts';
import type { ByteWriter } from '../snapshot/byte-writer.ts';
import type { Value } from '../value.ts';
import { type CellOwners, Cells, cellBytes, OWNER_BYTES, type Slab } from './cells.ts';
import { CELL, Entries, KEY_WORDS, SLAB } from './entries.ts';

/** A longer name or text stays in the heap, where a read need not copy it. */
export const MAX_CELL_CHARS = 512;

/** A cell: its owner, the length of the name and that of the text (u16 each), the name, the text. */
const NAME_LENGTH: number = OWNER_BYTES;
const TEXT_LENGTH: number = NAME_LENGTH + 2;
const HEAD_BYTES: number = TEXT_LENGTH + 2;
/** In place of a length: it is in its column. */
const IN_COLUMN = 0x8000;
const LENGTH_MASK: number = IN_COLUMN - 1;

/** Whether a name or a value is kept in the cell of its key. */
export function fitsCell(value: Value): boolean {
  return typeof value === 'string' && value.length <= MAX_CELL_CHARS;
}

/** Bytes of the cell of such a key. */
export function keyCellBytes(key: string, value: Value): number {
  return cellBytesFor(lengthOf(key), lengthOf(value));
}

/**
 * The entries of a database. The name of a key, and its value if that is a text, lie side by side in a
 * cell, unless they are long. As strings, millions of them would make every collection of garbage a
 * pause, and a lookup would wait for memory twice as often. In return, {@link key} and {@link value}
 * make a new string with every call.
 */
export class KeyEntries extends Entries<Value> implements CellOwners {
  readonly #cells: Cells = new Cells(this);

  constructor() {
    super(KEY_WORDS, 0);
  }

  /** Memory that the cells take. */
  get cellBytes(): number {
    return this.#cells.bytes;
  }

  placed(id: number, slab: number, at: number): void {
    this.setWord(id, SLAB, slab);
    this.setWord(id, CELL, at);
  }

  override key(id: number): string {
    const slab = this.#slab(id);
    const at = this.word(id, CELL);
    const length = nameLength(slab, at);
    if (length === IN_COLUMN) return super.key(id);
    return slab.bytes.latin1Slice(at + HEAD_BYTES, at + HEAD_BYTES + length);
  }

  override hasKey(id: number, key: string): boolean {
    const slab = this.#slab(id);
    const at = this.word(id, CELL);
    const length = nameLength(slab, at);
    if (length === IN_COLUMN) return super.key(id) === key;
    if (length !== key.length) return false;
    const { bytes } = slab;
    for (let i = 0; i < length; i++) {
      if (bytes[at + HEAD_BYTES + i] !== key.charCodeAt(i)) return false;
    }
    return true;
  }

  override value(id: number): Value {
    const slab = this.#slab(id);
    const at = this.word(id, CELL);
    const length = textLength(slab, at);
    if (length === IN_COLUMN) return super.value(id);
    const start = textStart(slab, at);
    return slab.bytes.latin1Slice(start, start + length);
  }

  /** Whether the value is a text in the cell. */
  hasText(id: number): boolean {
    return textLength(this.#slab(id), this.word(id, CELL)) !== IN_COLUMN;
  }

  /** The value, but an empty text for one in the cell: enough to tell its type, and nothing is copied. */
  outline(id: number): Value {
    return this.hasText(id) ? '' : super.value(id);
  }

  override setValue(id: number, value: Value): void {
    const slab = this.#slab(id);
    const at = this.word(id, CELL);
    if (!fitsCell(value)) super.setValue(id, value);
    else if (textLength(slab, at) === IN_COLUMN) super.setValue(id, 0);
    const size = cellBytesFor(nameLength(slab, at), lengthOf(value));
    if (size === slab.cellBytes) {
      putValue(slab, at, value);
      return;
    }
    this.#cells.allocate(id, size);
    slab.copy(at, textStart(slab, at) - at, this.#slab(id), this.word(id, CELL));
    putValue(this.#slab(id), this.word(id, CELL), value);
    this.#cells.free(slab, at);
  }

  override add(key: string, value: Value): number {
    const id = super.add(fitsCell(key) ? '' : key, fitsCell(value) ? 0 : value);
    this.#cells.allocate(id, keyCellBytes(key, value));
    const slab = this.#slab(id);
    const at = this.word(id, CELL);
    slab.view.setUint16(at + NAME_LENGTH, lengthOf(key), true);
    if (fitsCell(key)) putText(slab.bytes, at + HEAD_BYTES, key);
    putValue(slab, at, value);
    return id;
  }

  /** Like {@link add}, for a name and a text of at most {@link MAX_CELL_CHARS} each. */
  addText(name: Span, text: Span): number {
    const id = super.add('', 0);
    this.#cells.allocate(id, cellBytesFor(name.length, text.length));
    const slab = this.#slab(id);
    const at = this.word(id, CELL);
    slab.view.setUint16(at + NAME_LENGTH, name.length, true);
    slab.view.setUint16(at + TEXT_LENGTH, text.length, true);
    name.block.copy(name.start, name.length, slab, at + HEAD_BYTES);
    text.block.copy(text.start, text.length, slab, at + HEAD_BYTES + name.length);
    return id;
  }

  override remove(id: number): void {
    this.#cells.free(this.#slab(id), this.word(id, CELL));
    super.remove(id);
    if (id < this.count) this.#cells.handOver(this.#slab(id), this.word(id, CELL), id);
  }

  /** As `into.text(this.key(id))`, without making a string. */
  writeKey(id: number, into: ByteWriter): void {
    const slab = this.#slab(id);
    const at = this.word(id, CELL);
    const length = nameLength(slab, at);
    if (length === IN_COLUMN) into.text(super.key(id));
    else into.textFrom(slab, at + HEAD_BYTES, length);
  }

  /** The same for the value of an entry that {@link hasText}. */
  writeText(id: number, into: ByteWriter): void {
    const slab = this.#slab(id);
    const at = this.word(id, CELL);
    into.textFrom(slab, textStart(slab, at), textLength(slab, at));
  }

  #slab(id: number): Slab {
    return this.#cells.slab(this.word(id, SLAB));
  }
}

function lengthOf(value: Value): number {
  return fitsCell(value) ? (value as string).length : IN_COLUMN;
}

/** Bytes of the cell for a name and a text of these lengths. */
export function cellBytesFor(name: number, text: number): number {
  return cellBytes(HEAD_BYTES + (name & LENGTH_MASK) + (text & LENGTH_MASK));
}

function nameLength(slab: Slab, at: number): number {
  return slab.view.getUint16(at + NAME_LENGTH, true);
}

function textLength(slab: Slab, at: number): number {
  return slab.view.getUint16(at + TEXT_LENGTH, true);
}

function textStart(slab: Slab, at: number): number {
  return at + HEAD_BYTES + (nameLength(slab, at) & LENGTH_MASK);
}

function putValue(slab: Slab, at: number, value: Value): void {
  slab.view.setUint16(at + TEXT_LENGTH, lengthOf(value), true);
  if (fitsCell(value)) putText(slab.bytes, textStart(slab, at), value as string);
}
