import type { Base, HardState, Log, Records } from '../../raftlog/index.ts';
import {
  RaftLogError,
  RECORD_HEADER_BYTES,
  recordBytes,
  recordChain,
  recordIndex,
  recordKind,
  sealRecord,
} from '../../raftlog/index.ts';
import { assert } from '../base/assert.ts';
import { BUFFER_METHODS } from '../base/bytes.ts';
import { ByteCopier } from '../base/copy-bytes.ts';
import { requireSupported } from '../base/feature-level.ts';
import { asLogIndex, asNodeId, asTerm, type LogIndex, type Term } from '../base/ids.ts';
import type { Persist } from '../raft/effects.ts';
import type { ConfigurationAt, LogSizes, Restored } from '../raft/setup.ts';
import type { SnapshotPoint } from '../raft/snapshot.ts';
import { TermIndex } from '../raft/term-index.ts';
import type { Args } from '../resp/args.ts';
import { commandBytes, writeCommand } from '../resp/command-encoder.ts';
import {
  ENTRY_COMMAND,
  ENTRY_CONFIGURATION,
  ENTRY_LEVEL,
  TIME_BYTES,
  unpackLevel,
} from './entry.ts';
import { EntryCache } from './entry-cache.ts';
import type { EntryHeader } from './entry-header.ts';
import { configurationOf, type ReceivedBody } from './received.ts';
import type { MarkFile } from './repair/mark-file.ts';

export interface LogStart {
  readonly base: Base;
  readonly hardState: HardState;
  /** The feature level that the log's header names. */
  readonly contentVersion: number;
}
export type ReplaceLog = (start: LogStart) => Log;

const READ_BYTES = 4 * 1024 * 1024;

/**
 * Entries that all nodes have are evicted down to this many bytes, so that V8 frees their buffers in a minor
 * collection. It collects the whole heap for every 64 MB of buffers that live longer.
 */
const KEPT_CACHE_BYTES: number = 128 * 1024;

/** Receives one entry: its record is `start`..`end` of `buffer`. */
export type EntryVisitor = (index: number, buffer: Buffer, start: number, end: number) => void;

/**
 * Holds the bytes of the entries. It encodes this node's entries, accepts those of a leader, and supplies the
 * disk, the peers and the applier. The newest are in memory, the others are read from the log.
 */
export class LogStore implements LogSizes {
  readonly #copier: ByteCopier = new ByteCopier();
  #log: Log;
  #cache: EntryCache;
  readonly #replace: ReplaceLog;
  /** The newest entry's chain: the checksum over it and all entries before it. */
  #chain: number;
  #last: number;
  /** Bytes of own entries that the log has not been given yet. */
  #unqueuedBytes = 0;
  /** The file that repeats term, vote and the last durable entry, or null if nothing is kept on disk. */
  mark: MarkFile | null = null;
  /** Durable bytes of the log are damaged or gone. */
  isDamaged = false;
  /** The last entry that could not be read because of damage. */
  unreadable = 0;
  onDamage: (what: string) => void = () => {};

  /** `replace` puts a new, empty log in place of the current one. */
  constructor(log: Log, replace: ReplaceLog) {
    this.#log = log;
    this.#replace = replace;
    this.#cache = new EntryCache(asLogIndex(log.lastIndex));
    this.#chain = log.chain;
    this.#last = log.lastIndex;
  }

  get log(): Log {
    return this.#log;
  }
  get cache(): EntryCache {
    return this.#cache;
  }

