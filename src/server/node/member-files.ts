import {
  type CreateOptions,
  createLog,
  type Log,
  type LogOptions,
  logExists,
  moveLog,
  removeLog,
} from '../../../raftlog/index.ts';
import { FIRST_LEVEL } from '../../base/feature-level.ts';
import type { Logger } from '../../base/logger.ts';
import { isAbsolutePath } from '../../base/paths.ts';
import type { Settings } from '../../config/settings.ts';
import type { LogStart, ReplaceLog } from '../../replica/log-store.ts';
import { needsNewerRelease, segmentOptions } from '../../replica/log-version.ts';
import { DamagedFiles, folderOf } from '../../replica/repair/damaged-files.ts';
import { historyPath } from '../../replica/repair/history-file.ts';
import { markPath, readMarks } from '../../replica/repair/mark.ts';
import { RepairingStart } from '../../replica/repair/start.ts';
import type { Findings } from '../../replica/repair/storage-repair.ts';
import type { ReplicaEvents } from '../../replica/replica-setup.ts';
import { decideStart, type LogFound } from '../../replica/snapshot/start-table.ts';
import { SnapshotDisk } from '../../replica/snapshot/store/disk.ts';
import { isDamage } from '../../replica/snapshot/store/errors.ts';
import { MemoryFiles } from '../../world/memory-files.ts';
import { MemorySnapshotStores } from '../../world/memory-snapshot-store.ts';
import type { SnapshotStores } from '../../world/snapshot-store.ts';
import type { Files, World } from '../../world/world.ts';
import { Markers } from './bootstrap/markers.ts';

/** What a cluster member has on disk. */
export interface MemberFiles {
  readonly log: Log;
  readonly disk: SnapshotDisk;
  readonly replaceLog: ReplaceLog;
  readonly findings: Findings | null;
}

/** Milliseconds between checks whether a full disk has space again. */
const SPACE_RETRY_MS = 1000;

export type Identity = Required<Pick<CreateOptions, 'clusterId' | 'nodeId' | 'secret'>> &
  Pick<CreateOptions, 'contentVersion'>;

/** This node's log and snapshot: found at start, created on joining, moved aside on removal. */
export class NodeFiles {
  readonly #world: World;
  readonly #settings: Settings;
  readonly #logger: Logger;
  /** The snapshot store that was opened or created last. */
  #disk: SnapshotDisk | null = null;
  readonly #events: Pick<ReplicaEvents, 'timings'>;
  #memory: { readonly files: Files; readonly snapshots: SnapshotStores } | null = null;

  constructor(setup: {
    readonly world: World;
    readonly settings: Settings;
    readonly logger: Logger;
    readonly events: Pick<ReplicaEvents, 'timings'>;
  }) {
    this.#world = setup.world;
    this.#settings = setup.settings;
    this.#logger = setup.logger;
    this.#events = setup.events;
  }

  /** Whether `raft.log-filename` is empty, so that nothing is kept on disk. */
  get isInMemory(): boolean {
    return this.#settings.raftLogFilename === '';
  }

  get path(): string {
    const { dir, raftLogFilename } = this.#settings;
    if (this.isInMemory) return 'memory';
    return isAbsolutePath(raftLogFilename) || dir === '' || dir === '.'
      ? raftLogFilename
      : `${dir}/${raftLogFilename}`;
  }

