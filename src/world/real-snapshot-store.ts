import * as fs from 'node:fs';
import { promisify } from 'node:util';
import type { ClassicLevel } from 'classic-level';
import { Level } from 'level';
import { flushDirectory, openDirectory } from '../../raftlog/nodejs-directory.ts';
import { assert } from '../base/assert.ts';
import { realBlobIo } from './blobs/real-io.ts';
import { BlobStores } from './blobs/stores.ts';
import { LevelBatches, type NativeBatch } from './level-batches.ts';
import { isDiskFull, settle, snapshotStoreError } from './level-errors.ts';
import { Inventory } from './level-files/inventory.ts';
import { hasFailedCompaction, removeOrphans } from './level-files/orphans.ts';
import { checkTables, FileScrub } from './level-files/scrub.ts';
import { TableScan } from './level-files/table-scan.ts';
import { checkLevel, holdsLevel, makeSafeFolder, removeFolder } from './level-folder.ts';
import { endOfSlice } from './level-slices.ts';
import { LevelView } from './level-view.ts';
import { needsSync } from './service/temporary-data.ts';
import type {
  ReclaimRange,
  SnapshotBatch,
  SnapshotStore,
  SnapshotStores,
  StoreView,
} from './snapshot-store.ts';
import { BLOB_BYTES } from './snapshot-store.ts';

type Database = ClassicLevel<Buffer, Buffer>;

/** This is what `level` exports on Node.js; its types cover only what browsers have, too. */
const NativeLevel: typeof ClassicLevel = Level as unknown as typeof ClassicLevel;

/**
 * LevelDB keeps up to two write buffers and the block cache in memory. The dataset is in memory
 * anyway, and a snapshot is read from start to end, when a node starts or sends it, so a larger
 * cache would hold blocks that are not read again. Larger write buffers would save some compaction,
 * but their log is read at every start. Blocks are compressed: that takes less time than writing
 * them. Open tables are mapped into memory, where a load would leave a second copy of the dataset, so
 * as few stay open, and they are as small, as LevelDB allows.
 */
const OPTIONS = {
  keyEncoding: 'buffer',
  valueEncoding: 'buffer',
  createIfMissing: true,
  writeBufferSize: 4 * 1024 * 1024,
  cacheSize: 4 * 1024 * 1024,
  compression: true,
  // Each block costs a system call when it is written, and records are only ever scanned.
  blockSize: 64 * 1024,
  maxOpenFiles: 74,
  maxFileSize: 1024 * 1024,
} as const;

/** Maximum age of a size in ms, unless computing it takes longer than 10 ms. */
const SIZE_AGE = 1000;

/** A slice exists twice while it is compacted, so it is small when disk space is short. */
const SMALL_SLICE_BYTES: number = 6 * 1024 * 1024;

/** No key ends in these bytes. */
const NO_KEY: Buffer = Buffer.from('\0the end of a slice to compact', 'latin1');

const syncDescriptor: (descriptor: number) => Promise<void> = promisify(flushDirectory);

/** Computing sizes may take one part in this many of the time. */
const SIZE_SHARE = 100;

/**
 * Snapshots in LevelDB, with callbacks instead of its promises. Opening a store checks the log of
 * changes, and that all files are there, but not the checksums of table blocks: callers must be
 * able to recognize what they stored.
 */
class LevelStores implements SnapshotStores {
  open(path: string, done: (error: Error | null, store: SnapshotStore | null) => void): void {
    settle(path, openStore(path), done);
  }

  scan(path: string, done: (error: Error | null, view: StoreView | null) => void): void {
    settle(path, scanStore(path), done);
  }

  exists(path: string): boolean {
    return holdsLevel(path);
  }

  destroy(path: string, done: (error: Error | null) => void): void {
    settle(path, removeFolder(path), done);
  }
}

/**
 * Small blob files often lose all their values, and so need no compaction; and compacting one needs
 * little free space.
 */
const BLOB_SIZES = { minBytes: BLOB_BYTES, fileBytes: 4 * 1024 * 1024 } as const;

/** The snapshots of this machine: LevelDB, and blob files in its folder. */
export class RealSnapshotStores extends BlobStores {
  constructor() {
    super({ indexes: new LevelStores(), io: realBlobIo, later: setImmediate, ...BLOB_SIZES });
  }