  /**
   * Replaces all entries with a snapshot: the new log begins after it. Durable when this returns.
   * Pending steps of the old log get no answer.
   */
  replaceLog(start: LogStart): void {
    const old = this.#log;
    this.#log = this.#replace(start);
    old.abandon();
    this.#cache = new EntryCache(asLogIndex(start.base.index));
    this.#chain = start.base.chain;
    this.#last = start.base.index;
    this.#unqueuedBytes = 0;
    this.isDamaged = false;
    this.unreadable = 0;
    this.mark?.promise(start.hardState);
    this.mark?.stored(this.#log, start.hardState.term);
  }

  /** Size of the log once it has all entries. */
  get bytes(): number {
    return this.#log.bytes + this.#unqueuedBytes;
  }

  get last(): number {
    return this.#last;
  }

  /**
   * Returns what the core starts from: the terms in the log on disk, and the configurations of the snapshot,
   * if there is one, and of the entries after it.
   */
  restore(snapshot: SnapshotPoint | null): Restored {
    const { log } = this;
    const first = log.firstIndex;
    const base = asLogIndex(first - 1);
    const terms = new TermIndex(base, asTerm(log.term(base)));
    const configurations: ConfigurationAt[] = snapshot === null ? [] : [snapshot.configuration];
    for (let index = first; index <= log.lastIndex; index++) {
      const term = log.term(index);
      const endsRun = index === log.lastIndex || log.term(index + 1) !== term;
      if (endsRun) terms.append(asLogIndex(index), asTerm(term));
    }
    const unknown = Math.max(first, (snapshot?.index ?? 0) + 1);
    // Opening the log has just checked these records.
    log.replay(unknown, (buffer, at) => {
      const kind = recordKind(buffer, at);
      if (kind !== ENTRY_CONFIGURATION && kind !== ENTRY_LEVEL) return;
      const record = Buffer.from(buffer.subarray(at, at + recordBytes(buffer, at)));
      if (kind === ENTRY_CONFIGURATION) {
        configurations.push(configurationOf(recordIndex(record, 0), record, 0, record.length));
      } else {
        requireSupported(log.path, unpackLevel(record.subarray(RECORD_HEADER_BYTES + TIME_BYTES)));
      }
    });
    return {
      hardState: { term: asTerm(log.hardState.term), vote: asNodeId(log.hardState.vote) },
      log: terms,
      configurations,
      commit: snapshot?.index ?? base,
    };
  }

  /** Encodes the next entry: time, then `payload`. */
  append(
    head: { index: LogIndex; term: Term; kind: number; time: number },
    payload: Uint8Array,
  ): void {
    const payloadBytes = TIME_BYTES + payload.length;
    const size = RECORD_HEADER_BYTES + payloadBytes;
    const chunk = this.cache.room(size);
    const at = this.cache.openEnd;
    chunk.writeDoubleLE(head.time, at + RECORD_HEADER_BYTES);
    chunk.set(payload, at + RECORD_HEADER_BYTES + TIME_BYTES);
    this.#seal(chunk, at, head.index, head.term, head.kind, payloadBytes);
  }

  /**
   * Encodes a command as the next entry, and returns the record's size in bytes. The command is copied unless
   * its buffer has space for the headers in front of it.
   */
  appendCommand(
    index: LogIndex,
    term: Term,
    time: number,
    header: EntryHeader,
    args: Args,
  ): number {
    const raw = args.rawStart >= 0;
    const commandLength = raw ? args.rawEnd - args.rawStart : commandBytes(args, 0);
    const headBytes = header.bytes;
    const payloadBytes = headBytes + commandLength;
    const size = RECORD_HEADER_BYTES + payloadBytes;
    const inPlace = args.withHead(RECORD_HEADER_BYTES + headBytes);
    const chunk = inPlace ?? this.cache.room(size);
    const at = inPlace === null ? this.cache.openEnd : 0;
    const payload = at + RECORD_HEADER_BYTES;
    BUFFER_METHODS.writeDoubleLE.call(chunk, time, payload);
    header.write(chunk, payload);
    if (inPlace === null) this.#copyCommand(args, chunk, payload + headBytes);
    this.#seal(chunk, at, index, term, ENTRY_COMMAND, payloadBytes);
    return size;
  }

  #copyCommand(args: Args, chunk: Buffer, to: number): void {
    if (args.rawStart < 0) writeCommand(args, 0, chunk, to);
    // `set` serves only for a whole buffer: for a part, it would need a view to be allocated.
    else if (args.rawEnd - args.rawStart === args.buffer.length) chunk.set(args.buffer, to);
    else this.#copier.copy(args.buffer, args.rawStart, args.rawEnd, chunk, to);
  }

