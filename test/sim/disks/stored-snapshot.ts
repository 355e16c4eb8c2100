import {
  META_KEY,
  packMeta,
  type SnapshotMeta,
  unpackMeta,
} from '../../../src/replica/snapshot/store/meta.ts';
import type { SnapshotEntry } from '../../../src/world/snapshot-store.ts';
import type { SimDisk } from '../machine/sim-disk.ts';
import { decodeBatches, encodeBatch } from '../machine/sim-snapshot-format.ts';
import { LOG_NAME } from './disk-fixture.ts';

export const SNAPSHOT: string = `${LOG_NAME}.image`;
export const BATCHES: string = `${SNAPSHOT}/batches`;

/** Everything in the snapshot store on a disk, in order. */
export function storedEntries(disk: SimDisk): SnapshotEntry[] {
  const entries = new Map<string, SnapshotEntry>();
  const bytes = disk.contents(BATCHES);
  if (bytes === null) throw new Error('no snapshot');
  for (const batch of decodeBatches(bytes).batches) {
    for (const { key, value } of batch) {
      const name = key.toString('latin1');
      if (value === null) entries.delete(name);
      else entries.set(name, { key: Buffer.from(key), value: Buffer.from(value) });
    }
  }
  return [...entries.values()].sort((a, b) => a.key.compare(b.key));
}

/** Writes a store whose file is intact, whatever its entries are. */
export function putEntries(disk: SimDisk, entries: readonly SnapshotEntry[]): void {
  const sorted = [...entries].sort((a, b) => a.key.compare(b.key));
  disk.put(BATCHES, encodeBatch(0, sorted));
}

export function metaOf(disk: SimDisk): SnapshotMeta {
  return unpackMeta(metaEntry(storedEntries(disk)).value).meta;
}

/** Changes a snapshot's metadata, with a correct checksum. */
export function changeMeta(disk: SimDisk, change: Partial<SnapshotMeta>): void {
  const entries = storedEntries(disk);
  const entry = metaEntry(entries);
  const stored = unpackMeta(entry.value);
  const value = packMeta({ ...stored, meta: { ...stored.meta, ...change } });
  putEntries(
    disk,
    entries.map((other) => (other === entry ? { key: other.key, value } : other)),
  );
}

function metaEntry(entries: readonly SnapshotEntry[]): SnapshotEntry {
  const found = entries.find(({ key }) => key.equals(META_KEY));
  if (found === undefined) throw new Error('no snapshot counts');
  return found;
}
