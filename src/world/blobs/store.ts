import { assert } from '../../base/assert.ts';
import { type FeatureLevel, FIRST_LEVEL } from '../../base/feature-level.ts';
import { isDiskFull } from '../level-errors.ts';
import type { ReclaimRange, SnapshotBatch, SnapshotStore, StoreView } from '../snapshot-store.ts';
import { BLOB_LEVEL } from '../snapshot-store.ts';
import { BlobBatch, type Changes } from './batch.ts';
import { CATALOG, deleteFromCatalog, type Pointers, putCount, putPointer } from './catalog.ts';
import type { BlobFiles } from './files.ts';
import type { Done } from './io.ts';
import type { Pointer } from './pointer.ts';
import type { BlobFile, BlobUsage } from './usage.ts';
import { BlobView, resolve } from './view.ts';

/** Garbage that a compaction leaves, as a share of the live bytes: the fullest files cost most to copy. */
const GARBAGE_LEFT = 0.4;
const GARBAGE_LEFT_IF_THOROUGH = 0.02;
/** Compacting stops while open views keep this many of the copied files on disk: it would only add bytes. */
const MAX_PINNED_COPIES = 2;

interface BlobStoreSetup {
  readonly index: SnapshotStore;
  readonly files: BlobFiles;
  readonly usage: BlobUsage;
  readonly later: (callback: () => void) => void;
  readonly minBytes: number;
}

/** Work that changes pointers or files. It calls `end` once, and not before it returns. */
type Job = (end: Done) => void;

/**
 * An open store with blob files. A value is durable before its pointer is written, and a file is
 * removed only after the deletion of its last pointer is durable.
 */
export class BlobStore implements SnapshotStore {
  readonly #setup: BlobStoreSetup;
  /** The first is running. Callers bound their batches; a compaction adds one job at a time. */
  readonly #jobs: { readonly run: Job; readonly done: Done }[] = [];
  readonly #spare: Buffer[] = [];
  /** Files whose values were copied, and that may still be on disk. */
  #copied: BlobFile[] = [];
  #hasCatalogGarbage = false;
  #failure: Error | null = null;
  #closing: Done | null = null;

  constructor(setup: BlobStoreSetup) {
    this.#setup = setup;
  }

  batch(level: FeatureLevel = FIRST_LEVEL): SnapshotBatch {
    this.#use();
    return new BlobBatch({
      index: this.#setup.index.batch(),
      minBytes: level >= BLOB_LEVEL ? this.#setup.minBytes : Number.POSITIVE_INFINITY,
      spare: this.#spare,
      write: (changes, done) => this.#enqueue((end) => this.#write(changes, end), done),
    });
  }

