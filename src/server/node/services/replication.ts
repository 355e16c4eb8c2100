import type { LocalReplicas, ReplicaFacts } from '../../../commands/feed/local-replicas.ts';
import type { LocalReplication } from '../../../commands/load/local-replication.ts';
import type { FeedStatus, ReplicationStatus } from '../../../status/types.ts';

/** What one WAIT has learned of the replicas that are connected to other nodes. */
export interface RemoteReplicas {
  /** The standbys and archives of a sharded cluster. */
  readonly count: number;
  /** The replicas of single groups: of this node's group, and the fewest that any group has. */
  readonly replicas: { readonly own: number; readonly fewest: number };
}

/** The RDB file that each save also writes while `save` is set. */
export interface RdbFile {
  readonly isWanted: boolean;
  readonly isRunning: boolean;
  readonly savedAt: number | null;
  readonly failure: string | null;
  /** The number of changes to the dataset that the file lacks. */
  readonly changes: number;
  write(done: (failure: string | null) => void): void;
}

/** What the server asks of Redis's replication, for WAIT, INFO, saves and shutdowns. */
export interface ReplicationService extends LocalReplication {
  readonly replicas: LocalReplicas & {
    /** The stream that this node serves, or null if there is none. */
    readonly feed: {
      readonly state: { readonly id: string; readonly offset: number };
      readonly backlog: { readonly memory: number };
    } | null;
    /** Lists the replicas that are servers, as opposed to tools. */
    servers(): readonly { readonly facts: ReplicaFacts }[];
    /** Counts this node's replicas that have the entry. With `asks`, the others are asked to report. */
    countWith(index: number, asks: boolean): number;
    readonly acknowledgements: {
      begin(): RemoteReplicas;
      refresh(all: readonly RemoteReplicas[]): void;
    };
  };
  readonly failover: LocalReplication['failover'] & { readonly priority: number };
  readonly dump: RdbFile;
  /** Describes the server that this cluster follows, or returns null if it follows none. */
  status(): ReplicationStatus | null;
  feedStatus(): FeedStatus;
}
