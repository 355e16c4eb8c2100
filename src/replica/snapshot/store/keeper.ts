import type { RecordPlace } from '../../../keyspace/snapshot/writing.ts';
import type { SnapshotStore } from '../../../world/snapshot-store.ts';
import type { Timer, World } from '../../../world/world.ts';
import type { BoundSettings } from '../../space/log-bound.ts';
import type { SnapshotProgress } from '../../space/pacing.ts';
import type { SnapshotDisk } from './disk.ts';
import { StoreReclaimer, type StoreReserve } from './reclaimer.ts';
import { recordRange } from './record.ts';

export interface StoreKeeperSetup {
  readonly world: World;
  readonly disk: SnapshotDisk;
  readonly settings: BoundSettings;
  readonly reserve: StoreReserve;
  readonly warn: (text: string) => void;
  /** Requests a turn: the store can be used again, or must be repaired. */
  readonly touch: () => void;
  /** A checkpoint or a received snapshot is being written. */
  readonly isWriting: () => boolean;
  /** The store cannot be opened now. */
  readonly unusable: (why: string) => void;
}

/** Milliseconds until the store is reopened after a failure. */
export const RETRY_MS = 1000;
/**
 * Records deleted per batch, and the pause after it: each batch is a sync that may delay the log,
 * and the space is not urgent.
 */
const RECORDS_PER_BATCH = 500;
const PAUSE_MS = 25;
/** The same once much of the store is garbage. */
const RECORDS_IN_HURRY = 2000;
const PAUSE_IN_HURRY_MS = 1;
/** Milliseconds between looks at the size of a store that is not being written. */
const LOOK_MS = 5000;

interface Leftover {
  readonly generation: number;
  readonly place: RecordPlace;
}

interface Discarded {
  readonly generation: number;
  readonly places: Iterator<RecordPlace>;
  /** Taken from `places`, and perhaps not deleted yet. */
  batch: readonly RecordPlace[];
}

/**
 * Keeps a node's snapshot store usable: opens it, reopens it after a failure, and deletes old
 * records.
 */
export class StoreKeeper {
  readonly #setup: StoreKeeperSetup;
  /** Records of failed snapshots: they must be gone before the next one is written. */
  #leftovers: Leftover[] = [];
  #garbage: string[] = [];
  /** Records that newer ones have replaced. */
  #superseded: Discarded[] = [];
  /** No records are left of a first snapshot that was never finished. */
  #isSwept = false;
  /** The store in which records are being deleted: a closed store never answers. */
  #deletingIn: SnapshotStore | null = null;
  #mustReopen = false;
  /** Its folder was deleted or replaced. */
  #isLost = false;
  #isOpening = false;
  #retry: Timer | null = null;
  #pause: Timer | null = null;
  #stopped = false;
  readonly #reclaimer: StoreReclaimer;
  #lookAt = 0;
  /** Called when nothing is left to delete: at most one for each other node. */
  readonly #waiting: (() => void)[] = [];

  constructor(setup: StoreKeeperSetup) {
    this.#setup = setup;
    this.#reclaimer = new StoreReclaimer({ ...setup, ended: (error) => this.#reclaimed(error) });
  }

  /** Records that newer ones have replaced are being deleted. */
  get isDeleting(): boolean {
    return this.#superseded.length > 0;
  }

  /** Calls back once no replaced records are left, which are deleted in a hurry until then. */
  whenDeleted(callback: () => void): void {
    if (this.isDeleting) this.#waiting.push(callback);
    else callback();
  }

  /** The store is too large for another checkpoint, and is being made smaller. */
  get isOverfull(): boolean {
    return this.#reclaimer.isOverfull && this.isShrinking;
  }

  /** While it {@link isOverfull}: how much of the excess is freed. */
  get progress(): SnapshotProgress {
    return this.#reclaimer.progress;
  }

  get isShrinking(): boolean {
    return this.isDeleting || this.#reclaimer.isRunning;
  }