  #seal(
    chunk: Buffer,
    at: number,
    index: LogIndex,
    term: Term,
    kind: number,
    payloadBytes: number,
  ): void {
    assert(index === this.#last + 1, 'entries are encoded in order');
    this.#chain = sealRecord(chunk, at, index, term, kind, payloadBytes, this.#chain);
    this.cache.add(chunk, at, RECORD_HEADER_BYTES + payloadBytes);
    this.#unqueuedBytes += RECORD_HEADER_BYTES + payloadBytes;
    this.#last = index;
  }

  /** Queues one step of the core for the disk. */
  persist(step: Persist, done: (error: Error | null) => void): void {
    if (step.batch !== null) this.#takeBatch(step);
    const pieces: Uint8Array[] = [];
    const count = step.last - step.first + 1;
    let bytes = 0;
    if (count > 0) {
      this.cache.pieces(step.first, step.last, pieces);
      for (const piece of pieces) bytes += piece.length;
    }
    this.#unqueuedBytes = step.last >= this.#last ? 0 : Math.max(0, this.#unqueuedBytes - bytes);
    const { log, mark } = this;
    // Steps that a snapshot has voided need no answer.
    const answer = (error: Error | null = null): void => {
      if (this.#log === log) done(error);
    };
    mark?.promise(step.hardState);
    log.append(
      {
        hardState: { term: step.hardState.term, vote: step.hardState.vote },
        truncateFrom: step.truncateFrom,
        first: count > 0 ? step.first : 0,
        count: Math.max(count, 0),
        pieces,
        bytes,
      },
      (error) => {
        if (error !== null || mark === null || this.#log !== log) return answer(error);
        if (count > 0) mark.stored(log, step.hardState.term);
        mark.whenDurable(answer);
      },
    );
  }

  #takeBatch(step: Persist): void {
    const batch = step.batch;
    assert(batch !== null, 'a foreign step has its batch');
    const body = batch.body as ReceivedBody;
    const offset = step.first - batch.first;
    const startOf = (i: number): number => body.starts[i] as number;
    const batchChain =
      offset === 0 ? body.previousChain : recordChain(body.buffer, startOf(offset - 1));
    const ownChain = this.chainAt(step.first - 1);
    // Equal index and term must mean equal logs from the beginning on (log matching, SPEC L1).
    assert(batchChain === ownChain, 'the log up to here equals the leader’s');
    if (step.truncateFrom !== 0) this.cache.truncate(step.truncateFrom);
    for (let i = offset; i < body.starts.length; i++) {
      const end = i + 1 < body.starts.length ? startOf(i + 1) : body.buffer.length;
      this.cache.push(body.buffer, startOf(i), end);
    }
    this.#last = step.last;
    this.#chain = recordChain(body.buffer, startOf(body.starts.length - 1));
  }

  chainAt(index: number): number {
    if (index === this.#last) return this.#chain;
    if (this.cache.has(index)) return recordChain(this.cache.chunk(index), this.cache.start(index));
    return this.log.chainAt(index);
  }

  reach(first: LogIndex, maxBytes: number): { last: LogIndex; bytes: number } {
    if (!this.cache.has(first)) {
      // Entries that have left the cache are written; those in it may not be yet.
      let end = first as number;
      let size = this.log.entryBytes(end);
      while (end + 1 < this.cache.first && size + this.log.entryBytes(end + 1) <= maxBytes) {
        end++;
        size += this.log.entryBytes(end);
      }
      return { last: asLogIndex(end), bytes: size };
    }
    const rest = this.cache.bytesFrom(first);
    if (rest <= maxBytes) return { last: asLogIndex(this.cache.last), bytes: rest };
    let last = first as number;
    let bytes = this.cache.end(last) - this.cache.start(last);
    while (last < this.#last) {
      const size = this.cache.end(last + 1) - this.cache.start(last + 1);
      if (bytes + size > maxBytes) break;
      bytes += size;
      last++;
    }
    return { last: asLogIndex(last), bytes };
  }

  /** Returns the records `first` to `last` from memory or from disk, or null if they are damaged. */
  pieces(first: number, last: number): Uint8Array[] | null {
    const pieces: Uint8Array[] = [];
    let from = first;
    while (from <= last && !this.cache.has(from)) {
      const read = this.#read(from, Math.min(last, this.cache.first - 1));
      if (read === null) return null;
      pieces.push(read.buffer);
      from = read.last + 1;
    }
    if (from <= last) this.cache.pieces(from, last, pieces);
    return pieces;
  }

  /** Calls `visitor` for each entry in order, until `isOver`. Returns false at a damaged entry. */
  visit(first: number, last: number, visitor: EntryVisitor, isOver?: () => boolean): boolean {
    let index = first;
    while (index <= last && !this.cache.has(index)) {
      const until = this.cache.count > 0 ? Math.min(last, this.cache.first - 1) : last;
      const read = this.#read(index, until);
      if (read === null) return false;
      const { buffer, last: reached } = read;
      let at = 0;
      for (; index <= reached; index++) {
        const end = at + recordBytes(buffer, at);
        visitor(index, buffer, at, end);
        if (isOver?.() === true) return true;
        at = end;
      }
    }
    for (; index <= last; index++) {
      visitor(index, this.cache.chunk(index), this.cache.start(index), this.cache.end(index));
      if (isOver?.() === true) break;
    }
    return true;
  }

  #read(first: number, last: number): Records | null {
    try {
      return this.log.read(first, last, READ_BYTES);
    } catch (error) {
      this.unreadable = Math.max(this.unreadable, first, this.#asDamage(error).index ?? last);
      return null;
    }
  }

  /** Verifies some more of the log's files. Returns whether a pass over them has ended. */
  scrub(maxBytes: number): boolean {
    try {
      return this.log.scrub(maxBytes);
    } catch (error) {
      this.#asDamage(error);
      return true;
    }
  }

  /** Reports and returns an error that means corruption, and throws any other. */
  #asDamage(error: unknown): RaftLogError {
    if (!(error instanceof RaftLogError) || error.code !== 'RAFTLOG_CORRUPT') throw error;
    this.reportDamage(error.message);
    return error;
  }

  reportDamage(what: string): void {
    if (this.isDamaged) return;
    this.isDamaged = true;
    this.onDamage(what);
  }

  /** Drops entries up to `base`, which the log no longer has. */
  forget(base: LogIndex): void {
    this.cache.evict(0, base);
  }

  /**
   * Limits the cache to `limit` bytes (0: no limit). Applied entries that the `others` have as well
   * are evicted earlier, because reusing memory is faster than taking more.
   */
  evict(limit: number, applied: LogIndex, others: Iterable<{ readonly match: LogIndex }>): void {
    const done = Math.min(applied, this.log.writtenIndex);
    if (this.cache.bytes > KEPT_CACHE_BYTES) {
      let everywhere = done;
      for (const { match } of others) everywhere = Math.min(everywhere, match);
      this.cache.evict(
        limit === 0 ? KEPT_CACHE_BYTES : Math.min(limit, KEPT_CACHE_BYTES),
        everywhere,
      );
    }
    // Written entries can be read again, so the cache is bounded even while nothing is applied.
    if (limit > 0) this.cache.evict(limit, this.log.writtenIndex);
  }
}
