import { EntryTable } from './entry-table.ts';
import { ioError, RaftLogError } from './errors.ts';
import type { FileSystem, LogFile } from './file-system.ts';
import type { GroupCommit } from './group/commit.ts';
import type { AppendCallback } from './group/encoder.ts';
import {
  BATCH_HEADER_BYTES,
  type Base,
  encodeBatchHead,
  FILE_HEADER_BYTES,
  type FileHeader,
  type HardState,
} from './layout.ts';
import { type Installed, newPath, replaceLog, writeFileHeader } from './new-file.ts';
import { indexPieces } from './pieces.ts';
import type { Records } from './read-records.ts';

const FINAL_STEP_BYTES = 1 << 20;

/** Drops the front of a log. An error ends it and leaves the log as it was, unless that has failed. */
export interface Compaction {
  readonly base: Base;
  /** Last entry that needs no more copying. */
  readonly copiedIndex: number;
  /** Copies about `maxBytes`; true once nothing is left to copy, which with segments is at once. */
  step(maxBytes: number): boolean;
  /** Syncs what has been copied. Optional; no step may be taken until `done`. */
  flush(done: AppendCallback): void;
  finish(done: AppendCallback): void;
  abort(): void;
}

/** What a copy needs from its log. */
export interface CompactionHost {
  readonly files: FileSystem;
  readonly path: string;
  readonly commit: GroupCommit;
  readonly header: FileHeader;
  /** The copy becomes a segment. */
  readonly toSegment: boolean;
  /** Calls back when nothing else holds the log's appends. */
  readonly whenIdle: (next: () => void) => void;
  readonly base: Base;
  /** Hard state and last entry as written to the file. */
  readonly hardState: () => HardState;
  readonly lastIndex: () => number;
  readonly read: (first: number, last: number, maxBytes: number) => Records;
  /** The new file is in place; queued batches move by `shift` bytes. */
  readonly replaced: (installed: Installed, table: EntryTable, shift: number) => void;
  readonly ended: () => void;
}

/**
 * Drops the front of a log: copies everything after `base` to a new file, slice by slice as the
 * caller has time, then replaces the old file. Until then the old file is the log, so a crash or
 * failure loses nothing. This also turns a single file into a segment, and rewrites lost segments.
 */
export class Copying implements Compaction {
  readonly base: Base;
  readonly #host: CompactionHost;
  readonly #header: FileHeader;
  readonly #table: EntryTable;
  #file: LogFile | null;
  #end: number = FILE_HEADER_BYTES;
  #hardState: HardState;
  /** Last entry of the new file, and its chain; the table may have been truncated since. */
  #copied: { readonly last: number; readonly chain: number };
  /** Some copied entries have since been truncated from the log. */
  #mustTruncate = false;
  #syncing = false;
  #ended = false;
  #removed = false;
  #holds = false;

  constructor(host: CompactionHost, file: LogFile, header: FileHeader) {
    this.base = host.base;
    this.#host = host;
    this.#file = file;
    this.#header = header;
    this.#hardState = header.hardState;
    this.#table = new EntryTable(host.base);
    this.#copied = { last: host.base.index, chain: host.base.chain };
  }

  /** Last entry copied; initially the base's index. */
  get copiedIndex(): number {
    return this.#table.last;
  }

  /**
   * Copies about `maxBytes`, but at least one entry. Returns true once everything written to the
   * log has been copied. If it throws, the compaction is over and the log is unchanged.
   */
  step(maxBytes: number): boolean {
    this.#check();
    try {
      return this.#copy(maxBytes);
    } catch (error) {
      this.#giveUp();
      throw error;
    }
  }

