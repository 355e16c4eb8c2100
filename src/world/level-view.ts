import type { ClassicLevel, Iterator as LevelIterator } from 'classic-level';
import { assert } from '../base/assert.ts';
import { behind, Entry, type SnapshotEntry, type StoreView } from './snapshot-store.ts';
import type { RecordQuery } from './sorted-records.ts';

type Database = ClassicLevel<Buffer, Buffer>;
type Scan = LevelIterator<Database, Buffer, Buffer>;

/** Maximum entries per fetch: LevelDB allocates room for all of them beforehand. */
const LARGEST_FETCH = 4096;

/** Maximum bytes per fetch: LevelDB takes a 32-bit number. */
const MOST_BYTES = 2 ** 31;

/** A scan that stopped in the middle of its range, kept for a read that continues there. */
interface OpenScan {
  readonly scan: Scan;
  readonly next: Buffer;
  readonly to: Buffer;
  readonly maxBytes: number;
}

type ReadDone = (error: Error | null, entries: readonly SnapshotEntry[]) => void;

/**
 * A view of a LevelDB at one moment. A read that continues where the last one ended uses the same
 * scan. That is faster; and LevelDB, which skips blocks that it cannot read, says so only at the
 * end of a scan. So reading a range to its end in this way reveals everything that is missing in
 * it.
 */
export class LevelView implements StoreView {
  readonly #database: Database;
  readonly #snapshot: ReturnType<Database['snapshot']>;
  readonly #answer: (found: Promise<readonly SnapshotEntry[]>, done: ReadDone) => void;
  #kept: OpenScan | null = null;
  #closed = false;

  constructor(
    database: Database,
    answer: (found: Promise<readonly SnapshotEntry[]>, done: ReadDone) => void,
  ) {
    this.#database = database;
    this.#snapshot = database.snapshot();
    this.#answer = answer;
  }

  read(query: RecordQuery, done: ReadDone): void {
    assert(!this.#closed, 'a closed snapshot is not read');
    assert(query.limit >= 1, 'at least one entry is read');
    this.#answer(this.#read(query), done);
  }

  close(): void {
    assert(!this.#closed, 'a snapshot is closed once');
    this.#closed = true;
    this.#keep(null);
    leave(this.#snapshot.close());
  }

  async #read(query: RecordQuery): Promise<readonly SnapshotEntry[]> {
    const scan = this.#takeKept(query) ?? this.#begin(query);
    const entries: SnapshotEntry[] = [];
    let finished = false;
    try {
      finished = await fetch(scan, query, entries);
    } catch (error) {
      leave(scan.close());
      throw error;
    }
    const last = entries.at(-1);
    if (finished || query.reverse === true || this.#closed || last === undefined) {
      leave(scan.close());
    } else {
      const { to, maxBytes } = query;
      this.#keep({ scan, next: behind(last.key), to, maxBytes });
    }
    return entries;
  }

  #begin({ from, to, maxBytes, reverse }: RecordQuery): Scan {
    return this.#database.iterator({
      snapshot: this.#snapshot,
      gte: from,
      lt: to,
      reverse: reverse === true,
      // LevelDB stops once there are more.
      highWaterMarkBytes: Math.min(MOST_BYTES, Math.max(0, maxBytes - 1)),
    });
  }

  /** The kept scan, if the query continues it; then it is no longer kept. */
  #takeKept(query: RecordQuery): Scan | null {
    const kept = this.#kept;
    if (kept === null || query.reverse === true || query.maxBytes !== kept.maxBytes) return null;
    if (!query.from.equals(kept.next) || !query.to.equals(kept.to)) return null;
    this.#kept = null;
    return kept.scan;
  }

  #keep(scan: OpenScan | null): void {
    if (this.#kept !== null) leave(this.#kept.scan.close());
    this.#kept = scan;
  }
}

/**
 * Reads until there is enough. Returns true if the scan cannot continue after the last entry:
 * because it is at its end, or because it has gone further.
 */
async function fetch(scan: Scan, query: RecordQuery, into: SnapshotEntry[]): Promise<boolean> {
  let bytes = 0;
  for (;;) {
    const found = await scan.nextv(Math.min(LARGEST_FETCH, query.limit - into.length));
    if (found.length === 0) return true;
    let taken = 0;
    for (const [key, value] of found) {
      into.push(new Entry(key, value));
      taken += 1;
      bytes += key.length + value.length;
      if (bytes >= query.maxBytes) break;
    }
    if (taken < found.length) return true;
    if (bytes >= query.maxBytes || into.length >= query.limit) return false;
  }
}

/** Ignores how the closing of something ends that is no longer used. */
function leave(closing: Promise<void>): void {
  closing.catch(() => {});
}
