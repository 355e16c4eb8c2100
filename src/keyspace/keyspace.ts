import { assert } from '../base/assert.ts';
import { type FeatureLevel, FIRST_LEVEL } from '../base/feature-level.ts';
import { type LogIndex, NO_INDEX, type UnixMs } from '../base/ids.ts';
import { isSamePlacement } from '../slots/placement.ts';
import { SlotView } from '../slots/slot-view.ts';
import type { SlotState } from '../slots/state.ts';
import type { Accesses } from './accesses.ts';
import { expiryLimit, firstToExpire } from './active-expiry.ts';
import { WEIGHT_UNIT } from './candidates.ts';
import type { ChangeChecksum } from './change-checksum.ts';
import type { CrossGroupState } from './cross-group.ts';
import { Database } from './database.ts';
import { both, type FeedRecorder, type FeedState, type SavedWithFeed } from './feed.ts';
import type { Interests } from './interests.ts';
import type { CommandObserver, KeyObserver } from './observer.ts';
import { Outbox } from './outbox.ts';
import { databaseFor, ReplacedDatabases } from './replaced.ts';
import type { SavedDatabase } from './saved.ts';
import type { Changes } from './snapshot/changes.ts';
import type { SlotPages } from './snapshot/slot-pages.ts';
import { type RecordSink, SnapshotWriting } from './snapshot/writing.ts';
import { EMPTY_BYTES, PROGRAMS_INDEX, SharedState } from './state.ts';
import { DEFAULT_STREAM_LIMITS, type StreamLimits } from './stream/limits.ts';
import { type HashSeed, KeyHash } from './tables/key-hash.ts';
import type { Trial } from './trial/trial.ts';

export type { Database } from './database.ts';
export { PROGRAMS_INDEX } from './state.ts';

const DEFAULT_DATABASES = 16;
/** The key of {@link Keyspace.programs} that holds the {@link SlotState} as JSON. */
export const SLOTS_KEY = 'slots:state';
const FORMER_SLOTS_KEY = 'slots:former';
/** The key of {@link Keyspace.programs} that exists while a dataset is being imported. */
export const LOAD_STATE_KEY = 'load:state';
/** The key of {@link Keyspace.programs} that exists while the dataset is a replica of Redis. */
export const FOLLOW_STATE_KEY = 'follow:state';
/** A replica of Redis only hides expired keys, and advances its clock for that at most this often. */
const HIDING_MS = 100;

/**
 * The whole dataset. Deterministic: the same calls with the same hash seed give the same content in
 * the same order. All nodes should share one seed, so that SCAN cursors stay valid when the leader
 * changes, and clients must not know it.
 */
export class Keyspace {
  readonly #state: SharedState = new SharedState();
  readonly #databases: Database[] = [];
  readonly #hash: KeyHash;
  /** Messages for subscribers, from the commands that run now. */
  readonly outbox: Outbox = new Outbox();
  readonly crossGroup: CrossGroupState = this.#state.crossGroup;
  readonly at: SharedState['at'] = (time, work) => this.#state.at(time, work);
  readonly within: SharedState['within'] = (scope, work) => this.#state.within(scope, work);
  readonly inTrial: SharedState['inTrial'] = (trial, work) => this.#state.inTrial(trial, work);
  /**
   * The system keyspace: users, scripts, functions and other internal state, as keys of a database that no
   * client can select. So they are replicated, saved and compared like all other keys.
   */
  programs: Database;
  readonly replaced: ReplacedDatabases;
  /** This counter grows whenever the users in the system keyspace change. */
  usersVersion = 0;
  /** One name per rise of {@link usersVersion} since the last poll. With fewer, any user may have changed. */
  readonly changedUsers: string[] = [];
  /** The users that were deleted since this node last polled, even if they have been created again. */
  readonly goneUsers: Set<string> = new Set();
  /**
   * Most bytes that an entry may add beyond its own arguments, as set by the leader; undefined if
   * never set. Replicated, like everything else here.
   */
  entryBytes: number | undefined;
  /** The milliseconds of {@link clock} that `advanceTime()` has added. Replicated. */
  timeOffset = 0;
  /** Caches whether {@link LOAD_STATE_KEY} exists, because every command checks that. */
  isImporting = false;
  /** The last entry that this process has applied as part of an import. Not replicated. */
  importedAt: LogIndex = NO_INDEX;
  /** These limits are set through the log, so they are the same on every node. */
  streamLimits: StreamLimits = DEFAULT_STREAM_LIMITS;
  /** The state of the replication stream for Redis replicas, or null if there is no stream. */
  feed: FeedState | null = null;
  #recorder: FeedRecorder | null = null;
  #observer: KeyObserver | null = null;

