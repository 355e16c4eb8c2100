/** Deliberately planted bugs: one of the enumerations must find each. PLANTED=no skips them. */
import t from 'tap';
import { asLogIndex } from '../../../src/base/ids.ts';
import { LogStore } from '../../../src/replica/log-store.ts';
import { SnapshotDisk } from '../../../src/replica/snapshot/store/disk.ts';
import { INCOMING_KEY, META_KEY } from '../../../src/replica/snapshot/store/meta.ts';
import type {
  SnapshotBatch,
  SnapshotStore,
  SnapshotStores,
} from '../../../src/world/snapshot-store.ts';
import type { Files, World } from '../../../src/world/world.ts';
import { enumerateCrashes, type Scenario } from '../disks/crash-points.ts';
import { ONE_NODE } from '../disks/crash-scenarios.ts';
import { SNAPSHOTS } from '../disks/crash-scenarios-snapshots.ts';
import { enumerateFaults } from '../disks/snapshot-fault-points.ts';
import { CHECKPOINT } from '../disks/snapshot-fault-runs.ts';
import type { SimNode } from '../sim-cluster.ts';

interface Planted {
  readonly title: string;
  /** The scenario that must find it, by the beginning of its title. */
  readonly in: string;
  readonly plant?: (node: SimNode) => void;
  /** Patches a class; returns a function that undoes it. */
  readonly patch?: () => () => void;
}

/** A world whose stores change every batch. */
function withBatches(
  change: (batch: SnapshotBatch, world: World) => SnapshotBatch,
): (node: SimNode) => void {
  return (node) => {
    node.view = (world) => ({ ...world, snapshots: changedStores(world, change) });
  };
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
  return (node) => {
    node.view = (world) => ({ ...world, files: change(world.files) });
  };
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

/** Replaces a method of a class. */
function replaced<T extends object, K extends keyof T>(
  prototype: T,
  name: K,
  by: (original: T[K]) => T[K],
): () => () => void {
  return () => {
    const original = prototype[name];
    prototype[name] = by(original);
    return () => {
      prototype[name] = original;
    };
  };
}

const CHECKPOINTS = 'checkpoints of one node';
const RESTARTS = 'restarts of one node';
const TAKES = 'a follower takes a snapshot';
const SENDS = 'a leader makes a snapshot and sends it';

const PLANTED: readonly Planted[] = [
  {
    title: 'batches of the store are not synced',
    in: CHECKPOINTS,
    plant: lies('.image/batches'),
  },
  { title: 'folders are not synced', in: CHECKPOINTS, plant: lies('', 'sync-directory') },
  {
    title: 'the header of a new segment is not synced',
    in: CHECKPOINTS,
    plant: lies('redisraft.db.next'),
  },
  {
    title: 'the log is cut before the snapshot is durable',
    in: CHECKPOINTS,
    plant: withBatches(late((kind, key) => kind === 'put' && key.equals(META_KEY))),
  },
  { title: 'tombstones are left out', in: RESTARTS, plant: withBatches(withoutTombstones) },
  {
    title: 'the log is replaced before the snapshot counts',
    in: TAKES,
    plant: withBatches(late((kind, key) => kind === 'delete' && key.equals(INCOMING_KEY))),
  },
  {
    title: 'term and vote are lost when the log is replaced',
    in: TAKES,
    patch: replaced(
      LogStore.prototype,
      'replaceLog',
      (original) =>
        function (this: LogStore, start): void {
          original.call(this, { ...start, hardState: { term: start.base.term, vote: 0 } });
        },
    ),
  },
  {
    title: 'what an unfinished first snapshot has left is not cleared',
    in: SENDS,
    patch: replaced(SnapshotDisk.prototype, 'clear', () => (_range, done) => done(null)),
  },
  {
    title: 'what an unfinished snapshot has left is not cleared',
    in: RESTARTS,
    patch: replaced(SnapshotDisk.prototype, 'removeKeys', () => (_keys, done) => done(null)),
  },
  {
    title: 'a snapshot says that it has one entry less than it has',
    in: CHECKPOINTS,
    patch: replaced(
      SnapshotDisk.prototype,
      'commit',
      (original) =>
        function (this: SnapshotDisk, stored, others, done): void {
          const meta = { ...stored.meta, index: asLogIndex(stored.meta.index - 1) };
          original.call(this, { ...stored, meta }, others, done);
        },
    ),
  },
  {
    title: 'files of a removed node are put aside in any order',
    in: 'a node is removed',
    plant: withFiles(carelessAside),
  },
  {
    title: 'a snapshot without a log is put aside after the new log is there',
    in: 'a new node joins',
    plant: withFiles(carelessAside),
  },
];

/** Runs an enumeration until it finds something. */
function hunt({ plant }: Planted, scenario: Scenario, stride: number): string | null {
  const options = { seed: 1, tears: 2, kills: false, isOneEnough: true, stride };
  try {
    const { problems } = enumerateCrashes({ ...scenario, ...(plant && { plant }) }, options);
    return problems[0] ?? null;
  } catch (error) {
    return `without a crash: ${error instanceof Error ? error.message : String(error)}`;
  }
}

for (const planted of PLANTED) {
  const skip = process.env['PLANTED'] === 'no';
  t.test(`found: ${planted.title}`, { skip }, async (t) => {
    const scenario = [...ONE_NODE, ...SNAPSHOTS].find(({ title }) => title.startsWith(planted.in));
    if (scenario === undefined) throw new Error(planted.in);
    const undo = planted.patch?.();
    try {
      // Most bugs show at many points in a row.
      const found = hunt(planted, scenario, 7) ?? hunt(planted, scenario, 1);
      t.ok(found, found?.split('\n', 1)[0] ?? 'it is not found');
    } finally {
      undo?.();
    }
  });
}

t.test('found: a batch that failed is taken for stored', async (t) => {
  const plant = withBatches((batch) =>
    changedBatch(batch, { write: (done) => batch.write(() => done(null)) }),
  );
  const found = enumerateFaults({ ...CHECKPOINT, plant }, { kind: 'write', code: 'EIO' });
  t.ok(found.problems.length > 0, found.problems[0]?.split('\n', 1)[0] ?? 'it is not found');
});
