import type { Span } from '../base/bytes.ts';
import { FIFTH_LEVEL } from '../base/feature-level.ts';
import { NO_INDEX, type UnixMs } from '../base/ids.ts';
import type { Prng } from '../base/prng.ts';
import { SLOTS, slotOfKey } from '../slots/key-slot.ts';
import { idleSeconds } from './accesses.ts';
import { Candidates } from './candidates.ts';
import type { TypeName } from './collection.ts';
import { Expiry } from './expiry.ts';
import { History, NEVER_EQUAL } from './history.ts';
import type { SharedState } from './state.ts';
import { PROGRAMS_INDEX } from './state.ts';
import { ACCESSED } from './tables/entries.ts';
import { KeyEntries, MAX_CELL_CHARS, MAX_LONG_CHARS } from './tables/key-entries.ts';
import type { KeyHash } from './tables/key-hash.ts';
import { KeyTable } from './tables/key-table.ts';
import { sampleId } from './tables/sample.ts';
import { SlotIndex } from './tables/slot-index.ts';
import { SlotKeys } from './tables/slot-keys.ts';
import { NEEDS_ENTRY } from './trial/trial.ts';
import { typeName, type Value } from './value.ts';

type Visit = (key: string, value: Value, deadline: number | undefined) => void;
type NameVisit = (key: string, type: TypeName) => void;

/** The keys of a database and the reads on them, which change no replicated state. */
export abstract class ReadableDatabase {
  /** The database number. SWAPDB changes it, so keep the number across commands, not the object. */
  index: number;
  /** Collections created here use this seeded hash, so that clients cannot choose members that collide. */
  readonly hash: KeyHash;
  /** When this database number was last swapped or cleared, which WATCH must know. */
  history: History = new History();
  /**
   * Search indexes listen here. Unlike observers, they hear of rollbacks and of keys that were copied from
   * another group, but not of a flush.
   */
  onChange: ((key: string) => void) | null = null;
  protected readonly state: SharedState;
  protected table: KeyTable<Value>;
  protected entries: KeyEntries;
  protected expiry: Expiry;
  /** The keys by hash slot. This index is built when it is first needed. */
  protected slotIndex: SlotIndex | null = null;

  constructor(index: number, state: SharedState, hash: KeyHash) {
    this.index = index;
    this.hash = hash;
    this.state = state;
    this.entries = this.newEntries();
    this.table = new KeyTable(hash, this.entries);
    this.expiry = new Expiry(state, this.entries);
  }

  /** System keys are few and read very often, so their long strings stay in the heap, to save a copy. */
  protected newEntries(): KeyEntries {
    const maxChars = this.index === PROGRAMS_INDEX ? MAX_CELL_CHARS : MAX_LONG_CHARS;
    return new KeyEntries(this.hash, maxChars);
  }

  /** The number of keys, including expired ones that have not been deleted yet. */
  get size(): number {
    return this.entries.count;
  }

  /** Like {@link size}, but without the keys of slots that this group does not serve. */
  get servedSize(): number {
    const { slots } = this.state;
    if (slots === null || this.size === 0) return this.size;
    const index = this.#bySlot();
    let size = 0;
    for (let slot = 0; slot < SLOTS; slot++) if (slots.serves(slot)) size += index.count(slot);
    for (const key of this.state.crossGroup.scope?.loansIn(this.index) ?? [])
      if (this.has(key)) size++;
    return size;
  }

  slotOf(key: string): number {
    return this.state.slots?.slotOf(this.index, key) ?? slotOfKey(key);
  }

  get slotKeys(): SlotKeys {
    return new SlotKeys(this.#bySlot(), this.entries);
  }

  /** Frees the memory of {@link slotKeys} until they are needed again. */
  dropSlotIndex(): void {
    this.slotIndex = null;
  }

  #bySlot(): SlotIndex {
    this.slotIndex ??= new SlotIndex(this.entries, this.state.slots?.rules ?? null, this.index);
    return this.slotIndex;
  }

  /** Whether the key is in a slot that this group does not serve: no command may see it. */
  isForeign(key: string): boolean {
    const { slots } = this.state;
    return (
      slots !== null &&
      this.index !== PROGRAMS_INDEX &&
      !slots.serves(slots.slotOf(this.index, key))
    );
  }

