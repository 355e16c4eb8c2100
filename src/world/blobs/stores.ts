import type { SnapshotStore, SnapshotStores, StoreView } from '../snapshot-store.ts';
import { loadCatalog } from './catalog.ts';
import { BlobFiles } from './files.ts';
import type { BlobIo, Done } from './io.ts';
import { BlobStore } from './store.ts';
import { BlobUsage } from './usage.ts';
import { BlobView } from './view.ts';

export interface BlobStoresSetup {
  /** Hold small values and pointers. Destroying one deletes everything in its folder. */
  readonly indexes: SnapshotStores & Required<Pick<SnapshotStores, 'scan'>>;
  readonly io: BlobIo;
  /** Calls back in a later turn. */
  readonly later: (callback: () => void) => void;
  /** Values of this size and more go into blob files. */
  readonly minBytes: number;
  /** A file of this size gets no more values. */
  readonly fileBytes: number;
}

/**
 * Snapshot stores that keep large values in blob files beside their index, which would rewrite them
 * often.
 */
export class BlobStores implements SnapshotStores {
  readonly #setup: BlobStoresSetup;

  constructor(setup: BlobStoresSetup) {
    this.#setup = setup;
  }

  open(path: string, done: (error: Error | null, store: SnapshotStore | null) => void): void {
    const { indexes, io, later, minBytes, fileBytes } = this.#setup;
    const load = (index: SnapshotStore, sizes: ReadonlyMap<number, number>): void => {
      loadCatalog(index, sizes.size > 0, (error, pointers) => {
        if (error !== null) {
          index.close(() => done(error, null));
          return;
        }
        const usage = new BlobUsage(sizes, pointers);
        const files = new BlobFiles(io, path, usage, fileBytes);
        // A crash leaves files whose pointers were never stored, or are deleted already.
        files.sweep(() => done(null, new BlobStore({ index, files, usage, later, minBytes })));
      });
    };
    indexes.open(path, (error, index) => {
      if (index === null) {
        done(error, null);
        return;
      }
      io.sizes(path, (failed, sizes) => {
        if (sizes === null) index.close(() => done(failed, null));
        else load(index, sizes);
      });
    });
  }

  scan(path: string, done: (error: Error | null, view: StoreView | null) => void): void {
    const { indexes, io, later, fileBytes } = this.#setup;
    // Reading needs no account of the files, and none is removed from a closed store.
    const files = new BlobFiles(io, path, new BlobUsage(new Map(), new Map()), fileBytes);
    const setup = { files, later, isStoreClosed: () => false, release: () => {} };
    indexes.scan(path, (error, index) => done(error, index && new BlobView({ ...setup, index })));
  }

  exists(path: string): boolean {
    return this.#setup.indexes.exists(path);
  }

  destroy(path: string, done: Done): void {
    this.#setup.indexes.destroy(path, done);
  }
}
