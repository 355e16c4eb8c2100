/** The responses of `/api/v1`, besides those in `status/types.ts`. The console imports them too. */
import type { Problem } from './problems.ts';
import type {
  DatabaseStatus,
  GatewayList,
  MoveStatus,
  ReplicaStatus,
  ReplicationStatus,
  SlotRange,
} from './types.ts';

export type Permission =
  | 'status'
  | 'slowlog'
  | 'clients'
  | 'config'
  | 'audit'
  | 'transfer'
  | 'snapshot'
  | 'keys'
  | 'indexes'
  | 'docs'
  | 'users';

export interface SessionView {
  readonly user: string;
  readonly permissions: readonly Permission[];
}

/** `critical`: commands fail, or data is at risk now. */
export type Level = 'ok' | 'warning' | 'critical';

export interface ClusterView {
  readonly time: number;
  /** Address of the node that answers. */
  readonly node: string;
  readonly level: Level;
  /** Every acknowledged write is synced to the disks of a majority, and no checksum is disputed. */
  readonly isDurable: boolean;
  /** Every group has a leader and a majority. */
  readonly isAvailable: boolean;
  /** No problem refuses or holds writes. */
  readonly acceptsWrites: boolean;
  /** Further nodes that may fail, whichever they are. Null: a group is down, or its state unknown. */
  readonly failuresTolerated: number | null;
  readonly problems: readonly Problem[];
  readonly groups: readonly GroupView[];
  readonly gateways: GatewayList;
}

export interface GroupView {
  readonly id: string;
  readonly slots: readonly SlotRange[];
  /** The answering node is a member. */
  readonly isOwn: boolean;
  /** False: only its id, its slots and the addresses of its nodes are known. */
  readonly hasAnswered: boolean;
  readonly term: number;
  readonly leaderId: number | null;
  /** Its `raft.leader-zone`, which may be empty. */
  readonly leaderZone: string;
  readonly voters: number;
  /** Voters that are reachable and can store entries. */
  readonly workingVoters: number;
  readonly isDurable: boolean;
  readonly failuresTolerated: number | null;
  readonly problems: readonly Problem[];
  readonly nodes: readonly NodeView[];
  /** Those from this group that run or wait. */
  readonly moves: readonly MoveStatus[];
  /** Those that have keys. */
  readonly databases: readonly DatabaseStatus[];
  /** The server that it follows. */
  readonly source: ReplicationStatus | null;
  readonly replicas: readonly ReplicaView[];
}

export interface ReplicaView extends ReplicaStatus {
  /** Address of the member that it follows. */
  readonly node: string;
}

export interface NodeView {
  readonly id: number;
  readonly address: string;
  readonly role: 'leader' | 'follower' | 'candidate' | 'learner' | 'witness' | 'reader';
  /** `silent`: connected, but it does not report. It is busy, or runs an older release. */
  readonly state: 'up' | 'loading' | 'silent' | 'down' | 'unknown';
  /** Committed entries that it has not applied. */
  readonly lag: number | null;
  /** Null unless it has reported. */
  readonly details: NodeDetails | null;
}

export interface NodeDetails {
  readonly version: string;
  /** Its `availability-zone`, which may be empty. */
  readonly zone: string;
  readonly httpPort: number;
  readonly uptimeSeconds: number;
  readonly appliedIndex: number;
  readonly keys: number;
  readonly usedMemory: number;
  /** `maxmemory`, or without one the heap's limit. */
  readonly memoryLimit: number;
  /** Null: unknown. */
  readonly freeDisk: number | null;
  readonly clients: number;
  readonly commandsPerSecond: number;
  readonly snapshotAt: number | null;
  readonly lastBackupAt: number | null;
}

/** Rates and means are those of the interval that ends at `time`; null: nothing to average. */
export interface StatsPoint {
  /** Seconds since the Unix epoch. */
  readonly time: number;
  readonly commandsPerSecond: number;
  readonly commandSeconds: number | null;
  readonly commitSeconds: number | null;
  readonly hitRatio: number | null;
  readonly evictedPerSecond: number;
  readonly expiredPerSecond: number;
  readonly usedMemory: number;
  readonly clients: number;
  readonly keys: number;
}

export interface StatsView {
  readonly nodes: readonly {
    readonly id: number;
    readonly address: string;
    readonly points: readonly StatsPoint[];
  }[];
}

export interface DatabaseSeries {
  readonly id: number;
  readonly points: readonly Pick<StatsPoint, 'time' | 'keys'>[];
}

export interface ClusterStatsView {
  /** Of all `groups` together. A proxied command and a replicated key count once. */
  readonly points: readonly StatsPoint[];
  readonly groups: readonly { readonly id: string; readonly points: readonly StatsPoint[] }[];
  readonly databases: readonly DatabaseSeries[];
  /** Groups that are not included, and why. */
  readonly missing: readonly { readonly id: string; readonly error: string }[];
}

export interface SlowCommandView {
  readonly id: number;
  readonly time: number;
  readonly microseconds: number;
  readonly words: readonly string[];
  readonly client: string;
  readonly clientName: string;
}

export interface ClientView {
  readonly id: number;
  readonly address: string;
  readonly name: string;
  readonly user: string;
  readonly library: string;
  readonly db: number;
  readonly ageSeconds: number;
  readonly idleSeconds: number;
  readonly flags: string;
  readonly lastCommand: string;
  readonly commands: number;
  readonly bufferBytes: number;
}

export interface SettingView {
  readonly name: string;
  readonly value: string;
  readonly isChosen: boolean;
}

/** `total` counts all that match; `items` may be fewer. */
export interface Listing<T> {
  readonly total: number;
  readonly items: readonly T[];
}
