import { assert } from '../../../src/base/assert.ts';
import { BlobStores } from '../../../src/world/blobs/stores.ts';
import { CollectedBatch, MemoryView } from '../../../src/world/memory-snapshot-store.ts';
import type {
  SnapshotBatch,
  SnapshotEntry,
  SnapshotRange,
  SnapshotStore,
  SnapshotStores,
  StoreView,
} from '../../../src/world/snapshot-store.ts';
import type { RecordChange, SortedRecords } from '../../../src/world/sorted-records.ts';
import type { Files } from '../../../src/world/world.ts';
import { SimBlobIo } from './blobs/sim-blob-io.ts';
import { SimEvent } from './event-queue.ts';
import type { SimDisk } from './sim-disk.ts';
import { parent } from './sim-names.ts';
import { type Delay, drawDelay, SimSystemError } from './sim-options.ts';
import type { SimProcess } from './sim-process.ts';
import {
  batchesName,
  type Done,
  failure,
  SimSnapshotFile,
  temporaryName,
} from './sim-snapshot-file.ts';

/** Duration of a read, in milliseconds. */
const READ: Delay = { minimum: 0.02, mean: 0.05, spikeChance: 0.002, spike: 10 };

/** A file is rewritten when it is larger than this, and than its live content times the factor. */
const REWRITE_SIZE = 8 * 1024;
const BATCHES_PER_OPENING = 25;
const REWRITE_FACTOR = 4;

/** Far less than in a real store, so that the small datasets of simulations have several blob files. */
const BLOB_SIZES = { minBytes: 1024, fileBytes: 32 * 1024 } as const;

export interface SimSnapshotParts {
  readonly disk: SimDisk;
  readonly files: Files;
  readonly process: SimProcess;
}

/** Snapshots on the disk of a simulated machine, as one process sees them. */
export class SimSnapshotStores extends BlobStores {
  constructor(parts: SimSnapshotParts) {
    const soon = (callback: () => void): void => later(parts, 'blobs', callback);
    const io = new SimBlobIo(parts.files, soon);
    super({ indexes: new SimIndexes(parts), io, later: soon, ...BLOB_SIZES });
  }
}

/** What stands in for LevelDB. */
class SimIndexes implements SnapshotStores {
  readonly #parts: SimSnapshotParts;
  readonly #open: Set<string> = new Set();

  constructor(parts: SimSnapshotParts) {
    this.#parts = parts;
  }

