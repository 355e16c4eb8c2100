import { SECOND_LEVEL } from '../base/feature-level.ts';
import { type LogIndex, NO_INDEX, type UnixMs } from '../base/ids.ts';
import { accessWord } from './accesses.ts';
import { WEIGHT_UNIT } from './candidates.ts';
import { Expiry } from './expiry.ts';
import { HashValue } from './hash/value.ts';
import type { History } from './history.ts';
import { KeyPages } from './key-pages.ts';
import type { KeyChange } from './observer.ts';
import { ReadableDatabase } from './readable-database.ts';
import type { SavedEntry } from './saved.ts';
import { Restoring } from './snapshot/restoring.ts';
import { TEXTS_APART_LEVEL } from './snapshot/text-parts.ts';
import type { SharedState } from './state.ts';
import { ACCESSED, DEADLINE, HASH, WEIGHT } from './tables/entries.ts';
import type { KeyHash } from './tables/key-hash.ts';
import { KeyTable } from './tables/key-table.ts';
import { UnpackedValues } from './tables/unpacked-values.ts';
import { readOnly } from './trial/read-only.ts';
import { NEEDS_ENTRY } from './trial/trial.ts';
import type { Journal } from './undo/journal.ts';
import { KeyJournal, type RecordedKey } from './undo/key-journal.ts';
import { recordCounters, recordedKey, recordSwap } from './undo/records.ts';
import type { Value } from './value.ts';
import { noteLost } from './value-codec.ts';
import { keyBytes } from './weight.ts';

/** If more keys are removed at once, they are not remembered one by one, to save time. */
export const MAX_GONE_AT_ONCE = 100_000;
/** Measured bytes of the tables of a database without keys. */
const EMPTY_TABLES_BYTES = 4000;

/**
 * One numbered database: keys (latin1 strings, one char per byte), values, deadlines.
 *
 * A key whose deadline ≤ the logical clock is gone, whether or not it has been deleted yet. Write
 * methods (`find`, `set`, `delete`, …) delete such a key when they find it, at the same log
 * position on every node. Read methods (`read`, `peek`, …) run on one node only and change nothing
 * but the access time, which is a hint and not part of the replicated state.
 *
 * `changes` is the number of changes that INFO counts for a write, as in Redis.
 */
export class Database extends ReadableDatabase {
  /** This counter for caches grows with every change, rollbacks included. It differs between nodes. */
  revision = 0;
  #pages: KeyPages;
  #unpacked: UnpackedValues;
  /** This database's part of {@link SharedState.weight}. */
  weight = 0;
  #journal: Journal | undefined = undefined;
  /** Created by the first change under a journal. */
  #keyJournal: KeyJournal | undefined = undefined;

  /** `pagesId` is the id of the database's keys in the snapshot that they are loaded from. */
  constructor(index: number, state: SharedState, hash: KeyHash, pagesId?: number) {
    super(index, state, hash);
    this.#pages = this.#newPages(pagesId);
    this.#unpacked = new UnpackedValues(state, this.entries);
  }

