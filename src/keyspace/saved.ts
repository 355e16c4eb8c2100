import type { FeatureLevel } from '../base/feature-level.ts';
import type { LogIndex, UnixMs } from '../base/ids.ts';
import type { StreamLimits } from './stream/limits.ts';
import type { Value } from './value.ts';

/** What a snapshot holds of a key. */
export interface SavedEntry {
  readonly key: string;
  readonly value: Value;
  /** Milliseconds since the epoch. */
  readonly deadline: number | undefined;
  readonly version: LogIndex;
}

/** What a snapshot holds of a keyspace, besides keys and large values. */
export interface SavedKeyspace {
  readonly clock: UnixMs;
  readonly index: LogIndex;
  readonly expired: number;
  readonly expiredFields: number;
  /** Id of the log positions of deletions in the snapshot. */
  readonly deletions: number;
  /** As {@link Keyspace.entryBytes}; missing in snapshots of earlier versions. */
  readonly entryBytes?: number | undefined;
  /** As {@link Keyspace.timeOffset}, from level 4 on; missing if it is 0. */
  readonly timeOffset?: number;
  readonly databases: readonly SavedDatabase[];
  /** From level 4 on, while an import keeps the databases that it replaces. */
  readonly replaced?: readonly SavedDatabase[];
  /** Missing in snapshots of earlier versions. */
  readonly programs?: SavedDatabase | undefined;
  /** Missing in snapshots of earlier versions. */
  readonly streamLimits?: StreamLimits | undefined;
  /** The feature level and the running checksum; both are missing at level 1. */
  readonly level?: FeatureLevel;
  readonly checksum?: number;
}

export interface SavedDatabase {
  /** Id of its keys in the snapshot. */
  readonly id: number;
  /** Number of keys. */
  readonly keys: number;
  readonly clearedAt: LogIndex;
  readonly swappedAt: LogIndex;
}