  /** Called periodically: finds space that an earlier process, or a reader, has kept from being freed. */
  look(now: number): void {
    this.#reclaimer.followCompaction();
    if (now < this.#lookAt || this.isDeleting || !this.#isGood || this.#setup.isWriting()) return;
    this.#lookAt = now + LOOK_MS;
    this.#reclaimer.look();
  }

  #reclaimed(error: Error | null): void {
    if (this.#stopped) return;
    if (error !== null) {
      this.#setup.disk.failed(error);
      this.#setup.warn(`Compacting ${this.#setup.disk.path} failed: ${error.message}`);
      this.failed();
      return;
    }
    // A checkpoint may have ended meanwhile.
    if (!this.isDeleting && this.#reclaimer.isWasteful) this.#reclaimer.run();
    this.#setup.touch();
  }

  /** The store is being opened. */
  get isOpening(): boolean {
    return this.#isOpening;
  }

  /** Whether a snapshot can be written now. If not, starts what is needed for that. */
  get isReady(): boolean {
    const isGood = this.#isGood;
    if (!isGood) this.#reopen();
    return isGood;
  }

  get #isGood(): boolean {
    const { disk } = this.#setup;
    const isClean = this.#leftovers.length === 0 && this.#garbage.length === 0;
    const isSwept = this.#isSwept || disk.stored !== null;
    return disk.store !== null && !this.#mustReopen && isClean && isSwept;
  }

  /** Starts to make the store ready if it is not, unless it is too early to retry. */
  mend(): void {
    if (!this.#isGood && this.#retry === null) this.#reopen();
  }

  /** Before a snapshot is written or fetched: reopens the store, if it asks for that. */
  renew(): void {
    const { disk, isWriting } = this.#setup;
    if (!this.#isGood || isWriting() || disk.store?.needsReopening?.() !== true) return;
    this.#mustReopen = true;
    this.#reopen();
  }

  /** The store gave an error, and must be reopened before further use. */
  failed(): void {
    this.#mustReopen = true;
    this.#setup.touch();
  }

  /** The folder was deleted or replaced: it is reopened, and its content is unknown. */
  lost(): void {
    this.#leftovers = [];
    this.#garbage = [];
    this.#superseded = [];
    this.#isSwept = false;
    this.#isLost = true;
    this.failed();
  }

  /** Records that a failed snapshot may have left. */
  leave(places: readonly RecordPlace[], bytes = 0): void {
    this.#reclaimer.deleted(bytes, bytes);
    const { generation } = this.#setup.disk;
    for (const place of places) this.#leftovers.push({ generation, place });
  }

  /** Records that the loaded snapshot does not need: some may be of a failed one. */
  sweep(keys: readonly string[]): void {
    for (const key of keys) this.#garbage.push(key);
    this.#setup.touch();
  }

  /** Records that no snapshot needs: they are deleted bit by bit. */
  discard(places: Iterable<RecordPlace>, bytes = 0, written = 0): void {
    this.#reclaimer.deleted(bytes, written);
    const { generation } = this.#setup.disk;
    this.#superseded.push({ generation, places: places[Symbol.iterator](), batch: [] });
    this.#reclaimer.measure();
    this.#deleteSome();
  }

  #deleteSome(): void {
    const { disk, world } = this.#setup;
    const { store, generation } = disk;
    const isIdle = this.#deletingIn !== store && this.#pause === null && !this.#mustReopen;
    if (store === null || !isIdle || this.#stopped) return;
    const { isWasteful } = this.#reclaimer;
    const isHurried = isWasteful || this.#waiting.length > 0;
    const count = isHurried ? RECORDS_IN_HURRY : RECORDS_PER_BATCH;
    const first = this.#superseded.find((discarded) => hasMore(discarded, generation, count));
    this.#superseded = this.#superseded.slice(
      first === undefined ? this.#superseded.length : this.#superseded.indexOf(first),
    );
    if (first === undefined) {
      if (isWasteful) this.#reclaimer.run();
      for (const callback of this.#waiting.splice(0)) callback();
      return;
    }
    this.#deletingIn = store;
    disk.remove(first.batch, (error) => {
      if (this.#deletingIn !== store || this.#stopped) return;
      this.#deletingIn = null;
      if (error !== null) {
        this.failed();
        return;
      }
      first.batch = [];
      this.#pause = world.timers.after(isHurried ? PAUSE_IN_HURRY_MS : PAUSE_MS, () => {
        this.#pause = null;
        this.#deleteSome();
      });
    });
  }

  /** Opens the store, again if necessary, and deletes what a failed snapshot has left. */
  #reopen(): void {
    if (this.#isOpening || this.#stopped) return;
    this.#isOpening = true;
    this.#retry?.cancel();
    this.#retry = null;
    const { disk } = this.#setup;
    if (disk.store !== null && !this.#mustReopen) this.#clear();
    else {
      disk.reopen(
        this.#next(() => {}),
        () => this.#putAside(),
      );
    }
  }

  /** What is now in place of a lost snapshot is unknown, and cannot be trusted. */
  #putAside(): void {
    const { disk, world, warn } = this.#setup;
    if (!this.#isLost) return;
    if (disk.damage !== null) disk.moveDamaged();
    disk.damage = null;
    this.#isLost = false;
    const aside = `${disk.path}.${world.clock.wall()}.bak`;
    if (!world.files.exists(disk.path)) return;
    world.files.rename(disk.path, aside);
    warn(`Moved the existing snapshot store to ${aside}`);
  }

  /** Step by step: the store may have received another node's snapshot meanwhile. */
  #clear(): void {
    const { disk } = this.#setup;
    const { generation } = disk;
    this.#leftovers = this.#leftovers.filter((left) => left.generation === generation);
    const some = this.#leftovers.slice(-RECORDS_PER_BATCH).map(({ place }) => place);
    const keys = this.#garbage.slice(-RECORDS_PER_BATCH).map((key) => Buffer.from(key, 'latin1'));
    if (some.length > 0) {
      disk.remove(
        some,
        this.#next(() => (this.#leftovers.length -= some.length)),
      );
    } else if (keys.length > 0) {
      disk.removeKeys(
        keys,
        this.#next(() => (this.#garbage.length -= keys.length)),
      );
    } else if (disk.stored === null && !this.#isSwept) {
      // An earlier process may have died in its first checkpoint, whose number is used again.
      disk.clear(
        recordRange(generation),
        this.#next(() => (this.#isSwept = true)),
      );
    } else {
      this.#isOpening = false;
      this.#mustReopen = false;
      this.#deleteSome();
      this.#setup.touch();
    }
  }

  #next(then: () => void): (error: Error | null) => void {
    return (error) => {
      if (this.#stopped) return;
      if (error !== null) {
        this.#again(error);
        return;
      }
      then();
      this.#clear();
    };
  }

  #again(error: Error): void {
    const { disk, warn, world, unusable, touch } = this.#setup;
    this.#isOpening = false;
    this.#mustReopen = true;
    warn(`the snapshot store in ${disk.path} cannot be used: ${error.message}`);
    this.#retry = world.timers.after(RETRY_MS, () => {
      this.#retry = null;
      touch();
    });
    unusable(error.message);
  }

  stop(): void {
    this.#stopped = true;
    this.#retry?.cancel();
    this.#pause?.cancel();
  }
}

/**
 * Whether there is anything left to delete. Nothing is in a generation that another node's snapshot
 * has replaced.
 */
function hasMore(discarded: Discarded, generation: number, count: number): boolean {
  if (discarded.generation !== generation) return false;
  if (discarded.batch.length > 0) return true;
  const batch: RecordPlace[] = [];
  while (batch.length < count) {
    const next = discarded.places.next();
    if (next.done === true) break;
    batch.push(next.value);
  }
  discarded.batch = batch;
  return batch.length > 0;
}
