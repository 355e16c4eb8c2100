import { type FollowState, followState } from '../commands/follow/state.ts';
import { digest } from '../keyspace/digest.ts';
import { Keyspace } from '../keyspace/keyspace.ts';
import type { Trial } from '../keyspace/snapshot/trial.ts';
import { SnapshotDisk } from '../replica/snapshot/store/disk.ts';
import { SnapshotLoader } from '../replica/snapshot/store/loader.ts';
import type { SlotState } from '../slots/state.ts';
import type { SnapshotStore } from '../world/snapshot-store.ts';
import type { AdminTools } from './tools.ts';
import { finished } from './waiting.ts';

/** What a loaded snapshot contains. */
export interface DatasetFacts {
  /** Non-empty databases. */
  readonly databases: readonly { readonly index: number; readonly keys: number }[];
  readonly keys: number;
  /** As RAFT.DEBUG DIGEST reports it after the snapshot's entry. */
  readonly digest: string;
  /** Only for a group of a sharded cluster. */
  readonly slotMap?: SlotState;
  /** Only if the cluster followed another server. */
  readonly source?: Pick<FollowState, 'host' | 'port' | 'attempt'>;
  /** Only if an import or a full synchronization was under way, so that keys are missing. */
  readonly isPartial?: true;
}

/** Opens the snapshot in a store; `stored` is null if there is none. Rejects with what is damaged. */
export async function openDisk(store: SnapshotStore, path: string): Promise<SnapshotDisk> {
  const disk = new SnapshotDisk(
    {
      open: (_path, done) => done(null, store),
      exists: () => true,
      destroy: (_path, done) => done(null),
    },
    path,
  );
  await finished((done) => disk.open(done));
  return disk;
}

/**
 * Loads a snapshot into memory, as a server would, and reports what is in it. Rejects if that fails.
 * After a `trial`, the report has no keys.
 */
export async function readDataset(
  tools: AdminTools,
  disk: SnapshotDisk,
  trial?: Trial,
): Promise<DatasetFacts | null> {
  const { stored } = disk;
  if (stored === null) return null;
  const keyspace = new Keyspace();
  const { world } = tools;
  await finished((done) => {
    new SnapshotLoader({ world, disk, stored, keyspace, trial, log: tools.progress, done });
  });
  tools.progress('');
  const databases = keyspace
    .databases()
    .map(({ index, servedSize }) => ({ index, keys: servedSize }))
    .filter(({ keys }) => keys > 0);
  const keys = databases.reduce((sum, database) => sum + database.keys, 0);
  const { slots, isImporting } = keyspace;
  const state = followState(keyspace);
  return {
    databases,
    keys,
    digest: digest(keyspace),
    ...(slots && { slotMap: slots.state }),
    ...(state && { source: { host: state.host, port: state.port, attempt: state.attempt } }),
    ...(isImporting && { isPartial: true }),
  };
}