  #newPages(id?: number): KeyPages {
    const keys = { entries: this.entries, expiry: this.expiry };
    return new KeyPages(this.state.changes, keys, id);
  }

  /** The keys, divided into the parts that snapshots write. */
  get pages(): KeyPages {
    return this.#pages;
  }

  /** The undo journal, which is set while a transaction may be rolled back. */
  get journal(): Journal | undefined {
    return this.#journal;
  }

  set journal(journal: Journal | undefined) {
    this.#journal = journal;
    this.#keyJournal = undefined;
  }

  /** The value of a key for a write. Deletes the key if its deadline has passed. */
  lookupWrite(key: string): Value | undefined {
    const { trial } = this.state;
    if (trial !== null) {
      const value = this.peek(key);
      return typeof value === 'object' ? readOnly(value, trial) : value;
    }
    const id = this.#findLive(key);
    return id === -1 ? undefined : this.expiry.value(id);
  }

  /** Sets a value and removes any deadline. */
  set(key: string, value: Value, changes = 1): void {
    const id = this.#findLive(key);
    if (id === -1) {
      this.#add(key, value, changes);
    } else {
      this.tellOverwrite(key, value);
      this.#put(id, key, value, changes);
      if (this.entries.word(id, DEADLINE) !== 0) this.expiry.clear(id);
    }
  }

  /** Sets a value; an existing key keeps its deadline. */
  update(key: string, value: Value, changes = 1): void {
    const id = this.#findLive(key);
    if (id === -1) this.#add(key, value, changes);
    else this.#put(id, key, value, changes);
  }

  /** Notes that the value of an existing key was changed in place. */
  touch(key: string, changes = 1): void {
    const id = this.#findLive(key);
    if (id !== -1) this.#edited(id, key, changes);
  }

  /** Like {@link touch}, for a change that WATCH ignores. */
  touchAside(key: string, changes = 1): void {
    // A trial that has come this far has not edited the value.
    if (this.state.trial !== null) return;
    const id = this.#findLive(key);
    if (id === -1) return;
    const stamp = this.entries.stamp(id);
    this.#edited(id, key, changes);
    this.entries.setVersion(id, stamp);
    this.state.crossGroup.noteUnversioned(this.entries.word(id, HASH), this.state.index);
  }

  /** Notes that the value of an existing key has another encoding, but the same content. */
  reweigh(key: string): void {
    const id = this.#findLive(key);
    if (id !== -1) this.#updateDerived(id, key, this.entries.value(id));
  }

  /** Returns whether the key existed. */
  delete(key: string, changes = 1): boolean {
    // A Redis master may delete a hash that counts as expired here only because of the master's own HDEL.
    const id = this.#findLive(key, this.state.isForSource && this.state.level > SECOND_LEVEL);
    if (id === -1) return false;
    this.#remove(id);
    this.state.dirty += changes;
    return true;
  }

  /**
   * Deletes the key because memory is full, unless it was changed since it had this version.
   * Returns whether it did.
   */
  evict(key: string, version: LogIndex): boolean {
    if (this.state.isPinned(this.index, key)) return false;
    const id = this.#findLive(key);
    if (id === -1 || this.candidates.version(id) !== version || this.isForeign(key)) return false;
    this.#remove(id, 'evicted');
    this.state.evicted++;
    return true;
  }

  /** Sets a key's last access time and LFU counter, as RESTORE and imports give them. */
  setUse(key: string, lastUse: UnixMs, frequency?: number): void {
    const id = this.table.find(key);
    if (id !== -1) this.entries.setWord(id, ACCESSED, accessWord(lastUse, frequency));
  }

  /** Sets a key's deadline in ms since the epoch. Returns whether the key existed. */
  expireAt(key: string, deadline: number, changes = 1): boolean {
    const id = this.#findLive(key);
    if (id === -1) return false;
    this.expiry.set(id, deadline);
    this.state.checksum.expires(this.entries.word(id, HASH), deadline);
    this.#edited(id, key, changes, 'deadline');
    return true;
  }

  /** Removes a key's deadline. Returns whether it had one. */
  persist(key: string): boolean {
    if (this.state.trial !== null && this.deadline(key) === undefined) return false;
    const id = this.#findLive(key);
    if (id === -1 || !this.expiry.clear(id)) return false;
    this.state.checksum.expires(this.entries.word(id, HASH), 0);
    this.#edited(id, key, 1, 'persisted');
    return true;
  }

  /** Removes all keys except those that are moving to or from another group. Returns how many. */
  flush(): number {
    if (this.state.slots?.isMoving !== true) return this.clear();
    const keys: string[] = [];
    this.forEachName((key) => keys.push(key));
    for (const key of keys.reverse()) this.delete(key);
    return keys.length;
  }

  /** Removes all keys. Returns how many there were. */
  clear(): number {
    const count = this.size;
    this.revision++;
    if (this.#journal === undefined) this.state.changes.emptied(this.#pages);
    else this.#recordClear(this.#journal);
    this.#noteAllGone();
    this.state.weight -= this.weight;
    this.weight = 0;
    this.entries = this.newEntries();
    this.table = new KeyTable(this.hash, this.entries);
    this.expiry = new Expiry(this.state, this.entries);
    this.slotIndex = null;
    this.#pages = this.#newPages();
    this.#unpacked = new UnpackedValues(this.state, this.entries);
    this.state.interests.noteDatabase(this.index);
    this.state.observer?.replaced(this.index);
    this.state.dirty += count;
    return count;
  }

  /** Sizes the table of an empty database for this many keys. */
  reserve(keys: number): void {
    this.table.reserve(keys);
  }

  /** Restores keys as they were saved, with their old versions. None of them may exist yet. */
  restore(page: readonly SavedEntry[]): void {
    this.restoreWith((restoring) => {
      for (const { key, value, version, deadline } of page) {
        restoring.date(restoring.value(key, value), version, deadline);
      }
    });
  }

  /** Like {@link restore}, for the keys that the callback adds. */
  restoreWith(add: (restoring: Restoring) => void): void {
    const first = this.size;
    this.revision++;
    const { entries, expiry, hash, pages, state } = this;
    const keys = { entries, expiry, hash, pages, unpacked: this.#unpacked };
    add(new Restoring(keys, accessWord(state.clock), (id, bytes) => this.#setWeight(id, bytes)));
    this.table.linkFrom(first);
    this.slotIndex = null;
  }

  /** Sets the value of entry `id`, which was restored without it. */
  restoreValue(id: number, value: Value): void {
    this.revision++;
    this.entries.setValue(id, value);
    this.#updateDerived(id, this.entries.key(id), value);
    this.expiry.keepIfEmptied(id);
  }

  /**
   * Deletes the key, or up to `limit` fields of the hash, with the earliest deadline, if that has passed.
   * Returns how many keys or fields were deleted, 0 if nothing has expired.
   */
  expireSome(limit: number): number {
    if (this.nextDeadline() > this.state.clock) return 0;
    const { id, what } = this.expiry.first();
    if (what === 'key') {
      this.#remove(id, 'expired');
      this.state.expired++;
      return 1;
    }
    this.#beforeWrite(id);
    const { gone, isEmpty } = this.expiry.expireFields(id, limit);
    if (isEmpty) this.#remove(id, 'fields-gone');
    else this.#edited(id, this.entries.key(id), 0, 'fields-expired');
    return gone;
  }

  /** Scans all keys for hashes without fields, which {@link Expiry.keepIfEmptied} explains. */
  treatEmptiedHashes(how: 'hide' | 'show' | 'delete'): void {
    for (let id = this.size - 1; id >= 0; id--) {
      const isEmptied = !this.entries.hasText(id) && this.expiry.keepIfEmptied(id, how === 'hide');
      if (isEmptied && how === 'delete') this.#remove(id, 'fields-gone');
    }
  }

  /** SWAPDB: `a` and `b` exchange numbers. */
  static swap(a: Database, b: Database): void {
    if (a.#journal !== undefined) recordSwap(a.#journal, a.state, a, b);
    a.#noteAllGone();
    b.#noteAllGone();
    const { index, history } = a;
    a.#renumber(b.index, b.history);
    b.#renumber(index, history);
  }

  #renumber(index: number, history: History): void {
    this.index = index;
    this.history = history;
    history.swappedAt = this.state.index;
    this.state.interests.noteDatabase(index);
    this.state.observer?.replaced(index);
  }

  /** Records for WATCH that all keys under this database number are about to disappear. */
  #noteAllGone(): void {
    if (this.size > MAX_GONE_AT_ONCE) this.history.clearedAt = this.state.index;
    else for (let id = 0; id < this.size; id++) this.#noteGone(id);
  }

  #noteGone(id: number): void {
    const version = this.history.present(this.entries.version(id));
    this.state.noteDeletion(this.index, this.entries.word(id, HASH), version);
  }

  /** Every change to an existing key begins here, and every new key passes {@link #add}. */
  #findLive(key: string, includesExpired = false): number {
    if (this.state.trial !== null) {
      if (this.has(key)) throw NEEDS_ENTRY;
      return -1;
    }
    const id = this.table.find(key);
    if (id === -1) return id;
    this.#beforeWrite(id);
    if (this.#journal !== undefined) this.#recordKey(this.#journal, id, key);
    if (includesExpired || !this.expiry.isGone(id)) return id;
    if (this.state.isForSource) this.expiry.keepIfEmptied(id);
    if (this.state.isFollowing) return -1;
    this.expiry.count(id);
    this.#remove(id, 'expired');
    // Looked up again so that the table remembers the key's hash if it is added now.
    return this.table.find(key);
  }

  /** Prepares entry `id` for a change: a running snapshot saves it, and a packed value is unpacked. */
  #beforeWrite(id: number): void {
    this.#pages.beforeKey(id);
    if (this.entries.hasText(id)) {
      this.#separateTexts(id);
      return;
    }
    const value = this.entries.isPacked(id) ? undefined : this.entries.value(id);
    if (typeof value === 'object') this.state.changes.found(value);
    else if (value !== undefined) return;
    this.#unpacked.open(id);
  }

  #separateTexts(id: number): void {
    const isNeeded = this.entries.longTexts > (this.#pages.texts?.count ?? 0);
    if (isNeeded && this.state.level >= TEXTS_APART_LEVEL) this.#pages.separateTexts(id);
  }

  /** Updates the bookkeeping after entry `id` has been given another value. */
  #placed(id: number, key: string, value: Value): void {
    if (typeof value === 'object') this.#unpacked.open(id);
    else this.#separateTexts(id);
    this.#written(id, key, value);
  }

  /** Returns the value for the undo journal. A short string is left out, because the journal has a copy. */
  #undoValue(id: number): Value {
    return this.entries.hasLongText(id) ? this.entries.value(id) : this.entries.outline(id);
  }

  #add(key: string, value: Value, changes: number): void {
    if (this.state.trial !== null) throw NEEDS_ENTRY;
    // Level 2 keeps a hash that a Redis master has emptied. Replicas must drop it for another type.
    if (this.state.isForSource && this.table.find(key) !== -1)
      this.#remove(this.table.find(key), value instanceof HashValue ? 'deleted' : 'fields-gone');
    if (this.#journal !== undefined) this.#keysOf(this.#journal).beforeSet(key, value);
    this.#pages.beforeKey(this.size);
    const id = this.table.add(key, value);
    this.slotIndex?.add(id, this.slotOf(key));
    this.#placed(id, key, value);
    this.#changed(id, key, changes, 'added');
  }

  #remove(id: number, how: KeyChange = 'deleted'): void {
    const { interests, changes, observer } = this.state;
    observer?.changed(this.index, this.entries.key(id), how);
    this.onChange?.(this.entries.key(id));
    this.#beforeWrite(id);
    this.#pages.beforeKey(this.size - 1);
    this.#keyJournal?.beforeDrop(this.entries.key(id), this.#undoValue(id), this.#bytes(id));
    noteLost(this.entries.outline(id), changes);
    this.#setWeight(id, 0);
    if (!interests.isEmpty) interests.note(this.index, this.entries.key(id));
    this.#noteGone(id);
    this.state.checksum.deleted(this.entries.word(id, HASH));
    this.expiry.forget(id);
    this.revision++;
    this.slotIndex?.remove(id, this.size - 1);
    this.#pages.texts?.remove(id);
    if (this.table.remove(id) === -1) return;
    this.expiry.renumbered(id);
    this.#pages.texts?.renumbered(id);
    this.#unpacked.renumbered(id);
  }

  #written(id: number, key: string, value: Value): void {
    this.state.checksum.written(this.entries.word(id, HASH), value);
    this.#updateDerived(id, key, value);
  }

  /** Updates what depends on the value: its first field deadline, and its weight. */
  #updateDerived(id: number, key: string, value: Value): void {
    if (typeof value === 'object' || this.expiry.hasFields(id)) this.expiry.follow(id, value);
    this.#setWeight(id, keyBytes(key, value));
  }

  #bytes(id: number): number {
    return this.entries.word(id, WEIGHT) * WEIGHT_UNIT;
  }

  #setWeight(id: number, bytes: number): void {
    const weight = Math.ceil(bytes / WEIGHT_UNIT);
    const more = weight - this.entries.word(id, WEIGHT);
    if (more === 0) return;
    this.entries.setWord(id, WEIGHT, weight);
    this.weight += more;
    this.state.weight += more;
  }

  #put(id: number, key: string, value: Value, changes: number): void {
    const old = this.entries.outline(id);
    this.#keyJournal?.beforeSet(key, value, this.#undoValue(id), this.#bytes(id));
    if (typeof old === 'object' && old !== value) noteLost(old, this.state.changes);
    this.#pages.texts?.remove(id);
    this.entries.setValue(id, value);
    this.#placed(id, key, value);
    this.#changed(id, key, changes, 'changed');
  }

  /** Updates the bookkeeping of a key that has kept its value, which may have been changed in place. */
  #edited(id: number, key: string, changes: number, how: KeyChange = 'changed'): void {
    const value = this.entries.outline(id);
    if (typeof value === 'object') this.#written(id, key, value);
    this.#changed(id, key, changes, how);
  }

  #changed(id: number, key: string, changes: number, how: KeyChange): void {
    const state = this.state;
    if (!state.interests.isEmpty) state.interests.note(this.index, key);
    state.observer?.changed(this.index, key, how);
    this.onChange?.(key);
    this.entries.setVersion(id, state.writeOrder.next(state.index, state.level));
    this.used(id, state.clock);
    state.dirty += changes;
    this.revision++;
  }

  // Rollback.

  #keysOf(journal: Journal): KeyJournal {
    if (this.#keyJournal === undefined) {
      recordCounters(journal, this.state, this.history);
      this.#keyJournal = new KeyJournal(journal, this.#revert.bind(this));
    }
    return this.#keyJournal;
  }

  #recordKey(journal: Journal, id: number, key: string): void {
    const keys = this.#keysOf(journal);
    if (!keys.has(key)) keys.save(recordedKey(this.entries, this.expiry, id, key));
  }

  #revert(key: string, saved?: RecordedKey): void {
    const found = this.table.find(key);
    if (found !== -1) this.#beforeWrite(found);
    if (saved === undefined) {
      if (found === -1) return;
      // So that a client that watches the missing key does not see it come and go.
      this.entries.setVersion(found, NO_INDEX);
      this.#remove(found);
      return;
    }
    const value = saved.value ?? this.entries.value(found);
    if (found === -1) this.#add(key, value, 0);
    else this.#put(found, key, value, 0);
    const id = this.table.find(key);
    this.entries.setVersion(id, saved.stamp);
    if (saved.deadline === undefined) this.expiry.clear(id);
    else this.expiry.set(id, saved.deadline);
  }

  #recordClear(journal: Journal): void {
    const { state, entries, table, expiry, pages } = this;
    const weight = this.weight;
    const unpacked = this.#unpacked;
    this.#keyJournal?.beforeClear();
    recordCounters(journal, this.state, this.history);
    journal.defer(() => state.changes.emptied(pages));
    journal.record(EMPTY_TABLES_BYTES + weight * WEIGHT_UNIT, () => {
      state.changes.emptied(this.#pages);
      state.weight += weight - this.weight;
      this.weight = weight;
      this.revision++;
      this.#pages = pages;
      this.#unpacked = unpacked;
      this.entries = entries;
      this.table = table;
      this.expiry = expiry;
      this.slotIndex = null;
      state.noteDeadline(expiry.next());
    });
  }
}
