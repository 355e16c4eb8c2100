import { putText, type Span } from '../../base/bytes.ts';
import { textAt } from '../../base/text-at.ts';
import { keySlot, slotOfKey } from '../../slots/key-slot.ts';
import type { RuleTable } from '../../slots/placement.ts';
import type { ByteWriter } from '../snapshot/byte-writer.ts';
import { LARGE_STRING_BYTES } from '../string/value.ts';
import type { Value } from '../value.ts';
import { type CellOwners, Cells, cellBytes, OWNER_BYTES, type Slab } from './cells.ts';
import { CELL, Entries, KEY_WORDS, SLAB } from './entries.ts';
import { isHashedKeyAt, KeyHash } from './key-hash.ts';
import { type PackedValue, unpackedValue } from './packed-value.ts';

/**
 * A longer name stays in the heap. A longer text is *long*: weights and charges, which belong to the feature
 * level, count it as a string in the heap wherever it is.
 */
export const MAX_CELL_CHARS = 512;
/** The longest text in a cell. */
export const MAX_LONG_CHARS: number = LARGE_STRING_BYTES;
/** The {@link KeyEntries.textPart} of a text that has none. */
export const NO_PART = -1;

/**
 * A cell: its owner, the length of the name and that of the text (u16 each), the name, the text. A long
 * text is followed by its part (i32), the text of a packed collection by its size (u16) and form (u16).
 */
const NAME_LENGTH: number = OWNER_BYTES;
const TEXT_LENGTH: number = NAME_LENGTH + 2;
const HEAD_BYTES: number = TEXT_LENGTH + 2;
const TAIL_BYTES = 4;
/** This length means that the name or value is not in the cell, but in its column in the heap. */
const IN_COLUMN = 0x8000;
/** This bit of a length marks the text as that of a packed collection. */
const PACKED = 0x4000;
const LENGTH_MASK: number = PACKED - 1;

/** Whether a name or a value is a short text. */
export function fitsCell(value: Value): boolean {
  return typeof value === 'string' && value.length <= MAX_CELL_CHARS;
}

/** Returns the cell size that a key's weight counts, for which long texts are not in the cell. */
export function keyCellBytes(key: string, value: Value): number {
  return cellBytesFor(lengthOf(key, MAX_CELL_CHARS), lengthOf(value, MAX_CELL_CHARS));
}

/**
 * The entries of a database. The name of a key, and its value if that is a text or a packed collection, lie
 * side by side in a cell, unless they are large. As strings and objects, millions of them would make every
 * collection of garbage a pause, and a lookup would wait for memory twice as often. In return, {@link key}
 * and {@link value} make a new string or object with every call.
 */
export class KeyEntries extends Entries<Value> implements CellOwners {
  readonly #cells: Cells = new Cells(this);
  readonly #hash: KeyHash;
  readonly #maxChars: number;
  /** Number of long texts in cells. */
  longTexts = 0;

  /** `hash` is for collections. Texts of more than `maxChars` stay in the heap. */
  constructor(hash: KeyHash = new KeyHash({ high: 0, low: 0 }), maxChars: number = MAX_LONG_CHARS) {
    super(KEY_WORDS, 0);
    this.#hash = hash;
    this.#maxChars = maxChars;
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
    return textAt(slab.bytes, at + HEAD_BYTES, at + HEAD_BYTES + length);
  }

  /** The hash slot of the key, without making a string. */
  slot(id: number, rules: RuleTable | null = null, db = 0): number {
    const slab = this.#slab(id);
    const at = this.word(id, CELL);
    const length = nameLength(slab, at);
    if (length === IN_COLUMN) return rules?.slotOf(db, super.key(id)) ?? slotOfKey(super.key(id));
    const start = at + HEAD_BYTES;
    return (
      rules?.slotAt(db, slab.bytes, start, start + length) ??
      keySlot(slab.bytes, start, start + length)
    );
  }

  override hasHashedKey(id: number, key: string): boolean {
    const slab = this.#slab(id);
    const at = this.word(id, CELL);
    const length = nameLength(slab, at);
    if (length === IN_COLUMN) return super.key(id) === key;
    return length === key.length && isHashedKeyAt(key, slab.view, at + HEAD_BYTES);
  }

