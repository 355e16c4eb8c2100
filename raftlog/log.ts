import { whyRefused } from './batch-rules.ts';
import type { Compaction } from './compaction.ts';
import type { EntryTable } from './entry-table.ts';
import { ioError, RaftLogError } from './errors.ts';
import { closeQuietly } from './file-system.ts';
import { closedError, type FsyncStats, GroupCommit } from './group/commit.ts';
import type { AppendCallback } from './group/encoder.ts';
import { IndexKeeper } from './index-keeper.ts';
import {
  BATCH_HEADER_BYTES,
  type Base,
  FILE_HEADER_BYTES,
  type FileHeader,
  type HardState,
} from './layout.ts';
import type { AppendBatch, LogOptions, LogParts, Recovered } from './log-types.ts';
import { indexPieces } from './pieces.ts';
import { type RecordSource, type Records, readRecords, replayRecords } from './read-records.ts';
import { isInPlace, Scrubber } from './scrub.ts';
import { Compactor } from './segments/compactor.ts';
import { repairHead } from './segments/head.ts';
import { Roller, segmentBytes } from './segments/roller.ts';
import type { Segments } from './segments/segments.ts';

/** An open log. Only one may be open per file; entries are numbered without gaps. */
export class Log {
  /**
   * The version of what the payloads mean, for the log's user: 1 unless set. The file header keeps it;
   * a change gets there with the next compaction.
   */
  contentVersion: number;
  readonly path: string;
  readonly recovered: Recovered;
  readonly #options: LogOptions;
  readonly #commit: GroupCommit;
  readonly #scrubber: Scrubber = new Scrubber();
  readonly #segments: Segments;
  readonly #roller: Roller;
  readonly #index: IndexKeeper;
  readonly #compactor: Compactor;
  /** The head, or the header of the single file. */
  #header: FileHeader;
  #table: EntryTable;
  #hardState: HardState;
  #writtenHardState: HardState;
  #writtenLast: number;
  #durableLast: number;
  #closing = false;

