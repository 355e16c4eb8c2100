import { folderPrefix } from '../../base/paths.ts';
import type { World } from '../../world/world.ts';
import type { LogStore } from '../log-store.ts';
import type { SnapshotDisk } from '../snapshot/store/disk.ts';
import { BALLAST_STEP, Ballast } from './ballast.ts';
import { type DiskBudget, diskBudget, MARGIN, NO_BUDGET, neededFor } from './budget.ts';
import type { SnapshotProgress } from './pacing.ts';

// These are shares of the reserve.
const MOST_BALLAST = 2 / 3;
/** Kept for a store that has filled the disk: it must write its log out before it deletes anything. */
const BALLAST_FOR_REOPENING = 1 / 7;
/** A loss of so much within `CALM_MS`, other than to this node, shows that the volume is being filled. */
const DRAIN = 1 / 8;
/** What the store should find free besides a snapshot: it compacts by copying. */
const WORKING_ROOM = 3 / 4;
/** Entries up to this size are covered by the reserve. */
const SMALL_ENTRY = 1 / 16;
/** What other files in `dir` leave free. The log swings, and a node that touches its reserve refuses data. */
const KEPT_BY_FILES = 5 / 4;

/** The ballast that only the log gets, so that deletions can be stored after a snapshot has failed. */
const BALLAST_FOR_LOG = BALLAST_STEP;
const CALM_MS = 1000;
/** Milliseconds after the ballast was needed until it grows again. */
const REST_MS = 5000;
/** Milliseconds for which a refused snapshot counts as needed. Its sender repeats the offer sooner. */
const OFFER_MS = 15_000;
/** Milliseconds of refusals after which a node gives up its own files: a compaction may end sooner. */
const REFUSED_MS = 5000;
/** Age in ms at which a witness at its reserve replaces its snapshot. */
const REFRESH_MS = 5000;

export interface ReserveSettings {
  readonly raftDiskReserve: number;
  readonly raftLogFilename: string;
}

interface DiskReserveSetup {
  readonly world: World;
  readonly store: LogStore;
  readonly disk: SnapshotDisk;
  readonly settings: ReserveSettings;
  /** Of the snapshot that is being written or received; null: none is. */
  readonly progress: () => SnapshotProgress | null;
  /** What the next snapshot of this node has to write. */
  readonly unsaved: () => number;
  readonly isCompacting: () => boolean;
  readonly warn: (text: string) => void;
}

/** Watches the free space of a node's volume, and keeps enough of it to delete data. */
export class DiskReserve {
  readonly #setup: DiskReserveSetup;
  readonly #folder: string;
  readonly ballast: Ballast;
  #reading: object | null = null;
  #growAt = 0;
  #logBytes = 0;
  /** What was available or in the log a moment ago. */
  #earlier = { bytes: 0, at: 0 };
  #drainsUntil = 0;
  /** Another node's snapshot for which there was no room. */
  #refused = { bytes: 0, since: 0, until: 0 };
  /** Bytes that are free or ballast. */
  available: number = Number.POSITIVE_INFINITY;
  budget: DiskBudget = NO_BUDGET;

  constructor(setup: DiskReserveSetup) {
    const { path } = setup.store.log;
    this.#setup = setup;
    this.#folder = folderPrefix(path) || '.';
    this.ballast = new Ballast(setup.world.files, `${path}.ballast`);
  }

  get isLow(): boolean {
    return this.budget.level === 'low';
  }

