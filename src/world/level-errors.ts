import { messageOf } from '../base/message-of.ts';

/** LevelDB reports the system's errors only in words: those of glibc, musl, macOS or an English Windows. */
const SYSTEM_TEXTS: readonly (readonly [text: RegExp, code: string])[] = [
  [/No space left on device|not enough space on the disk|The disk is full/, 'ENOSPC'],
  [/quota exceeded|disk quota was exceeded/i, 'EDQUOT'],
  [/Input\/output error|I\/O (device )?error/, 'EIO'],
  [/Read-only file system|media is write protected/, 'EROFS'],
  [/Permission denied|Access is denied/, 'EACCES'],
  [/Too many open files|No file descriptors available/, 'EMFILE'],
  [/File too large/, 'EFBIG'],
];

/**
 * An error of a snapshot store. `code` is that of the system (`ENOSPC`, `EIO` …), `CORRUPT` if the
 * files are not what was written, `LOCKED` if the store is open already, or empty.
 */
export class SnapshotStoreError extends Error {
  override readonly name = 'SnapshotStoreError';
  readonly code: string;

  constructor(code: string, message: string, cause?: unknown) {
    super(message, cause === undefined ? {} : { cause });
    this.code = code;
  }
}

/** Makes any error one with a message for people; `path` is the folder of the store. */
export function snapshotStoreError(path: string, thrown: unknown): SnapshotStoreError {
  if (thrown instanceof SnapshotStoreError) return thrown;
  const error = innermost(thrown);
  const code = codeOf(error);
  const what = messageOf(error);
  if (code === 'LOCKED') {
    const message = `the snapshot store in ${path} is in use, by another process or by this one (${what})`;
    return new SnapshotStoreError(code, message, thrown);
  }
  const damaged = code === 'CORRUPT' ? 'is damaged' : 'failed';
  return new SnapshotStoreError(code, `the snapshot store in ${path} ${damaged}: ${what}`, thrown);
}

/** The root cause of an error, which has the actual reason. */
function innermost(thrown: unknown): unknown {
  let error = thrown;
  while (error instanceof Error && error.cause !== undefined) error = error.cause;
  return error;
}

function codeOf(error: unknown): string {
  if (!(error instanceof Error)) return '';
  const code = 'code' in error && typeof error.code === 'string' ? error.code : '';
  if (code === 'LEVEL_LOCKED') return 'LOCKED';
  if (code === 'LEVEL_CORRUPTION') return 'CORRUPT';
  if (code !== '' && !code.startsWith('LEVEL_')) return code;
  // A file that LevelDB relies on is gone: it opens only files it knows of.
  if (/No such file or directory|cannot find the file/.test(error.message)) return 'CORRUPT';
  // It has read beyond the end of a table.
  if (/\.(ldb|sst): Invalid argument/.test(error.message)) return 'CORRUPT';
  return SYSTEM_TEXTS.find(([text]) => text.test(error.message))?.[1] ?? '';
}

export function damagedStore(folder: string, what: string): SnapshotStoreError {
  return new SnapshotStoreError('CORRUPT', `the snapshot store in ${folder} is damaged: ${what}`);
}

export function isDiskFull(error: Error): boolean {
  return 'code' in error && (error.code === 'ENOSPC' || error.code === 'EDQUOT');
}

/** Whether the files are at fault, so that trying again will not help. */
export function isDamage(error: Error): boolean {
  return 'code' in error && error.code === 'CORRUPT';
}

/**
 * Reports how a promise ended. The callback runs outside of all promises, so that an exception in
 * it ends the process as it does elsewhere, instead of becoming a rejection.
 */
export function settle<T>(
  path: string,
  promise: Promise<T>,
  done: (error: Error | null, value: T | null) => void,
): void {
  promise.then(
    (value) => queueMicrotask(() => done(null, value)),
    (error: unknown) => queueMicrotask(() => done(snapshotStoreError(path, error), null)),
  );
}
