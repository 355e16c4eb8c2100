import type { EntryTable } from './entry-table.ts';
import type { FileSystem } from './file-system.ts';
import type { IndexFile } from './index-file.ts';
import type { Base, FileHeader, HardState } from './layout.ts';
import type { Segments } from './segments/segments.ts';

export interface LogOptions {
  readonly files: FileSystem;
  /** The data file, or the head of a segmented log. The names of its other files begin with this. */
  readonly path: string;
  /** If off, an append is acknowledged once it is written, and a power failure may lose it. */
  readonly fsync: boolean;
  /** A monotonic clock, for `Log.fsyncStats`. */
  readonly microseconds: () => number;
  /** Gets the duration of each sync that `Log.fsyncStats` counts. */
  readonly synced?: ((microseconds: number) => void) | undefined;
  /**
   * Bytes of zeros written ahead of the log while appends are small, so that a sync need not store
   * a new file size each time. Default 256 KiB; 0 for none.
   */
  readonly preallocate?: number;
  /**
   * The content version from which on the log is kept in segments: 1 for always, by default never. A
   * single file migrates with its next compaction. A segmented log stays so.
   */
  readonly segmentsFrom?: number;
  /** The size at which a segment ends, or a sixteenth of the log if that is more. Default 8 MiB. */
  readonly segmentBytes?: () => number;
  /**
   * For users who know from elsewhere what was durable. Asked before a tail is cut off; an answer other
   * than null makes `openLog` fail with `RAFTLOG_CORRUPT`.
   */
  readonly lacks?: (end: LogEnd & FileHeader, isTorn: boolean) => string | null;
}

/** Where the readable part of a log ends. */
export interface LogEnd {
  readonly hardState: HardState;
  readonly lastIndex: number;
  readonly lastTerm: number;
  has(index: number, term: number): boolean;
}

/** What `openLog` makes a log of. */
export interface LogParts {
  readonly options: LogOptions;
  readonly segments: Segments;
  readonly index: IndexFile;
  readonly header: FileHeader;
  readonly table: EntryTable;
  readonly hardState: HardState;
  readonly baseEnd: number;
  /** Of the last data file. */
  readonly size: number;
  readonly recovered: Recovered;
}

/** What opening the log found. */
export interface Recovered {
  readonly clusterId: string;
  readonly nodeId: number;
  readonly base: Base;
  readonly hardState: HardState;
  readonly firstIndex: number;
  readonly lastIndex: number;
  readonly lastTerm: number;
  readonly chain: number;
  /** Row of the recovery table. */
  readonly row: string;
  /** Bytes of a torn write that were cut off. */
  readonly cutBytes: number;
  /** Messages for the operator, such as what was cut off and why. */
  readonly notes: readonly string[];
}

export interface AppendBatch {
  /** Hard state from this batch on. */
  readonly hardState: HardState;
  /** Truncates the log from this index on before the batch is added; 0 truncates nothing. */
  readonly truncateFrom: number;
  /** Index of the first record; ignored without records. */
  readonly first: number;
  readonly count: number;
  /** The records from `first` on, back to back, split anywhere. Must not change before the callback. */
  readonly pieces: readonly Uint8Array[];
  /** Total length of all pieces. */
  readonly bytes: number;
}
