import type { FeatureLevel } from '../base/feature-level.ts';

/** The first feature level whose snapshots have blob files. */
export const BLOB_LEVEL: FeatureLevel = 3;
/** Smaller values gain nothing from them. */
export const BLOB_BYTES: number = 8 * 1024;

/**
 * Ordered keys and values on disk, for snapshots of the dataset: LevelDB on a real machine, a file
 * in the simulator, memory where nothing must be kept. Keys are compared byte by byte.
 * Those that begin with four bytes 0xff are reserved.
 */
export interface SnapshotStores {
  /**
   * Opens the store in the folder `path`, and creates it if necessary. `done` gets an error if the
   * store cannot be read: damage is never repaired silently.
   */
  open(path: string, done: (error: Error | null, store: SnapshotStore | null) => void): void;
  /**
   * Reads a store that was open a moment ago, and stays closed until the view is. That is cheaper than a
   * view of the open store, but goes only forwards, and a read may overwrite the values of the one before
   * the last.
   */
  scan?(path: string, done: (error: Error | null, view: StoreView | null) => void): void;
  /** Verifies the files of a closed store, also where they hold only garbage. */
  check?(path: string, done: (error: Error | null) => void): void;
  /** Whether anything was ever stored in this folder. */
  exists(path: string): boolean;
  /** Deletes the store in the folder, which must not be open. */
  destroy(path: string, done: (error: Error | null) => void): void;
}

export interface SnapshotStore {
  /**
   * A new set of changes that take effect together. They use only formats that `level` has (default:
   * the first).
   */
  batch(level?: FeatureLevel): SnapshotBatch;
  /** `value` is null if there is no such key. */
  get(key: Buffer, done: (error: Error | null, value: Buffer | null) => void): void;
  /** The current content, unaffected by later writes. Until it is closed, it keeps that content on disk. */
  view(): StoreView;
  /** Approximate bytes on disk; as of a while ago, unless `isFresh`. */
  size(options?: { readonly isFresh: boolean }): number;
  /** Whether the folder that was opened is still in place, with everything in it. */
  isInPlace(): boolean;
  /** Whether another folder has taken its name. */
  isReplaced?(): boolean;
  /** Verifies some of the files, for damage that reading would miss. `bytes` 0 ends a pass. */
  scrub?(done: (error: Error | null, bytes: number | null) => void): void;
  /** Whether it has gathered files that only reopening removes, and no view is open. */
  needsReopening?(): boolean;
  /** Frees the disk space of what was deleted in this range. */
  reclaim(range: ReclaimRange, done: (error: Error | null) => void): void;
  /** After this, only `done` is called back. */
  close(done: (error: Error | null) => void): void;
}

/** For one use. Keys must not change afterwards. */
export interface SnapshotBatch {
  /** Copies the value. `sum` is its CRC-32C, which spares the store from computing it. */
  put(key: Buffer, value: Buffer, sum?: number): void;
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

export interface ReclaimRange extends SnapshotRange {
  /** Disk space is short: free even what takes much copying. */
  readonly isThorough?: boolean;
}

export interface SnapshotEntry {
  readonly key: Buffer;
  readonly value: Buffer;
}

/**
 * Not a literal: V8 would see these survive a collection and put all later ones among the old objects,
 * where they keep their buffers until the whole heap is collected.
 */
export class Entry implements SnapshotEntry {
  readonly key: Buffer;
  readonly value: Buffer;

  constructor(key: Buffer, value: Buffer) {
    this.key = key;
    this.value = value;
  }
}

const LAST_BYTE: Buffer = Buffer.alloc(1);

/** The first key after `key`. */
export function behind(key: Buffer): Buffer {
  return Buffer.concat([key, LAST_BYTE]);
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
      /** The values may be anything. Blob files are not read, so their damage is no error. */
      readonly keysOnly?: boolean;
    },
    done: (error: Error | null, entries: readonly SnapshotEntry[]) => void,
  ): void;
  close(): void;
}
