/**
 * Ordered keys and values on disk, for snapshots of the dataset: LevelDB on a real machine, a file
 * in the simulator, memory where nothing must be kept. Keys are compared byte by byte.
 */
export interface SnapshotStores {
  /**
   * Opens the store in the folder `path`, and creates it if necessary. `done` gets an error if the
   * store cannot be read: damage is never repaired silently.
   */
  open(path: string, done: (error: Error | null, store: SnapshotStore | null) => void): void;
  /** Whether anything was ever stored in this folder. */
  exists(path: string): boolean;
  /** Deletes the store in the folder, which must not be open. */
  destroy(path: string, done: (error: Error | null) => void): void;
}

export interface SnapshotStore {
  /** A new set of changes that take effect together. */
  batch(): SnapshotBatch;
  /** `value` is null if there is no such key. */
  get(key: Buffer, done: (error: Error | null, value: Buffer | null) => void): void;
  /** The current content, unaffected by later writes. Must be closed. */
  view(): StoreView;
  /** Approximate bytes on disk; as of a while ago, unless `isFresh`. */
  size(options?: { readonly isFresh: boolean }): number;
  /** Whether the folder that was opened is still in place, with everything in it. */
  isInPlace(): boolean;
  /** Whether it has gathered files that only reopening removes, and no view is open. */
  needsReopening?(): boolean;
  /** Frees the disk space of what was deleted in this range. */
  reclaim(range: SnapshotRange, done: (error: Error | null) => void): void;
  /** After this, only `done` is called back. */
  close(done: (error: Error | null) => void): void;
}

/** For one use. Keys must not change afterwards. */
export interface SnapshotBatch {
  /** Copies the value. */
  put(key: Buffer, value: Buffer): void;
  delete(key: Buffer): void;
  /** Number of changes so far. */
  readonly length: number;
  /**
   * All of it survives a crash, or nothing; once `done` is called without an error, all of it does.
   * Batches take effect in the order of these calls. After an error the store can only be closed;
   * opening it again shows whether the batch was stored.
   */
  write(done: (error: Error | null) => void): void;
}

/** From `from` on, up to but not including `to`. */
export interface SnapshotRange {
  readonly from: Buffer;
  readonly to: Buffer;
}

export interface SnapshotEntry {
  readonly key: Buffer;
  readonly value: Buffer;
}

export interface StoreView {
  /**
   * The first entries of a range in order (with `reverse` the last ones, in reverse order): at most
   * `limit`, and no more once `maxBytes` are reached, but at least one if there is one.
   */
  read(
    query: SnapshotRange & {
      readonly limit: number;
      readonly maxBytes: number;
      readonly reverse?: boolean;
    },
    done: (error: Error | null, entries: readonly SnapshotEntry[]) => void,
  ): void;
  close(): void;
}
