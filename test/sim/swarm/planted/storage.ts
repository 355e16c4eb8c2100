/** Bugs in what a node stores. Most show only after a crash in one particular disk operation. */
import { asLogIndex } from '../../../../src/base/ids.ts';
import { LogStore } from '../../../../src/replica/log-store.ts';
import { SnapshotDisk } from '../../../../src/replica/snapshot/store/disk.ts';
import { INCOMING_KEY, META_KEY } from '../../../../src/replica/snapshot/store/meta.ts';
import type {
  SnapshotBatch,
  SnapshotStore,
  SnapshotStores,
} from '../../../../src/world/snapshot-store.ts';
import type { Files, World } from '../../../../src/world/world.ts';
import { enumerateCrashes } from '../../disks/crash-points.ts';
import { ONE_NODE } from '../../disks/crash-scenarios.ts';
import { SNAPSHOTS } from '../../disks/crash-scenarios-snapshots.ts';
import { enumerateFaults } from '../../disks/snapshot-fault-points.ts';
import { CHECKPOINT } from '../../disks/snapshot-fault-runs.ts';
import type { SimNode } from '../../sim-cluster.ts';
import { type Bugs, type Runs, withWorld } from './bug.ts';

/** A world whose stores change every batch. */
function withBatches(
  change: (batch: SnapshotBatch, world: World) => SnapshotBatch,
): (node: SimNode) => void {
  return withWorld((world) => ({ ...world, snapshots: changedStores(world, change) }));
}

function changedStores(
  world: World,
  change: (batch: SnapshotBatch, world: World) => SnapshotBatch,
): SnapshotStores {
  const { snapshots } = world;
  return {
    exists: (path) => snapshots.exists(path),
    destroy: (path, done) => snapshots.destroy(path, done),
    open: (path, done) =>
      snapshots.open(path, (error, store) => {
        done(error, store === null ? null : changedStore(store, (batch) => change(batch, world)));
      }),
  };
}

function changedStore(
  store: SnapshotStore,
  change: (batch: SnapshotBatch) => SnapshotBatch,
): SnapshotStore {
  return {
    batch: (level) => change(store.batch(level)),
    get: (key, done) => store.get(key, done),
    view: () => store.view(),
    size: () => store.size(),
    isInPlace: () => store.isInPlace(),
    reclaim: (range, done) => store.reclaim(range, done),
    close: (done) => store.close(done),
  };
}

type Part = Partial<Pick<SnapshotBatch, 'put' | 'delete' | 'write'>>;

function changedBatch(batch: SnapshotBatch, part: Part): SnapshotBatch {
  return {
    put: part.put ?? ((key, value) => batch.put(key, value)),
    delete: part.delete ?? ((key) => batch.delete(key)),
    write: part.write ?? ((done) => batch.write(done)),
    get length() {
      return batch.length;
    },
  };
}

/** Milliseconds between the answer and the write. */
const LATE_MS = 3;

/** Batches that name the current snapshot are answered before they are written. */
function late(says: (kind: 'put' | 'delete', key: Buffer) => boolean): typeof withoutTombstones {
  return (batch, world) => {
    let isLate = false;
    return changedBatch(batch, {
      put: (key, value) => {
        isLate ||= says('put', key);
        batch.put(key, value);
      },
      delete: (key) => {
        isLate ||= says('delete', key);
        batch.delete(key);
      },
      write: (done) => {
        if (!isLate) {
          batch.write(done);
          return;
        }
        world.timers.after(LATE_MS, () => batch.write(() => {}));
        world.timers.after(0, () => done(null));
      },
    });
  };
}

const TOMBSTONE_BYTES = 6;

function withoutTombstones(batch: SnapshotBatch, _world: World): SnapshotBatch {
  return changedBatch(batch, {
    put: (key, value) => {
      if (value.length > TOMBSTONE_BYTES) batch.put(key, value);
    },
  });
}

function withFiles(change: (files: Files) => Files): (node: SimNode) => void {
  return withWorld((world) => ({ ...world, files: change(world.files) }));
}

/** Files moved aside are not made durable before other files are touched. */
function carelessAside(files: Files): Files {
  let isAside = false;
  return {
    open: (path, options) => files.open(path, options),
    exists: (path) => files.exists(path),
    list: (path) => files.list(path),
    makeDirectory: (path) => files.makeDirectory(path),
    remove: (path) => files.remove(path),
    rename: (from, to) => {
      isAside = to.includes('.bak');
      files.rename(from, to);
    },
    syncDirectory: (path) => {
      if (!isAside) files.syncDirectory(path);
    },
  };
}