  check(path: string, done: (error: Error | null) => void): void {
    settle(path, checkTables(path), done);
  }
}

async function openStore(path: string): Promise<SnapshotStore> {
  await makeSafeFolder(path);
  await checkLevel(path);
  const database = await openDatabase(path).catch((error: unknown) => {
    const mayHelp = isDiskFull(snapshotStoreError(path, error)) && fs.existsSync(`${path}/CURRENT`);
    if (mayHelp && removeOrphans(path)) return openDatabase(path);
    throw error;
  });
  try {
    const inventory = new Inventory(path);
    return new RealSnapshotStore(path, database, inventory, await openFolder(path));
  } catch (error) {
    await database.close();
    throw error;
  }
}

async function openDatabase(path: string): Promise<Database> {
  const database = new NativeLevel<Buffer, Buffer>(path, OPTIONS);
  await database.open();
  return database;
}

async function scanStore(path: string): Promise<StoreView> {
  const logs = fs.readdirSync(path).filter((name) => /^\d+\.log$/.test(name));
  if (logs.some((name) => fs.statSync(`${path}/${name}`).size > 0)) {
    // Opening makes a table of the batches in the log.
    const store = await openStore(path);
    await promisify(store.close.bind(store))();
  }
  return new TableScan(path);
}

/** Opens a folder and makes the names in it durable; returns its descriptor. */
async function openFolder(path: string): Promise<number> {
  const folder = openDirectory(path);
  try {
    if (needsSync(path)) await syncDescriptor(folder);
    return folder;
  } catch (error) {
    fs.closeSync(folder);
    throw error;
  }
}

interface Write {
  readonly batch: NativeBatch;
  readonly bytes: number;
  readonly done: (error: Error | null) => void;
}

class RealSnapshotStore implements SnapshotStore {
  readonly #path: string;
  readonly #database: Database;
  readonly #batches: LevelBatches;
  readonly #inventory: Inventory;
  readonly #scrub: FileScrub;
  /** LevelDB's log may have batches that are in no table. */
  #isLogged = false;
  /** Its descriptor. */
  readonly #folder: number;
  /** In order; the first one is being written. */
  readonly #writes: Write[] = [];
  /** Resolves when the running write ends, even if that fails. */
  #writing: Promise<void> = Promise.resolve();
  #failure: Error | null = null;
  #closed = false;
  #views = 0;
  #size = 0;
  #sizeUntil = Number.NEGATIVE_INFINITY;

  constructor(path: string, database: Database, inventory: Inventory, folder: number) {
    this.#path = path;
    this.#database = database;
    this.#batches = new LevelBatches(database);
    this.#inventory = inventory;
    this.#scrub = new FileScrub(path, inventory);
    this.#folder = folder;
  }

