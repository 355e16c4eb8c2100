import { Column, IdPool, type Meter, NONE } from './column.ts';
import { SortedIds, type Span } from './sorted-ids.ts';
import { temporary } from './workspace.ts';

export interface Range {
  readonly min: number;
  readonly max: number;
  readonly minOpen?: boolean;
  readonly maxOpen?: boolean;
}

/**
 * Pairs of a document and a value, found by either. A value is a number, a geohash, a deadline, or the
 * id of a term or vector.
 */
export class Postings {
  readonly #ids: IdPool;
  readonly #values: Column;
  readonly #documents: Column;
  /** The postings of a document are a linked list. */
  readonly #heads: Column;
  readonly #next: Column;
  /** By value, then by id. */
  readonly #order: SortedIds;
  /** False: no document has several values. It may differ between nodes. */
  mayRepeat = false;

  constructor(meter: Meter) {
    this.#ids = new IdPool(meter);
    this.#values = new Column(meter, Float64Array);
    this.#values.set(NONE, Number.NaN);
    this.#documents = new Column(meter);
    this.#heads = new Column(meter);
    this.#next = new Column(meter);
    this.#order = new SortedIds(meter);
  }

  get size(): number {
    return this.#order.size;
  }

  has(document: number): boolean {
    return this.#heads.get(document) !== NONE;
  }

  /** The document's first value, or NaN. */
  firstOf(document: number): number {
    return this.#values.get(this.#heads.get(document));
  }

  valuesOf(document: number): number[] {
    const values: number[] = [];
    for (let id = this.#heads.get(document); id !== NONE; id = this.#next.get(id))
      values.push(this.#values.get(id));
    return values;
  }

  /** Replaces the values of a document. */
  set(document: number, values: readonly number[]): void {
    this.mayRepeat ||= values.length > 1;
    let previous = NONE;
    let id = this.#heads.get(document);
    let kept = 0;
    for (; id !== NONE && this.#values.get(id) === values[kept]; kept++) {
      previous = id;
      id = this.#next.get(id);
    }
    for (; id !== NONE; id = this.#next.get(id)) {
      this.#order.remove(this.#seek(this.#values.get(id), id), id);
      this.#ids.giveBack(id);
    }
    for (let i = values.length - 1; i >= kept; i--)
      id = this.#add(document, values[i] as number, id);
    if (previous === NONE) this.#heads.set(document, id);
    else this.#next.set(previous, id);
  }

  span({ min, max, minOpen, maxOpen }: Range): Span {
    const beyond = this.#ids.last + 1;
    return {
      start: this.#seek(min, minOpen === true ? beyond : NONE),
      end: this.#seek(max, maxOpen === true ? NONE : beyond),
    };
  }

  count(spans: readonly Span[]): number {
    return spans.reduce((sum, span) => sum + this.#order.count(span), 0);
  }

  /** A document comes once for each of its values in the spans. */
  documentsIn(spans: readonly Span[]): Int32Array {
    const found = temporary(Int32Array, this.count(spans));
    spans.reduce((at, span) => this.#order.copy(span, found, at), 0);
    return this.#documents.gather(found, found);
  }

  /** The first value of each document; NaN if it has none. */
  firstOfEach(documents: Int32Array): Float64Array {
    const heads = this.#heads.gather(documents, temporary(Int32Array, documents.length));
    return this.#values.gather(heads, new Float64Array(heads.length));
  }

  /** Where values are ids: all of these documents, and for each the place of its document. */
  idsOfEach(documents: Int32Array): { ids: Int32Array; places: Int32Array } {
    const heads = this.#heads.gather(documents, temporary(Int32Array, documents.length));
    let most = heads.length;
    if (this.mayRepeat)
      for (const head of heads)
        for (let id = this.#next.get(head); id !== NONE; id = this.#next.get(id)) most++;
    const postings = new Int32Array(most);
    const places = new Int32Array(most);
    let count = 0;
    for (let place = 0; place < heads.length; place++) {
      for (let id = heads[place] as number; id !== NONE; id = this.#next.get(id)) {
        postings[count] = id;
        places[count++] = place;
      }
    }
    const ids = postings.subarray(0, count);
    return { ids: this.#values.gather(ids, ids), places };
  }

  /** The value that has `rank` others before it, or after it; NaN if there are too few. */
  nth(rank: number, fromEnd: boolean): number {
    return this.#values.get(this.#order.nth(rank, fromEnd));
  }

  /** The document with the lowest value, or {@link NONE}. */
  get lowest(): number {
    return this.#documents.get(this.#order.at(0));
  }

  /** Values that {@link some} has tested. */
  tested = 0;

  some(document: number, test: (value: number) => boolean): boolean {
    for (let id = this.#heads.get(document); id !== NONE; id = this.#next.get(id)) {
      this.tested++;
      if (test(this.#values.get(id))) return true;
    }
    return false;
  }

  #add(document: number, value: number, next: number): number {
    const id = this.#ids.take();
    // Without -0, which would equal an old 0 on one node and be new on another.
    this.#values.set(id, value + 0);
    this.#documents.set(id, document);
    this.#next.set(id, next);
    this.#order.insert(this.#seek(value, id), id);
    return id;
  }

  #seek(value: number, id: number): number {
    return this.#order.seek((other) => {
      const otherValue = this.#values.get(other);
      return otherValue < value || (otherValue === value && other < id);
    });
  }
}
