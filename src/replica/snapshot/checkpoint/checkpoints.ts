import { type LogIndex, maxIndex, NO_INDEX, previousIndex, type Term } from '../../../base/ids.ts';
import { isDiskFull } from '../../../world/level-errors.ts';
import { neededFor } from '../../space/budget.ts';
import type { SnapshotProgress } from '../../space/pacing.ts';
import { StoreKeeper } from '../store/keeper.ts';
import { Backoff } from './backoff.ts';
import { CheckpointCommit } from './commit.ts';
import { CheckpointHistory } from './history.ts';
import { LogCut } from './log-cut.ts';
import { LossWatch } from './loss-watch.ts';
import { type Answer, CheckpointRequests, type Wish } from './requests.ts';
import type { Running } from './running.ts';
import { type CheckpointReason, type CheckpointSetup, dueReason, metaOf } from './setup.ts';
import { Shrinkage } from './shrinkage.ts';
import { Unsaved } from './unsaved.ts';
import { CheckpointWriter } from './writer.ts';

/** Milliseconds between checks that the files are still there. */
const LOOK_MS = 5000;
const FOLDER_GONE = 'the snapshot directory is missing';
const NO_ROOM = 'not enough disk space';
const FAILED_ON_PURPOSE = 'debug rdbSave() failed';

/**
 * Checkpoints of this node: each writes a snapshot of the state after an entry, alongside all other
 * work; then the log up to there can be dropped. Only what is applied and durable here goes into a
 * snapshot.
 */
export class Checkpoints {
  readonly #setup: CheckpointSetup;
  #running: Running | null = null;
  readonly #cut: LogCut;
  readonly #requests = new CheckpointRequests();
  readonly #keeper: StoreKeeper;
  readonly #shrinkage = new Shrinkage();
  /** The store could not be opened, and no snapshot was stored since. */
  #isUnusable = false;
  readonly unsaved: Unsaved;
  readonly #backoff = new Backoff();
  readonly #loss: LossWatch;
  readonly #commit: CheckpointCommit;
  #stopped = false;
  /** A snapshot is being loaded or installed: no checkpoint may begin. */
  isBlocked = true;
  /** Last applied entry when the running checkpoint last asked. */
  #seen: LogIndex = NO_INDEX;
  /** The last entry that the log had at the start. */
  readonly #found: number;
  readonly history: CheckpointHistory = new CheckpointHistory();