  get(key: Buffer, done: (error: Error | null, value: Buffer | null) => void): void {
    const release = this.#pin();
    this.#setup.index.get(key, (error, value) => {
      resolve(this.#setup.files, value === null ? [] : [{ key, value }], (failed, [entry]) => {
        release();
        if (this.#closing === null) done(error ?? failed, entry?.value ?? null);
      });
    });
  }

  view(): StoreView {
    const { index, files, later } = this.#setup;
    const isStoreClosed = (): boolean => this.#closing !== null;
    return new BlobView({ release: this.#pin(), index: index.view(), files, later, isStoreClosed });
  }

  size(options?: { readonly isFresh: boolean }): number {
    return this.#setup.index.size(options) + this.#setup.usage.bytes;
  }

  isInPlace(): boolean {
    return this.#setup.index.isInPlace() && this.#setup.files.areInPlace();
  }

  isReplaced(): boolean {
    return this.#setup.index.isReplaced?.() === true;
  }

  /** Only the index: reading a value checks its part of a blob file. */
  scrub(done: (error: Error | null, bytes: number | null) => void): void {
    const { index, later } = this.#setup;
    const answer: typeof done = (error, bytes) => {
      if (this.#closing === null) done(error, bytes);
    };
    if (index.scrub === undefined) later(() => answer(null, 0));
    else index.scrub(answer);
  }

  needsReopening(): boolean {
    return this.#setup.index.needsReopening?.() === true;
  }

  /** Compacts blob files whatever their keys are, the emptiest first, and then the range of the index. */
  reclaim(range: ReclaimRange, done: Done): void {
    this.#use();
    const { usage } = this.#setup;
    const left = range.isThorough === true ? GARBAGE_LEFT_IF_THOROUGH : GARBAGE_LEFT;
    const tried = new Set<BlobFile>();
    // Writes may make garbage for ever.
    let steps = usage.files.size;
    const compact = (file: BlobFile, end: Done): void =>
      this.#compact(file, end, () => {
        // The other files need even more room. The store stays usable, so that deletions can make some.
        steps = 0;
        end(null);
      });
    const step: Done = (error) => {
      const file = steps-- > 0 ? usage.emptiest(tried) : undefined;
      if (file !== undefined) tried.add(file);
      this.#copied = this.#copied.filter((copied) => usage.awaitsRemoval(copied));
      const helps =
        usage.garbage > left * usage.liveBytes && this.#copied.length < MAX_PINNED_COPIES;
      if (error !== null) done(error);
      else if (file !== undefined && helps) this.#enqueue((end) => compact(file, end), step);
      else this.#reclaimIndex(range, done);
    };
    this.#sweep(step);
  }

  close(done: Done): void {
    this.#use();
    this.#closing = done;
    // The running job must end first, or it could touch files after the folder has been opened again.
    if (this.#jobs.length === 0) this.#setup.index.close(done);
  }

  #reclaimIndex(range: ReclaimRange, done: Done): void {
    const { index } = this.#setup;
    index.reclaim(range, (error) => {
      if (this.#closing !== null) return;
      if (error !== null || !this.#hasCatalogGarbage || range === CATALOG) {
        done(error);
        return;
      }
      this.#hasCatalogGarbage = false;
      this.#reclaimIndex(CATALOG, done);
    });
  }

  #write({ index, keys, blobs }: Changes, end: Done): void {
    const { files, usage } = this.#setup;
    const { pointers } = usage;
    const names = pointers.size === 0 ? [] : keys.map((key) => key.latin1Slice());
    files.append(blobs, (error, added) => {
      const dropped = new Set(names.filter((name) => pointers.has(name) && !added.has(name)));
      if (error === null) this.#commit(index, { added, dropped }, end);
      else end(error);
    });
  }

  #commit(
    batch: SnapshotBatch,
    { added, dropped }: { readonly added: Pointers; readonly dropped: ReadonlySet<string> },
    end: Done,
  ): void {
    const { usage } = this.#setup;
    let count = usage.pointers.size - dropped.size;
    for (const name of dropped) deleteFromCatalog(batch, name);
    for (const [name, pointer] of added) {
      putPointer(batch, name, pointer);
      if (!usage.pointers.has(name)) count++;
    }
    if (added.size + dropped.size > 0) putCount(batch, count);
    this.#hasCatalogGarbage ||= dropped.size > 0;
    batch.write((error) => {
      // After an error either the old or the new pointers may count, so the files of both stay.
      if (error === null) usage.apply(added, dropped);
      if (count === 0) this.#spare.length = 0;
      end(error);
    });
  }

  /** Moves the live values of a file to the active one. That needs less free space than one file has. */
  #compact(file: BlobFile, end: Done, noSpace: () => void): void {
    const { index, files, usage, later } = this.#setup;
    const names = [...file.keys];
    const pointers = names.map((name) => usage.pointers.get(name) as Pointer);
    files.seal(file);
    files.read(pointers, (unreadable, values) => {
      // A damaged file stays as it is, for readers to report, until its values are deleted.
      if (unreadable !== null || names.length === 0) {
        later(() => end(null));
        return;
      }
      const blobs = names.map((name, i) => ({
        name,
        value: values[i] as Buffer,
        sum: (pointers[i] as Pointer).sum,
      }));
      files.append(blobs, (error, added) => {
        this.#copied.push(file);
        if (error === null) this.#commit(index.batch(), { added, dropped: new Set() }, end);
        else if (isDiskFull(error)) noSpace();
        else end(error);
      });
    });
  }

  /** Keeps the files that are in use now until the result is called. */
  #pin(): () => void {
    this.#use();
    const { usage } = this.#setup;
    const pin = usage.pin();
    return () => {
      usage.unpin(pin);
      // A job that is still to run will remove them.
      if (this.#closing !== null || this.#jobs.length > 1) return;
      if (usage.removable().length > 0) this.#sweep(() => {});
    };
  }

  /** Every job ends by removing the files that nobody needs. This one does only that. */
  #sweep(done: Done): void {
    this.#enqueue((end) => this.#setup.later(() => end(null)), done);
  }

  #enqueue(run: Job, done: Done): void {
    this.#use();
    this.#jobs.push({ run, done });
    if (this.#jobs.length === 1) this.#runFirst();
  }

  #runFirst(): void {
    const { index, files, later } = this.#setup;
    const [job] = this.#jobs;
    if (job === undefined) return;
    const end: Done = (error) => {
      this.#failure ??= error;
      files.sweep(() => {
        if (this.#closing !== null) {
          index.close(this.#closing);
          return;
        }
        this.#jobs.shift();
        this.#runFirst();
        job.done(error);
      });
    };
    if (this.#failure === null) job.run(end);
    else later(() => end(this.#failure));
  }

  #use(): void {
    assert(this.#closing === null, 'a closed snapshot store is not used');
  }
}
