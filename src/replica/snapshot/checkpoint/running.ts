import type { SnapshotWriting } from '../../../keyspace/snapshot/writing.ts';
import type { SnapshotMeta } from '../store/meta.ts';
import type { CheckpointReason } from './setup.ts';
import type { CheckpointWriter } from './writer.ts';

/** The snapshot that is being written. */
export interface Running {
  readonly writing: SnapshotWriting;
  readonly writer: CheckpointWriter;
  readonly meta: Omit<SnapshotMeta, 'facts'>;
  readonly startedAt: number;
  readonly expectedBytes: number;
  readonly reason: CheckpointReason;
  /** It is the first since most of the dataset was deleted. */
  readonly isShrunk: boolean;
  /** Number of changes to the dataset before it. */
  readonly dirty: number;
  /** All its records are durable. */
  isWritten: boolean;
  isCommitting: boolean;
}
