import { FIRST_LEVEL } from '../../base/feature-level.ts';
import { asNodeId, NO_NODE, type NodeId, type Term } from '../../base/ids.ts';
import type { CommandTable } from '../../commands/command-table.ts';
import { witnessesOf } from '../../raft/configuration.ts';
import type { SnapshotPoint } from '../../raft/snapshot.ts';
import type { Timer } from '../../world/world.ts';
import { AwaitedSnapshot } from '../space/awaited-snapshot.ts';
import { DiskReserve, type ReserveSettings } from '../space/disk-reserve.ts';
import { Laggards } from '../space/laggards.ts';
import { LogBound } from '../space/log-bound.ts';
import { WaitingAppends } from '../space/waiting-appends.ts';
import { Checkpoints } from './checkpoint/checkpoints.ts';
import type { CheckpointSettings, CheckpointSetup } from './checkpoint/setup.ts';
import type { SnapshotDisk } from './store/disk.ts';
import { isDamage, isIoError } from './store/errors.ts';
import { RETRY_MS } from './store/keeper.ts';
import { SnapshotLoader } from './store/loader.ts';
import { INCOMING_KEY, type SnapshotMeta, type StoredMeta } from './store/meta.ts';
import { olderRange } from './store/record.ts';
import type { SnapshotSource } from './transfer/outgoing.ts';
import { type OfferVerdict, SnapshotReceiver } from './transfer/receiver.ts';
import type { SenderSettings } from './transfer/sender-setup.ts';
import { type SendersSetup, SnapshotSenders } from './transfer/senders.ts';

type OwnParts = 'settings' | 'bound' | 'reserve' | 'isReceiving' | 'shrunk';

export interface SnapshotsSetup extends Omit<CheckpointSetup, OwnParts> {
  readonly table: CommandTable;
  /** This node stores snapshots, and neither makes nor loads any. */
  readonly isWitness: boolean;
  readonly settings: CheckpointSettings &
    ReserveSettings &
    SenderSettings & { readonly raftSnapshotDisableLoad: boolean };
  /** Opens a link to another node for snapshots. */
  readonly links: SendersSetup['links'];
  /** Performs the core's effects, so that it has no steps left. */
  readonly perform: () => void;
  /** The state is now that of the snapshot, though its keys are not loaded yet. */
  readonly adopted: (meta: SnapshotMeta) => void;
  /** Whether this node may take a snapshot from that one now. */
  readonly admits: (from: NodeId, term: Term) => boolean;
  /** The keys are loaded. */
  readonly loaded: () => void;
  /** The snapshot cannot be loaded: this process is useless. */
  readonly broken: (error: Error) => void;
}

/**
 * Milliseconds between checks whether the running checkpoint, which delays an installation, has
 * ended.
 */
const WAIT_MS = 20;

/** Size of a snapshot, as a share of its own, that a witness accepts without having asked. */
const MUCH_SMALLER = 0.6;

function isBlocking(command: ReturnType<CommandTable['get']>): boolean {
  return (command?.kind === 'read' || command?.kind === 'write') && command.blocking !== undefined;
}

type Done = (error: Error | null) => void;

/** A node's snapshots: loads one at start, makes new ones, and installs those of other nodes. */
export class Snapshots {
  readonly disk: SnapshotDisk;
  readonly checkpoints: Checkpoints;
  readonly senders: SnapshotSenders;
  readonly receiver: SnapshotReceiver;
  readonly bound: LogBound;
  readonly laggards: Laggards;
  readonly reserve: DiskReserve;
  readonly awaited: AwaitedSnapshot = new AwaitedSnapshot();
  readonly appends: WaitingAppends;
  readonly #setup: SnapshotsSetup;
  #loader: SnapshotLoader | null = null;
  #isLoading = false;
  #isInstalling = false;
  /** What is being installed only lets a witness compact its log. */
  #isRefresh = false;
  #stopped = false;
  #wait: Timer | null = null;
  /** Snapshots of other nodes installed since the process started. */
  received = 0;
  /** While the state is discarded: the node that was asked for a snapshot, or 0. Otherwise null. */
  donor: NodeId | null = null;
  /** This node should delete its log and snapshot, to make room for one that it is offered. */
  mustMakeWay = false;

