import { fail } from '../../base/assert.ts';
import { FIFTH_LEVEL, FOURTH_LEVEL } from '../../base/feature-level.ts';
import { MIN_ENTRY_BYTES } from '../../budget/budget.ts';
import { HashValue } from '../../keyspace/hash/value.ts';
import type { Database, Keyspace } from '../../keyspace/keyspace.ts';
import { parseDouble } from '../../resp/numbers.ts';
import { hasSameManualRules, type Placement } from '../../slots/placement.ts';
import { type Field, readSchema, type Schema, type Source } from '../schema.ts';
import { Column, type Meter, NONE } from '../tables/column.ts';
import { Dictionary } from '../tables/dictionary.ts';
import { retain } from '../tables/id-sets.ts';
import { Postings } from '../tables/postings.ts';
import { languageNamed } from '../text/stemmers.ts';
import { isFullText, TextIndex } from '../text/text-index.ts';
import {
  type Document,
  documentAllowance,
  documentOf,
  type Failure,
  type FieldValues,
  isComplete,
  scalarAt,
} from './extract.ts';
import { FieldIndex } from './fields.ts';
import { Footprint } from './footprint.ts';
import { KeyScan } from './key-scan.ts';
import { LargeFields } from './large-fields.ts';
import { documentLimit, UNLIMITED } from './limits.ts';
import { Membership } from './membership.ts';
import { Prefixes } from './prefixes.ts';
import { Uses } from './uses.ts';

/** With more changed keys waiting, the index is built anew. */
const MAX_CHANGED_KEYS = 250_000;
/** Tables do not shrink. So a large index that has lost nearly all documents is built anew too. */
const FEW_DOCUMENTS = 100;
const MANY_DOCUMENTS = 10_000;
/** Added to the state of a document with a value that does not fit its field. No query finds it. */
const FAILED = 0x8000;
/** Added instead for a key that the FILTER rejects. It is kept only for the deadlines of its fields. */
const REJECTED: number = 2 * FAILED;
/** Bytes in the tables for each document, besides its key and values. */
const DOCUMENT_WEIGHT = 50;
/** Bytes of the smallest tables of a field, and of a field with vectors. */
const FIELD_WEIGHT = 16_000;
const VECTOR_FIELD_WEIGHT = 72_000;

/**
 * The contents of one index on this node. They are derived from database 0, and never stored. A write only
 * notes its key, and {@link step} does the work. Ids differ between nodes, so no reply or charge
 * depends on them.
 */