  open(path: string, done: (error: Error | null, store: SnapshotStore | null) => void): void {
    const fail = (error: Error): void => {
      later(this.#parts, `open ${path}`, () => done(error, null));
    };
    if (this.#open.has(path)) {
      fail(new SimSystemError('LOCKED', `the snapshot store in '${path}' is open already`));
      return;
    }
    const file = new SimSnapshotFile(this.#parts.files, path);
    const found: SortedRecords[] = [];
    const failed = failure(() => {
      file.makeFolder();
      found.push(file.load());
    });
    const [records] = found;
    if (failed !== null || records === undefined) {
      fail(failed ?? new SimSystemError('EIO', `nothing was read of '${path}'`));
      return;
    }
    this.#open.add(path);
    file.rewrite(records, (error) => {
      if (error !== null) {
        this.#open.delete(path);
        fail(error);
        return;
      }
      const onClose = (): boolean => this.#open.delete(path);
      const store = new SimSnapshotStore(this.#parts, { path, file, records, onClose });
      later(this.#parts, `open ${path}`, () => done(null, store));
    });
  }

  /** Like the real one, it overwrites the values of the read before the last. */
  scan(path: string, done: (error: Error | null, view: StoreView | null) => void): void {
    assert(!this.#open.has(path), 'a snapshot store is closed while it is scanned');
    const reads: SnapshotEntry[][] = [];
    let view: StoreView | null = null;
    const failed = failure(() => {
      const records = new SimSnapshotFile(this.#parts.files, path).load();
      view = new MemoryView(records.view(), (read, end) => {
        reads.push(read().map(({ key, value }) => ({ key, value: Buffer.from(value) })));
        if (reads.length > 2) for (const { value } of reads.shift() ?? []) value.fill(0xdd);
        const entries = reads.at(-1) ?? [];
        later(this.#parts, `scan ${path}`, () => end(null, entries));
      });
    });
    later(this.#parts, `scan ${path}`, () => done(failed, view));
  }

  exists(path: string): boolean {
    return this.#parts.files.exists(batchesName(path));
  }

  destroy(path: string, done: Done): void {
    assert(!this.#open.has(path), 'a snapshot store is closed before it is destroyed');
    const { files } = this.#parts;
    const error = failure(() => {
      for (const name of [batchesName(path), temporaryName(path)]) {
        if (files.exists(name)) files.remove(name);
      }
      if (!files.exists(path)) return;
      files.syncDirectory(path);
      for (const name of files.list(path)) files.remove(`${path}/${name}`);
      const { names } = this.#parts.disk;
      names.change([{ ...names.place(path, 'remove'), node: null }]);
      files.syncDirectory(parent(path));
    });
    later(this.#parts, `destroy ${path}`, () => done(error));
  }
}

interface OpenSnapshot {
  readonly path: string;
  readonly file: SimSnapshotFile;
  readonly records: SortedRecords;
  readonly onClose: () => void;
}

/** An operation with exclusive use of the file. */
type Job = (done: Done) => void;

class SimSnapshotStore implements SnapshotStore {
  readonly #parts: SimSnapshotParts;
  readonly #snapshot: OpenSnapshot;
  /** In order; the first one is running. */
  readonly #jobs: { readonly run: Job; readonly done: Done }[] = [];
  /** A job is running, or about to. */
  #busy = false;
  #batches = 0;
  #views = 0;
  #failure: Error | null = null;
  #closing: Done | null = null;

  constructor(parts: SimSnapshotParts, snapshot: OpenSnapshot) {
    this.#parts = parts;
    this.#snapshot = snapshot;
  }

  batch(): SnapshotBatch {
    return new CollectedBatch((changes, done) => {
      this.#batches++;
      this.#add((end) => this.#append(changes, end), done);
      this.#rewriteIfWorth();
    });
  }

  get(key: Buffer, done: (error: Error | null, value: Buffer | null) => void): void {
    const error = this.#snapshot.file.touch();
    const value = error === null ? this.#snapshot.records.get(key) : null;
    this.#answer('get', () => done(error, value));
  }

  view(): StoreView {
    this.#use();
    const view = new MemoryView(this.#snapshot.records.view(), (read, done) => {
      const error = this.#snapshot.file.touch();
      const entries = error === null ? read() : [];
      this.#answer('read', () => done(error, entries));
    });
    this.#views++;
    return {
      read: (query, done) => view.read(query, done),
      close: () => {
        view.close();
        this.#views--;
      },
    };
  }

  size(): number {
    return this.#snapshot.file.size;
  }

  isInPlace(): boolean {
    return this.#parts.files.exists(batchesName(this.#snapshot.path));
  }

  scrub(done: (error: Error | null, bytes: number) => void): void {
    const error = this.#failure === null ? this.#snapshot.file.verify() : null;
    this.#answer('scrub', () => done(error, 0));
  }

  /** Far more often than a real store, so that simulations meet it. */
  needsReopening(): boolean {
    return this.#views === 0 && this.#batches >= BATCHES_PER_OPENING;
  }

  reclaim(_range: SnapshotRange, done: Done): void {
    this.#add((end) => this.#rewrite(end), done);
  }

  close(done: Done): void {
    this.#use();
    this.#closing = done;
    // Jobs that have not begun never will, except the first: it may be under way.
    this.#jobs.splice(1);
    if (!this.#busy) this.#closeNow();
  }

  #append(changes: readonly RecordChange[], done: Done): void {
    this.#snapshot.file.append(changes, (error) => {
      if (error === null) this.#snapshot.records.apply(changes);
      done(error);
    });
  }

  #rewrite(done: Done): void {
    this.#snapshot.file.rewrite(this.#snapshot.records, done);
  }

  #rewriteIfWorth(): void {
    this.#add(
      (end) => {
        const { file, records } = this.#snapshot;
        const worth = file.size > REWRITE_SIZE && file.size > REWRITE_FACTOR * records.bytes;
        if (worth) this.#rewrite(end);
        else end(null);
      },
      () => {},
    );
  }

  #add(run: Job, done: Done): void {
    this.#use();
    this.#jobs.push({ run, done });
    if (this.#busy) return;
    this.#busy = true;
    later(this.#parts, 'begin', () => this.#runFirst());
  }

  #runFirst(): void {
    const [first] = this.#jobs;
    if (first === undefined) this.#busy = false;
    else if (this.#failure !== null) this.#ended(this.#failure);
    else first.run((error) => this.#ended(error));
  }

  #ended(error: Error | null): void {
    this.#failure ??= error;
    const first = this.#jobs.shift();
    if (this.#closing === null) first?.done(error);
    if (this.#closing === null) this.#runFirst();
    else this.#closeNow();
  }

  #closeNow(): void {
    const { path, file, onClose } = this.#snapshot;
    const done = this.#closing;
    file.close();
    onClose();
    if (done !== null) later(this.#parts, `close ${path}`, () => done(null));
  }

  #use(): void {
    assert(this.#closing === null, 'a closed snapshot store is not used');
  }

  /** Calls back unless the store was closed meanwhile. */
  #answer(what: string, callback: () => void): void {
    this.#use();
    later(this.#parts, `${what} ${this.#snapshot.path}`, () => {
      if (this.#closing === null) callback();
    });
  }
}

/** Calls back in a later turn of the process, if it lives long enough. */
function later({ disk, process }: SimSnapshotParts, what: string, callback: () => void): void {
  process.enter(0);
  const event = new Answer(() => process.tell('snapshot', what, callback));
  process.kernel.schedule(event, process.localNow() + drawDelay(disk.random, READ));
}

class Answer extends SimEvent {
  readonly #callback: () => void;

  constructor(callback: () => void) {
    super();
    this.#callback = callback;
  }

  fire(): void {
    this.#callback();
  }
}
