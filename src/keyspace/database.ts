import { type LogIndex, NO_INDEX, type UnixMs } from '../base/ids.ts';
import type { Prng } from '../base/prng.ts';
import { accessWord, idleSeconds } from './accesses.ts';
import { Candidates, WEIGHT_UNIT } from './candidates.ts';
import type { TypeName } from './collection.ts';
import { Expiry } from './expiry.ts';
import { History, NEVER_EQUAL } from './history.ts';
import { KeyPages } from './key-pages.ts';
import type { KeyChange } from './observer.ts';
import type { SavedEntry, SavedText } from './saved.ts';
import type { SharedState } from './state.ts';
import { ACCESSED, DEADLINE, HASH, WEIGHT } from './tables/entries.ts';
import { KeyEntries } from './tables/key-entries.ts';
import type { KeyHash } from './tables/key-hash.ts';
import { KeyTable } from './tables/key-table.ts';
import { sampleId } from './tables/sample.ts';
import { typeName, type Value } from './value.ts';
import { noteLost } from './value-codec.ts';
import { keyBytes, textKeyBytes } from './weight.ts';

/** If more keys are removed at once, they are not remembered one by one, to save time. */
export const MAX_GONE_AT_ONCE = 100_000;
/** Elements of a collection that are measured with every change, to know its weight. */
const WEIGHED_SAMPLES = 1;

type Visit = (key: string, value: Value, deadline: number | undefined) => void;
type NameVisit = (key: string, type: TypeName) => void;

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
export class Database {
  /** Its number. SWAPDB changes it, so code that keeps a database across commands keeps the number. */
  index: number;
  /** For collections created here, so that clients cannot choose members that collide. */
  readonly hash: KeyHash;
  readonly #state: SharedState;
  #table: KeyTable<Value>;
  #entries: KeyEntries;
  #expiry: Expiry;
  #pages: KeyPages;
  /** Its part of the state's weight. */
  #weight = 0;
  /** What happened to all keys under its number at once. */
  history: History = new History();

  /** `pagesId`: the id of its keys in the snapshot they are loaded from. */
  constructor(index: number, state: SharedState, hash: KeyHash, pagesId?: number) {
    this.index = index;
    this.hash = hash;
    this.#state = state;
    this.#entries = new KeyEntries();
    this.#table = new KeyTable(hash, this.#entries);
    this.#expiry = new Expiry(state, this.#entries);
    this.#pages = this.#newPages(pagesId);
  }