  batch(): SnapshotBatch {
    this.#use();
    return new RealSnapshotBatch(this.#batches.take(), (write) => this.#enqueue(write));
  }

  get(key: Buffer, done: (error: Error | null, value: Buffer | null) => void): void {
    this.#use();
    this.#answer(this.#database.get(key), (error, value) => done(error, value ?? null));
  }

  view(): StoreView {
    this.#use();
    const view = new LevelView(this.#database, (found, done) => {
      this.#use();
      this.#answer(found, (error, entries) => done(error, entries ?? []));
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

  size({ isFresh } = { isFresh: false }): number {
    const now = performance.now();
    if (isFresh || now >= this.#sizeUntil) {
      this.#size = this.#inventory.size();
      const end = performance.now();
      this.#sizeUntil = end + Math.max(SIZE_AGE, (end - now) * SIZE_SHARE);
    }
    return this.#size;
  }

  isReplaced(): boolean {
    if (!fs.existsSync(this.#path)) return false;
    const [there, opened] = [fs.statSync(this.#path), fs.fstatSync(this.#folder)];
    return there.ino !== opened.ino || there.dev !== opened.dev;
  }

  isInPlace(): boolean {
    try {
      return !this.isReplaced() && this.#inventory.isComplete();
    } catch (error) {
      // Running out of file descriptors says nothing about the files.
      return error instanceof Error && 'code' in error && /^E[MN]FILE$/.test(String(error.code));
    }
  }

  scrub(done: (error: Error | null, bytes: number | null) => void): void {
    this.#use();
    this.#answer(this.#scrubSome(), done);
  }

  async #scrubSome(): Promise<number> {
    const isWriting = this.#writes.length > 0;
    const bytes = this.#scrub.step(isWriting);
    if (bytes > 0 || isWriting || !this.#isLogged) return bytes;
    // Nothing shows that a log was cut between two batches. Any compaction makes it a table, from memory.
    this.#isLogged = false;
    await this.#database.compactRange(NO_KEY, NO_KEY);
    return 0;
  }

  needsReopening(): boolean {
    if (this.#views > 0) return false;
    return this.#inventory.hasLongHistory() || hasFailedCompaction(this.#path, this.#inventory);
  }

  reclaim(range: ReclaimRange, done: (error: Error | null) => void): void {
    this.#use();
    this.#answer(this.#reclaim(range), done);
  }

  /** Slice by slice, since closing the store has to wait for a compaction. */
  async #reclaim(range: ReclaimRange): Promise<void> {
    let { from } = range;
    const most = range.isThorough === true ? SMALL_SLICE_BYTES : undefined;
    while (!this.#closed && from !== range.to) {
      const to = await endOfSlice(this.#database, { from, to: range.to }, most);
      if (this.#closed) return;
      // LevelDB rewrites a table of its last level only if something above overlaps it. Deletions that got
      // there while a view was open would stay for ever, with what they have deleted.
      const end = Buffer.concat([to, NO_KEY]);
      const batch = this.batch();
      batch.delete(Buffer.concat([from, NO_KEY]));
      batch.delete(end);
      await promisify(batch.write.bind(batch))();
      if (!this.#closed) await this.#database.compactRange(from, end);
      from = to;
    }
  }

  close(done: (error: Error | null) => void): void {
    this.#use();
    this.#closed = true;
    settle(this.#path, this.#close(), done);
  }

  async #close(): Promise<void> {
    // LevelDB finishes its work, and closes everything that was opened on it.
    await this.#database.close();
    await this.#writing;
    fs.closeSync(this.#folder);
  }

  #enqueue(write: Write): void {
    this.#use();
    this.#isLogged = true;
    this.#writes.push(write);
    if (this.#writes.length === 1) this.#writeFirst();
  }

  #writeFirst(): void {
    const [first] = this.#writes;
    if (first === undefined) return;
    const written = this.#write(first);
    this.#writing = written.catch(() => {});
    this.#answer(written, (error) => {
      this.#failure ??= error;
      this.#writes.shift();
      this.#writeFirst();
      first.done(error);
    });
  }

  async #write({ batch, bytes }: Write): Promise<void> {
    if (this.#failure !== null) {
      await batch.close();
      throw this.#failure;
    }
    const sync = needsSync(this.#path);
    await batch._write({ sync });
    await this.#batches.give(batch, bytes);
    // LevelDB may have started another log for this batch, and does not make its name durable.
    if (sync) await syncDescriptor(this.#folder);
  }

  #use(): void {
    assert(!this.#closed, 'a closed snapshot store is not used');
  }

  /** Calls back unless the store was closed meanwhile. */
  #answer<T>(promise: Promise<T>, done: (error: Error | null, value: T | null) => void): void {
    settle(this.#path, promise, (error, value) => {
      if (!this.#closed) done(error, value);
    });
  }
}

class RealSnapshotBatch implements SnapshotBatch {
  readonly #batch: NativeBatch;
  readonly #write: (write: Write) => void;
  #written = false;
  #bytes = 0;
  length = 0;

  constructor(batch: NativeBatch, write: (write: Write) => void) {
    this.#batch = batch;
    this.#write = write;
  }

  put(key: Buffer, value: Buffer): void {
    assert(!this.#written, 'a batch is used once');
    this.#batch._put(key, value);
    this.#bytes += key.length + value.length;
    this.length++;
  }

  delete(key: Buffer): void {
    assert(!this.#written, 'a batch is used once');
    this.#batch._del(key);
    this.#bytes += key.length;
    this.length++;
  }

  write(done: (error: Error | null) => void): void {
    assert(!this.#written, 'a batch is used once');
    this.#written = true;
    this.#write({ batch: this.#batch, bytes: this.#bytes, done });
  }
}
