import type { CheckpointSetup } from './setup.ts';

/** The dataset when a snapshot began: its last entry and its size. */
export interface SavePoint {
  readonly index: number;
  readonly bytes: number;
}

/**
 * A generous estimate of what the snapshot after `since` has to write. Changed records are written again
 * whole. New data came through the log, or was made by commands such as COPY.
 */
export function unsavedBytes(
  { keyspace, store }: Pick<CheckpointSetup, 'keyspace' | 'store'>,
  since: SavePoint,
): number {
  const added = Math.max(store.log.bytesAfter(since.index), keyspace.bytes - since.bytes);
  return Math.min(keyspace.bytes, keyspace.changes.dirtyBytes + added);
}
