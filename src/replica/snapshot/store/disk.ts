import { assert } from '../../../base/assert.ts';
import type { RecordPlace } from '../../../keyspace/snapshot/writing.ts';
import type {
  SnapshotBatch,
  SnapshotRange,
  SnapshotStore,
  SnapshotStores,
  StoreView,
} from '../../../world/snapshot-store.ts';
import { isDamage, isIoError, SnapshotError } from './errors.ts';
import { META_KEY, packMeta, type StoredMeta, unpackMeta } from './meta.ts';
import { recordKeys } from './record.ts';

const FIRST_GENERATION = 1;
/** Deletions per batch when a whole range is deleted. */
const DELETES_PER_BATCH = 500;
/** Bytes per read of records that are to be deleted. */
const CLEAR_BYTES: number = 4 * 1024 * 1024;
/** Failed reads that count as damage. One may be a passing fault of a volume whose files are sound. */
const MAX_IO_ERRORS = 3;

type Done = (error: Error | null) => void;

/** The store in which a node keeps its snapshot, and which snapshot counts there. */
export class SnapshotDisk {
  readonly path: string;
  readonly #stores: SnapshotStores;
  #store: SnapshotStore | null = null;
  #stored: StoredMeta | null = null;
  /** Calls under way that open the store, or close it in order to open it again. */
  #openings = 0;
  #ioErrors = 0;
  /** Calls of {@link close} that wait for them. */
  readonly #closers: Done[] = [];
  /** The snapshot that counted has disappeared. */
  isLost = false;
  /** What is wrong with the store's files; null: nothing is known. It lasts until they are replaced. */
  damage: string | null = null;
  onDamage: (what: string) => void = () => {};
  /** Moves the closed store out of the way. */
  moveDamaged: () => void = () => {};
  /** Number of pieces of each record that is split; all others have one. */
  readonly #pieces: Map<string, number> = new Map();

  constructor(stores: SnapshotStores, path: string) {
    this.#stores = stores;
    this.path = path;
  }

  get exists(): boolean {
    return this.#stores.exists(this.path);
  }

  /** Null while it is closed. */
  get store(): SnapshotStore | null {
    return this.#store;
  }

