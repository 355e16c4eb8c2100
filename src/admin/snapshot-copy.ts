import { SnapshotDisk } from '../replica/snapshot/store/disk.ts';
import type { StoredMeta } from '../replica/snapshot/store/meta.ts';
import { recordRange, withGeneration } from '../replica/snapshot/store/record.ts';
import { RecordScan } from '../replica/snapshot/store/record-scan.ts';
import type { SnapshotEntry, SnapshotStore } from '../world/snapshot-store.ts';
import { sizeText } from './sizes.ts';
import type { AdminTools } from './tools.ts';
import { finished, given } from './waiting.ts';

/** Limits of one read and of one batch. */
const BATCH = { limit: 4000, maxBytes: 1024 * 1024 } as const;

export interface CopyPlan {
  readonly from: SnapshotStore;
  /** Generation of the snapshot to copy. */
  readonly generation: number;
  /** The metadata of the copy. */
  readonly made: StoredMeta;
  /** The new store's folder. Existing content is deleted. */
  readonly into: string;
}

/** Copies a snapshot into a new store. When this resolves, the copy is durable and its store closed. */
export async function copySnapshot(tools: AdminTools, plan: CopyPlan): Promise<void> {
  const { snapshots } = tools.world;
  const { into, made } = plan;
  await finished((done) => snapshots.destroy(into, done));
  const disk = new SnapshotDisk(snapshots, into);
  await finished((done) => disk.open(done));
  try {
    await copyRecords(tools, plan, disk);
    await finished((done) => disk.commit(made, () => {}, done));
  } finally {
    await finished((done) => disk.close(done));
  }
}

async function copyRecords(
  { progress }: AdminTools,
  { from, generation, made }: CopyPlan,
  disk: SnapshotDisk,
): Promise<void> {
  const view = from.view();
  const scan = new RecordScan(view, recordRange(generation), BATCH);
  const total = sizeText(made.meta.facts.totals.bytes);
  let bytes = 0;
  try {
    for (;;) {
      const entries = await given<readonly SnapshotEntry[]>((done) => scan.next(done));
      if (entries.length === 0) return;
      const batch = disk.store?.batch(made.meta.keyspace.level);
      for (const { key, value } of entries) {
        batch?.put(withGeneration(key, made.generation), value);
        bytes += value.length;
      }
      await finished((done) => batch?.write(done));
      progress(`copying: ${sizeText(bytes)} of ${total}`);
    }
  } finally {
    view.close();
  }
}
