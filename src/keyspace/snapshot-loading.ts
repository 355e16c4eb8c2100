import { type Span, textIn } from '../base/bytes.ts';
import type { LogIndex } from '../base/ids.ts';
import { HAS_DEADLINE, HAS_PLACE, type KeyPages, PAGE_BITS, PAGE_KEYS } from './key-pages.ts';
import { type Database, FOLLOW_STATE_KEY, type Keyspace, LOAD_STATE_KEY } from './keyspace.ts';
import type { SavedKeyspace } from './saved.ts';
import { ByteReader, Malformed } from './snapshot/byte-reader.ts';
import { Changes, type SnapshotTotals } from './snapshot/changes.ts';
import type { Parts } from './snapshot/parts.ts';
import type { Restoring } from './snapshot/restoring.ts';
import type { TextParts } from './snapshot/text-parts.ts';
import { TextReference } from './snapshot/text-reference.ts';
import { type Trial, TrialTexts } from './snapshot/trial.ts';
import type { LoadContext, ValueLoader } from './snapshot/value-form.ts';
import type { RecordPlace } from './snapshot/writing.ts';
import { stampOf } from './tables/write-order.ts';
import type { Value } from './value.ts';
import { decodeValue, Reference } from './value-codec.ts';

/** What a snapshot says about itself, besides the keyspace's state. */
export interface SnapshotFacts {
  /** Its number. */
  readonly snapshot: number;
  /** Ids below this are taken. */
  readonly nextId: number;
  /** Over all records that belong to it. */
  readonly totals: SnapshotTotals;
}

/** Memory of an {@link Owner}. */
const OWNER_BYTES = 300;

/** A database that is being filled. */
interface Target {
  readonly database: Database;
  /** Keys it must have in the end. */
  readonly keys: number;
  /** Keys that a trial has read and dropped. */
  dropped?: number;
}

/** Where a large value belongs. */
interface Owner {
  readonly database: Database;
  readonly entry: number;
  readonly reference: Reference;
}

/**
 * Fills a keyspace from a snapshot: first the records of all {@link keyIds}, then all others, parts
 * in increasing order. Throws {@link Malformed} on anything never written this way.
 */
export class SnapshotLoading {
  readonly #keyspace: Keyspace;
  readonly #saved: SavedKeyspace;
  readonly #facts: SnapshotFacts;
  readonly #context: LoadContext;
  /** By the ids of their keys. */
  readonly #targets: Map<number, Target> = new Map();
  readonly #owners: Map<number, Owner> = new Map();
  /** The long texts of databases, by their ids. */
  readonly #texts: Map<number, TextParts> = new Map();
  readonly #trial: Trial | undefined;
  readonly #trialTexts: Map<number, TrialTexts> = new Map();
  #value: { readonly id: number; readonly owner: Owner; readonly loader: ValueLoader } | null =
    null;
  #records = 0;
  #sum = 0;
  /** Keys restored so far. */
  keys = 0;

