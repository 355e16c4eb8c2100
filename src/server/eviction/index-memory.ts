import type { Keyspace } from '../../keyspace/keyspace.ts';

/** The memory of the indexes that this node derives from its keys. It counts for `maxmemory`. */
export interface IndexMemory {
  /** All that is allocated, which includes the space that deletions have left. */
  readonly bytes: number;
  /** The bytes in use, and the part of them that no eviction can free. */
  readonly memory: { readonly usedBytes: number; readonly fixedBytes: number };
  /** Returns the bytes that deleting this key of database 0 would free. */
  bytesOf(key: string): number;
}

export type IndexMemoryOf = (keyspace: Keyspace) => IndexMemory;
