import type { EntryTable } from './entry-table.ts';
import type { GroupCommit } from './group/commit.ts';
import { IndexFile, indexPath } from './index-file.ts';
import type { FileHeader } from './layout.ts';
import type { LogOptions, LogParts } from './log-types.ts';
import type { Segments } from './segments/segments.ts';

/** Update the index file when it lags this many entries behind. */
const INDEX_LAG = 4096;
/** An index that lags further, as after a compaction, catches up by this many entries at a time. */
const INDEX_STEP = 16_384;

/**
 * Decides when the offsets of an open log's entries go to its index file. The log does not depend on that
 * file, so it may lag, and is written in steps that are neither frequent nor long.
 */
export class IndexKeeper {
  readonly #options: LogOptions;
  readonly #segments: Segments;
  readonly #commit: GroupCommit;
  #file: IndexFile;
  /** First entry whose offset is not yet in the index file. */
  #from: number;

  constructor(parts: LogParts, commit: GroupCommit) {
    this.#options = parts.options;
    this.#segments = parts.segments;
    this.#commit = commit;
    this.#file = parts.index;
    this.#from = parts.table.last + 1;
  }

  /** Why the index file is no longer kept, or null. */
  get error(): Error | null {
    return this.#file.error;
  }

  /** The log has dropped its entries from `from` on. */
  truncated(from: number): void {
    this.#from = Math.min(this.#from, from);
  }

  /** The entries up to `last` are durable. */
  durable(table: EntryTable, last: number): void {
    if (last - this.#from + 1 >= INDEX_LAG) this.#advance(table, last);
  }

  /** Begins the index again, because it counts from the base, which a compaction has moved. */
  restart(head: FileHeader, table: EntryTable, written: number): void {
    const { files, path } = this.#options;
    this.#file.close();
    this.#file = new IndexFile(files, indexPath(path), head, this.#segments.first.start);
    this.#from = table.base.index + 1;
    this.#advance(table, written);
  }

  /** Stores all offsets that are missing up to entry `last`, however many. */
  write(table: EntryTable, last: number): void {
    const durable = this.#segments.last.start + this.#commit.durableEnd;
    this.#file.write(table, this.#from, last, durable);
    this.#from = last + 1;
  }

  close(): void {
    this.#file.close();
  }

  #advance(table: EntryTable, towards: number): void {
    this.write(table, Math.min(towards, this.#from + INDEX_STEP));
  }
}