  constructor(parts: LogParts) {
    const { options, segments } = parts;
    this.#segments = segments;
    this.path = options.path;
    this.recovered = parts.recovered;
    this.#options = options;
    this.#header = parts.header;
    this.contentVersion = this.#header.contentVersion ?? 1;
    this.#table = parts.table;
    this.#hardState = parts.hardState;
    this.#writtenHardState = parts.hardState;
    this.#writtenLast = parts.table.last;
    this.#durableLast = parts.table.last;
    this.#commit = new GroupCommit({
      path: options.path,
      file: segments.last.file,
      identity: segments.last.header.identity,
      end: segments.last.end,
      allocated: parts.size,
      fsync: options.fsync,
      preallocate:
        options.preallocate ??
        Math.min(256 * 1024, this.isSegmented ? segmentBytes(options) : Infinity),
      microseconds: options.microseconds,
      synced: options.synced,
      written: (last, hardState) => {
        segments.last.end = this.#commit.end;
        this.#writtenLast = last;
        this.#writtenHardState = hardState;
      },
      durable: () => this.#noteDurable(),
    });
    this.#roller = new Roller({
      options,
      commit: this.#commit,
      segments,
      written: () => ({
        base: this.#table.baseAt(this.#writtenLast),
        hardState: this.#writtenHardState,
        contentVersion: this.contentVersion,
      }),
      mayRoll: () => this.isSegmented && !this.#closing && !this.isCopying,
    });
    this.#index = new IndexKeeper(parts, this.#commit);
    this.#compactor = this.#makeCompactor(parts);
    this.#roller.reserve();
  }

  #makeCompactor(parts: LogParts): Compactor {
    return new Compactor(parts, {
      log: this,
      commit: this.#commit,
      roller: this.#roller,
      index: this.#index,
      table: () => this.#table,
      hardState: () => this.#writtenHardState,
      compacted: (head, table) => {
        this.#header = head;
        this.#table = table;
      },
    });
  }

  /** Whether compaction unlinks segments, and so needs no free space. */
  get isSegmented(): boolean {
    return this.#header.part === 'head';
  }

  /** Whether the next compaction turns the single file into a segment. */
  get awaitsMigration(): boolean {
    return !this.isSegmented && this.contentVersion >= (this.#options.segmentsFrom ?? Infinity);
  }

  /** Whether a compaction is running that copies entries. */
  get isCopying(): boolean {
    return this.#compactor.isCopying;
  }

  get clusterId(): string {
    return this.#header.clusterId;
  }

  get nodeId(): number {
    return this.#header.nodeId;
  }

  /** Secret with which the members of the cluster authenticate each other; empty if none. */
  get secret(): string {
    return this.#header.secret;
  }

  /** The entry before {@link firstIndex}. */
  get base(): Base {
    return this.#table.base;
  }

  /** One more than {@link lastIndex} when the log is empty. */
  get firstIndex(): number {
    return this.#table.base.index + 1;
  }

  /** Last entry, including those not yet written. */
  get lastIndex(): number {
    return this.#table.last;
  }

  get lastTerm(): number {
    return this.#table.lastTerm;
  }

  /** Chain of the last entry; the base's when the log is empty. */
  get chain(): number {
    return this.#table.lastChain;
  }

  /** The newest term and vote passed to {@link append}. */
  get hardState(): HardState {
    return this.#hardState;
  }

  /** Last entry that is in the file and can be {@link read}. */
  get writtenIndex(): number {
    return this.#writtenLast;
  }

  /** Last acknowledged entry: synced or, with fsync off, written. */
  get durableIndex(): number {
    return this.#durableLast;
  }

  get entries(): number {
    return this.#table.last - this.#table.base.index;
  }

  /** Length of the log from its base on, including all that is queued. */
  get bytes(): number {
    const { baseEnd } = this.#compactor;
    return this.#queuedEnd() - Math.max(this.#segments.first.start, baseEnd - FILE_HEADER_BYTES);
  }

  /** Position of the next batch. */
  #queuedEnd(): number {
    return this.#segments.last.start + this.#commit.queuedEnd;
  }

  /** Bytes of appends not yet written, because a sync is running or there is no space. */
  get waitingBytes(): number {
    return this.#commit.queuedEnd - this.#commit.end;
  }

  /** Why the log accepts nothing more, or null. */
  get failure(): RaftLogError | null {
    return this.#commit.failure;
  }

  /** The out-of-space error that keeps appends waiting, or null. Call {@link retry} now and then. */
  get full(): RaftLogError | null {
    return this.#commit.full;
  }

  /** Microseconds since the running sync started; 0 if none is running. */
  get syncingFor(): number {
    return Math.max(this.#commit.syncingFor, this.#roller.syncingFor);
  }

  /** Why the index file is no longer kept, or null. The log does not depend on it. */
  get indexError(): Error | null {
    return this.#index.error;
  }

  get fsyncStats(): FsyncStats {
    return this.#commit.stats;
  }

  setFsync(on: boolean): void {
    this.#commit.setFsync(on);
  }

  /**
   * Adds one batch, which survives a crash as a whole or not at all. It is written at once or,
   * while an fsync is running, together with the others that arrive meanwhile. `done` is called in
   * append order: after the fsync, or before this returns if fsync is off or the log has failed or
   * is closed. After the first failed write or sync no append is acknowledged any more, but a lack
   * of space only makes appends wait, in order; see {@link full}.
   *
   * Throws `RAFTLOG_MISUSE` if the batch cannot follow the log. Records that do not match `batch`
   * also make the log fail.
   */
  append(batch: AppendBatch, done: AppendCallback): void {
    if (this.#commit.failure !== null || this.#closing) {
      done(this.#commit.failure ?? closedError(this.path));
      return;
    }
    const truncates = batch.truncateFrom !== 0 && batch.truncateFrom <= this.lastIndex;
    const refusal = whyRefused(batch, truncates, {
      hardState: this.#hardState,
      last: this.lastIndex,
      kept: Math.max(this.#table.base.index, this.#compactor.running?.base.index ?? 0),
    });
    if (refusal !== null) throw this.#misuse(refusal);
    if (truncates) this.#truncate(batch.truncateFrom);
    const first = this.lastIndex + 1;
    const chain = this.#table.lastChain;
    const { hardState, count, pieces, bytes } = batch;
    const offset = this.#queuedEnd() + BATCH_HEADER_BYTES;
    const shape = { count, bytes, offset, maxTerm: hardState.term };
    const wrong = indexPieces(pieces, shape, this.#table);
    if (wrong !== null) {
      const error = this.#misuse(wrong);
      this.#commit.abandon(error);
      throw error;
    }
    this.#hardState = hardState;
    this.#commit.push({ hardState, first, count, truncates, chain, pieces, bytes, done });
  }

  /** Retries the appends that wait for space. */
  retry(): void {
    this.#roller.reserve();
    this.#commit.retry();
  }

  /** Term of an entry or of the base. */
  term(index: number): number {
    this.#checkRange(index, this.#table.base.index, this.lastIndex);
    return this.#table.term(index);
  }

  /** CRC-32C over all entries up to this one, or of the base; equal chains mean equal logs. */
  chainAt(index: number): number {
    this.#checkRange(index, this.#table.base.index, this.lastIndex);
    return this.#table.chain(index);
  }

  /** Length of an entry's record, header included. */
  entryBytes(index: number): number {
    this.#checkRange(index, this.firstIndex, this.lastIndex);
    return this.#table.bytes(index);
  }

  /** Approximate length of all records after an entry. */
  bytesAfter(index: number): number {
    if (index >= this.lastIndex) return 0;
    return this.#queuedEnd() - this.#table.offset(Math.max(index + 1, this.firstIndex));
  }

  /** Whether the data files are still in place, neither deleted nor replaced while open. */
  get isInPlace(): boolean {
    return this.#segments.all.every((segment) => isInPlace(this.#options.files, segment));
  }

  /**
   * The encoded records from `first` on, up to `last` and `maxBytes` but at least one, in one new
   * buffer. They are read from the file and checked. Works up to {@link writtenIndex}.
   */
  read(first: number, last: number, maxBytes: number): Records {
    this.#checkRange(first, this.firstIndex, this.#writtenLast);
    this.#checkRange(last, first, this.#writtenLast);
    return readRecords(this.#source(), first, last, maxBytes);
  }

  /** Passes every record from `from` on to `onRecord`. The buffer is valid only during the call. */
  replay(from: number, onRecord: (buffer: Buffer, at: number) => void): void {
    if (from > this.#writtenLast) return;
    this.#checkRange(from, this.firstIndex, this.#writtenLast);
    replayRecords(this.#source(), from, this.#writtenLast, onRecord);
  }

  /**
   * Verifies about the next `maxBytes` on disk; true when a pass over the log has ended. Throws
   * `RAFTLOG_CORRUPT` at damage, again and again until a compaction removes it. The log stays usable.
   */
  scrub(maxBytes: number): boolean {
    if (this.#closing) throw closedError(this.path);
    const { files, path } = this.#options;
    if (!this.#scrubber.step(files, this.#segments.all, maxBytes)) return false;
    if (this.isSegmented && this.#compactor.running === null) repairHead(files, path, this.#header);
    return true;
  }

  /**
   * Prepares to get rid of damage. After a compaction through the returned index or a later one, the
   * log has no byte that was written before this call, except as a checked copy.
   */
  retire(): number {
    for (const one of this.#segments.all) one.retiredAt = Math.min(one.retiredAt, this.lastIndex);
    this.#roller.roll();
    return this.lastIndex;
  }

  /**
   * Starts to drop the entries up to `index`, which must be committed and no longer needed. Appends
   * continue meanwhile. One at a time.
   */
  compact(index: number): Compaction {
    this.#checkRange(index, this.#table.base.index, this.#durableLast);
    if (this.#compactor.running !== null) throw this.#misuse('a compaction is running');
    if (this.#closing) throw closedError(this.path);
    return this.#compactor.start(index);
  }

  /**
   * Waits for all appends, makes everything durable (even with fsync off), updates the index and
   * closes the files. Aborts a running compaction. Appends still waiting for space fail with
   * `RAFTLOG_FULL`, and so does this.
   */
  close(done: AppendCallback): void {
    if (this.#closing) {
      done(closedError(this.path));
      return;
    }
    this.#closing = true;
    this.#compactor.running?.abort();
    this.#commit.retry();
    this.#commit.whenDrained(() => {
      const { failure, full } = this.#commit;
      if (failure !== null) {
        this.#closed(failure, done);
        return;
      }
      if (full !== null) this.#commit.giveUpQueue(full);
      this.#commit.settleFile((error) => this.#closed(error ?? full, done));
    });
  }

  /** Fails waiting appends with `RAFTLOG_CLOSED`, and closes the files as soon as possible. */
  abandon(): void {
    if (this.#closing) return;
    this.#closing = true;
    this.#compactor.running?.abort();
    this.#commit.abandon(closedError(this.path));
    this.#commit.whenDrained(() => this.#closed(this.#commit.failure, () => {}));
  }

  #closed(error: RaftLogError | null, done: AppendCallback): void {
    if (error === null) this.#index.write(this.#table, this.#table.last);
    this.#index.close();
    for (const { file } of this.#segments.all.slice(0, -1)) closeQuietly(file);
    try {
      this.#commit.file.close();
    } catch (cause) {
      done(error ?? ioError(this.path, 'closing', cause));
      return;
    }
    done(error);
  }

  #truncate(from: number): void {
    this.#compactor.truncated(from);
    this.#segments.truncated(from);
    this.#table.truncate(from);
    this.#writtenLast = Math.min(this.#writtenLast, from - 1);
    this.#durableLast = Math.min(this.#durableLast, from - 1);
    this.#index.truncated(from);
  }

  #noteDurable(): void {
    this.#durableLast = this.#writtenLast;
    this.#index.durable(this.#table, this.#durableLast);
    this.#roller.poll();
  }

  #source(): RecordSource {
    return { path: this.path, segments: this.#segments, table: this.#table };
  }

  #checkRange(index: number, low: number, high: number): void {
    if (index < low || index > high) throw this.#misuse(`index ${index} is not in ${low}..${high}`);
  }

  #misuse(message: string): RaftLogError {
    return new RaftLogError('RAFTLOG_MISUSE', message, { file: this.path });
  }
}
