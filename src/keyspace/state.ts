import { type FeatureLevel, FOURTH_LEVEL, NEWEST_LEVEL } from '../base/feature-level.ts';
import { asUnixMs, type LogIndex, NO_INDEX, type UnixMs } from '../base/ids.ts';
import type { SlotView } from '../slots/slot-view.ts';
import { Accesses } from './accesses.ts';
import { ChangeChecksum } from './change-checksum.ts';
import { CrossGroupState, type Scope } from './cross-group.ts';
import { both } from './feed.ts';
import { Interests } from './interests.ts';
import type { CommandObserver, KeyObserver } from './observer.ts';
import { Changes } from './snapshot/changes.ts';
import { SlotPages } from './snapshot/slot-pages.ts';
import { WriteOrder } from './tables/write-order.ts';
import type { Trial } from './trial/trial.ts';

/** A power of two: takes 128 KB, and one deleted key in this many looks like a given watched one. */
const DELETION_SLOTS = 16384;
/** Bytes of a keyspace without keys: mostly what it remembers of deleted ones. */
export const EMPTY_BYTES: number = DELETION_SLOTS * 8;

/** Beyond every number that `databases` allows. */
export const PROGRAMS_INDEX: number = 2 ** 31 - 1;

/** What all databases of a keyspace share. Only {@link Keyspace} and {@link Database} change it. */
export class SharedState {
  /** The logical clock: the latest time of all applied entries. */
  clock: UnixMs = asUnixMs(0);
  /** The log position being applied: the version of anything that changes now. */
  index: LogIndex = NO_INDEX;
  level: FeatureLevel = NEWEST_LEVEL;
  /**
   * No key has a deadline before this. May be too early, never too late. Saves most entries from
   * asking each database what is due.
   */
  earliestDeadline: number = Number.POSITIVE_INFINITY;
  /** The dataset follows another server, which alone deletes what is due. Here that is only hidden. */
  isFollowing = false;
  /** That server's command is running, for which no deadline has passed. */
  isForSource = false;
  /** False: no hash is without fields. It only saves a search, and may differ between nodes. */
  hasEmptiedHashes = false;
  /** Keys deleted because their deadline had passed. */
  expired = 0;
  /** Hash fields deleted because their deadline had passed. */
  expiredFields = 0;
  /** Changes to the dataset since the process started. */
  dirty = 0;
  /** Keys deleted since then because memory was full. */
  evicted = 0;
  /** What all keys and values take in memory, in units of 8 bytes. An estimate of this node. */
  weight = 0;
  readonly checksum: ChangeChecksum = new ChangeChecksum();
  readonly writeOrder: WriteOrder = new WriteOrder();
  readonly accesses: Accesses = new Accesses();
  /** Keys that blocked commands wait for. */
  readonly interests: Interests = new Interests(new Interests());
  /** Set while a command runs that must not change anything. */
  trial: Trial | null = null;
  /** Which slots this group serves; null: it is not sharded. Keys of other slots are hidden. */
  slots: SlotView | null = null;
  /** The last slot map of a group that has stopped being sharded. */
  formerSlots: SlotView | null = null;
  readonly crossGroup: CrossGroupState = new CrossGroupState(() => this.clock);
  /** Null, nearly always: then a change costs one comparison. */
  observer: KeyObserver | null = null;
  #listener: KeyObserver | null = null;
  narrator: CommandObserver | null = null;
  /** Takes the names of hash fields as they expire, before the observer hears of it; null: nobody does. */
  expiredNames: string[] | null = null;
  /** Reads on this node that found their key, and reads that did not. */
  hits = 0;
  misses = 0;
  /**
   * The latest version of the deleted keys, by database and hash. Part of the replicated state,
   * because EXEC must know whether a missing key has come and gone.
   */
  readonly #deletions: Float64Array = new Float64Array(DELETION_SLOTS);
  /** Changes that snapshots do not have yet. */
  changes: Changes = new Changes();
  deletions: SlotPages = new SlotPages(this.changes, this.#deletions);

  /** Starts over; commands that wait for keys keep waiting. */
  reset(changes: Changes, deletionsId?: number): void {
    this.clock = asUnixMs(0);
    this.index = NO_INDEX;
    this.earliestDeadline = Number.POSITIVE_INFINITY;
    this.expired = 0;
    this.expiredFields = 0;
    this.weight = 0;
    this.slots = null;
    this.formerSlots = null;
    this.isFollowing = false;
    this.hasEmptiedHashes = false;
    this.writeOrder.reset();
    this.#deletions.fill(0);
    this.changes = changes;
    this.deletions = new SlotPages(changes, this.#deletions, deletionsId);
  }

  /** Whether a lock keeps an expired key from being deleted. */
  isPromised(db: number, key: string): boolean {
    return this.#isLocked(db, key, true);
  }

  /** Whether a lock keeps the key from being evicted. Below level 4, only an exclusive one does. */
  isPinned(db: number, key: string): boolean {
    return this.#isLocked(db, key, this.level < FOURTH_LEVEL);
  }

  #isLocked(db: number, key: string, isShared: boolean): boolean {
    const { ledger } = this.crossGroup;
    if (!ledger.hasLocks || this.slots === null) return false;
    return ledger.conflict({ slots: [this.slots.slotOf(db, key)], isShared }) !== undefined;
  }

  /** Runs `work` with the clock set back to `time`. It may use only keys that are locked since then. */
  at<T>(time: UnixMs, work: () => T): T {
    const { clock } = this;
    this.clock = time;
    try {
      return work();
    } finally {
      this.clock = clock;
    }
  }

  /** Runs `work`, which throws `NEEDS_ENTRY` in place of its first change. */
  inTrial<T>(trial: Trial, work: () => T): T {
    this.trial = trial;
    try {
      return work();
    } finally {
      this.trial = null;
    }
  }

  /** Runs `work` with the keys of `scope`, which hears of all changes. Null: nobody hears of them. */
  within<T>(scope: Scope | null, work: () => T): T {
    this.crossGroup.scope = scope;
    this.listen(this.#listener);
    if (scope === null) this.observer = null;
    try {
      return work();
    } finally {
      this.crossGroup.scope = null;
      this.observer = this.#listener;
    }
  }

  /** A client's first tracked read calls this in the middle of a command. */
  listen(listener: KeyObserver | null): void {
    const { scope } = this.crossGroup;
    this.#listener = listener;
    this.observer = scope?.hasLoans === true ? both(scope, listener) : listener;
  }

  /** Keys and fields with a deadline up to this count as gone. */
  get goneBy(): number {
    return this.isForSource ? 0 : this.clock;
  }

  noteDeadline(deadline: number): void {
    if (deadline < this.earliestDeadline) this.earliestDeadline = deadline;
  }

  /** A key that was last changed at `version` is deleted. */
  noteDeletion(db: number, hash: number, version: LogIndex): void {
    this.crossGroup.noteUnversioned(hash, this.index);
    const slot = slotOf(db, hash);
    if ((this.#deletions[slot] as number) >= version) return;
    this.deletions.beforeSlot(slot);
    this.#deletions[slot] = version;
  }

  /** The latest version of the keys deleted under a hash. */
  lastOfDeleted(db: number, hash: number): LogIndex {
    return this.#deletions[slotOf(db, hash)] as LogIndex;
  }
}

function slotOf(db: number, hash: number): number {
  return (hash ^ Math.imul(db, 0x9e3779b1)) & (DELETION_SLOTS - 1);
}
