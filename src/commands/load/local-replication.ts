import type { ErrorReply, Reply } from '../../resp/reply.ts';
import type { LocalReplicas, SyncWishes } from '../feed/local-replicas.ts';
import type { LocalFailover, LocalFollowing } from '../follow/local-following.ts';

/** A client's connection. */
interface Client {
  readonly id: number;
}

/** What a load asks of a node, in bytes. */
export interface LoadSize {
  /** Memory of the dataset, and the part of it that counts against the heap. */
  readonly bytes: number;
  readonly heapBytes: number;
  /** The longest piece. */
  readonly pieceBytes: number;
}

/** Redis 7.0 has no deadlines on hash fields, and later servers do not read each other's form. */
export type FieldDeadlineForm = 'redis' | 'valkey' | 'drop';

/** How data enters and leaves this node as RDB files and replication streams. */
export interface LocalReplication {
  /** Why this node could not take such a load; null: it could. */
  whyTooLarge(size: LoadSize): string | null;
  /** Whether it could also keep the data that the load replaces. */
  fitsBesideData(size: LoadSize): boolean;
  readonly following: LocalFollowing;
  readonly failover: LocalFailover;
  readonly replicas: LocalReplicas;
  readonly growthRefusal: ErrorReply | null;
  /** Fixes the data of an export. `done` gets its facts, or an error. */
  beginExport(
    session: Client,
    form: FieldDeadlineForm | 'whole',
    done: (reply: Reply) => void,
  ): void;
  /** `done` gets some records, or after the last the number of keys. */
  nextOfExport(session: Client, done: (reply: Reply) => void): void;
  /** The client is still there, though it reads nothing now. */
  keepExport(session: Client): Reply;
  /** Sends an RDB file and closes the connection. `refuse` is called only if that does not begin. */
  sync(session: Client, wishes: SyncWishes, refuse: (reply: Reply) => void): void;
}