  constructor(databases: number = DEFAULT_DATABASES, seed: HashSeed = { high: 0, low: 0 }) {
    this.#hash = new KeyHash(seed);
    this.replaced = new ReplacedDatabases(this.#state, this.#hash, this.#databases);
    this.programs = new Database(PROGRAMS_INDEX, this.#state, this.#hash);
    this.#state.writeOrder.programs = () => this.programs;
    this.crossGroup.open(this.programs, NO_INDEX);
    this.resize(databases);
  }

  /** Changes the number of databases; those removed must be empty. */
  resize(databases: number): void {
    while (this.#databases.length < databases) {
      this.#databases.push(new Database(this.#databases.length, this.#state, this.#hash));
    }
    while (this.#databases.length > databases) {
      assert(this.#databases.pop()?.size === 0, 'only empty databases go');
    }
  }

  /** The feature level whose rules apply to the next entry. It is replicated, and only rises. */
  get level(): FeatureLevel {
    return this.#state.level;
  }

  set level(level: FeatureLevel) {
    this.#state.level = level;
  }

  /** The running checksum starts over, because each level may compute it differently. */
  raiseLevel(level: FeatureLevel): void {
    if (level <= this.level) return;
    this.level = level;
    this.deleteEmptiedHashes();
    this.#state.checksum.value = 0;
  }

  /** Deletes the empty hashes that replication from Redis left at level 2. */
  deleteEmptiedHashes(): void {
    this.#treatEmptiedHashes('delete');
    this.#state.hasEmptiedHashes = false;
  }

  #treatEmptiedHashes(how: 'hide' | 'show' | 'delete'): void {
    if (!this.#state.hasEmptiedHashes) return;
    for (const database of this.#databases) database.treatEmptiedHashes(how);
  }

  /** Which slots this group serves; null: it is not sharded, and serves all keys. */
  get slots(): SlotView | null {
    return this.#state.slots;
  }

  /** The last map of a group that has stopped being sharded; null: it is sharded, or never was. */
  get formerSlots(): SlotView | null {
    return this.#state.formerSlots;
  }

  /** Must not be called under an undo journal, because a rollback would not restore {@link slots}. */
  setSlots(state: SlotState): void {
    if (!isSamePlacement(state.placement, this.slots?.state.placement))
      for (const database of this.#databases) database.dropSlotIndex();
    this.programs.set(SLOTS_KEY, JSON.stringify(state), 0);
    this.#state.slots = new SlotView(state);
    this.crossGroup.slotsChanged(this.index);
    if (this.#state.formerSlots !== null) this.programs.delete(FORMER_SLOTS_KEY, 0);
    this.#state.formerSlots = null;
  }

  /** Ends the sharding of this group. Like {@link setSlots}, it must not be called under an undo journal. */
  retireSlots(): void {
    const { slots } = this.#state;
    assert(slots?.servesAll === true, 'only a group with all slots can do without its map');
    this.programs.delete(SLOTS_KEY, 0);
    this.setFormerSlots(slots.state);
    this.#state.slots = null;
    for (const database of this.#databases) database.dropSlotIndex();
  }

  setFormerSlots(state: SlotState): void {
    this.programs.set(FORMER_SLOTS_KEY, JSON.stringify(state), 0);
    this.#state.formerSlots = new SlotView(state);
  }

  /** Rebuilds the slot maps and the cross-group state from the system keyspace after a snapshot is loaded. */
  restoreSlots(): void {
    const viewAt = (key: string): SlotView | null => {
      const text = this.programs.peek(key);
      return typeof text === 'string' ? new SlotView(JSON.parse(text)) : null;
    };
    this.#state.slots = viewAt(SLOTS_KEY);
    this.#state.formerSlots = viewAt(FORMER_SLOTS_KEY);
    this.crossGroup.open(this.programs, this.index);
    for (const database of this.#databases) database.dropSlotIndex();
  }

  /** Whether the dataset is a replica of Redis. Only that master then writes, or deletes expired keys. */
  get isFollowing(): boolean {
    return this.#state.isFollowing;
  }

  set isFollowing(isFollowing: boolean) {
    if (isFollowing === this.#state.isFollowing) return;
    this.#state.isFollowing = isFollowing;
    this.#treatEmptiedHashes(isFollowing ? 'hide' : 'show');
  }

  get trial(): Trial | null {
    return this.#state.trial;
  }

  /** Whether the running command is forbidden to change the dataset. */
  get isReadOnly(): boolean {
    return this.#state.isFollowing && !this.#state.isForSource;
  }

  /** Runs commands of the Redis master. They see expired keys, which the master may have renewed. */
  asSource<T>(work: () => T): T {
    this.#state.isForSource = true;
    try {
      return work();
    } finally {
      this.#state.isForSource = false;
    }
  }

  get count(): number {
    return this.#databases.length;
  }

  /** The logical clock: the latest time of all applied entries. */
  get clock(): UnixMs {
    return this.#state.clock;
  }

  /** The entry that is being applied, or was last. */
  get index(): LogIndex {
    return this.#state.index;
  }

  /** Keys deleted because their deadline had passed; each counts once. */
  get expired(): number {
    return this.#state.expired;
  }

  /** Hash fields deleted because their deadline had passed; each counts once. */
  get expiredFields(): number {
    return this.#state.expiredFields;
  }

  /** The number of changes. Like `expired`, it is the same on every node that applied the same entries. */
  get dirty(): number {
    return this.#state.dirty;
  }

  /** Keys deleted because memory was full, since the process started. */
  get evicted(): number {
    return this.#state.evicted;
  }

  /** About how much memory the dataset takes. Nodes with the same dataset may differ a little. */
  get bytes(): number {
    return EMPTY_BYTES + this.#state.weight * WEIGHT_UNIT;
  }

  /** Memory that the names and short texts of keys take outside the heap. */
  get cellBytes(): number {
    let bytes = this.programs.cellBytes;
    for (const database of this.#databases) bytes += database.cellBytes;
    for (const database of this.replaced.databases) bytes += database.cellBytes;
    return bytes;
  }

  get checksum(): ChangeChecksum {
    return this.#state.checksum;
  }

  /** When and how often keys are used on this node. */
  get accesses(): Accesses {
    return this.#state.accesses;
  }

  /** Reads on this node that found their key. */
  get hits(): number {
    return this.#state.hits;
  }

  /** Reads on this node that did not find their key. */
  get misses(): number {
    return this.#state.misses;
  }

  /** Sets {@link hits} and {@link misses} back, after a run that does not count. */
  resetLookups(hits: number, misses: number): void {
    this.#state.hits = hits;
    this.#state.misses = misses;
  }

  /** Database `index`, which is 0 … {@link count} - 1. */
  database(index: number): Database {
    const database = this.#databases[index];
    assert(database !== undefined, 'a database has a number below their count');
    return database;
  }

  databases(): readonly Database[] {
    return this.#databases;
  }

  /** Keys that blocked commands wait for, and which of them have changed. */
  get interests(): Interests {
    return this.#state.interests;
  }

  get observer(): KeyObserver | null {
    return this.#observer;
  }

  /** The observer is told of every change to a key from now on. */
  set observer(observer: KeyObserver | null) {
    this.#observer = observer;
    this.#state.listen(both(this.#recorder, observer));
  }

  /** The recorder is set while this node derives the replication stream. */
  get recorder(): FeedRecorder | null {
    return this.#recorder;
  }

  set recorder(recorder: FeedRecorder | null) {
    this.#recorder = recorder;
    this.#state.expiredNames = recorder?.expiredNames ?? null;
    this.#state.listen(both(recorder, this.#observer));
  }

  /** On a leader, returns the last entry that each node has stored. The server sets this function. */
  storedBy: () => readonly number[] = () => [];

  /** This observer is told which commands make the changes. It is nearly always null. */
  get narrator(): CommandObserver | null {
    return this.#state.narrator;
  }

  set narrator(narrator: CommandObserver | null) {
    this.#state.narrator = narrator;
  }

  /** Number of keys in all databases. */
  get size(): number {
    let size = 0;
    for (const database of this.#databases) size += database.size;
    return size;
  }

  /**
   * Begins the entry at `index` with the time `time` (which may be before the clock: the clock
   * never goes back). Deletes keys and fields whose deadline has passed, in deadline order, up to
   * {@link expiryLimit}. The rest count as gone too, and later entries delete them.
   */
  advance(time: UnixMs, index: LogIndex): void {
    const state = this.#state;
    state.index = index;
    const mayExpire = state.earliestDeadline <= Math.max(time, state.clock) && !state.isFollowing;
    const limit = mayExpire ? this.expiryLimit : 0;
    if (time > state.clock) state.clock = time;
    if (mayExpire) this.#expire(limit);
  }

  /** How many expired keys and fields the next entry deletes at most. */
  get expiryLimit(): number {
    return expiryLimit(this.level, this.clock - (this.nextDeadline() ?? Number.POSITIVE_INFINITY));
  }

  /**
   * Begins a snapshot of this moment: what has changed since the last one goes to `sink`, step by
   * step, while the keyspace stays in use.
   */
  beginSnapshot(sink: RecordSink): {
    readonly writing: SnapshotWriting;
    readonly state: SavedWithFeed;
  } {
    const state = this.#state;
    const writing = new SnapshotWriting(state.changes, sink);
    return {
      writing,
      state: {
        clock: state.clock,
        index: state.index,
        expired: state.expired,
        expiredFields: state.expiredFields,
        deletions: state.deletions.id,
        entryBytes: this.entryBytes,
        ...(this.timeOffset > 0 && { timeOffset: this.timeOffset }),
        databases: this.#databases.map(savedFacts),
        programs: savedFacts(this.programs),
        ...(this.replaced.areKept && { replaced: this.replaced.databases.map(savedFacts) }),
        streamLimits: this.streamLimits,
        ...(this.level > FIRST_LEVEL && { level: this.level, checksum: state.checksum.value }),
        ...(this.feed !== null && { feed: { ...this.feed } }),
      },
    };
  }

  /** The snapshot on disk is lost: the next one is written from scratch. */
  snapshotIsLost(): void {
    const tables = [...this.#databases, ...this.replaced.databases, this.programs];
    this.changes.startOver([...tables.map(({ pages }) => pages), this.deletions]);
  }

  /** Changes that snapshots do not have yet. */
  get changes(): Changes {
    return this.#state.changes;
  }

  /** Clears everything and prepares to be filled from a snapshot. */
  reset(saved: SavedWithFeed, changes: Changes): void {
    const state = this.#state;
    state.reset(changes, saved.deletions);
    state.clock = saved.clock;
    state.index = saved.index;
    state.expired = saved.expired;
    state.expiredFields = saved.expiredFields;
    this.level = saved.level ?? FIRST_LEVEL;
    state.checksum.value = saved.checksum ?? 0;
    this.entryBytes = saved.entryBytes;
    this.timeOffset = saved.timeOffset ?? 0;
    this.feed = saved.feed === undefined ? null : { ...saved.feed };
    this.recorder = null;
    this.streamLimits = saved.streamLimits ?? DEFAULT_STREAM_LIMITS;
    this.#databases.length = 0;
    for (const [index, one] of saved.databases.entries())
      this.#databases.push(databaseFor(one, index, state, this.#hash));
    this.replaced.reset(saved.replaced);
    this.programs = new Database(PROGRAMS_INDEX, state, this.#hash, saved.programs?.id);
    this.usersVersion++;
    this.crossGroup.open(this.programs, saved.index);
  }

  get hash(): KeyHash {
    return this.#hash;
  }

  /** The snapshot pages that hold the versions of deleted keys, which WATCH needs. */
  get deletions(): SlotPages {
    return this.#state.deletions;
  }

  /** The earliest deadline in all databases, including keys that are gone but not deleted yet. */
  nextDeadline(): number | undefined {
    if (this.#state.earliestDeadline === Number.POSITIVE_INFINITY) return undefined;
    const deadline = firstToExpire(this.#databases)?.nextDeadline();
    // The stale deadline of a deleted key would make every read repeat this search until the next entry.
    this.#state.earliestDeadline = deadline ?? Number.POSITIVE_INFINITY;
    return deadline;
  }

  /** Deletes the whole key that {@link advance} would expire next, or expire fields of, if there is one. */
  deleteNextDue(): { readonly db: number; readonly key: string } | null {
    const database = firstToExpire(this.#databases);
    if (database === undefined || database.nextDeadline() > this.clock) return null;
    const key = database.nextToExpire();
    database.delete(key);
    return { db: database.index, key };
  }

  /** Whether a time entry at `now` would delete anything. */
  hasDue(now: UnixMs): boolean {
    const at = now > this.clock ? now : this.clock;
    if (this.#state.isFollowing && at - this.clock < HIDING_MS) return false;
    return this.#state.earliestDeadline <= at && (this.nextDeadline() ?? at + 1) <= at;
  }

  /** Exchanges the contents of two databases. */
  swap(a: number, b: number): void {
    if (a !== b) {
      const first = this.database(a);
      const second = this.database(b);
      this.#databases[a] = second;
      this.#databases[b] = first;
      Database.swap(first, second);
    }
    this.#state.dirty++;
  }

  /** Flushes all databases. Returns how many keys were removed. */
  clear(): number {
    let count = 0;
    for (const database of this.#databases) count += database.flush();
    return count;
  }

  /** Whether the next key to expire is locked. Its deletion, and that of later keys, then has to wait. */
  get isExpiryHeld(): boolean {
    const database = this.crossGroup.ledger.hasLocks ? firstToExpire(this.#databases) : undefined;
    return (
      database !== undefined && this.#state.isPromised(database.index, database.nextToExpire())
    );
  }

  #expire(limit: number): void {
    for (let left = limit; left > 0; ) {
      const gone = this.isExpiryHeld ? 0 : (firstToExpire(this.#databases)?.expireSome(left) ?? 0);
      if (gone === 0) break;
      left -= gone;
    }
    this.#state.earliestDeadline = this.nextDeadline() ?? Number.POSITIVE_INFINITY;
  }
}

function savedFacts({ pages, size, history }: Database): SavedDatabase {
  const { clearedAt, swappedAt } = history;
  return { id: pages.id, keys: size, clearedAt, swappedAt };
}
