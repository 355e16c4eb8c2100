/**
 * - `RAFTLOG_ABSENT`: there is no such log.
 * - `RAFTLOG_EXISTS`: there is a log already, and it was not to be replaced.
 * - `RAFTLOG_HEADER`: the file is not a log, or its first 128 bytes are damaged.
 * - `RAFTLOG_VERSION`: this program does not know the format of the log.
 * - `RAFTLOG_CORRUPT`: durable bytes are damaged or missing.
 * - `RAFTLOG_FAILED`: reading, writing or syncing failed (see `cause`); the log accepts no more.
 * - `RAFTLOG_FULL`: there is no space for an append (see `cause`).
 * - `RAFTLOG_CLOSED`: the log was closed.
 * - `RAFTLOG_MISUSE`: the caller broke the contract; a bug in the program.
 */
export type RaftLogErrorCode =
  | 'RAFTLOG_ABSENT'
  | 'RAFTLOG_EXISTS'
  | 'RAFTLOG_HEADER'
  | 'RAFTLOG_VERSION'
  | 'RAFTLOG_CORRUPT'
  | 'RAFTLOG_FAILED'
  | 'RAFTLOG_FULL'
  | 'RAFTLOG_CLOSED'
  | 'RAFTLOG_MISUSE';

export interface RaftLogErrorFacts {
  /** Path of the data file. */
  readonly file: string;
  /** Byte offset in that file, if known. */
  readonly offset?: number;
  /** First affected entry, if known. */
  readonly index?: number;
  readonly cause?: unknown;
}

/** Every error this package throws or passes to a callback. `code` is stable, the message is not. */
export class RaftLogError extends Error {
  override readonly name = 'RaftLogError';
  readonly code: RaftLogErrorCode;
  readonly file: string;
  readonly offset: number | null;
  readonly index: number | null;

  constructor(code: RaftLogErrorCode, message: string, facts: RaftLogErrorFacts) {
    super(`${facts.file}: ${message}`, facts.cause === undefined ? {} : { cause: facts.cause });
    this.code = code;
    this.file = facts.file;
    this.offset = facts.offset ?? null;
    this.index = facts.index ?? null;
  }
}

/** Wraps the error of a failed system call. */
export function ioError(file: string, doing: string, cause: unknown): RaftLogError {
  const reason = cause instanceof Error ? cause.message : String(cause);
  return new RaftLogError('RAFTLOG_FAILED', `${doing} failed: ${reason}`, { file, cause });
}

/** There is no space at `offset` for the data waiting to be written. */
export function fullError(file: string, offset: number, cause: unknown): RaftLogError {
  const reason = cause instanceof Error ? cause.message : String(cause);
  const message = `no space to write at offset ${offset}: ${reason}`;
  return new RaftLogError('RAFTLOG_FULL', message, { file, offset, cause });
}

/** Durable bytes that the disk cannot return are as good as damaged. */
export function unreadableError(facts: Required<RaftLogErrorFacts>): RaftLogError {
  const { cause, offset, index } = facts;
  const reason = cause instanceof Error ? cause.message : String(cause);
  const message = `reading entry ${index} at offset ${offset} failed: ${reason}`;
  return new RaftLogError('RAFTLOG_CORRUPT', message, facts);
}

/** Whether a system call failed for a full disk or an exhausted quota. */
export function isNoSpace(error: unknown): boolean {
  const code = error instanceof Error && 'code' in error ? error.code : null;
  return code === 'ENOSPC' || code === 'EDQUOT';
}