  /** Whoever fails to read the store says so here. */
  failed(error: Error): void {
    if (!isDamage(error) && !(isIoError(error) && ++this.#ioErrors >= MAX_IO_ERRORS)) return;
    this.#ioErrors = 0;
    this.reportDamage(error.message);
  }

  reportDamage(what: string): void {
    if (this.damage !== null) return;
    this.damage = what.includes(this.path) ? what : `${this.path}: ${what}`;
    this.onDamage(this.damage);
  }

  /** False: the folder was deleted, replaced or damaged while it was in use. */
  get isInPlace(): boolean {
    return this.damage === null && (this.#store === null || this.#store.isInPlace());
  }

  /** The newest snapshot; null: there is none. */
  get stored(): StoredMeta | null {
    return this.#stored;
  }

  get generation(): number {
    return this.#stored?.generation ?? FIRST_GENERATION;
  }

  /** Opens the store, and finds out which snapshot counts. */
  open(done: Done): void {
    this.#openings++;
    this.#stores.open(this.path, (error, store) => {
      this.#store = store ?? this.#store;
      if (this.#endOpening()) return;
      if (error !== null || store === null) {
        done(error ?? new SnapshotError('SNAPSHOT_CLOSED', 'the store cannot be opened'));
        return;
      }
      store.get(META_KEY, (failed, value) => {
        if (failed !== null) {
          done(failed);
          return;
        }
        try {
          if (value === null && this.#stored !== null) this.isLost = true;
          this.#stored = value === null ? null : unpackMeta(value);
        } catch (cause) {
          done(cause instanceof Error ? cause : new Error(String(cause)));
          return;
        }
        done(null);
      });
    });
  }

  /** After a failure: closes and reopens the store; `between` is called while it is closed. */
  reopen(done: Done, between: () => void = () => {}): void {
    this.#openings++;
    this.#closeStore(() => {
      if (this.#endOpening()) return;
      try {
        between();
      } catch (error) {
        done(error instanceof Error ? error : new Error(String(error)));
        return;
      }
      this.open((error) => {
        if (error !== null && isDamage(error)) this.failed(error);
        done(error);
      });
    });
  }

  get canScan(): boolean {
    return this.#stores.scan !== undefined;
  }

  /** Closes the store, and reads its files as `SnapshotStores.scan` does. {@link reopen} ends that. */
  scan(done: (error: Error | null, view: StoreView | null) => void): void {
    assert(this.canScan, 'only stores with files are scanned');
    this.#openings++;
    this.#closeStore(() => {
      this.#stores.scan?.(this.path, (error, view) => {
        if (this.#endOpening()) view?.close();
        else done(error, view);
      });
    });
  }

  /** True: {@link close} has been called meanwhile, so the opening goes no further. */
  #endOpening(): boolean {
    this.#openings--;
    const closers = this.#closers.splice(0);
    for (const done of closers) this.close(done);
    return closers.length > 0;
  }

  /** Makes a snapshot the one that counts, from `done` on. `others` adds to the same batch. */
  commit(stored: StoredMeta, others: (batch: SnapshotBatch) => void, done: Done): void {
    const batch = this.#store?.batch();
    if (batch === undefined) {
      done(new SnapshotError('SNAPSHOT_CLOSED', 'the snapshot store is closed'));
      return;
    }
    batch.put(META_KEY, packMeta(stored));
    others(batch);
    batch.write((error) => {
      if (error === null) this.#adopt(stored);
      done(error);
    });
  }

  #adopt(stored: StoredMeta): void {
    if (stored.generation !== this.generation) this.#pieces.clear();
    this.#stored = stored;
  }

  /** Remembers how many pieces a record has. */
  notePieces(place: RecordPlace, pieces: number): void {
    if (pieces > 1) this.#pieces.set(nameOf(place), pieces);
  }

  /** Deletes records of the current generation in one batch. */
  remove(places: readonly RecordPlace[], done: Done): void {
    const { generation } = this;
    const keys: Buffer[] = [];
    for (const place of places) {
      // All pieces of a record go together: a record must be there whole or not at all.
      const pieces = this.#pieces.size === 0 ? 1 : (this.#pieces.get(nameOf(place)) ?? 1);
      keys.push(...recordKeys(generation, place, pieces));
    }
    this.removeKeys(keys, (error) => {
      // A retry must find all pieces again.
      if (error === null && generation === this.generation && this.#pieces.size > 0) {
        for (const place of places) this.#pieces.delete(nameOf(place));
      }
      done(error);
    });
  }

  /** Deletes all records in a range, step by step, and frees the disk space. */
  clear(range: SnapshotRange, done: Done): void {
    this.#clear(range, done, true);
  }

  #clear(range: SnapshotRange, done: Done, isFirst: boolean): void {
    const store = this.#store;
    if (store === null) {
      done(null);
      return;
    }
    const view = store.view();
    const query = { ...range, limit: DELETES_PER_BATCH, maxBytes: CLEAR_BYTES, keysOnly: true };
    view.read(query, (error, entries) => {
      view.close();
      if (error !== null || this.#store !== store) done(error);
      else if (entries.length === 0 && isFirst) done(null);
      else if (entries.length === 0) store.reclaim(range, done);
      else {
        this.removeKeys(
          entries.map(({ key }) => key),
          (failed) => {
            if (failed !== null) done(failed);
            else this.#clear(range, done, false);
          },
        );
      }
    });
  }

  /** Deletes these keys in one batch. */
  removeKeys(keys: readonly Buffer[], done: Done): void {
    const batch = this.#store?.batch();
    if (batch === undefined || keys.length === 0) {
      done(
        keys.length === 0
          ? null
          : new SnapshotError('SNAPSHOT_CLOSED', 'the snapshot store is closed'),
      );
      return;
    }
    for (const key of keys) batch.delete(key);
    batch.write(done);
  }

  /** Also ends an opening that is under way, which then never calls back. */
  close(done: Done): void {
    if (this.#openings > 0) this.#closers.push(done);
    else this.#closeStore(done);
  }

  #closeStore(done: Done): void {
    const store = this.#store;
    this.#store = null;
    if (store === null) done(null);
    else store.close(done);
  }

  /** Deletes everything; then the store is closed. */
  destroy(done: Done): void {
    this.close(() => this.#stores.destroy(this.path, done));
  }
}

function nameOf({ id, part, snapshot }: RecordPlace): string {
  return `${id}/${part}/${snapshot}`;
}