  poll(now: number): void {
    const { world, settings, store, disk, progress, unsaved } = this.#setup;
    const isOn = settings.raftDiskReserve > 0 && settings.raftLogFilename !== '';
    const reading = isOn ? (world.process.diskSpace?.(this.#folder) ?? null) : null;
    if (reading === null) {
      if (this.#reading !== null) this.#turnOff();
      return;
    }
    // An old reading does not show what the ballast has taken or returned since.
    if (reading !== this.#reading) this.available = reading.free + this.ballast.bytes;
    this.#reading = reading;
    const running = progress();
    const written = running?.bytes ?? 0;
    const refused = now < this.#refused.until ? this.#refused.bytes : 0;
    const use = {
      total: reading.total,
      available: this.available,
      log: store.log.bytes,
      written,
      unsaved: Math.max(refused, unsaved() + Math.max(0, (running?.total ?? 0) - written)),
      saved: disk.stored?.meta.facts.totals.bytes ?? 0,
    };
    this.budget = diskBudget(use, settings.raftDiskReserve, this.budget.level);
    const isAtWork = running !== null || this.#setup.isCompacting();
    this.#watchDrain(now, isAtWork);
    this.#yieldToLog();
    if (store.log.full !== null) this.#release(store.log.waitingBytes + BALLAST_STEP, 0);
    else if (now >= this.#growAt && (!isAtWork || this.budget.level === 'ample'))
      this.#keepBallast(now);
  }

  /**
   * While only deletions are logged, the ballast shrinks by what the log grows, so that they do not first
   * meet a full disk. It gives no more than that, which another program might take.
   */
  #yieldToLog(): void {
    const grown = this.#setup.store.log.bytes - this.#logBytes;
    this.#logBytes += grown;
    if (grown <= 0 || this.budget.leastGain === 0) return;
    const free = this.available - this.ballast.bytes;
    this.#release(Math.min(free + grown, 2 * BALLAST_STEP), BALLAST_FOR_LOG);
  }

  #watchDrain(now: number, isAtWork: boolean): void {
    const bytes = this.available + this.#setup.store.log.bytes;
    const drains = !isAtWork && this.#earlier.bytes - bytes > this.budget.reserve * DRAIN;
    if (drains) this.#drainsUntil = now + CALM_MS;
    if (drains || isAtWork || now > this.#earlier.at + CALM_MS) this.#earlier = { bytes, at: now };
  }

  /** Another program is filling the volume, and would take the ballast too. Snapshots wait for its end. */
  get isDraining(): boolean {
    return this.budget.level !== 'ample' && this.#setup.world.clock.monotonic() < this.#drainsUntil;
  }

  #turnOff(): void {
    this.#reading = null;
    this.available = Number.POSITIVE_INFINITY;
    this.budget = NO_BUDGET;
    this.ballast.close();
  }

  /** Bytes of the log and of the snapshot's records. */
  get stored(): number {
    const { store, disk } = this.#setup;
    return store.log.bytes + (disk.stored?.meta.facts.totals.bytes ?? 0);
  }

  /** A node with small files needs little room to rewrite them. */
  #keepBallast(now: number): void {
    const { ballast, available } = this;
    const { reserve } = this.budget;
    const most = reserve * MOST_BALLAST;
    ballast.shrinkTo(most);
    const spare = Math.max(available / 2, available - 2 * MARGIN * reserve);
    const wanted = Math.min(most, 2 * (this.stored + BALLAST_STEP), spare);
    if (ballast.bytes + BALLAST_STEP <= wanted && !ballast.grow()) this.#growAt = now + REST_MS;
  }

  /** Gives up ballast until `bytes` are free, or only `kept` is left. */
  #release(bytes: number, kept: number): void {
    if (this.available - this.ballast.bytes >= bytes) return;
    this.ballast.shrinkTo(Math.max(kept, this.available - bytes));
    this.#growAt = this.#setup.world.clock.monotonic() + REST_MS;
  }

  /** Frees room for the store to write `bytes`. False: there is not enough, and it should not try. */
  provide(bytes: number): boolean {
    const { reserve } = this.budget;
    if (neededFor(bytes, reserve) > this.available) return false;
    const kept = Math.min(reserve * BALLAST_FOR_REOPENING, (this.available - bytes) / 2);
    if (bytes > 0 || !this.isDraining)
      this.#release(bytes + reserve * WORKING_ROOM, Math.max(kept, BALLAST_FOR_LOG));
    return true;
  }

  /** The store cannot be opened, perhaps for lack of space. */
  provideForReopening(): void {
    if (!this.isDraining)
      this.#release(2 * this.budget.reserve * BALLAST_FOR_REOPENING, BALLAST_FOR_LOG);
  }

  /** The same for another node's snapshot, which is stored beside this node's own. */
  provideForOffer(total: number): boolean {
    const { disk, world, warn } = this.#setup;
    if (this.#reading === null) return true;
    const now = world.clock.monotonic();
    // An interrupted transfer is resumed or deleted.
    const other = (disk.store?.size() ?? 0) - (disk.stored?.meta.facts.totals.bytes ?? 0);
    const bytes = Math.max(0, total - Math.max(0, other));
    const fits = this.provide(bytes);
    if (!fits && now >= this.#refused.until) {
      warn(
        `No disk space to receive a snapshot: it needs ${neededFor(bytes, this.budget.reserve)} bytes, ` +
          `and ${this.available} are available. Enlarge the volume, or delete keys`,
      );
    }
    const since = now < this.#refused.until ? this.#refused.since : now;
    this.#refused = { bytes, since, until: fits ? 0 : now + OFFER_MS };
    return fits;
  }

  /** Whether the last snapshot that was offered has found no room. */
  get hasRefusedOffer(): boolean {
    return this.#setup.world.clock.monotonic() < this.#refused.until;
  }

  /** Bytes of the largest snapshot that would leave this node above its reserve, in place of its files. */
  get capacity(): number {
    return Math.max(0, Math.floor(this.#withoutFiles - (1 + MARGIN) * this.budget.reserve));
  }

  get #withoutFiles(): number {
    const { store, disk } = this.#setup;
    return this.available + store.log.bytes + (disk.store?.size() ?? 0);
  }

  /**
   * Whether a snapshot that is refused again and again would fit in place of this node's own files. One that
   * the group goes on without must then be above its reserve, or it would fall behind again at once.
   */
  fitsInstead(total: number, isExcused: boolean): boolean {
    const now = this.#setup.world.clock.monotonic();
    if (!this.hasRefusedOffer || now < this.#refused.since + REFUSED_MS || this.isDraining)
      return false;
    if (isExcused) return total <= this.capacity;
    return neededFor(total, this.budget.reserve) <= this.#withoutFiles;
  }

  /** Whether a witness with so many bytes of log after its snapshot should fetch another early. */
  wantsOffer(logged: number): boolean {
    const { world, disk } = this.#setup;
    if (logged > this.budget.limit) return true;
    // It cannot tell which entries have deleted something.
    const age = Math.abs(world.clock.wall() - (disk.stored?.meta.time ?? 0));
    return this.isLow && logged > 0 && age > REFRESH_MS;
  }

  /** Bytes that files other than log and snapshot must leave free. */
  get keptByFiles(): number {
    return Math.ceil(this.budget.reserve * KEPT_BY_FILES);
  }

  /** Bytes that such files may take. It is negative close to the reserve, and infinite without one. */
  get forFiles(): number {
    return this.available - this.keptByFiles;
  }

  /** Whether such a file may grow by `bytes`. They then count as used until the volume is read again. */
  takeForFile(bytes: number): boolean {
    if (bytes > this.forFiles) return false;
    this.available -= bytes;
    return true;
  }

  /** The largest entry that leaves room for the entry that deletes it. */
  get largestEntry(): number {
    const { reserve } = this.budget;
    return Math.floor(Math.max(reserve * SMALL_ENTRY, this.available - reserve * MOST_BALLAST));
  }
}
