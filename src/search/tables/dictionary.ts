import { putText } from '../../base/bytes.ts';
import { textAt } from '../../base/text-at.ts';
import { flat } from '../../keyspace/flat.ts';
import {
  type CellOwners,
  Cells,
  cellBytes,
  OWNER_BYTES,
  type Slab,
} from '../../keyspace/tables/cells.ts';
import { Column, IdPool, type Meter, NONE } from './column.ts';
import { distinct, isDense, membership } from './id-sets.ts';
import { SortedIds, type Span } from './sorted-ids.ts';

/** A cell has its owner, the length of the text (u16), and the text. Longer texts stay in the heap. */
const TEXT_AT: number = OWNER_BYTES + 2;
const MAX_CELL_CHARS = 8192;
const IN_HEAP = -1;

/** Gives texts ids, and keeps them in the order of their bytes, outside the heap. */
export class Dictionary implements CellOwners {
  readonly #meter: Meter;
  readonly #cells: Cells = new Cells(this);
  readonly #long: Map<number, string> = new Map();
  readonly #ids: IdPool;
  readonly #slabs: Column;
  readonly #offsets: Column;
  readonly #order: SortedIds;

  constructor(meter: Meter) {
    this.#meter = meter;
    this.#ids = new IdPool(meter);
    this.#slabs = new Column(meter);
    this.#offsets = new Column(meter);
    this.#order = new SortedIds(meter);
  }

  get size(): number {
    return this.#order.size;
  }

  get lastId(): number {
    return this.#ids.last;
  }

  placed(id: number, slab: number, at: number): void {
    this.#slabs.set(id, slab);
    this.#offsets.set(id, at);
  }

  text(id: number): string {
    const at = this.#offsets.get(id);
    if (at === IN_HEAP) return this.#long.get(id) as string;
    const { bytes, view } = this.#slab(id);
    return textAt(bytes, at + TEXT_AT, at + TEXT_AT + view.getUint16(at + OWNER_BYTES, true));
  }

  /** The length of {@link text}. */
  length(id: number): number {
    const at = this.#offsets.get(id);
    if (at === IN_HEAP) return this.text(id).length;
    return this.#slab(id).view.getUint16(at + OWNER_BYTES, true);
  }

  /** {@link NONE} if the text has no id. */
  find(text: string): number {
    return this.#idAt(this.#seek(text), text);
  }

  /** Like {@link find}, but adds a new text. `guess`: an id in use that may be the one. */
  intern(text: string, guess: number = NONE): number {
    if (guess !== NONE && this.#compare(guess, text) === 0) return guess;
    const position = this.#seek(text);
    const known = this.#idAt(position, text);
    if (known !== NONE) return known;
    const id = this.#ids.take();
    const size = cellBytes(TEXT_AT + text.length);
    this.#order.insert(position, id);
    this.#meter.bytes += size;
    if (text.length > MAX_CELL_CHARS) {
      this.#offsets.set(id, IN_HEAP);
      this.#long.set(id, flat(text));
      return id;
    }
    this.#cells.allocate(id, size);
    const { bytes, view } = this.#slab(id);
    view.setUint16(this.#offsets.get(id) + OWNER_BYTES, text.length, true);
    putText(bytes, this.#offsets.get(id) + TEXT_AT, text);
    return id;
  }

  remove(id: number): void {
    const text = this.text(id);
    this.#order.remove(this.#seek(text), id);
    if (!this.#long.delete(id)) this.#cells.free(this.#slab(id), this.#offsets.get(id));
    this.#meter.bytes -= cellBytes(TEXT_AT + text.length);
    this.#ids.giveBack(id);
  }

  /** In order. */
  withPrefix(prefix: string): Int32Array {
    const span = this.#span(prefix);
    const ids = new Int32Array(this.#order.count(span));
    this.#order.copy(span, ids);
    return ids;
  }

  countWithPrefix(prefix: string): number {
    return this.#order.count(this.#span(prefix));
  }

  /**
   * Goes through the ids in order. `visit` returns a text, and the walk skips to the first later id that is
   * not before it.
   */
  walk(visit: (id: number) => string): void {
    for (let position = 0, id = this.#order.at(0); id !== NONE; id = this.#order.at(position)) {
      const next = visit(id);
      position = this.#order.seekAfter(position, (other) => this.#compare(other, next) < 0);
    }
  }

  /** See {@link SortedIds.nth}. */
  nth(rank: number, fromEnd: boolean): number {
    return this.#order.nth(rank, fromEnd);
  }

  /** The first `limit` ids that pass the test, in order. */
  firstWhere(limit: number, isWanted: (id: number) => boolean): number[] {
    return this.#order.first(limit, isWanted);
  }

  /** The first `limit` of a set of ids, in order. */
  firstOf(ids: Int32Array, limit: number): number[] {
    if (isDense(ids.length, this.lastId)) {
      return this.firstWhere(Math.min(limit, ids.length), membership(ids, this.lastId));
    }
    return Array.from(ids, (id) => ({ id, text: this.text(id) }))
      .sort((a, b) => (a.text < b.text ? -1 : 1))
      .slice(0, limit)
      .map(({ id }) => id);
  }

  /** Gives each of these ids, which it may overwrite, a number that sorts like its text. */
  ranks(ids: Int32Array): (id: number) => number {
    if (!isDense(ids.length, this.lastId)) {
      const few = new Map(
        this.firstOf(distinct(ids, this.lastId), ids.length).map((id, rank) => [id, rank]),
      );
      return (id) => few.get(id) as number;
    }
    const ordered = this.withPrefix('');
    const ranks = new Int32Array(this.lastId + 1);
    for (let rank = 0; rank < ordered.length; rank++) ranks[ordered[rank] as number] = rank;
    return (id) => ranks[id] as number;
  }

  #slab(id: number): Slab {
    return this.#cells.slab(this.#slabs.get(id));
  }

  #span(prefix: string): Span {
    // No byte is as high as this char.
    return { start: this.#seek(prefix), end: this.#seek(`${prefix}\u0100`) };
  }

  #seek(text: string): number {
    return this.#order.seek((id) => this.#compare(id, text) < 0);
  }

  #idAt(position: number, text: string): number {
    const id = this.#order.at(position);
    return id !== NONE && this.#compare(id, text) === 0 ? id : NONE;
  }

  #compare(id: number, text: string): number {
    const at = this.#offsets.get(id);
    if (at === IN_HEAP) return this.text(id) < text ? -1 : Number(this.text(id) > text);
    const { bytes, view } = this.#slab(id);
    const length = view.getUint16(at + OWNER_BYTES, true);
    for (let i = 0, end = Math.min(length, text.length); i < end; i++) {
      const difference = (bytes[at + TEXT_AT + i] as number) - text.charCodeAt(i);
      if (difference !== 0) return difference;
    }
    return length - text.length;
  }
}