  get #folder(): string {
    return folderOf(this.path);
  }

  get markers(): Markers {
    return new Markers(this.#storage.files, this.#folder, this.path);
  }

  get #snapshotPath(): string {
    return `${this.path}.image`;
  }

  get #storage(): { readonly files: Files; readonly snapshots: SnapshotStores } {
    if (!this.isInMemory) return this.#world;
    const later = (callback: () => void): void => {
      this.#world.timers.after(0, callback);
    };
    this.#memory ??= { files: new MemoryFiles(later), snapshots: new MemorySnapshotStores(later) };
    return this.#memory;
  }

  get #logOptions(): LogOptions {
    return {
      files: this.#storage.files,
      path: this.path,
      fsync: this.#settings.raftLogFsync && !this.isInMemory,
      microseconds: () => this.#world.clock.microseconds(),
      synced: (microseconds) => {
        this.#events.timings?.synced(microseconds);
        this.#world.meter?.synced(microseconds / 1000);
      },
      ...(!this.isInMemory && segmentOptions(this.#settings)),
    };
  }

  /** Opens the log and snapshot that an earlier process left. `found` is null if they are no member's. */
  look(done: (error: Error | null, found: MemberFiles | null) => void): void {
    if (this.isInMemory) {
      this.#logger.warning(
        "raft.log-filename is empty: nothing is kept on disk. After a restart, remove this node's " +
          'old id and join it again',
      );
      done(null, null);
      return;
    }
    const tooNew = needsNewerRelease(this.#world.files, this.path);
    if (tooNew !== null) {
      done(new Error(tooNew), null);
      return;
    }
    const disk = new SnapshotDisk(this.#world.snapshots, this.#snapshotPath);
    this.#disk = disk;
    const take = (damage: string | null = null): void => {
      let found: MemberFiles | null;
      try {
        found = this.#take(disk, damage);
      } catch (cause) {
        done(cause instanceof Error ? cause : new Error(String(cause)), null);
        return;
      }
      if (found !== null) done(null, found);
      else disk.close((error) => done(error, null));
    };
    let hasSnapshot: boolean;
    let hasPeers: boolean;
    try {
      hasSnapshot = disk.exists;
      hasPeers = hasSnapshot && readMarks(this.#world.files, this.path)[0]?.hasPeers === true;
    } catch (cause) {
      done(new Error(`${disk.path} cannot be read: ${String(cause)}`), null);
      return;
    }
    if (!hasSnapshot) {
      take();
      return;
    }
    this.#checkDisk(disk, hasPeers, (error) => {
      const text = `the snapshot in ${disk.path} cannot be used: ${error?.message}`;
      if (error === null) take();
      else if (isDamage(error)) disk.close(() => take(text));
      else done(new Error(text), null);
    });
  }

  /** A node without peers tries even damaged files: what it needs of them may be sound. */
  #checkDisk(disk: SnapshotDisk, hasPeers: boolean, done: (error: Error | null) => void): void {
    const { snapshots } = this.#world;
    const open = (error: Error | null): void =>
      isDamage(error) ? done(error) : this.#openDisk(disk, done);
    if (snapshots.check === undefined || !hasPeers) open(null);
    else snapshots.check(disk.path, open);
  }

  /** Opens the snapshot store. That needs some free space, so on a full disk this retries until there is. */
  #openDisk(disk: SnapshotDisk, done: (error: Error | null) => void): void {
    disk.open((error) => {
      if (error === null || !isForLackOfSpace(error)) {
        done(error);
        return;
      }
      this.#logger.warning(`the snapshot in ${disk.path} cannot be opened yet: ${error.message}`);
      this.#world.timers.after(SPACE_RETRY_MS, () => this.#openDisk(disk, done));
    });
  }

  #newStart(): RepairingStart {
    const options = { ...this.#logOptions, files: this.#storage.files };
    return new RepairingStart(options, this.#world.process.bootId);
  }

  /** Opens the log and matches it with the snapshot. `damage` says why the snapshot cannot be read, if so. */
  #take(disk: SnapshotDisk, damage: string | null): MemberFiles | null {
    const start = this.#newStart();
    start.damage = damage;
    const opened = start.open();
    const log =
      typeof opened === 'string'
        ? this.#checked(start.replaceLog(opened, disk.stored?.meta ?? null, false), start)
        : this.#matched(opened === null ? null : this.#checked(opened, start), disk, start);
    if (damage !== null) {
      if (log === null) throw new Error(damage);
      start.damaged.moveSnapshot(disk.path);
    }
    return log === null ? null : this.#member(log, disk, start);
  }

  /** Returns a log that continues from the snapshot, replacing `log` if need be, or null for a non-member. */
  #matched(log: Log | null, disk: SnapshotDisk, start: RepairingStart): Log | null {
    const found: LogFound | null =
      log === null
        ? null
        : {
            clusterId: log.clusterId,
            nodeId: log.nodeId,
            base: log.base.index,
            last: log.lastIndex,
            term: (index) => log.term(index),
          };
    const snapshot = disk.stored?.meta ?? null;
    const verdict = decideStart(found, snapshot);
    switch (verdict.kind) {
      case 'new':
        return null;
      case 'orphan':
        this.#logger.warning(
          `${disk.path} holds a snapshot of entry ${snapshot?.index} of cluster ${snapshot?.clusterId}, but there ` +
            'is no log beside it. This node belongs to no cluster; the snapshot is put aside when it joins one',
        );
        return null;
      case 'fatal':
        log?.abandon();
        throw new Error(verdict.text);
      case 'run':
        return log;
      case 'gap':
        log?.abandon();
        return start.replaceLog(start.damage ?? verdict.text, snapshot, true);
      case 'reset-log': {
        if (log === null || snapshot === null) return null;
        const { index, term, chain } = snapshot;
        this.#logger.warning(
          `The snapshot ends at entry ${index}, the log at ${log.lastIndex}: starting a new log after the snapshot`,
        );
        const { clusterId, nodeId, secret, hardState } = log;
        log.abandon();
        const contentVersion = snapshot.keyspace.level ?? FIRST_LEVEL;
        const empty = { base: { index, term, chain }, hardState, contentVersion };
        return this.#replace({ clusterId, nodeId, secret }, empty);
      }
    }
  }

  /** Returns the log, or deletes it and returns null if it is left over from an interrupted bootstrap. */
  #checked(log: Log, start: RepairingStart): Log | null {
    const { files } = this.#storage;
    const isBlank = log.lastIndex === 0 && start.floor === null;
    for (const note of log.recovered.notes) this.#logger.warning(note);
    if (isBlank && log.hardState.term === 1 && log.hardState.vote === log.nodeId) {
      this.#logger.warning(
        'RAFT.CLUSTER INIT was interrupted: no cluster was created. Run it again',
      );
      log.abandon();
      this.#removeMark();
      removeLog(files, this.path);
      return null;
    }
    // The node died before it had stored the founding entries, and before it spoke to any peer.
    if (isBlank && this.markers.reservedId === log.nodeId) {
      log.abandon();
      removeLog(files, this.path);
      return null;
    }
    const { raftId } = this.#settings;
    if (raftId !== 0 && raftId !== log.nodeId) {
      log.abandon();
      throw new Error(
        `Configured node id [${raftId}] does not match Raft log node id [${log.nodeId}]`,
      );
    }
    return log;
  }

  #member(log: Log, disk: SnapshotDisk, opening: RepairingStart): MemberFiles {
    const { clusterId, nodeId, secret } = log;
    const identity = { clusterId, nodeId, secret };
    const replaceLog = (start: LogStart): Log => this.#replace(identity, start);
    return { log, disk, replaceLog, findings: this.isInMemory ? null : opening.finish(log) };
  }

  /** Must run before the log is removed: a mark without its log makes the next start fetch that log. */
  #removeMark(): void {
    const { files } = this.#storage;
    if (files.exists(historyPath(this.path))) files.remove(historyPath(this.path));
    if (!files.exists(markPath(this.path))) return;
    files.remove(markPath(this.path));
    files.syncDirectory(this.#folder);
  }

  #replace(identity: Identity, start: LogStart): Log {
    return createLog({ ...this.#logOptions, ...identity, ...start, replace: true });
  }

  /** Throws if a new member's files cannot be created. */
  probe(): void {
    const { files } = this.#storage;
    if (logExists(files, this.path)) throw new Error(`${this.path} already exists`);
    const trial = `${this.path}.trial`;
    files.open(trial, { create: true }).close();
    files.remove(trial);
  }

  /** Creates a new member's files. A leftover snapshot without a log is moved aside. */
  create(identity: Identity, hardState: LogStart['hardState']): MemberFiles {
    this.probe();
    const { files, snapshots } = this.#storage;
    const disk = new SnapshotDisk(snapshots, this.#snapshotPath);
    this.#disk = disk;
    if (!this.isInMemory && disk.exists) {
      const aside = `${disk.path}.${this.#world.clock.wall()}.bak`;
      files.rename(disk.path, aside);
      // The rename must be durable before the log exists, or the snapshot would be taken for that log's.
      files.syncDirectory(this.#folder);
      this.#logger.warning(`Moved a snapshot without a log to ${aside}`);
    }
    this.#removeMark();
    const log = createLog({ ...this.#logOptions, ...identity, hardState });
    return this.#member(log, disk, this.#newStart());
  }

  /** Deletes log and snapshot, the log first as in {@link archive}. The log must be closed. */
  destroy(done: (error: Error | null) => void): void {
    const { files, snapshots } = this.#storage;
    const damaged = new DamagedFiles(files, this.path);
    try {
      this.#removeMark();
      removeLog(files, this.path);
      damaged.removeLogs();
      damaged.removeFloor();
      this.markers.unmark('copied');
    } catch (cause) {
      done(cause instanceof Error ? cause : new Error(String(cause)));
      return;
    }
    (this.#disk ?? new SnapshotDisk(snapshots, this.#snapshotPath)).destroy((error) =>
      error === null ? damaged.removeSnapshots(snapshots, done) : done(error),
    );
  }

  /** Moves a removed node's files aside, so that the next start begins afresh. */
  archive(nodeId: number): void {
    if (this.isInMemory) return;
    const { files } = this.#world;
    const { path } = this;
    this.#removeMark();
    // The log goes first: a start refuses a log without its snapshot, but not the reverse.
    if (logExists(files, path)) moveLog(files, path, `${path}.${nodeId}.bak`);
    new DamagedFiles(files, path).archive(`${nodeId}.bak`);
    const snapshot = this.#snapshotPath;
    if (files.exists(snapshot)) files.rename(snapshot, `${snapshot}.${nodeId}.bak`);
    files.syncDirectory(this.#folder);
    this.#logger.notice(`Raft log archived as ${path}.${nodeId}.bak`);
  }
}

function isForLackOfSpace(error: Error): boolean {
  const code = 'code' in error ? error.code : undefined;
  return code === 'ENOSPC' || code === 'EDQUOT';
}