  #isHidden(id: number): boolean {
    const { slots } = this.state;
    if (this.expiry.isGone(id)) return true;
    if (slots === null || this.index === PROGRAMS_INDEX) return false;
    if (slots.serves(this.#bySlot().slotOf(id))) return false;
    return this.state.crossGroup.scope?.hasLoan(this.index, this.entries.key(id)) !== true;
  }

  /** Number of keys with a deadline. */
  get deadlines(): number {
    return this.expiry.keys;
  }

  get hasFieldDeadlines(): boolean {
    return this.expiry.hashes > 0;
  }

  /** Memory that names, texts and packed collections take outside the heap. */
  get cellBytes(): number {
    return this.entries.cellBytes;
  }

  /** The value of a key for a read at `now`. Counts a hit or a miss, and notes the access. */
  lookupRead(key: string, now: UnixMs): Value | undefined {
    const id = this.#live(key);
    if (id === -1) {
      this.state.misses++;
      this.tell(key, 'keymiss');
      return undefined;
    }
    this.#hit(id, now);
    return this.expiry.value(id);
  }

  /**
   * Like {@link lookupRead} for a string in its key's cell, but returns its location, which is valid until
   * the next write. For any other key it returns null and counts nothing.
   */
  lookupText(key: string, now: UnixMs): Span | null {
    const id = this.#live(key);
    const text = id === -1 ? null : this.entries.textSpan(id);
    if (text !== null) this.#hit(id, now);
    return text;
  }

  #hit(id: number, now: UnixMs): void {
    this.state.hits++;
    if (this.state.accesses.countsReads) this.used(id, now);
  }

  /** Like {@link lookupRead}, but counts no hit or miss and records no access. */
  peek(key: string): Value | undefined {
    const id = this.#live(key);
    return id === -1 ? undefined : this.expiry.value(id);
  }

  has(key: string): boolean {
    return this.#live(key) !== -1;
  }

  /** A key's deadline in ms since the epoch; undefined if it has none or does not exist. */
  deadline(key: string): number | undefined {
    const id = this.#live(key);
    if (id === -1) return undefined;
    return this.expiry.of(id);
  }

  /** Seconds since the key was last read or written; undefined if it does not exist. */
  idleSeconds(key: string, now: UnixMs): number | undefined {
    const id = this.#live(key);
    if (id === -1) return undefined;
    return idleSeconds(this.entries.word(id, ACCESSED), now);
  }

  /** How often the key is used, from 0 to 255; undefined if it does not exist. */
  frequency(key: string, now: UnixMs): number | undefined {
    const id = this.#live(key);
    if (id === -1) return undefined;
    return this.state.accesses.frequency(this.entries.word(id, ACCESSED), now);
  }

  /** A view of the keys for eviction. */
  get candidates(): Candidates {
    const swappedAt = this.state.level >= FIFTH_LEVEL ? this.history.swappedAt : NO_INDEX;
    return new Candidates(this.table, this.expiry, this.state.accesses, swappedAt);
  }

  /**
   * The version that WATCH keeps: the log position of the key's last change or, if it does not
   * exist, the current position, negated.
   */
  version(key: string): number {
    const id = this.#live(key);
    if (id === -1) return NO_INDEX - this.state.index;
    // Some fields are gone but not deleted yet; their deletion will be another change.
    if (this.expiry.isPartlyGone(id)) return NEVER_EQUAL;
    return this.history.present(this.entries.version(id));
  }

  /** Returns the stamp (`write-order.ts`) of a key's last write, even if it has expired; 0 if missing. */
  stampOf(key: string): number {
    const id = this.table.find(key);
    return id === -1 ? NO_INDEX : this.entries.stamp(id);
  }

  /**
   * Returns a number that sorts existing keys by their last write. From feature level 5 on it also orders the
   * writes of one entry, and SWAPDB does not change it.
   */
  writtenAt(key: string): number {
    const id = this.state.level < FIFTH_LEVEL ? -1 : this.#live(key);
    return id === -1 || this.expiry.isPartlyGone(id) ? this.version(key) : this.entries.stamp(id);
  }

  /**
   * Whether a key is unchanged since it had this version. Deleted keys are remembered by hash, not
   * by name, so a collision may report a change that did not happen, but none is ever missed.
   */
  isUnchanged(key: string, version: number): boolean {
    const id = this.table.find(key);
    const changed = id === -1 ? NO_INDEX : this.history.present(this.entries.version(id));
    if (this.has(key)) {
      return changed === version && !this.expiry.isPartlyGone(id);
    }
    if (version > 0) return false;
    const gone = this.state.lastOfDeleted(this.index, this.hash.of(key));
    return Math.max(changed, gone, this.history.clearedAt) <= -version;
  }

  /** Records a missing key as deleted now. Another group has written it, so a WATCH on it must fail. */
  noteIfMissing(key: string): void {
    if (this.table.find(key) === -1)
      this.state.noteDeletion(this.index, this.hash.of(key), this.state.index);
  }