export class SearchIndex implements Meter {
  bytes = 0;
  /** An estimate of {@link bytes} that is the same on all nodes that are up to date. */
  weight = 0;
  readonly #emptyWeight: number;
  readonly footprint: Footprint;
  readonly name: string;
  readonly definition: string;
  readonly uses: Uses;
  readonly #membership: Membership;
  readonly schema: Schema;
  readonly prefixes: Prefixes;
  readonly db: Database;
  /** The id of a key is that of its document. */
  readonly keys: Dictionary = new Dictionary(this);
  /** By document: when it was last written, as `Database.writtenAt` says. */
  readonly versions: Column = new Column(this, Float64Array);
  readonly #ownScores: Column = new Column(this, Float64Array);
  /** By document: 0, or twice the place of the field that keeps it out, plus 2, or 3 if it is too large. */
  readonly #failures: Column = new Column(this);
  readonly #keyspace: Keyspace;
  readonly #hasWords: boolean;
  #text: TextIndex | null = null;
  readonly #fields: Map<Field, FieldIndex> = new Map();
  readonly #largeFields: LargeFields = new LargeFields(this);
  /** A document's slot plus 1, and perhaps {@link FAILED}. 0: the id is free. */
  readonly #states: Column = new Column(this);
  readonly #weights: Column = new Column(this);
  /**
   * The keys of documents that the smallest limit would keep out, each with the limit that it was read
   * under.
   */
  readonly #costly: Map<string, number> = new Map();
  #limit = 0;
  #level = 0;
  /** The number of documents by state. */
  readonly #counts: Map<number, number> = new Map();
  /** Their sums for the slots that the group serves by this map. */
  #served: { readonly slots: Keyspace['slots']; documents: number; failures: number } = {
    slots: null,
    documents: 0,
    failures: 0,
  };
  /** When a document or one of its fields expires. That may be long before an entry deletes it. */
  readonly #deadlines: Postings = new Postings(this);
  /** Keys to look at again, each with the entry that changed it. */
  readonly #changed: Map<string, number> = new Map();
  readonly #queue: string[] = [];
  /** Where the build is. Other indexes may share it. */
  scan: KeyScan;
  /** A flush replaces them. */
  readonly #pages: object;
  #placement: Placement | undefined;
  #latestClock = 0;
  #hasOverflowed = false;
  /** No document was indexed after this entry. */
  changedAt: number;
  #unseenUpTo: number;

  constructor(keyspace: Keyspace, definition: string, name = '', uses: Uses = new Uses()) {
    this.name = name;
    this.uses = uses;
    uses.note(keyspace.clock);
    this.#keyspace = keyspace;
    this.definition = definition;
    this.schema = readSchema(JSON.parse(definition), keyspace.level);
    this.#membership = new Membership(keyspace, name, this.schema);
    this.prefixes = new Prefixes(this.schema.prefixes);
    this.#hasWords = this.schema.hasFullText && [...this.schema.fields.values()].some(isFullText);
    this.db = keyspace.database(0);
    this.#pages = this.db.pages;
    this.#placement = keyspace.slots?.state.placement;
    this.scan = new KeyScan(this.db);
    this.changedAt = keyspace.index;
    this.#unseenUpTo = keyspace.index;
    for (const field of this.schema.fields.values())
      this.weight += field.vector === null ? FIELD_WEIGHT : VECTOR_FIELD_WEIGHT;
    this.#emptyWeight = this.weight;
    this.footprint = new Footprint(definition, this.schema.fields.size);
    this.footprint.addTables(this.bytes);
  }

  /** Whether it must be replaced by a new one. */
  get isObsolete(): boolean {
    if (this.#hasOverflowed || this.#keyspace.database(0).pages !== this.#pages) return true;
    if (this.#membership.isOutdated) return true;
    if (this.keys.size < FEW_DOCUMENTS && this.keys.lastId > MANY_DOCUMENTS) return true;
    if (
      this.schema.hasFullText !== this.#keyspace.level >= FOURTH_LEVEL &&
      dependsOnLevel(this.schema)
    )
      return true;
    // Feature level 5 has other terms and paths, and orders the writes of an entry.
    if (this.schema.level < FIFTH_LEVEL && this.#keyspace.level >= FIFTH_LEVEL) return true;
    // An automatic rule writes the keys anew whose slots it changes.
    const placement = this.#keyspace.slots?.state.placement;
    if (!hasSameManualRules(this.#placement, placement)) return true;
    this.#placement = placement;
    return false;
  }

  /** The part of the backlog that writes have caused. {@link step} takes it first. */
  get changedKeys(): number {
    return this.#queue.length;
  }

  get isBuilding(): boolean {
    return this.scan.left > 0;
  }

  /** Up to this entry, documents may have had values that the index has never seen. */
  get unseenUpTo(): number {
    return Math.max(this.#unseenUpTo, this.scan.lastStepAt);
  }

  /** Null: it has no TEXT field, or the feature level is 3. */
  get text(): TextIndex | null {
    if (this.#hasWords && this.#text === null) {
      const { bytes } = this;
      this.#text = new TextIndex(this, this.schema, this.db.hash.of('words'));
      this.footprint.addTables(this.bytes - bytes);
    }
    return this.#text;
  }

  /** What the document's score is multiplied by. */
  ownScore(document: number): number {
    const { score, scoreField } = this.schema;
    return scoreField === null ? Math.fround(score) : this.#ownScores.get(document);
  }

  /** The documents of this group's slots that are kept out. */
  failures(): (Failure & { readonly document: number })[] {
    const { slots } = this.#keyspace;
    const isFailed = (document: number): boolean =>
      this.#failures.get(document) !== 0 &&
      slots?.serves((this.#states.get(document) % FAILED) - 1) !== false;
    return Array.from(retain(this.allDocuments(), isFailed), (document) => {
      const code = this.#failures.get(document);
      return { document, place: (code >> 1) - 1, isTooLarge: code % 2 === 1 };
    });
  }

  /** Even empty tables take memory, so they are made by the first step or search, which have limits. */
  field(field: Field): FieldIndex {
    let index = this.#fields.get(field);
    if (index === undefined) {
      const { bytes } = this;
      index = new FieldIndex(this, field, this.schema.hasFullText);
      this.footprint.addTables(this.bytes - bytes);
      this.#fields.set(field, index);
    }
    return index;
  }

  get vectorBytes(): number {
    let bytes = 0;
    for (const { vectors } of this.#fields.values()) bytes += vectors?.bytes ?? 0;
    return bytes;
  }

  /** About how many used bytes the deletion of this key frees. */
  bytesOf(key: string): number {
    return this.footprint.shareOf(this.#weights.get(this.keys.find(key)));
  }

  /** Called in the middle of a write, for a key with one of its prefixes. */
  noteChange(key: string): void {
    if (this.#hasOverflowed) return;
    const { index } = this.#keyspace;
    const earlier = this.#changed.get(key);
    if (earlier === undefined) {
      this.#changed.set(key, index);
      this.#hasOverflowed = this.#queue.push(key) > MAX_CHANGED_KEYS;
    } else if (earlier !== index) this.#unseenUpTo = index;
  }

  /** The number of steps until it is up to date for a search at `time`. */
  backlogAt(time: number): number {
    const due = [this.#deadlines.span({ min: 0, max: time })];
    return this.scan.left + this.#queue.length + this.#deadlines.count(due);
  }

  /** Looks at one key that has changed or expired. False: there is none. */
  step(limit: number = documentLimit(this.#keyspace)): boolean {
    this.#adopt(limit);
    const key = this.#nextKey();
    if (key !== undefined) this.#update(key);
    return key !== undefined;
  }

  /** The scan has come to a key with one of its prefixes. */
  visit(key: string): void {
    this.#adopt(documentLimit(this.#keyspace));
    this.#update(key);
  }

  /**
   * Takes all steps that are left. False: the whole index would weigh more than `maxWeight`, and it has
   * stopped there. That answer does not depend on how far this node had come.
   */
  catchUp(limit: number, maxWeight: number): boolean {
    this.#adopt(limit);
    // The commit of a transaction across groups runs at an earlier time, when less had expired.
    if (this.db.goneBy < this.#latestClock)
      for (const key of this.db.keysDueBy(this.#latestClock))
        if (this.prefixes.covers(key)) this.#update(key);
    if (this.#stepsUpTo(maxWeight)) return true;
    // Documents that have changed may weigh less by now.
    for (const key of this.#queue) this.#setWeight(this.keys.find(key), 0);
    while (this.#nextDue !== NONE) this.#update(this.keys.text(this.#nextDue));
    return this.#stepsUpTo(maxWeight);
  }

  #stepsUpTo(maxWeight: number): boolean {
    while (this.weight <= maxWeight) if (!this.step(this.#limit) && !this.#stepAlone()) return true;
    return false;
  }

  /** Takes a step of the build without the other indexes. False: the build is complete. */
  #stepAlone(): boolean {
    if (!this.isBuilding) return false;
    if (this.scan.isShared) this.scan = this.scan.copy();
    const key = this.scan.next(this.#keyspace.index);
    if (key !== undefined && this.prefixes.covers(key)) this.#update(key);
    return key !== undefined;
  }

  /** A new leader may grant another limit, under which other documents fail. */
  #adopt(limit: number): void {
    const { level, index } = this.#keyspace;
    if (limit === this.#limit && level === this.#level) return;
    this.#limit = limit;
    this.#level = level;
    for (const [key, used] of this.#costly) {
      // Below level 4 the next entry would need the document again.
      const isStale = level < FOURTH_LEVEL ? used < limit : used !== limit;
      if (!isStale || this.#changed.has(key)) continue;
      this.#changed.set(key, index);
      this.#queue.push(key);
    }
  }

  /** Whether queries may find the document: it is intact, and in a slot that this group serves. */
  readonly isVisible = (document: number): boolean => {
    const state = this.#states.get(document);
    return state !== 0 && state < FAILED && this.#keyspace.slots?.serves(state - 1) !== false;
  };

  /** Ascending, with those that are not visible. */
  allDocuments(): Int32Array {
    return this.#states.usedIds(this.keys.size);
  }

  /** Removes the others in place. */
  keepVisible(documents: Int32Array): Int32Array {
    return this.count().documents === this.keys.size
      ? documents
      : retain(documents, this.isVisible);
  }

  /** In the slots that this group serves. */
  count(): { documents: number; failures: number } {
    const { slots } = this.#keyspace;
    if (this.#served.slots !== slots) {
      this.#served = { slots, documents: 0, failures: 0 };
      this.#counts.forEach((count, state) => {
        this.#countServed(state, count);
      });
    }
    return { documents: this.#served.documents, failures: this.#served.failures };
  }

  #countServed(state: number, more: number): void {
    if (
      state === 0 ||
      state >= REJECTED ||
      this.#served.slots?.serves((state % FAILED) - 1) === false
    )
      return;
    if (state < FAILED) this.#served.documents += more;
    else this.#served.failures += more;
  }

  document(key: string): Document {
    return documentOf(this.schema, this.db.peek(key)) ?? fail('an indexed key exists');
  }

  get #nextDue(): number {
    // Every index is asked in every turn.
    if (this.#deadlines.size === 0) return NONE;
    const document = this.#deadlines.lowest;
    return this.#deadlines.firstOf(document) <= this.db.goneBy ? document : NONE;
  }

  #nextKey(): string | undefined {
    if (this.isBuilding) this.#unseenUpTo = this.#keyspace.index;
    const changed = this.#queue.pop();
    if (changed !== undefined) {
      this.#changed.delete(changed);
      if (this.db.nextDeadline() <= this.db.goneBy) this.#unseenUpTo = this.#keyspace.index;
      return changed;
    }
    return this.#nextDue === NONE ? undefined : this.keys.text(this.#nextDue);
  }

  #update(key: string): void {
    const { db, schema } = this;
    this.#latestClock = Math.max(this.#latestClock, db.goneBy);
    const found = documentOf(schema, db.peek(key));
    const isWhole = found !== undefined && (!db.isForeign(key) || isComplete(found));
    const verdict = isWhole ? this.#membership.judge(key, found) : null;
    const document = verdict === 'fails' ? undefined : found;
    const id = document === undefined ? this.keys.find(key) : this.keys.intern(key);
    if (id === NONE) return;
    this.changedAt = this.#keyspace.index;
    const isReadable = document !== undefined && verdict === 'passes';
    if (isReadable && !this.isBuilding) this.uses.note(this.#keyspace.clock);
    if (this.#costly.size > 0) this.#costly.delete(key);
    if (!isReadable) this.#largeFields.forget(id);
    this.#failures.set(id, verdict === 'too large' ? 3 : 0);
    const values = isReadable ? this.#read(key, id, document) : null;
    let weight = document === undefined ? 0 : DOCUMENT_WEIGHT + key.length;
    for (const field of values ?? []) weight += field.weight ?? 0;
    this.#setWeight(
      id,
      weight + this.#setWords(id, values === null ? undefined : document, values),
    );
    this.versions.set(id, document === undefined ? 0 : db.writtenAt(key));
    let i = 0;
    for (const field of this.schema.fields.values())
      this.field(field).set(id, values?.[i++] ?? {}, this.changedAt);
    this.#deadlines.set(id, document === undefined ? [] : deadlineOf(db, key, document));
    if (document === undefined) {
      this.#setState(id, 0);
      this.keys.remove(id);
    } else {
      const flag = verdict === 'fails for now' ? REJECTED : FAILED;
      this.#setState(id, db.slotOf(key) + 1 + (values === null ? flag : 0));
    }
    this.footprint.update(this.bytes, this.weight - this.#emptyWeight);
  }

  /** Also sets the document's own score. Returns the weight of the words. */
  #setWords(id: number, document: Document | undefined, values: FieldValues[] | null): number {
    const { language, languageField, score, scoreField } = this.schema;
    const valueAt = (source: Source | null): string =>
      (source && document && scalarAt(document, source, documentAllowance(MIN_ENTRY_BYTES))) ?? '';
    if (scoreField !== null) {
      const own = Math.fround(parseDouble(valueAt(scoreField)) ?? score);
      this.#ownScores.set(id, Number.isFinite(own) ? own : Math.fround(score));
    }
    const own = languageField === null ? undefined : languageNamed(valueAt(languageField));
    return this.text?.set(id, values ?? [], own ?? language, this.changedAt) ?? 0;
  }

  #read(key: string, id: number, document: Document): FieldValues[] | null {
    let allowance = documentAllowance(documentLimit(this.#keyspace));
    let values = this.#largeFields.extract(this.schema, id, document, allowance);
    if (allowance.budget.commandBytes > MIN_ENTRY_BYTES) {
      this.#costly.set(key, this.#limit);
      if (values === null && this.#limit === UNLIMITED) {
        allowance = documentAllowance(UNLIMITED);
        values = this.#largeFields.extract(this.schema, id, document, allowance);
        // It would remember charges that are too low for a later reading under a limit.
        this.#largeFields.forget(id);
      }
    }
    const { failure } = allowance;
    if (failure !== undefined)
      this.#failures.set(id, 2 * failure.place + (failure.isTooLarge ? 3 : 2));
    return values;
  }

  #setWeight(document: number, weight: number): void {
    this.weight += weight - this.#weights.get(document);
    this.#weights.set(document, weight);
  }

  #setState(document: number, state: number): void {
    const old = this.#states.get(document);
    if (old === state) return;
    this.#states.set(document, state);
    this.#countServed(old, -1);
    this.#countServed(state, 1);
    if (old !== 0) this.#counts.set(old, (this.#counts.get(old) ?? 0) - 1);
    if (state !== 0) this.#counts.set(state, (this.#counts.get(state) ?? 0) + 1);
  }
}

/** The next time at which the document changes without a write, if any. */
function deadlineOf(db: Database, key: string, document: Document): number[] {
  let next = db.deadline(key) ?? Number.POSITIVE_INFINITY;
  if (document instanceof HashValue) {
    if (document.nextDeadline() > db.goneBy) next = Math.min(next, document.nextDeadline());
    else
      document.forEach((_field, _value, deadline) => {
        next = Math.min(next, deadline ?? next);
      });
  }
  return next === Number.POSITIVE_INFINITY ? [] : [next];
}

/** Feature level 4 indexes texts anew, and changes what filters, slices and `..` find in JSON. */
function dependsOnLevel({ fields }: Schema): boolean {
  return [...fields.values()].some(
    ({ type, path }) => type === 'TEXT' || (path !== null && /[?:]|\.\./.test(path.text)),
  );
}