  constructor(keyspace: Keyspace, saved: SavedKeyspace, facts: SnapshotFacts, trial?: Trial) {
    this.#trial = trial;
    this.#keyspace = keyspace;
    this.#saved = saved;
    this.#facts = facts;
    const changes = new Changes();
    changes.resume(facts.snapshot, facts.nextId);
    keyspace.reset(saved, changes);
    this.#context = { changes, hash: keyspace.hash };
    saved.databases.forEach(({ id, keys }, index) => {
      this.#targets.set(id, { database: keyspace.database(index), keys });
    });
    saved.replaced?.forEach(({ id, keys }, index) => {
      this.#targets.set(id, { database: keyspace.replaced.databases[index] as Database, keys });
    });
    const { programs } = saved;
    if (programs !== undefined) {
      this.#targets.set(programs.id, { database: keyspace.programs, keys: programs.keys });
    }
    for (const { database, keys } of this.#targets.values())
      if (this.#keeps(database)) database.reserve(keys);
  }

  /** A trial keeps only the system keyspace. */
  #keeps(database: Database): boolean {
    return this.#trial === undefined || database === this.#keyspace.programs;
  }

  /** Ids whose records come first. */
  get keyIds(): readonly number[] {
    return [...this.#targets.keys()];
  }

  /** Number of keys in the snapshot. */
  get totalKeys(): number {
    return [...this.#targets.values()].reduce((sum, { keys }) => sum + keys, 0);
  }

  /** Loads one record. Returns false if nothing refers to it, so that it can be deleted. */
  record(place: RecordPlace, sum: number, payload: Buffer): boolean {
    const from = new ByteReader(payload);
    if (this.#trialTexts.get(place.id)?.load(place.part, from) !== true) {
      const parts = this.#partsFor(place, from, payload.length);
      if (parts === null) return false;
      if (this.#trial === undefined)
        parts.wrote(place.part, { snapshot: place.snapshot, sum, bytes: payload.length });
    }
    this.#records++;
    this.#sum += sum;
    return true;
  }

  #partsFor(place: RecordPlace, from: ByteReader, bytes: number): Parts | null {
    const { id, part } = place;
    const target = this.#targets.get(id);
    if (target !== undefined) return this.#page(target, part, from);
    if (id === this.#saved.deletions) {
      if (!this.#keyspace.deletions.load(part, from)) return null;
      return this.#keyspace.deletions;
    }
    const texts = this.#texts.get(id);
    if (texts !== undefined) return texts.load(part, from) ? texts : null;
    if (this.#value?.id !== id) this.#nextValue(id);
    if (this.#trial !== undefined) this.#skipIfTooLarge(this.#trial, bytes);
    const { loader } = this.#value ?? { loader: null };
    return loader?.part(part, from) === true ? loader.parts : null;
  }

  #skipIfTooLarge(trial: Trial, bytes: number): void {
    const value = this.#value;
    if (value !== null && !this.#keeps(value.owner.database) && !trial.admits(bytes)) {
      this.#owners.delete(value.id);
      this.#value = null;
    }
    if (this.#value === null && trial.skippedValues > 0) trial.unreadRecords++;
  }

  #page(target: Target, page: number, from: ByteReader): KeyPages | null {
    const { database, keys } = target;
    const size = target.dropped ?? database.size;
    if (page << PAGE_BITS >= keys) return null;
    if (size !== page << PAGE_BITS) throw new Malformed(`keys are missing before page ${page}`);
    const count = Math.min(PAGE_KEYS, keys - size);
    const read = (restoring: Restoring | null): void => {
      for (let i = 0; i < count; i++) this.#key(database, restoring, from);
    };
    if (this.#keeps(database)) database.restoreWith(read);
    else {
      read(null);
      target.dropped = size + count;
    }
    from.end();
    const { texts } = database.pages;
    if (texts !== null) this.#texts.set(texts.id, texts);
    this.keys += count;
    return database.pages;
  }

  #key(database: Database, restoring: Restoring | null, from: ByteReader): void {
    const name = from.span();
    const version = from.varint() as LogIndex;
    const flags = from.byte();
    const stamp = (flags & HAS_PLACE) === 0 ? version : stampOf(version, from.varint());
    const deadline = (flags & HAS_DEADLINE) === 0 ? undefined : from.double();
    if (restoring === null) {
      this.#tryValue(database, name, from);
      return;
    }
    let entry = restoring.bytes(name, from);
    if (entry === -1) {
      const value = decodeValue(from, this.#context);
      const isWhole = !(value instanceof Reference);
      entry = restoring.value(textIn(name), isWhole ? value : 0);
      if (!isWhole) this.#owners.set(value.id, { database, entry, reference: value });
    }
    restoring.date(entry, stamp, deadline);
  }

  #tryValue(database: Database, name: Span, from: ByteReader): void {
    const value = TextReference.read(from) ?? decodeValue(from, this.#context);
    if (value instanceof TextReference) {
      const texts = this.#trialTexts.get(value.id) ?? new TrialTexts(value.id);
      this.#trialTexts.set(value.id, texts);
      texts.expect(name, value);
    } else if (value instanceof Reference && this.#trial?.admits(OWNER_BYTES) === true)
      this.#owners.set(value.id, { database, entry: -1, reference: value });
  }

  #nextValue(id: number): void {
    this.#finishValue();
    const owner = this.#owners.get(id);
    if (owner === undefined) return;
    // The changes of the keyspace would keep a value alive.
    const context = this.#keeps(owner.database)
      ? this.#context
      : { ...this.#context, changes: new Changes() };
    this.#value = { id, owner, loader: owner.reference.loader(context) };
  }

  #finishValue(): void {
    if (this.#value === null) return;
    const { id, owner, loader } = this.#value;
    this.#value = null;
    const value = loader.finish();
    this.#owners.delete(id);
    if (!this.#keeps(owner.database)) return;
    this.#put(owner, value);
    this.#context.changes.met(loader.parts, owner.database.pages);
  }

  #put({ database, entry }: Owner, value: Value): void {
    database.restoreValue(entry, value);
  }

  /** All records have been passed in: checks that nothing is missing. */
  finish(): void {
    this.#finishValue();
    // A value with no parts left has no record that would start it.
    for (const [id, owner] of [...this.#owners]) {
      this.#value = { id, owner, loader: owner.reference.loader(this.#context) };
      this.#finishValue();
    }
    for (const texts of [...this.#texts.values(), ...this.#trialTexts.values()]) texts.loaded();
    const { records, sum } = this.#facts.totals;
    const missing = records - this.#records;
    const mayBeUnread = missing > 0 && missing <= (this.#trial?.unreadRecords ?? 0);
    if (!mayBeUnread && (missing !== 0 || this.#sum !== sum)) {
      throw new Malformed(
        `the snapshot has ${this.#records} records of ${records}, or other ones than were written`,
      );
    }
    for (const { database, keys, dropped } of this.#targets.values()) {
      const { index } = database;
      const size = dropped ?? database.size;
      if (size !== keys) throw new Malformed(`database ${index} has ${size} keys of ${keys}`);
    }
    this.#context.changes.totals = this.#facts.totals;
    this.#keyspace.isImporting = this.#keyspace.programs.has(LOAD_STATE_KEY);
    this.#keyspace.isFollowing = this.#keyspace.programs.has(FOLLOW_STATE_KEY);
    // Who looked before has seen only some of them.
    this.#keyspace.usersVersion++;
    this.#keyspace.restoreSlots();
  }
}