function lies(path: string, kind: 'sync' | 'sync-directory' = 'sync'): (node: SimNode) => void {
  return (node) => node.machine.disk.lieAboutSyncs(kind, path);
}

/**
 * Cuts the power at this disk operation of a scenario of `test/sim/disks`, which is named by the beginning
 * of its title. The other operations follow only if that finds nothing.
 */
function atCrashPoint(title: string, first: number): Runs {
  return (plant) => {
    const scenario = [...ONE_NODE, ...SNAPSHOTS].find((one) => one.title.startsWith(title));
    if (scenario === undefined) throw new Error(`No crash scenario begins with '${title}'`);
    const options = { seed: 1, tears: 2, kills: false, isOneEnough: true, first };
    try {
      return enumerateCrashes({ ...scenario, plant }, options).problems;
    } catch (error) {
      return [`without a crash: ${error}`];
    }
  };
}

const atFailedWrite: Runs = (plant) =>
  enumerateFaults({ ...CHECKPOINT, plant }, { kind: 'write', code: 'EIO' }, { isOneEnough: true })
    .problems;

const CHECKPOINTS = 'checkpoints of one node';
const RESTARTS = 'restarts of one node';
const TAKES = 'a follower takes a snapshot';
const SENDS = 'a leader makes a snapshot and sends it';

export const STORAGE_BUGS: Bugs = {
  'batches-not-synced': {
    node: lies('.image/batches'),
    caught: [atCrashPoint(CHECKPOINTS, 1), /cannot be used/],
  },
  'folders-not-synced': {
    node: lies('', 'sync-directory'),
    caught: [atCrashPoint(CHECKPOINTS, 1), /all nodes have applied the same/],
  },
  'segment-header-not-synced': {
    node: lies('redisraft.db.next'),
    caught: [atCrashPoint(CHECKPOINTS, 3), /the file is empty/],
  },
  /** The log is compacted before the snapshot is durable. */
  'log-compacted-early': {
    node: withBatches(late((kind, key) => kind === 'put' && key.equals(META_KEY))),
    caught: [atCrashPoint(CHECKPOINTS, 1), /Log (starts behind|refers to)/],
  },
  'no-tombstones': {
    node: withBatches(withoutTombstones),
    caught: [atCrashPoint(RESTARTS, 64), /cannot be loaded|other contents/],
  },
  /** The log is replaced before the received snapshot counts. */
  'log-replaced-early': {
    node: withBatches(late((kind, key) => kind === 'delete' && key.equals(INCOMING_KEY))),
    caught: [atCrashPoint(TAKES, 64), /Log refers to snapshot/],
  },
  /** Term and vote are lost when the log is replaced. */
  'vote-lost-with-log': {
    method: [
      LogStore,
      'replaceLog',
      (replace, start) => replace({ ...start, hardState: { term: start.base.term, vote: 0 } }),
    ],
    caught: [atCrashPoint(TAKES, 85), /is forgotten/],
  },
  'unfinished-first-snapshot-kept': {
    method: [SnapshotDisk, 'clear', (_, _range, done) => done(null)],
    caught: [atCrashPoint(SENDS, 17), /cannot be loaded|records, the snapshot of/],
  },
  'unfinished-snapshot-kept': {
    method: [SnapshotDisk, 'removeKeys', (_, _keys, done) => done(null)],
    caught: [atCrashPoint(RESTARTS, 1), /records, the snapshot of/],
  },
  'snapshot-index-too-low': {
    method: [
      SnapshotDisk,
      'commit',
      (commit, stored, ...rest) => {
        const meta = { ...stored.meta, index: asLogIndex(stored.meta.index - 1) };
        commit({ ...stored, meta }, ...rest);
      },
    ],
    caught: [atCrashPoint(CHECKPOINTS, 1), /the log begins behind/],
  },
  /** The files of a removed node are put aside in any order. */
  'removal-renames-unordered': {
    node: withFiles(carelessAside),
    caught: [atCrashPoint('a node is removed', 29), /the node has exited/],
  },
  /** A snapshot without a log is put aside after the new log is there. */
  'join-renames-unordered': {
    node: withFiles(carelessAside),
    caught: [atCrashPoint('a new node joins', 9), /different dbids/],
  },
  'failed-batch-ignored': {
    node: withBatches((batch) =>
      changedBatch(batch, { write: (done) => batch.write(() => done(null)) }),
    ),
    caught: [atFailedWrite, /Log starts behind/],
  },
};