  /** A collection that {@link isPacked} is a copy: changing it changes nothing here. */
  override value(id: number): Value {
    const slab = this.#slab(id);
    const at = this.word(id, CELL);
    const length = textLength(slab, at);
    if (length === IN_COLUMN) return super.value(id);
    const start = textStart(slab, at);
    const end = start + (length & LENGTH_MASK);
    const text = textAt(slab.bytes, start, end);
    if (length < PACKED) return text;
    const size = slab.view.getUint16(end, true);
    return unpackedValue(this.#hash, { form: slab.view.getUint16(end + 2, true), size, text });
  }

  /** Whether the value is a text in the cell. */
  hasText(id: number): boolean {
    return this.#textLength(id) < PACKED;
  }

  /** Whether the value is a text in the cell with more than {@link MAX_CELL_CHARS} chars. */
  hasLongText(id: number): boolean {
    return isLong(this.#textLength(id));
  }

  /** Whether the value is a collection in the cell. */
  isPacked(id: number): boolean {
    return (this.#textLength(id) & PACKED) !== 0;
  }

  /** The value, but an empty text for one in the cell: enough to tell its type, and no text is copied. */
  outline(id: number): Value {
    return this.hasText(id) ? '' : this.value(id);
  }

  /** Where the text, or that of a packed collection, is in the cell. Valid until the next change. */
  span(id: number): Span {
    const block = this.#slab(id);
    const at = this.word(id, CELL);
    return { block, start: textStart(block, at), length: textLength(block, at) & LENGTH_MASK };
  }

  /** Like {@link span}, but returns null unless the entry {@link hasText}. */
  textSpan(id: number): Span | null {
    const block = this.#slab(id);
    const at = this.word(id, CELL);
    const length = textLength(block, at);
    return length < PACKED ? { block, start: textStart(block, at), length } : null;
  }

  /** The form of a collection that {@link isPacked}. */
  packedForm(id: number): number {
    return this.#slab(id).view.getUint16(this.#tail(id) + 2, true);
  }

  /** The part that holds a long text in snapshots. A new text has {@link NO_PART}. */
  textPart(id: number): number {
    return this.hasLongText(id) ? this.#slab(id).view.getInt32(this.#tail(id), true) : NO_PART;
  }

  setTextPart(id: number, part: number): void {
    this.#slab(id).view.setInt32(this.#tail(id), part, true);
  }

  override setValue(id: number, value: Value): void {
    const length = lengthOf(value, this.#maxChars);
    const slab = this.#slab(id);
    const at = this.word(id, CELL);
    if (length <= MAX_CELL_CHARS && length === textLength(slab, at)) {
      putText(slab.bytes, textStart(slab, at), value as string);
      return;
    }
    if (length === IN_COLUMN) super.setValue(id, value);
    this.#resize(id, length);
    if (length !== IN_COLUMN) this.#putText(id, value as string);
  }

  /** Moves a collection into the cell. */
  pack(id: number, { form, size, text }: PackedValue): void {
    this.#resize(id, PACKED | text.length);
    this.#putText(id, text);
    this.#putPackedTail(id, form, size);
  }

  /** Makes a collection that {@link isPacked} an object that can change. The cell keeps its size. */
  unpack(id: number): void {
    super.setValue(id, this.value(id));
    this.#slab(id).view.setUint16(this.word(id, CELL) + TEXT_LENGTH, IN_COLUMN, true);
  }

  override add(key: string, value: Value): number {
    const length = lengthOf(value, this.#maxChars);
    const id = super.add(fitsCell(key) ? '' : key, length === IN_COLUMN ? value : 0);
    this.#create(id, lengthOf(key, MAX_CELL_CHARS), length);
    if (fitsCell(key)) putText(this.#slab(id).bytes, this.word(id, CELL) + HEAD_BYTES, key);
    if (length !== IN_COLUMN) this.#putText(id, value as string);
    return id;
  }

  /** Whether {@link addText} and {@link addBlank} take a text of this length. */
  takes(length: number): boolean {
    return length <= this.#maxChars;
  }

  /** Like {@link add}, for a name of at most {@link MAX_CELL_CHARS} and a text that it {@link takes}. */
  addText(name: Span, text: Span): number {
    const id = this.addBlank(name, text.length);
    this.fill(id, text);
    return id;
  }

  /** Like {@link addText}, for a packed collection. */
  addPacked(name: Span, text: Span, form: number, size: number): number {
    const id = this.addBlank(name, PACKED | text.length);
    this.fill(id, text);
    this.#putPackedTail(id, form, size);
    return id;
  }

  /** Like {@link addText}, but the caller must {@link fill} in the text before it is read. */
  addBlank(name: Span, length: number): number {
    const id = super.add('', 0);
    this.#create(id, name.length, length);
    name.block.copy(name.start, name.length, this.#slab(id), this.word(id, CELL) + HEAD_BYTES);
    return id;
  }

  fill(id: number, text: Span): void {
    const slab = this.#slab(id);
    text.block.copy(text.start, text.length, slab, textStart(slab, this.word(id, CELL)));
  }

  override remove(id: number): void {
    if (this.hasLongText(id)) this.longTexts--;
    this.#cells.free(this.#slab(id), this.word(id, CELL));
    super.remove(id);
    if (id < this.count) this.#cells.handOver(this.#slab(id), this.word(id, CELL), id);
  }

  /** Does what `into.text(this.key(id))` does, without making a string. */
  writeKey(id: number, into: ByteWriter): void {
    const slab = this.#slab(id);
    const at = this.word(id, CELL);
    const length = nameLength(slab, at);
    if (length === IN_COLUMN) into.text(super.key(id));
    else into.textFrom(slab, at + HEAD_BYTES, length);
  }

  /** Writes the value of an entry that {@link hasText}, without making a string. */
  writeText(id: number, into: ByteWriter): void {
    const slab = this.#slab(id);
    const at = this.word(id, CELL);
    into.textFrom(slab, textStart(slab, at), textLength(slab, at));
  }

  #create(id: number, name: number, text: number): void {
    this.#cells.allocate(id, cellBytesWithTail(name, text));
    const { view } = this.#slab(id);
    const at = this.word(id, CELL);
    view.setUint16(at + NAME_LENGTH, name, true);
    view.setUint16(at + TEXT_LENGTH, text, true);
    if (isLong(text)) this.#gotLongText(id);
  }

  /** Discards the text in the cell, and resizes the cell for a text of this length. */
  #resize(id: number, length: number): void {
    const slab = this.#slab(id);
    const at = this.word(id, CELL);
    const old = textLength(slab, at);
    if (old === IN_COLUMN && length !== IN_COLUMN) super.setValue(id, 0);
    if (isLong(old)) this.longTexts--;
    slab.view.setUint16(at + TEXT_LENGTH, length, true);
    const size = cellBytesWithTail(nameLength(slab, at), length);
    if (size !== slab.cellBytes) {
      this.#cells.allocate(id, size);
      slab.copy(at, textStart(slab, at) - at, this.#slab(id), this.word(id, CELL));
      this.#cells.free(slab, at);
    }
    if (isLong(length)) this.#gotLongText(id);
  }

  #gotLongText(id: number): void {
    this.longTexts++;
    this.setTextPart(id, NO_PART);
  }

  #putText(id: number, text: string): void {
    const slab = this.#slab(id);
    putText(slab.bytes, textStart(slab, this.word(id, CELL)), text);
  }

  #putPackedTail(id: number, form: number, size: number): void {
    this.#slab(id).view.setUint32(this.#tail(id), size | (form << 16), true);
  }

  #tail(id: number): number {
    const slab = this.#slab(id);
    const at = this.word(id, CELL);
    return textStart(slab, at) + (textLength(slab, at) & LENGTH_MASK);
  }

  #textLength(id: number): number {
    return textLength(this.#slab(id), this.word(id, CELL));
  }

  #slab(id: number): Slab {
    return this.#cells.slab(this.word(id, SLAB));
  }
}

function lengthOf(value: Value, most: number): number {
  return typeof value === 'string' && value.length <= most ? value.length : IN_COLUMN;
}

function isLong(length: number): boolean {
  return length > MAX_CELL_CHARS && length < PACKED;
}

/** Bytes of the cell for a name and a short text of these lengths. */
export function cellBytesFor(name: number, text: number): number {
  return cellBytes(HEAD_BYTES + (name & LENGTH_MASK) + (text & LENGTH_MASK));
}

/** Like {@link cellBytesFor}, but includes the tail of a long text or a packed collection. */
function cellBytesWithTail(name: number, text: number): number {
  const tail = text > MAX_CELL_CHARS && text !== IN_COLUMN ? TAIL_BYTES : 0;
  return cellBytesFor(name, text + tail);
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
