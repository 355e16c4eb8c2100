import { Malformed } from '../../../keyspace/snapshot/byte-reader.ts';

/**
 * - `SNAPSHOT_DAMAGED`: records or the head are damaged, missing, or contradict each other.
 * - `SNAPSHOT_FORMAT`: it has a format that this program does not know.
 * - `SNAPSHOT_CLOSED`: the store it is in was closed, or could not be opened.
 */
export type SnapshotErrorCode = 'SNAPSHOT_DAMAGED' | 'SNAPSHOT_FORMAT' | 'SNAPSHOT_CLOSED';

/** Why a snapshot cannot be used. `code` is stable, the message is not. */
export class SnapshotError extends Error {
  override readonly name = 'SnapshotError';
  readonly code: SnapshotErrorCode;

  constructor(code: SnapshotErrorCode, message: string, cause?: unknown) {
    super(message, cause === undefined ? {} : { cause });
    this.code = code;
  }
}

/** Whether stored bytes are wrong or gone, as opposed to a lack of space, rights or memory. */
export function isDamage(error: unknown): boolean {
  if (!(error instanceof Error)) return false;
  const code = 'code' in error ? error.code : null;
  return code === 'SNAPSHOT_DAMAGED' || code === 'CORRUPT' || error instanceof Malformed;
}

export function isIoError(error: unknown): boolean {
  if (!(error instanceof Error)) return false;
  return ('code' in error && error.code === 'EIO') || isIoError(error.cause);
}