  constructor(setup: SnapshotsSetup) {
    this.#setup = setup;
    this.disk = setup.disk;
    const { world, settings, links, log, raft, disk, touch } = setup;
    this.senders = new SnapshotSenders({
      world,
      settings,
      links,
      log,
      source: () => sourceOf(disk),
      term: () => raft.term,
      ended: (id, index) => {
        raft.snapshotSent(id, index);
        touch();
      },
    });
    this.receiver = new SnapshotReceiver({
      world,
      disk,
      log,
      target: {
        offer: (meta, term, from, bytes) => this.#offered(meta, term, from, bytes),
        install: (stored, done) => this.install(stored, done),
        failed: () => this.checkpoints.storeFailed(),
      },
    });
    const demand = {
      isCompacting: () => this.checkpoints.isCompacting,
      progress: () => this.checkpoints.progress ?? this.receiver.progress,
      unsaved: () => (this.checkpoints.isBlocked ? 0 : this.checkpoints.unsaved.bytes),
    };
    this.reserve = new DiskReserve({ ...setup, ...demand });
    this.bound = new LogBound({
      ...setup,
      ...demand,
      reserve: this.reserve,
      positions: (skipped) => this.laggards.positions(skipped),
      delay: () => this.checkpoints.delay,
      cutting: () => this.checkpoints.cutting,
      isFailing: () => this.checkpoints.isFailing || this.awaited.isOverdue,
    });
    this.appends = new WaitingAppends(raft, this.bound);
    this.checkpoints = new Checkpoints({
      ...setup,
      bound: this.bound,
      reserve: this.reserve,
      isReceiving: () => this.receiver.progress !== null,
      shrunk: () => this.#offerToWitnesses(),
    });
    const { senders, checkpoints } = this;
    this.laggards = new Laggards({ ...setup, senders, checkpoints, waiting: this.bound.waiting });
  }

  /** Periodic work, before the core's effects are performed. */
  turnBegins(): void {
    if (this.#setup.isWitness || this.donor !== null || this.awaited.isOverdue) this.#await();
    if (this.acceptsEntries) this.appends.release();
  }

  #await(): void {
    const { raft } = this.#setup;
    const needsOne = this.donor !== null || (this.wantsNewer && raft.leader !== NO_NODE);
    this.awaited.poll(raft.now, {
      isAsking: needsOne && !this.#isInstalling && !this.checkpoints.isBusy,
      bytes: this.receiver.progress?.bytes ?? 0,
      installed: this.received,
    });
    if (this.awaited.isOverdue) this.bound.failed();
  }