  /** Returns an entry after which the key was not created, changed or deleted. Nodes may differ in which. */
  lastChange(key: string): number {
    const id = this.table.find(key);
    const { crossGroup, index } = this.state;
    // The key or a field has expired at some entry that did not delete it.
    if (id !== -1 && (this.expiry.isGone(id) || this.expiry.isPartlyGone(id))) return index;
    const changed = this.history.present(id === -1 ? NO_INDEX : this.entries.version(id));
    return Math.max(
      changed,
      this.history.clearedAt,
      crossGroup.lastUnversioned(this.hash.of(key), index),
    );
  }

  /**
   * Whether a read of `key` at `now` needs a time entry first: by the log the key (or a field of
   * it) exists, by the clock its deadline has passed.
   */
  isDue(key: string, now: UnixMs): boolean {
    if (this.expiry.isEmpty) return false;
    const id = this.#live(key);
    return id !== -1 && this.expiry.isDue(id, now);
  }

  /** The earliest deadline of this key and its fields; Infinity if there is none, or no such key. */
  firstDeadlineOf(key: string): number {
    const id = this.expiry.isEmpty ? -1 : this.#live(key);
    return id === -1 ? Number.POSITIVE_INFINITY : this.expiry.firstOf(id);
  }

  /** The earliest deadline of a key or field, including those gone but not deleted; or Infinity. */
  nextDeadline(): number {
    return this.expiry.next();
  }

  /** Returns the key with the earliest deadline. There must be one. */
  nextToExpire(): string {
    return this.entries.key(this.expiry.first().id);
  }

  /** Keys and fields with a deadline up to this count as gone. */
  get goneBy(): number {
    return this.state.goneBy;
  }

  /** The keys that expire by `time`, or have a field that does. */
  keysDueBy(time: number): string[] {
    return this.expiry.dueBy(time).map((id) => this.entries.key(id));
  }

  /** The key with this id, which is below {@link size}, even if it is hidden or expired. */
  keyAt(id: number): string {
    return this.entries.key(id);
  }

  /** A random key, all equally likely; undefined if there is none. */
  randomKey(random: Prng): string | undefined {
    const id = sampleId(random, this.size, (at) => this.#isHidden(at));
    return id === -1 ? undefined : this.entries.key(id);
  }

  /** Visits the keys with ids `from` to `to` - 1, in order. `visit` must not add or remove keys. */
  forEach(visit: Visit, from = 0, to: number = this.size): void {
    for (let id = from; id < to; id++) {
      if (this.expiry.isGone(id)) continue;
      visit(this.entries.key(id), this.expiry.value(id), this.expiry.of(id));
    }
  }

  /** Visits the name and type of each live key in a served slot, without reading the values. */
  forEachName(visit: NameVisit): void {
    for (let id = 0; id < this.size; id++) this.#visit(id, visit);
  }

  /** Like {@link forEachName}, for one slot. */
  forEachNameIn(slot: number, visit: NameVisit): void {
    const index = this.#bySlot();
    for (let id = index.first(slot); id !== -1; id = index.next(id)) this.#visit(id, visit);
  }

  /**
   * Visits some keys from `position` on and returns where to continue, 0 at the end. A key that
   * exists from the first call (position 0) to the last is visited exactly once, whatever changes
   * in between; a call visits one bucket, which holds about one key. Positions are unsigned 32-bit
   * integers and mean the same on every node with the same hash seed.
   */
  scan(position: number, visit: NameVisit): number {
    return this.table.scan(position, (id) => this.#visit(id, visit));
  }

  /** Names the keyspace event for what a command did to a key, if it is not the command's usual one. */
  tell(key: string, event: string): void {
    this.state.narrator?.told(this.index, key, event);
  }

  /** Tells subscribers that the key, if it exists, is about to get this value in place of its own. */
  tellOverwrite(key: string, value: Value): void {
    const { narrator } = this.state;
    const id = narrator === null ? -1 : this.#live(key);
    if (id === -1) return;
    narrator?.overwrites(this.index, key, typeName(this.entries.outline(id)) !== typeName(value));
  }

  /** Names a field that the command's events are about, before it changes the key. */
  tellField(field: string): void {
    this.state.narrator?.changesField(field);
  }

  protected used(id: number, now: UnixMs): void {
    const word = this.entries.word(id, ACCESSED);
    this.entries.setWord(id, ACCESSED, this.state.accesses.next(word, now));
  }

  #live(key: string): number {
    const id = this.table.find(key);
    if (id === -1 || this.expiry.isGone(id)) return -1;
    const { trial } = this.state;
    if (trial !== null && this.expiry.isDue(id, trial.time)) throw NEEDS_ENTRY;
    return id;
  }

  #visit(id: number, visit: NameVisit): void {
    if (!this.#isHidden(id)) visit(this.entries.key(id), typeName(this.entries.outline(id)));
  }
}
