import { assert } from '../../base/assert.ts';
import { behind, Entry, type SnapshotEntry, type StoreView } from '../snapshot-store.ts';
import { CATALOG } from './catalog.ts';
import type { BlobFiles } from './files.ts';
import { isPointer, type Pointer, unpackPointer } from './pointer.ts';

type Query = Parameters<StoreView['read']>[0];
type ReadDone = Parameters<StoreView['read']>[1];

/** Entries of the index that a read had no room for, kept for one that continues at `from`. */
interface Ahead {
  readonly from: Buffer;
  readonly to: Buffer;
  readonly entries: readonly SnapshotEntry[];
}

interface BlobViewSetup {
  readonly index: StoreView;
  readonly files: BlobFiles;
  readonly later: (callback: () => void) => void;
  readonly isStoreClosed: () => boolean;
  /** The view is closed, and its last read has ended. */
  readonly release: () => void;
}

/** A view of the index in which pointers are replaced by their values. */
export class BlobView implements StoreView {
  readonly #setup: BlobViewSetup;
  #ahead: Ahead | null = null;
  #reads = 0;
  #isClosed = false;

  constructor(setup: BlobViewSetup) {
    this.#setup = setup;
  }

  read(query: Query, done: ReadDone): void {
    const { index, files, later, isStoreClosed, release } = this.#setup;
    assert(!this.#isClosed, 'a closed view is not read');
    assert(!isStoreClosed(), 'a closed snapshot store is not used');
    this.#reads++;
    const end: ReadDone = (error, entries) => {
      if (isStoreClosed()) return;
      if (--this.#reads === 0 && this.#isClosed) release();
      done(error, entries);
    };
    const found: ReadDone = (error, entries) => {
      if (error !== null || isStoreClosed()) end(error, []);
      else if (query.keysOnly === true) end(null, entries);
      else resolve(files, this.#cut(query, entries), end);
    };
    const ahead = this.#takeAhead(query);
    const to = query.to.compare(CATALOG.from) > 0 ? CATALOG.from : query.to;
    if (ahead === null) index.read({ ...query, to }, found);
    else later(() => found(null, ahead));
  }

  close(): void {
    assert(!this.#isClosed, 'a view is closed once');
    this.#isClosed = true;
    this.#ahead = null;
    this.#setup.index.close();
    if (this.#reads === 0) this.#setup.release();
  }

  #takeAhead({ from, to, reverse, keysOnly }: Query): readonly SnapshotEntry[] | null {
    const ahead = this.#ahead;
    this.#ahead = null;
    if (ahead === null || reverse === true || keysOnly === true) return null;
    return ahead.from.equals(from) && ahead.to.equals(to) ? ahead.entries : null;
  }

  /** The entries that are within the query's limits once they have their values. */
  #cut(query: Query, entries: readonly SnapshotEntry[]): readonly SnapshotEntry[] {
    let bytes = 0;
    for (let count = 1; count < entries.length; count++) {
      const { key, value } = entries[count - 1] as SnapshotEntry;
      bytes += key.length + (unpackPointer(key, value)?.length ?? value.length);
      if (bytes < query.maxBytes && count < query.limit) continue;
      if (query.reverse !== true) {
        this.#ahead = { from: behind(key), to: query.to, entries: entries.slice(count) };
      }
      return entries.slice(0, count);
    }
    return entries;
  }
}

/** Replaces pointers by their values. Calls back at once if no file is read. */
export function resolve(files: BlobFiles, entries: readonly SnapshotEntry[], done: ReadDone): void {
  const pointers: Pointer[] = [];
  for (const { key, value } of entries) {
    if (!isPointer(value)) continue;
    const pointer = unpackPointer(key, value);
    if (pointer === null) {
      done(
        files.damaged(`the pointer at key ${key.toString('hex')} does not match its checksum`),
        [],
      );
      return;
    }
    pointers.push(pointer);
  }
  if (pointers.length === 0) {
    done(null, entries);
    return;
  }
  files.read(pointers, (error, values) => {
    let next = 0;
    const filled = (entry: SnapshotEntry): SnapshotEntry =>
      isPointer(entry.value) ? new Entry(entry.key, values[next++] as Buffer) : entry;
    done(error, error === null ? entries.map(filled) : []);
  });
}
