import type { Field } from '../schema.ts';
import { Column, type Meter, NONE } from '../tables/column.ts';
import { Dictionary } from '../tables/dictionary.ts';
import { Postings } from '../tables/postings.ts';
import { VectorRows } from '../tables/vector-rows.ts';
import type { FieldValues } from './extract.ts';

/** Postings whose values are the ids of texts. */
export class Terms {
  readonly dictionary: Dictionary;
  readonly postings: Postings;
  readonly #uses: Column;
  readonly #changedAt: Column;
  #lastRemovedAt = 0;
  #allChangedAt = 0;

  constructor(meter: Meter, postings: Postings) {
    this.dictionary = new Dictionary(meter);
    this.postings = postings;
    this.#uses = new Column(meter);
    this.#changedAt = new Column(meter, Float64Array);
  }

  /** The number of documents with this term. */
  uses(id: number): number {
    return this.#uses.get(id);
  }

  /** No document that has or had the term was indexed after this entry. */
  changedAt(term: string): number {
    const id = this.dictionary.find(term);
    return Math.max(
      this.#allChangedAt,
      id === NONE ? this.#lastRemovedAt : this.#changedAt.get(id),
    );
  }

  /** A document has changed, and has too many terms to note that for each. */
  noteUnlistedChange(entry: number): void {
    this.#allChangedAt = entry;
  }

  /** `terms` has no duplicates. */
  set(document: number, terms: readonly string[], entry: number): void {
    const old = this.postings.valuesOf(document);
    const ids = terms.map((term, i) => this.dictionary.intern(term, old[i]));
    this.postings.set(document, ids);
    for (const id of ids) this.#count(id, 1, entry);
    for (const id of old) this.#count(id, -1, entry);
  }

  #count(id: number, more: number, entry: number): void {
    this.#uses.set(id, this.uses(id) + more);
    this.#changedAt.set(id, entry);
    if (this.uses(id) > 0) return;
    this.dictionary.remove(id);
    this.#lastRemovedAt = entry;
  }
}

/** What an index keeps of one field. */
export class FieldIndex {
  /** Numbers and geohashes, or ids in {@link terms} or {@link vectors}. */
  readonly postings: Postings;
  readonly terms: Terms | null = null;
  readonly vectors: VectorRows | null = null;
  /** Of a SORTABLE text or tag: the whole value. */
  readonly sortTexts: Terms | null = null;
  /** With INDEXMISSING: a 0 for each document without the field. */
  readonly missing: Postings | null = null;

  /** `hasFullText`: the words of a text are in the text index, and not here. */
  constructor(meter: Meter, { type, flags, vector }: Field, hasFullText = false) {
    this.postings = new Postings(meter);
    if (vector !== null) this.vectors = new VectorRows(meter, vector);
    if (flags.has('INDEXMISSING')) this.missing = new Postings(meter);
    if (type !== 'TAG' && type !== 'TEXT') return;
    if (type === 'TAG' || !hasFullText) this.terms = new Terms(meter, this.postings);
    if (flags.has('SORTABLE')) this.sortTexts = new Terms(meter, new Postings(meter));
  }

  set(document: number, values: FieldValues, entry: number): void {
    const { postings, terms, vectors } = this;
    if (values.isUnchanged === true) {
      terms?.noteUnlistedChange(entry);
      return;
    }
    this.missing?.set(document, values.isMissing === true ? [0] : []);
    this.sortTexts?.set(document, values.sortText === undefined ? [] : [values.sortText], entry);
    if (terms !== null) terms.set(document, values.terms ?? [], entry);
    else if (vectors === null) postings.set(document, values.numbers ?? []);
    else {
      for (const row of postings.valuesOf(document)) vectors.remove(row);
      postings.set(document, values.vectors?.map((vector) => vectors.add(vector)) ?? []);
    }
  }
}