  #newPages(id?: number): KeyPages {
    const keys = { entries: this.#entries, expiry: this.#expiry };
    return new KeyPages(this.#state.changes, keys, id);
  }

  /** Its keys in snapshots. */
  get pages(): KeyPages {
    return this.#pages;
  }

  /** Number of keys, including those that are due and will be deleted by the next time entries. */
  get size(): number {
    return this.#entries.count;
  }

  /** Number of keys with a deadline. */
  get deadlines(): number {
    return this.#expiry.keys;
  }

  /** Memory that names and short texts take outside the heap. */
  get cellBytes(): number {
    return this.#entries.cellBytes;
  }

  // Reads.

  /** The value of a key for a read at `now`. Counts a hit or a miss, and notes the access. */
  lookupRead(key: string, now: UnixMs): Value | undefined {
    const id = this.#live(key);
    if (id === -1) {
      this.#state.misses++;
      this.tell(key, 'keymiss');
      return undefined;
    }
    this.#state.hits++;
    this.#used(id, now);
    return this.#expiry.value(id);
  }

  /** Like {@link read}, but leaves no trace. */
  peek(key: string): Value | undefined {
    const id = this.#live(key);
    return id === -1 ? undefined : this.#expiry.value(id);
  }

  has(key: string): boolean {
    return this.#live(key) !== -1;
  }

  /** A key's deadline in ms since the epoch; undefined if it has none or does not exist. */
  deadline(key: string): number | undefined {
    const id = this.#live(key);
    if (id === -1) return undefined;
    return this.#expiry.of(id);
  }

  /** Seconds since the key was last read or written; undefined if it does not exist. */
  idleSeconds(key: string, now: UnixMs): number | undefined {
    const id = this.#live(key);
    if (id === -1) return undefined;
    return idleSeconds(this.#entries.word(id, ACCESSED), now);
  }

  /** How often the key is used, from 0 to 255; undefined if it does not exist. */
  frequency(key: string, now: UnixMs): number | undefined {
    const id = this.#live(key);
    if (id === -1) return undefined;
    return this.#state.accesses.frequency(this.#entries.word(id, ACCESSED), now);
  }

  /** Its keys as eviction sees them. */
  get candidates(): Candidates {
    return new Candidates(this.#table, this.#expiry, this.#state.accesses);
  }

  /**
   * The version that WATCH keeps: the log position of the key's last change or, if it does not
   * exist, the current position, negated.
   */
  version(key: string): number {
    const id = this.#live(key);
    if (id === -1) return NO_INDEX - this.#state.index;
    // Some fields are gone but not deleted yet; their deletion will be another change.
    if (this.#expiry.isPartlyGone(id)) return NEVER_EQUAL;
    return this.history.present(this.#entries.version(id));
  }

  /**
   * Whether a key is unchanged since it had this version. Deleted keys are remembered by hash, not
   * by name, so a collision may report a change that did not happen, but none is ever missed.
   */
  isUnchanged(key: string, version: number): boolean {
    const id = this.#table.find(key);
    const changed = id === -1 ? NO_INDEX : this.history.present(this.#entries.version(id));
    if (id !== -1 && !this.#expiry.isGone(id)) {
      return changed === version && !this.#expiry.isPartlyGone(id);
    }
    if (version > 0) return false;
    const gone = this.#state.lastOfDeleted(this.index, this.hash.of(key));
    return Math.max(changed, gone, this.history.clearedAt) <= -version;
  }

  /**
   * Whether a read of `key` at `now` needs a time entry first: by the log the key (or a field of
   * it) exists, by the clock its deadline has passed.
   */
  isDue(key: string, now: UnixMs): boolean {
    if (this.#expiry.isEmpty) return false;
    const id = this.#live(key);
    return id !== -1 && this.#expiry.isDue(id, now);
  }

  /** The earliest deadline of a key or field, including those gone but not deleted; or Infinity. */
  nextDeadline(): number {
    return this.#expiry.next();
  }

  /** A random key, all equally likely; undefined if there is none. */
  randomKey(random: Prng): string | undefined {
    const id = sampleId(random, this.size, (at) => this.#expiry.isGone(at));
    return id === -1 ? undefined : this.#entries.key(id);
  }

  /** Visits every key, in id order. `visit` must not add or remove keys. */
  forEach(visit: Visit): void {
    for (let id = 0; id < this.size; id++) {
      if (this.#expiry.isGone(id)) continue;
      visit(this.#entries.key(id), this.#expiry.value(id), this.#expiry.of(id));
    }
  }

  /** The same without reading the values. */
  forEachName(visit: NameVisit): void {
    for (let id = 0; id < this.size; id++) this.#visit(id, visit);
  }

  /**
   * Visits some keys from `position` on and returns where to continue, 0 at the end. A key that
   * exists from the first call (position 0) to the last is visited exactly once, whatever changes
   * in between; a call visits one bucket, which holds about one key. Positions are unsigned 32-bit
   * integers and mean the same on every node with the same hash seed.
   */
  scan(position: number, visit: NameVisit): number {
    return this.#table.scan(position, (id) => this.#visit(id, visit));
  }

  // Writes.

  /** The value of a key for a write. Deletes the key if its deadline has passed. */
  lookupWrite(key: string): Value | undefined {
    const id = this.#findLive(key);
    return id === -1 ? undefined : this.#expiry.value(id);
  }

  /** Sets a value and removes any deadline. */
  set(key: string, value: Value, changes = 1): void {
    const id = this.#findLive(key);
    if (id === -1) {
      this.#add(key, value, changes);
    } else {
      this.#put(id, key, value, changes);
      if (this.#entries.word(id, DEADLINE) !== 0) this.#expiry.clear(id);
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
    const id = this.#findLive(key);
    if (id === -1) return;
    const version = this.#entries.version(id);
    this.#edited(id, key, changes);
    this.#entries.setVersion(id, version);
  }

  /** Returns whether the key existed. */
  delete(key: string, changes = 1): boolean {
    const id = this.#findLive(key);
    if (id === -1) return false;
    this.#remove(id);
    this.#state.dirty += changes;
    return true;
  }

  /**
   * Deletes the key because memory is full, unless it was changed since it had this version.
   * Returns whether it did.
   */
  evict(key: string, version: LogIndex): boolean {
    const id = this.#findLive(key);
    if (id === -1 || this.#entries.version(id) !== version) return false;
    this.#remove(id, 'evicted');
    this.#state.evicted++;
    return true;
  }

  /** Notes when and how often a key was used elsewhere. */
  setUse(key: string, lastUse: UnixMs, frequency?: number): void {
    const id = this.#table.find(key);
    if (id !== -1) this.#entries.setWord(id, ACCESSED, accessWord(lastUse, frequency));
  }

  /** Sets a key's deadline in ms since the epoch. Returns whether the key existed. */
  expireAt(key: string, deadline: number, changes = 1): boolean {
    const id = this.#findLive(key);
    if (id === -1) return false;
    this.#expiry.set(id, deadline);
    this.#edited(id, key, changes, 'deadline');
    return true;
  }

  /** Removes a key's deadline. Returns whether it had one. */
  persist(key: string): boolean {
    const id = this.#findLive(key);
    if (id === -1 || !this.#expiry.clear(id)) return false;
    this.#edited(id, key, 1, 'persisted');
    return true;
  }

  /** Gives subscribers Redis's name for what a command did to a key, if the command's own is not it. */
  tell(key: string, event: string): void {
    this.#state.narrator?.told(this.index, key, event);
  }

  /** Removes all keys. Returns how many there were. */
  clear(): number {
    const count = this.size;
    this.#noteAllGone();
    this.#state.weight -= this.#weight;
    this.#weight = 0;
    this.#state.changes.emptied(this.#pages);
    this.#entries = new KeyEntries();
    this.#table = new KeyTable(this.hash, this.#entries);
    this.#expiry = new Expiry(this.#state, this.#entries);
    this.#pages = this.#newPages();
    this.#state.interests.noteDatabase(this.index);
    this.#state.observer?.replaced(this.index);
    this.#state.dirty += count;
    return count;
  }

  /** Prepares an empty database for as many keys. */
  reserve(keys: number): void {
    this.#table.reserve(keys);
  }

  /** Restores keys as they were saved, with their old versions. None of them may exist yet. */
  restore(page: readonly (SavedEntry | SavedText)[]): void {
    const first = this.size;
    const accessed = accessWord(this.#state.clock);
    for (const saved of page) {
      const id = 'text' in saved ? this.#restoreText(saved) : this.#restoreEntry(saved);
      this.#entries.setVersion(id, saved.version);
      this.#entries.setWord(id, ACCESSED, accessed);
      if (saved.deadline !== undefined) this.#expiry.set(id, saved.deadline);
    }
    this.#table.linkFrom(first);
  }

  #restoreEntry({ key, value }: SavedEntry): number {
    const id = this.#entries.add(key, value);
    this.#entries.setWord(id, HASH, this.hash.of(key));
    this.#follow(id, key, value);
    return id;
  }

  #restoreText({ name, text }: SavedText): number {
    const id = this.#entries.addText(name, text);
    this.#entries.setWord(id, HASH, this.hash.ofBytes(name.block.bytes, name.start, name.length));
    this.#setWeight(id, textKeyBytes(name.length, text.length));
    return id;
  }

  /** Sets the value of entry `id`, which was restored without it. */
  restoreValue(id: number, value: Value): void {
    this.#entries.setValue(id, value);
    this.#follow(id, this.#entries.key(id), value);
  }

  /**
   * Deletes the key, or up to `limit` fields of the hash, with the earliest deadline, if that has
   * passed. Returns how many keys or fields were deleted, 0 if nothing is due.
   */
  expireSome(limit: number): number {
    if (this.nextDeadline() > this.#state.clock) return 0;
    const { id, what } = this.#expiry.first();
    if (what === 'key') {
      this.#remove(id, 'expired');
      this.#state.expired++;
      return 1;
    }
    this.#meet(id);
    const { gone, isEmpty } = this.#expiry.expireFields(id, limit);
    if (isEmpty) this.#remove(id, 'fields-gone');
    else this.#edited(id, this.#entries.key(id), 0, 'fields-expired');
    return gone;
  }

  /** SWAPDB: `a` and `b` exchange numbers. */
  static swap(a: Database, b: Database): void {
    a.#noteAllGone();
    b.#noteAllGone();
    const { index, history } = a;
    a.#renumber(b.index, b.history);
    b.#renumber(index, history);
  }

  #renumber(index: number, history: History): void {
    this.index = index;
    this.history = history;
    history.swappedAt = this.#state.index;
    this.#state.interests.noteDatabase(index);
    this.#state.observer?.replaced(index);
  }

  /** All keys under this number are about to disappear. */
  #noteAllGone(): void {
    if (this.size > MAX_GONE_AT_ONCE) this.history.clearedAt = this.#state.index;
    else for (let id = 0; id < this.size; id++) this.#noteGone(id);
  }

  #noteGone(id: number): void {
    const version = this.history.present(this.#entries.version(id));
    this.#state.noteDeletion(this.index, this.#entries.word(id, HASH), version);
  }

  #live(key: string): number {
    const id = this.#table.find(key);
    return id !== -1 && this.#expiry.isGone(id) ? -1 : id;
  }

  #findLive(key: string): number {
    const id = this.#table.find(key);
    if (id === -1) return id;
    if (!this.#expiry.isGone(id)) {
      this.#meet(id);
      return id;
    }
    this.#expiry.count(id);
    this.#remove(id, 'expired');
    // Looked up again so that the table remembers the key's hash if it is added now.
    return this.#table.find(key);
  }

  #visit(id: number, visit: NameVisit): void {
    if (!this.#expiry.isGone(id)) visit(this.#entries.key(id), typeName(this.#entries.outline(id)));
  }

  /** Notes that a write may change the entry or its value. */
  #meet(id: number): void {
    this.#pages.beforeKey(id);
    const value = this.#entries.outline(id);
    if (typeof value === 'object') this.#state.changes.found(value);
  }

  #add(key: string, value: Value, changes: number): void {
    this.#pages.beforeKey(this.size);
    const id = this.#table.add(key, value);
    this.#follow(id, key, value);
    this.#changed(id, key, changes, 'added');
  }

  #remove(id: number, how: KeyChange = 'deleted'): void {
    const { interests, changes, observer } = this.#state;
    observer?.changed(this.index, this.#entries.key(id), how);
    this.#meet(id);
    this.#pages.beforeKey(this.size - 1);
    noteLost(this.#entries.outline(id), changes);
    this.#setWeight(id, 0);
    if (!interests.isEmpty) interests.note(this.index, this.#entries.key(id));
    this.#noteGone(id);
    this.#expiry.forget(id);
    if (this.#table.remove(id) !== -1) this.#expiry.renumbered(id);
  }

  #used(id: number, now: UnixMs): void {
    const word = this.#entries.word(id, ACCESSED);
    this.#entries.setWord(id, ACCESSED, this.#state.accesses.next(word, now));
  }

  /** Updates what depends on the value: its first field deadline, and its weight. */
  #follow(id: number, key: string, value: Value): void {
    if (typeof value === 'object' || this.#expiry.hasFields(id)) this.#expiry.follow(id, value);
    this.#setWeight(id, keyBytes(key, value, WEIGHED_SAMPLES));
  }

  #setWeight(id: number, bytes: number): void {
    const weight = Math.ceil(bytes / WEIGHT_UNIT);
    const more = weight - this.#entries.word(id, WEIGHT);
    if (more === 0) return;
    this.#entries.setWord(id, WEIGHT, weight);
    this.#weight += more;
    this.#state.weight += more;
  }

  #put(id: number, key: string, value: Value, changes: number): void {
    const old = this.#entries.outline(id);
    if (typeof old === 'object' && old !== value) noteLost(old, this.#state.changes);
    this.#entries.setValue(id, value);
    this.#follow(id, key, value);
    this.#changed(id, key, changes, 'changed');
  }

  /** The key has kept its value, which may have changed in place. */
  #edited(id: number, key: string, changes: number, how: KeyChange = 'changed'): void {
    const value = this.#entries.outline(id);
    if (typeof value === 'object') this.#follow(id, key, value);
    this.#changed(id, key, changes, how);
  }

  #changed(id: number, key: string, changes: number, how: KeyChange): void {
    const state = this.#state;
    if (!state.interests.isEmpty) state.interests.note(this.index, key);
    state.observer?.changed(this.index, key, how);
    this.#entries.setVersion(id, state.index);
    this.#used(id, state.clock);
    state.dirty += changes;
  }
}