  /**
   * Syncs what has been copied, so that the disk does not get all of it at once in the end. Optional. No
   * step may be taken until `done`; on error the compaction is over and the log is unchanged.
   */
  flush(done: AppendCallback): void {
    this.#check();
    this.#syncing = true;
    this.#sync(done, () => {
      this.#syncing = false;
      done(null);
    });
  }

  /**
   * Copies the rest and puts the new file in place. Appends wait during the short last part. On
   * error the log is unchanged, unless {@link Log.failure} is set.
   */
  finish(done: AppendCallback): void {
    this.#check();
    this.#syncing = true;
    // Appends continue while the bulk is synced; then only what they added is left to copy.
    this.#sync(done, () => this.#host.whenIdle(() => this.#copyRest(done)));
  }

  #copyRest(done: AppendCallback): void {
    this.#holds = true;
    this.#host.commit.hold(() => {
      try {
        while (!this.#copy(FINAL_STEP_BYTES));
        if (this.#mustTruncate || this.#hardStateChanged()) this.#writeBatch([], 0, 0);
      } catch (error) {
        this.#stop(error, done);
        return;
      }
      this.#sync(done, () => this.#replace(done));
    });
  }

  /** Gives up; the log is unchanged. */
  abort(): void {
    if (this.#ended) return;
    this.#ended = true;
    // The file stays open while it is being synced, but its name must be free for the next one.
    if (this.#syncing) this.#removeFile();
    else this.#giveUp();
  }

  /** The log has dropped its entries from `from` on. */
  truncated(from: number): void {
    if (from > this.#table.last) return;
    this.#table.truncate(from);
    this.#mustTruncate = true;
  }

  #copy(maxBytes: number): boolean {
    const first = this.#table.last + 1;
    const last = this.#host.lastIndex();
    if (first > last) return true;
    const records = this.#host.read(first, last, maxBytes);
    this.#writeBatch([records.buffer], records.last - first + 1, records.buffer.length);
    return records.last === last;
  }

  #writeBatch(pieces: readonly Uint8Array[], count: number, bodyBytes: number): void {
    const head = Buffer.alloc(BATCH_HEADER_BYTES);
    const hardState = this.#host.hardState();
    const batch = {
      offset: this.#end,
      watermark: 0,
      hardState,
      first: this.#table.last + 1,
      count,
      bodyBytes,
      truncates: this.#mustTruncate,
      chain: this.#table.lastChain,
    };
    encodeBatchHead(head, 0, batch, this.#header.identity);
    try {
      this.#file?.write([head, ...pieces], this.#end);
    } catch (error) {
      throw ioError(newPath(this.#host.path), `writing at ${this.#end}`, error);
    }
    const offset = this.#end + BATCH_HEADER_BYTES;
    const shape = { count, bytes: bodyBytes, offset, maxTerm: hardState.term };
    const wrong = indexPieces(pieces, shape, this.#table);
    if (wrong !== null) throw new RaftLogError('RAFTLOG_CORRUPT', wrong, { file: this.#host.path });
    this.#end = offset + bodyBytes;
    this.#copied = { last: this.#table.last, chain: this.#table.lastChain };
    this.#hardState = hardState;
    this.#mustTruncate = false;
  }

  #hardStateChanged(): boolean {
    const { term, vote } = this.#host.hardState();
    return term !== this.#hardState.term || vote !== this.#hardState.vote;
  }

  #sync(done: AppendCallback, next: () => void): void {
    this.#file?.syncCallback((error) => {
      if (error !== null) this.#stop(ioError(newPath(this.#host.path), 'syncing', error), done);
      else if (this.#ended) this.#stop(endedError(this.#host.path), done);
      else next();
    });
  }

  /** Called with the log held and the new file durable up to its end. */
  #replace(done: AppendCallback): void {
    const { commit, files, path } = this.#host;
    const failure = commit.failure;
    if (failure !== null) {
      this.#stop(failure, done);
      return;
    }
    this.#file?.close();
    this.#file = null;
    let installed: Installed;
    try {
      installed = replaceLog(files, path, this.#header);
    } catch (error) {
      // It is now unknown which of the two files a crash would leave.
      const failed = ioError(path, 'installing the compacted log', error);
      commit.abandon(failed);
      this.#stop(failed, done);
      return;
    }
    const { identity } = this.#header;
    const shift = commit.replaceFile({
      file: installed.file,
      identity,
      end: this.#end,
      ...this.#copied,
    });
    this.#host.replaced(installed, this.#table, shift);
    this.#end = 0;
    this.#ended = true;
    this.#host.ended();
    commit.release();
    done(null);
  }

  #stop(cause: unknown, done: AppendCallback): void {
    this.#giveUp();
    if (this.#holds) this.#host.commit.release();
    done(cause instanceof Error ? cause : ioError(this.#host.path, 'compacting', cause));
  }

  #giveUp(): void {
    this.#ended = true;
    this.#host.ended();
    this.#file?.close();
    this.#file = null;
    this.#removeFile();
  }

  #removeFile(): void {
    if (this.#removed) return;
    this.#removed = true;
    try {
      this.#host.files.remove(newPath(this.#host.path));
    } catch {
      // The next opening of the log removes a leftover file.
    }
  }

  #check(): void {
    if (this.#ended || this.#syncing) throw endedError(this.#host.path);
  }
}

export function endedError(file: string): RaftLogError {
  return new RaftLogError('RAFTLOG_CLOSED', 'the compaction has ended', { file });
}

export function startCopying(host: CompactionHost): Copying {
  const { files, path, base } = host;
  const { clusterId, nodeId, secret, generation, contentVersion = 1 } = host.header;
  const fields = {
    clusterId,
    nodeId,
    secret,
    contentVersion,
    base,
    hardState: host.hardState(),
    // A roll that is under way takes the next number.
    generation: generation + (host.header.part === undefined ? 1 : 2),
    ...(host.toSegment && { part: 'first' as const }),
  };
  const { file, header } = writeFileHeader(files, path, fields);
  return new Copying(host, file, header);
}
