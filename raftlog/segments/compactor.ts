import { type Compaction, Copying, startCopying } from '../compaction.ts';
import type { EntryTable } from '../entry-table.ts';
import { closeQuietly } from '../file-system.ts';
import type { GroupCommit } from '../group/commit.ts';
import type { IndexKeeper } from '../index-keeper.ts';
import type { FileHeader, HardState } from '../layout.ts';
import type { LogOptions, LogParts } from '../log-types.ts';
import type { Installed } from '../new-file.ts';
import type { Records } from '../read-records.ts';
import { isInPlace } from '../scrub.ts';
import { removeSegmentsBefore } from './names.ts';
import type { Roller } from './roller.ts';
import type { Segment, Segments } from './segments.ts';
import { Unlinking } from './unlinking.ts';

interface CompactedLog {
  readonly contentVersion: number;
  readonly isSegmented: boolean;
  readonly awaitsMigration: boolean;
  readonly writtenIndex: number;
  read(first: number, last: number, maxBytes: number): Records;
}

interface CompactorHost {
  readonly log: CompactedLog;
  readonly commit: GroupCommit;
  readonly roller: Roller;
  readonly index: IndexKeeper;
  readonly table: () => EntryTable;
  /** As written to the file. */
  readonly hardState: () => HardState;
  /** A compaction has taken effect: these describe the log from now on. */
  readonly compacted: (head: FileHeader, table: EntryTable) => void;
}

/**
 * Drops the front of an open log: chooses between {@link Unlinking} whole segments and {@link Copying} what
 * stays, and afterwards removes the files that are no longer needed.
 */
export class Compactor {
  running: Compaction | null = null;
  /** Position up to which the first segment holds compacted entries. */
  baseEnd: number;
  readonly #options: LogOptions;
  readonly #segments: Segments;
  readonly #host: CompactorHost;

  constructor(parts: LogParts, host: CompactorHost) {
    this.baseEnd = parts.baseEnd;
    this.#options = parts.options;
    this.#segments = parts.segments;
    this.#host = host;
  }

  get isCopying(): boolean {
    return this.running instanceof Copying;
  }

  /** The log has dropped its entries from `from` on, and a copy may have some of them already. */
  truncated(from: number): void {
    if (this.running instanceof Copying) this.running.truncated(from);
  }

  /**
   * Starts to drop the entries up to `index`; none may be running. Segments are unlinked, unless one that
   * would stay was retired, deleted or replaced. Then, as with a single file, the entries are copied.
   */
  start(index: number): Compaction {
    const { log, commit, roller, table, hardState } = this.#host;
    const { files, path } = this.#options;
    const { contentVersion } = log;
    const segments = this.#segments;
    const host = {
      files,
      path,
      commit,
      base: table().baseAt(index),
      lastIndex: () => log.writtenIndex,
      ended: () => {
        this.running = null;
        roller.reserve();
      },
    };
    const mayStay = (one: Segment): boolean => index < one.retiredAt && isInPlace(files, one);
    if (log.isSegmented && segments.neededAfter(index).every(mayStay)) {
      const dropped = (head: FileHeader): void => this.#dropFront(head);
      this.running = new Unlinking({ ...host, segments, roller, contentVersion, dropped });
      return this.running;
    }
    this.running = startCopying({
      ...host,
      header: { ...segments.last.header, contentVersion },
      toSegment: log.isSegmented || log.awaitsMigration,
      whenIdle: (next) => roller.whenIdle(next),
      hardState,
      read: (first, last, maxBytes) => log.read(first, last, maxBytes),
      replaced: (installed, copied, shift) => this.#adopt(installed, copied, shift),
    });
    return this.running;
  }

  /** A copy has replaced all data files. */
  #adopt({ path, file, header, head }: Installed, table: EntryTable, shift: number): void {
    table.append(this.#host.table(), shift - this.#segments.last.start);
    this.baseEnd = 0;
    const old = this.#segments.all.splice(0);
    this.#segments.add(path, file, header, this.#host.commit.end);
    this.#compacted(head, table, old);
  }

  #dropFront(head: FileHeader): void {
    const { all } = this.#segments;
    const table = this.#host.table();
    const count = head.generation - this.#segments.first.header.generation;
    this.baseEnd = Math.max(this.baseEnd, table.dropThrough(head.base.index));
    this.#compacted(head, table, all.splice(0, count));
    this.#host.roller.reserve();
  }

  #compacted(head: FileHeader, table: EntryTable, old: readonly Segment[]): void {
    const { log, index, compacted } = this.#host;
    const { files, path } = this.#options;
    compacted(head, table);
    // Unlinking an open file is quick, and closing it frees its blocks in the background.
    if (log.isSegmented) removeSegmentsBefore(files, path, head.generation);
    for (const { file } of old) closeQuietly(file);
    index.restart(head, table, log.writtenIndex);
  }
}