  /** A witness cannot tell from its log that most of its snapshot has been deleted. */
  #offerToWitnesses(): void {
    const { raft } = this.#setup;
    if (raft.role !== 'leader') return;
    for (const member of witnessesOf(raft.configuration)) this.senders.send(member);
  }

  /** The keys are not loaded yet: nothing can be applied or read. */
  get isLoading(): boolean {
    return this.#isLoading;
  }

  get isInstalling(): boolean {
    return this.#isInstalling;
  }

  /** Not while a snapshot may be replacing the log. */
  get acceptsEntries(): boolean {
    return !this.#isInstalling || this.#isRefresh;
  }

  /**
   * Whether a witness needs a newer snapshot to compact its log. Each is sent whole, so it waits for at
   * least as many bytes of log.
   */
  get wantsNewer(): boolean {
    const { isWitness, settings, store } = this.#setup;
    const { raftLogMaxFileSize, raftSnapshotDisable } = settings;
    if (!isWitness || raftSnapshotDisable || raftLogMaxFileSize === 0) return false;
    const meta = this.disk.stored?.meta;
    const limit = Math.max(raftLogMaxFileSize, meta?.facts.totals.bytes ?? 0);
    const logged = store.log.bytesAfter(meta?.index ?? 0);
    return logged > limit || this.bound.needsSnapshot || this.reserve.wantsOffer(logged);
  }

  /** Whether a witness would free much of its disk with this snapshot. */
  #isMuchSmaller({ facts }: SnapshotMeta): boolean {
    const own = this.disk.stored?.meta.facts.totals.bytes ?? 0;
    return this.#setup.isWitness && facts.totals.bytes < own * MUCH_SMALLER;
  }

  /** No checkpoint can be made. */
  get #lacksState(): boolean {
    return this.#isLoading || this.#setup.isWitness;
  }

  /** Progress of loading; null if nothing is being loaded. */
  get progress(): SnapshotLoader | null {
    return this.#loader;
  }

  /** Loads the snapshot on disk, if there is one. */
  start(): void {
    const { stored } = this.disk;
    if (stored === null) {
      // The store is opened in the first turn.
      this.checkpoints.isBlocked = this.#lacksState;
    } else {
      this.#load(stored, true);
    }
  }

  /** The state has diverged: it is not read, changed, saved or sent until a snapshot replaces it. */
  discardState(): void {
    this.#await();
    this.donor = NO_NODE;
    this.senders.abandon();
    this.#suspend();
  }

  #suspend(): void {
    this.checkpoints.isBlocked = true;
    this.#isLoading = true;
    this.#setup.raft.loading = true;
  }

  /** `isAtStart`: no transfer, backup or export can be using the store yet. */
  #load(stored: StoredMeta, isAtStart: boolean): void {
    const { world, keyspace, log, settings, isWitness, raft } = this.#setup;
    if (isWitness) {
      this.disk.clear(olderRange(stored.generation), () => {});
      raft.loading = false;
      return;
    }
    this.donor = null;
    this.#suspend();
    if (settings.raftSnapshotDisableLoad) {
      log('Snapshot not loaded: raft.snapshot-disable-load is set');
      return;
    }
    this.#loader?.stop();
    this.#loader = new SnapshotLoader({
      world,
      disk: this.disk,
      stored,
      keyspace,
      log,
      isSoleUser: isAtStart,
      done: (error, garbage) => {
        if (error === null) this.#loaded(stored, garbage);
        else this.#loadFailed(error, () => this.#load(stored, isAtStart));
      },
    });
  }

  #loadFailed(error: Error, retry: () => void): void {
    const { world, warn, broken } = this.#setup;
    this.disk.failed(error);
    if (isDamage(error) || this.disk.damage !== null) return;
    if (!isIoError(error)) broken(error);
    warn(`${error.message}. Trying again`);
    this.#wait = world.timers.after(RETRY_MS, retry);
  }

  #loaded(stored: StoredMeta, garbage: readonly string[]): void {
    const { waiters, raft, loaded, touch } = this.#setup;
    waiters.clear();
    for (const saved of stored.meta.waiters) waiters.restore(saved, this.#setup.table);
    this.#loader = null;
    this.#isLoading = false;
    this.checkpoints.loaded(garbage);
    // Whatever a replaced snapshot has left. If that fails, the next start tries again.
    this.disk.clear(olderRange(stored.generation), () => {});
    raft.loading = false;
    loaded();
    touch();
  }

  /** Another node offers a snapshot. */
  #offered(meta: SnapshotMeta, term: Term, from: NodeId, bytes: number): OfferVerdict {
    const { raft, table, log } = this.#setup;
    if (term < raft.term) return 'outdated';
    if (!this.#setup.admits(from, term)) return 'busy';
    // Two senders would interrupt each other for ever.
    if (this.donor !== null && from !== this.donor) return 'outdated';
    // If this were found out later, the snapshot would already have replaced the state.
    const stranger = meta.waiters.find((waiter) => !isBlocking(table.stored(waiter.command)));
    if (stranger === undefined) {
      const verdict = this.offer(meta, term);
      const isNew = verdict === 'needed' && this.receiver.progress?.index !== meta.index;
      return isNew && !this.#hasRoomFor(meta, bytes) ? 'busy' : verdict;
    }
    log(`Snapshot rejected: unknown blocking command '${stranger.command}'. Upgrade this node`);
    return 'outdated';
  }

  #hasRoomFor({ index, term }: SnapshotMeta, bytes: number): boolean {
    const { raft } = this.#setup;
    if (this.reserve.provideForOffer(bytes)) return true;
    // If this node has never had that entry, a majority without it has all up to there (SPEC, D6).
    const { floor } = raft;
    const mayHaveHad = floor !== null && floor.term >= term && floor.index >= index;
    if (raft.termAt(index) === term || mayHaveHad) return false;
    const isExcused = this.bound.excused.includes(raft.self);
    this.mustMakeWay ||= this.reserve.fitsInstead(bytes, isExcused);
    return false;
  }

  /** Whether another node's snapshot would help here, and can be accepted now. */
  offer(meta: SnapshotMeta, term: Term): 'needed' | 'known' | 'stale' | 'busy' {
    const verdict = this.#setup.raft.offerSnapshot(pointOf(meta), term);
    this.#setup.touch();
    if (this.donor !== null) return verdict === 'needed' ? verdict : this.#asReplacement(meta);
    const isWanted = this.wantsNewer || this.#isMuchSmaller(meta);
    if (verdict !== 'needed') return isWanted ? this.#asNewer(meta) : verdict;
    return this.#isInstalling || this.#isLoading ? 'busy' : verdict;
  }

  /**
   * Whether a snapshot of an entry that the log has can replace a discarded state. The log stays, so
   * it must reach back to the snapshot, and be committed and durable up to it.
   */
  #asReplacement({ index }: SnapshotMeta): 'needed' | 'stale' | 'busy' {
    const { raft } = this.#setup;
    if (raft.termAt(index) === undefined) return 'stale';
    return index <= raft.commit && index <= raft.durable ? 'needed' : 'busy';
  }

  /** The same for a snapshot that lets a witness compact its log, once it has read that far. */
  #asNewer(meta: SnapshotMeta): 'needed' | 'stale' | 'busy' {
    if (meta.index <= (this.disk.stored?.meta.index ?? 0)) return 'stale';
    const verdict = this.#asReplacement(meta);
    return verdict === 'needed' && this.#setup.applied() < meta.index ? 'busy' : verdict;
  }

  /** Replaces state and log with a snapshot whose records are all in the store. */
  install(stored: StoredMeta, done: Done): void {
    const { raft, world } = this.#setup;
    const isNeeded = this.offer(stored.meta, raft.term) === 'needed';
    this.checkpoints.isBlocked = isNeeded || this.#lacksState;
    if (!isNeeded) {
      done(new Error('the snapshot cannot be installed now'));
      return;
    }
    // A running checkpoint ends first, and no other begins. The term in which the snapshot was
    // offered must be on disk before the snapshot is (SPEC, I3).
    if (this.checkpoints.isBusy || !raft.hardStateIsDurable) {
      this.#wait = world.timers.after(WAIT_MS, () => this.install(stored, done));
      return;
    }
    this.#isInstalling = true;
    this.#isRefresh = this.#setup.isWitness && raft.termAt(stored.meta.index) === stored.meta.term;
    if (!this.#isRefresh) raft.loading = true;
    const also = (batch: { delete(key: Buffer): void }): void => batch.delete(INCOMING_KEY);
    this.disk.commit(stored, also, (error) => {
      if (error === null) this.#take(stored, done);
      else this.#findOut(stored, done, error);
    });
  }

  /** It is unknown whether the snapshot counts now: reopening the store tells, once that works. */
  #findOut(stored: StoredMeta, done: Done, error: Error): void {
    const { world, warn } = this.#setup;
    warn(`Snapshot store failed during an install: ${error.message}`);
    this.disk.reopen((failed) => {
      if (this.#stopped) return;
      if (failed !== null) {
        this.#wait = world.timers.after(RETRY_MS, () => this.#findOut(stored, done, failed));
      } else if (this.disk.stored?.generation === stored.generation) {
        this.#take(stored, done);
      } else {
        this.#isInstalling = false;
        this.checkpoints.isBlocked = this.#lacksState;
        this.#setup.raft.loading = this.#isLoading;
        done(error);
      }
    });
  }

  #take(stored: StoredMeta, done: Done): void {
    if (this.#stopped) return;
    this.#swap(stored);
    done(null);
  }

  #swap(stored: StoredMeta): void {
    const { raft, store, perform, adopted, log } = this.#setup;
    const { meta } = stored;
    this.disk.isLost = false;
    perform();
    const { index, term, chain } = meta;
    // Later entries may have been acknowledged, and must not be lost.
    const keepsLog = raft.termAt(index) === term;
    if (!keepsLog) {
      store.replaceLog({
        base: { index, term, chain },
        hardState: { term: raft.term, vote: raft.vote },
        contentVersion: meta.keyspace.level ?? FIRST_LEVEL,
      });
      raft.installSnapshot(pointOf(meta));
    }
    if (!this.#isRefresh) adopted(meta);
    this.received++;
    this.#isInstalling = false;
    log(`Installed the snapshot of entry ${index} (log ${keepsLog ? 'kept' : 'reset'})`);
    this.#load(stored, false);
    this.#setup.touch();
  }

  stop(done: Done): void {
    this.#stopped = true;
    this.#loader?.stop();
    this.#wait?.cancel();
    this.senders.close();
    this.receiver.close();
    this.checkpoints.stop();
    this.reserve.ballast.close();
    this.disk.close(done);
  }
}

export function sourceOf(disk: SnapshotDisk): SnapshotSource | null {
  const { store, stored } = disk;
  if (store === null || stored === null || disk.damage !== null) return null;
  const failed = (error: Error): void => {
    if (disk.store === store) disk.failed(error);
  };
  return { store, stored, failed };
}

export function pointOf(meta: SnapshotMeta): SnapshotPoint {
  return { index: meta.index, term: meta.term, configuration: meta.configuration };
}

export function usedIdsOf(meta: SnapshotMeta): ReturnType<typeof asNodeId>[] {
  return meta.usedIds.map(asNodeId);
}