  constructor(setup: CheckpointSetup) {
    this.#setup = setup;
    this.#found = setup.store.last;
    this.#cut = new LogCut(setup);
    this.unsaved = new Unsaved(setup);
    this.#keeper = new StoreKeeper({
      ...setup,
      isWriting: () => this.#running !== null || setup.isReceiving(),
      unusable: (why) => this.#unusable(why),
    });
    this.#loss = new LossWatch(setup, this.#cut, this.#keeper);
    this.#commit = new CheckpointCommit(setup, {
      committed: (running) => this.#committed(running),
      failed: (running, cause, isStoreBroken) => this.#failed(running, cause, isStoreBroken),
      unusable: () => this.#markUnusable(),
    });
  }

  get inProgress(): { readonly index: LogIndex; readonly term: Term } | null {
    return this.#running?.meta ?? null;
  }

  get progress(): SnapshotProgress | null {
    const running = this.#running;
    return running && { bytes: running.writer.bytes, total: running.expectedBytes };
  }

  /** Of the compaction of the store that the next checkpoint waits for; null: it waits for none. */
  get delay(): SnapshotProgress | null {
    return this.#keeper.isOverfull && !this.isBlocked ? this.#keeper.progress : null;
  }

  /** In ms of this node's monotonic clock. */
  get startedAt(): number | null {
    return this.#running?.startedAt ?? null;
  }

  /** Whether a checkpoint is being written, the store opened, or the log cut. */
  get isBusy(): boolean {
    return this.#running !== null || this.#keeper.isOpening || this.#cut.isRunning;
  }

  get isCompacting(): boolean {
    return this.#keeper.isShrinking;
  }

  /** The last entry that a running cut drops. */
  get cutting(): number | null {
    return this.#cut.base;
  }

  /** Whether the last attempt to make a snapshot or to cut the log has failed. */
  get isFailing(): boolean {
    return this.history.lastFailure !== null || this.#cut.hasFailed || this.#isUnusable;
  }

  /** The log is at its bound, and this node's own attempts to make room fail. */
  get isStalled(): boolean {
    return this.#setup.bound.hasGivenUp && this.isFailing && !this.isBlocked;
  }

  /** After a failure, only an operator should ask for the next attempt this early. */
  get isBackingOff(): boolean {
    return !this.#backoff.isOver(this.#setup.raft.now, this.#setup.bound.urgency === 'all');
  }

  /** Whether a caller waits for a checkpoint, running or still to come. */
  get isAwaited(): boolean {
    return this.#requests.any;
  }

  /** Changes to the dataset that are in no snapshot. */
  get changes(): number {
    return this.history.since(this.#setup.keyspace.dirty);
  }

  /** When everything was last known to be saved, in ms of the epoch; null: never. */
  get savedAt(): number | null {
    return this.history.savedAt(this.#setup.disk.stored?.meta.time ?? null);
  }

  /** Entries in the log that are in no snapshot. */
  get entries(): number {
    return this.#setup.raft.last - this.#snapshotIndex;
  }

  /** The last entry in any snapshot, even if only other nodes keep it. */
  get #snapshotIndex(): LogIndex {
    const { raft, disk } = this.#setup;
    return maxIndex(disk.stored?.meta.index ?? NO_INDEX, previousIndex(raft.firstIndex));
  }

  /** Everything applied is in a snapshot. */
  get #isSaved(): boolean {
    const { applied, disk } = this.#setup;
    return !disk.isLost && disk.damage === null && applied() <= (disk.stored?.meta.index ?? 0);
  }

  /**
   * Starts a checkpoint on request, or waits for the one that is running; `answer` gets null or why
   * it failed. `later`: the store must be opened first, or the log is being cut. `nothing`:
   * everything is in the newest snapshot (for a cut: there is next to nothing to cut). `blocked`:
   * another node's snapshot is being installed. After the last two there is no answer.
   */
  ask(wish: Wish, answer: Answer = () => {}): 'begun' | 'later' | 'nothing' | 'blocked' {
    if (this.isBlocked || this.#stopped) return 'blocked';
    this.#lookForLoss(0);
    if (this.#running === null) {
      if (this.#isSaved) {
        if (wish === 'snapshot') this.history.confirmed(this.#setup.world.clock.wall());
        return 'nothing';
      }
      if (wish === 'cut' && this.entries <= 1) return 'nothing';
      if (!this.isBusy) this.#begin('asked');
    }
    this.#requests.add(wish, answer);
    return this.#running === null ? 'later' : 'begun';
  }

  /** The snapshot in the store has become the state; it does not need the records of `garbage`. */
  loaded(garbage: readonly string[]): void {
    this.isBlocked = false;
    this.#loss.reset();
    this.#keeper.sweep(garbage);
    this.unsaved.reset();
    this.history.loaded(this.#setup.keyspace.dirty);
  }

  /**
   * Called every turn, after entries were applied: starts what is due, and continues what is
   * running.
   */
  turn(): void {
    const { keyspace, raft, disk } = this.#setup;
    this.#lookForLoss(disk.damage === null || disk.isLost ? LOOK_MS : 0);
    this.#shrinkage.observe(keyspace.bytes, raft.now);
    const running = this.#running;
    if (running !== null) {
      if (running.isWritten) this.#commit.beginIfSafe(running);
      return;
    }
    if (this.isBlocked || this.isBusy || this.#stopped) return;
    this.#keeper.mend();
    // What they wanted may have come with another node's snapshot.
    if (this.#requests.any && this.#isSaved) this.#requests.answer(null);
    const isWanted = this.#requests.any || !this.isBackingOff;
    if (!isWanted) return;
    const reason = this.#requests.any ? 'asked' : this.#due();
    if (disk.isLost) this.#begin('lost');
    else if (reason !== 'asked' && this.makeRoom()) return;
    else if (reason !== null) this.#begin(reason);
    else this.#tidy(raft.now);
  }

  #due(): CheckpointReason | null {
    // A snapshot during the replay would delay the start, and be outdated at its end.
    const isReplaying = this.#setup.applied() < Math.min(this.#found, this.#setup.raft.commit);
    if (isReplaying || this.#keeper.isOverfull) return null;
    if (this.isStalled || this.history.lastFailure === NO_ROOM) return 'retry';
    if (this.unsaved.pressesDisk) return 'disk space';
    // Entries that are not applied, perhaps for lack of a majority, cannot be in a snapshot yet.
    const applied = this.#setup.applied() - this.#snapshotIndex;
    const isShrunk = this.#shrinkage.isUnsaved && !this.#setup.settings.raftSnapshotDisable;
    if (isShrunk && applied > 0) return 'deletions';
    if (isShrunk) this.#shrinkage.isUnsaved = false;
    return dueReason(this.#setup, this.#snapshotIndex, applied);
  }

  /** With no checkpoint due: gives back the disk space and the memory of what was deleted. */
  #tidy(now: number): void {
    this.#keeper.look(now);
    if (this.#keeper.isDeleting || !this.#shrinkage.takeCollection(now)) return;
    this.#setup.world.process.collectGarbage();
  }

  /** Begins a cut if that helps a nearly full log, or frees retained entries. Not while busy. */
  makeRoom(): boolean {
    const { bound, disk, touch } = this.#setup;
    const index = disk.stored?.meta.index;
    if (index === undefined) return false;
    if (!(bound.urgency === 'all' && this.#cut.helps(index)) && !bound.takeRelease()) return false;
    // The log must not be cut behind a lost snapshot.
    if (disk.isLost || !disk.isInPlace) return false;
    this.#cut.start(index, 'most', touch);
    return this.#cut.isRunning;
  }

  /** At most every `interval` ms, and only while nothing else is changing the files. */
  #lookForLoss(interval: number): void {
    if (!this.isBlocked && !this.isBusy) this.#loss.look(interval);
  }

  #begin(reason: CheckpointReason): boolean {
    const { world, disk, raft, keyspace, settings, reserve, bound } = this.#setup;
    this.#keeper.renew();
    if (!this.#keeper.isReady || reserve.isDraining) return false;
    const index = this.#setup.applied();
    this.#seen = index;
    const term = raft.termAt(index);
    if (term === undefined) return false;
    const expectedBytes = disk.isLost ? keyspace.bytes : this.unsaved.bytes;
    // If the only copy is in memory, it is worth trying whether compression makes it fit.
    if (!reserve.provide(expectedBytes) && !disk.isLost) return this.#lacksRoom(expectedBytes);
    this.unsaved.reset();
    const isShrunk = this.#shrinkage.isUnsaved;
    this.#shrinkage.isUnsaved = false;
    const writer = new CheckpointWriter({
      world,
      disk,
      level: keyspace.level,
      urgency: () => (bound.urgency === 'none' && isShrunk ? 'some' : bound.urgency),
      isQuiet: () => this.#isQuiet(),
      advanced: () => bound.urgency === 'all' && this.#setup.touch(),
      done: (error) => this.#written(error),
    });
    const { writing, state } = keyspace.beginSnapshot(writer);
    const meta = metaOf(this.#setup, { index, term, keyspace: state });
    const startedAt = world.clock.monotonic();
    this.#running = {
      writing,
      writer,
      meta,
      startedAt,
      expectedBytes,
      reason,
      isShrunk,
      dirty: keyspace.dirty,
      isWritten: false,
      isCommitting: false,
    };
    this.#setup.log(`Snapshot at entry ${index} started (${reason})`);
    writer.start(writing, settings.raftSnapshotDelay * 1000);
    return true;
  }

  /** A snapshot that filled the disk would leave no room to delete anything, not even itself. */
  #lacksRoom(bytes: number): false {
    const { warn, reserve, bound, raft } = this.#setup;
    this.#keeper.look(raft.now);
    if (this.#keeper.isShrinking) return false;
    if (this.history.lastFailure !== NO_ROOM) {
      warn(
        `Snapshot postponed: it needs ${neededFor(bytes, reserve.budget.reserve)} bytes, and the disk ` +
          `has ${reserve.available}. Delete whole keys, or enlarge the volume`,
      );
    }
    this.history.failed(NO_ROOM, true);
    bound.failed();
    this.#backoff.postponed(raft.now);
    this.#requests.answer(NO_ROOM);
    return false;
  }

  /** Whether nothing was applied since the last call. */
  #isQuiet(): boolean {
    const applied = this.#setup.applied();
    const isQuiet = applied === this.#seen;
    this.#seen = applied;
    return isQuiet;
  }

  #written(error: Error | null): void {
    const running = this.#running;
    if (running === null) return;
    if (error !== null) {
      this.#failed(running, error, true);
    } else if (this.#setup.settings.raftSnapshotFail) {
      this.#failed(running, new Error(FAILED_ON_PURPOSE), false);
    } else {
      running.isWritten = true;
      this.#commit.beginIfSafe(running);
    }
  }

  #committed(running: Running): void {
    const { world, log } = this.#setup;
    this.#running = null;
    const superseded = running.writing.commit();
    const seconds = (world.clock.monotonic() - running.startedAt) / 1000;
    this.history.made(seconds, running.dirty);
    const { index } = running.meta;
    const { written } = running.writing;
    log(
      `Snapshot at entry ${index} saved: ${written} records, ${running.writer.bytes} bytes, ` +
        `${seconds.toFixed(2)} s`,
    );
    if (!this.#setup.disk.isInPlace) {
      this.#requests.answer(this.#setup.disk.damage ?? FOLDER_GONE);
      this.#loss.reset();
      this.#lookForLoss(0);
      return;
    }
    this.#setup.disk.isLost = false;
    this.#loss.reset();
    this.#isUnusable = false;
    this.#keeper.discard(superseded, running.writing.replacedBytes, running.writer.bytes);
    if (running.isShrunk) this.whenTidy(this.#setup.shrunk);
    const usual = running.reason === 'new keys' ? 'if-long' : 'most';
    const how = this.#requests.wantCut ? 'all' : usual;
    const answer = this.#requests.stored();
    this.#cut.start(index, how, (failure) => {
      if (failure === null) this.#backoff.succeeded();
      else this.#backoff.failed(world.clock.monotonic());
      answer(failure);
      this.#setup.touch();
    });
    this.#setup.touch();
  }

  #failed(running: Running, cause: Error, isStoreBroken: boolean): void {
    const { world, warn } = this.#setup;
    const why = cause.message;
    running.writer.stop();
    this.#running = null;
    this.#keeper.leave(running.writing.abort(), running.writer.bytes);
    this.unsaved.restore();
    if (isStoreBroken) this.#keeper.failed();
    this.history.failed(why, isDiskFull(cause));
    this.#setup.bound.failed();
    this.#shrinkage.isUnsaved ||= running.isShrunk;
    this.#backoff.failed(world.clock.monotonic());
    warn(`Snapshot at entry ${running.meta.index} failed: ${why}`);
    this.#requests.answer(why);
  }

  /** Compacts the log up to a snapshot that another node has made. Not while {@link isBusy}. */
  cut(index: LogIndex, answer: Answer): void {
    this.#isUnusable = false;
    this.#cut.start(index, 'most', (failure) => {
      answer(failure);
      this.#setup.touch();
    });
  }

  /** Compacts a damaged log up to `index`, whoever needs its entries. Not while {@link isBusy}. */
  purge(index: number, answer: Answer): void {
    this.#cut.restore(index, answer);
  }

  /** Drops all entries that are applied and that no node needs, after a snapshot if that takes one. */
  compactAll(): void {
    const index = this.#setup.disk.stored?.meta.index;
    if (this.ask('cut') === 'nothing' && index !== undefined && !this.isBusy)
      this.#cut.start(index, 'all', this.#setup.touch);
  }

  /** Calls back once the store has only the newest snapshot: all that it has would be sent with it. */
  whenTidy(callback: () => void): void {
    this.#keeper.whenDeleted(callback);
  }

  /** Another user of the store got an error from it. */
  storeFailed(): void {
    this.#keeper.failed();
  }

  /** Reopens a failed store while no checkpoint may begin, so that a snapshot can be received. */
  mendStore(): void {
    if (!this.isBusy) this.#keeper.mend();
  }

  /** For a node that makes no checkpoints. It is {@link isBusy} if the store is being reopened. */
  renewStore(): void {
    if (!this.isBusy) this.#keeper.renew();
  }

  /**
   * The store cannot be used for now: callers are told, and no checkpoint starts unasked for a
   * while.
   */
  #unusable(why: string): void {
    this.#markUnusable();
    this.#backoff.postponed(this.#setup.world.clock.monotonic());
    this.#requests.answer(`the snapshot store cannot be used: ${why}`);
  }

  #markUnusable(): void {
    this.#isUnusable = true;
    this.#setup.reserve.provideForReopening();
    this.#setup.bound.failed();
  }

  /** Stops everything; waiting callers get no answer. */
  stop(): void {
    this.#stopped = true;
    this.#running?.writer.stop();
    this.#running = null;
    this.#commit.stop();
    this.#keeper.stop();
    this.#cut.stop();
    this.#requests.drop();
  }
}
