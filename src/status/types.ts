import type { ProblemCode } from './problems.ts';

/**
 * What a node reports about itself. INFO, the metrics, the probes, the JSON API and balsa-admin are
 * views of these types, and nodes of different releases exchange them: add fields, never change
 * one. Sizes are in bytes, and times in milliseconds since the Unix epoch.
 */
export interface NodeStatus {
  readonly time: number;
  readonly server: ServerStatus;
  readonly raft: RaftStatus;
  readonly log: LogStatus;
  readonly snapshot: SnapshotStatus;
  readonly memory: MemoryStatus;
  readonly clients: ClientsStatus;
  readonly counters: Counters;
  readonly proxy: ProxyStatus;
  readonly databases: readonly DatabaseStatus[];
  /** Null: the cluster is one group with all slots. */
  readonly sharding: ShardingStatus | null;
  /** Null: the cluster follows no Redis. */
  readonly replication: ReplicationStatus | null;
  readonly feed: FeedStatus;
  /** Why the node should get no traffic; null: it is ready. */
  readonly notReady: string | null;
  /** This and the following are absent in reports of 0.2. */
  readonly alarms?: readonly Alarm[];
  readonly serving?: ServingStatus;
  readonly admission?: AdmissionStatus;
  /** By address, the zones of its group's witnesses, which send no report. */
  readonly witnessZones?: Readonly<Record<string, string>>;
  /** It is in the preferred zone, but has lately been told to give up its leadership. */
  readonly hasHandedOver?: boolean;
  /** By name, those that should agree between nodes. A witness has none. */
  readonly settings?: Readonly<Record<string, string>>;
  /** A leader lists the gateways whose home is its group. This is absent in reports before 0.5. */
  readonly gateways?: GatewayList;
}

/** What readiness depends on, besides the state of Raft and of the log. */
export interface ServingStatus {
  readonly isStopping: boolean;
  /** Its log was damaged, and it waits for a leader to send the entries again. */
  readonly hasLostEntries: boolean;
  readonly isQuarantined: boolean;
  /** Its files are a copy of another node's. Absent before release 0.4. */
  readonly isCopy?: boolean;
  readonly isLedByWitness: boolean;
  /** It is short of space, and the leader commits without it. */
  readonly isLeftBehind: boolean;
  readonly isImporting: boolean;
  readonly isVoter: boolean;
  /** Only on a reader: whether it is within its bound on staleness. */
  readonly isFreshReader?: boolean;
  /** It has a slot map in which no group holds a slot. */
  readonly knowsNoSlots: boolean;
  /** Its leader says that it lacks entries which were committed seconds ago. */
  readonly isSlow?: boolean;
  /** A moment ago it had applied all that was committed. */
  readonly keepsUp: boolean;
  /** Its commit index is that of the current term. */
  readonly knowsCommit: boolean;
}

/** Why the node refuses or holds commands, besides its memory, its disk and the lack of a leader. */
export interface AdmissionStatus {
  /** `min-replicas-to-write`, if it leads with fewer followers. */
  readonly unmetMinReplicas: number | null;
  readonly pause: { readonly holdsReads: boolean; readonly remainingMs: number } | null;
  /** The error that scripts get because of `rename-command`. */
  readonly scriptRefusal: string | null;
  /** Its group is new, and lacks the users of the cluster. */
  readonly awaitsUsers: boolean;
  /** On the leader: a group that does not take the slots released to it, and those that do not answer. */
  readonly stuckMoveTo: string | null;
  readonly unreachableGroups: readonly string[];
}

/** A problem that only the node itself can see. The text continues "Node host:port". */
export interface Alarm {
  readonly code: ProblemCode;
  readonly text: string;
}

export interface GatewayList {
  readonly total: number;
  /** Those with the most clients come first. There may be fewer than `total`. */
  readonly items: readonly GatewayStatus[];
}

export interface GatewayStatus {
  /** The host that it connects from, and the port on which it serves its clients. */
  readonly address: string;
  readonly version: string;
  /** The ACL user that it has logged in as. */
  readonly user: string;
  readonly clients: number;
  readonly connectedSeconds: number;
}

export interface ServerStatus {
  readonly version: string;
  readonly redisVersion: string;
  readonly runtime: string;
  readonly os: string;
  readonly pid: number;
  readonly runId: string;
  readonly address: string;
  readonly port: number;
  /** 0: none. */
  readonly httpPort: number;
  /** `availability-zone`, as a byte string. */
  readonly zone: string;
  readonly startedAt: number;
  readonly uptimeSeconds: number;
  readonly cpuUserSeconds: number;
  readonly cpuSystemSeconds: number;
  readonly certificates: readonly { readonly use: string; readonly expiresAt: number }[];
  /** When a client last read a whole backup from this process. */
  readonly lastBackupAt: number | null;
}

export interface RaftStatus {
  /** Both are empty without a cluster. They differ only in a shard that was restored. */
  readonly clusterId: string;
  readonly groupId: string;
  readonly nodeId: number;
  readonly state: 'uninitialized' | 'joining' | 'loading' | 'up';
  readonly role: 'leader' | 'follower' | 'pre-candidate' | 'candidate' | null;
  readonly term: number;
  readonly leaderId: number | null;
  readonly votedFor: number | null;
  /** This node included. */
  readonly members: readonly MemberStatus[];
  readonly featureLevel: number;
  readonly supportedFeatureLevel: number;
  /** Since the process started: elections that this node began, and leaders that it has known. */
  readonly elections: number;
  readonly leaderChanges: number;
}

export interface MemberStatus {
  readonly id: number;
  readonly host: string;
  readonly port: number;
  readonly voting: boolean;
  readonly isWitness: boolean;
  readonly isReader?: boolean;
  /** The reporting node's link to it; null for that node itself. */
  readonly link: LinkStatus | null;
  /** Only a leader knows: its last entry that is on this member's disk, and how long it is silent. */
  readonly progress: { readonly match: number; readonly silentMs: number } | null;
  /** Only a leader knows: the member answers, but lacks entries that were committed seconds ago. */
  readonly isSlow?: boolean;
  /** What a witness has said is wrong with its disk. Other members tell that in their own reports. */
  readonly diskFault?: 'full' | 'hangs' | 'low';
}

export interface LinkStatus {
  readonly state: string;
  readonly connectedSecondsAgo: number | null;
  readonly connects: number;
  readonly errors: number;
}

export interface LogStatus {
  readonly lastIndex: number;
  readonly commitIndex: number;
  readonly appliedIndex: number;
  /** Those that are in no snapshot. */
  readonly entries: number;
  readonly bytes: number;
  readonly compactAtBytes: number;
  /** On the leader: writers wait for room in the log now, and for how long they have in all. */
  readonly isFull: boolean;
  readonly fullSeconds: number;
  readonly durability: 'fsync' | 'no-fsync' | 'memory';
  readonly disk: 'ok' | 'full' | 'hangs';
  /** Of the log's file system; null: unknown. */
  readonly space: { readonly free: number; readonly total: number } | null;
  /** Absent from older nodes. */
  readonly room?: {
    /** `low`: at the disk reserve. `failing`: the log is full, and snapshots fail. */
    readonly state: 'ok' | 'low' | 'failing';
    /** The writes that this node, as leader, refuses because members are in such a state. */
    readonly refuses: 'none' | 'adding' | 'all';
    readonly reserveBytes: number;
    /** The part of the reserve that the node occupies, so that other programs cannot. */
    readonly ballastBytes: number;
  };
  readonly clockSkewMs: number;
  readonly checksum: 'ok' | 'unchecked' | 'disputed' | 'diverged';
  readonly verifiedIndex: number;
  readonly divergences: number;
  /** Absent from a node of release 0.2. */
  readonly storage?: StorageStatus;
}

/** Damage to log and snapshot. The counts are since the process started. */
export interface StorageStatus {
  /** `stalled`: no sound copy can be reached. */
  readonly state: 'ok' | 'repairing' | 'stalled';
  readonly damages: number;
  readonly repairs: number;
  readonly lastDamage: { readonly what: string; readonly at: number } | null;
  readonly scrubPasses: number;
}

export interface SnapshotStatus {
  /** Of its last entry; 0: there is no snapshot. */
  readonly index: number;
  readonly term: number;
  readonly bytes: number;
  readonly savedAt: number | null;
  /** Without a snapshot, the start of the process, as in LASTSAVE. */
  readonly lastSaveSeconds: number;
  readonly durationSeconds: number | null;
  readonly changesSince: number;
  readonly created: number;
  readonly received: number;
  readonly isRunning: boolean;
  /** The last entry of the one that is being written. Absent in 0.2. */
  readonly runningIndex?: number | null;
  /** Why the last one failed. */
  readonly failure: string | null;
}

export interface MemoryStatus {
  /** The dataset and its indexes, by an estimate: what `maxmemory` limits. */
  readonly used: number;
  readonly peak: number;
  /** 0: no limit. */
  readonly max: number;
  readonly policy: string;
  readonly resident: number;
  readonly heap: number;
  readonly heapLimit: number;
  readonly heapAndBuffers: number;
  readonly machine: number;
  readonly refusesWrites: boolean;
}

export interface ClientsStatus {
  readonly connected: number;
  readonly max: number;
  readonly blocked: number;
  readonly subscribed: number;
  readonly tracking: number;
  /** Their commands wait for a leader. */
  readonly held: number;
  /** Their writes wait for room in the log, or for eviction. */
  readonly slowed: number;
  readonly maxInputBuffer: number;
  readonly maxOutputBuffer: number;
}

/** Since the process started, or CONFIG RESETSTAT. */
export interface Counters {
  readonly commands: number;
  readonly commandsPerSecond: number;
  readonly connections: number;
  readonly rejectedConnections: number;
  readonly netInput: number;
  readonly netOutput: number;
  readonly errors: number;
  readonly hits: number;
  readonly misses: number;
  readonly expiredKeys: number;
  readonly evictedKeys: number;
  readonly deniedLogins: number;
}

export interface ProxyStatus {
  readonly requests: number;
  readonly failedRequests: number;
  readonly failedResponses: number;
  readonly outstanding: number;
  readonly inDoubt: number;
  readonly resent: number;
  readonly recovered: number;
}

export interface DatabaseStatus {
  readonly index: number;
  readonly keys: number;
  readonly expiring: number;
}

/** Of the Redis that the cluster follows after REPLICAOF. */
export interface ReplicationStatus {
  readonly host: string;
  readonly port: number;
  readonly state: 'connecting' | 'loading' | 'following' | 'halted';
  /** The source's replication id, and how far its stream is applied. Null: nothing is yet. */
  readonly id: string | null;
  readonly offset: number | null;
  /**
   * Seconds since the last cut that is applied: what losing the source would cost. Null: it tells no
   * times.
   */
  readonly cutAgeSeconds?: number | null;
  /** If it has only one group of a sharded source: that group's slots. */
  readonly slots?: string | null;
  /** With SKIP-UNSUPPORTED: the keys and search indexes that the copy lacks, and the skipped writes. */
  readonly skippedKeys?: number | null;
  readonly skippedWrites?: number | null;
  /** Why it has halted, or on the leader why the link is down or stalled. */
  readonly problem: string | null;
  /** Only the leader has one. */
  readonly link: {
    readonly isUp: boolean;
    readonly isSyncing: boolean;
    readonly silentSeconds: number | null;
    /** Null: it is up, or has never been. */
    readonly downSeconds: number | null;
    readonly fullSyncs: number;
    readonly partialSyncs: number;
  } | null;
}

/** Of the servers and tools that follow this node with PSYNC. */
export interface FeedStatus {
  /** Null: there is no stream. */
  readonly offset: number | null;
  /** A checksum of the stream up to `offset`, equal on all nodes. */
  readonly crc: number | null;
  readonly backlogBytes: number;
  readonly fullSyncs: number;
  readonly partialSyncs: number;
  readonly refusedPartialSyncs: number;
  /** A standby or an archive of the whole cluster still needs this group's stream. */
  readonly isNeeded?: boolean;
  /** How many there are, and those that are furthest behind. */
  readonly replicaCount: number;
  readonly replicas: readonly ReplicaStatus[];
}

export interface ReplicaStatus {
  /** As it has announced them; port 0: it has not. */
  readonly host: string;
  readonly port: number;
  readonly state: 'wait_bgsave' | 'send_bulk' | 'online';
  /** What it has acknowledged, and how long ago. */
  readonly offset: number;
  readonly silentSeconds: number;
  /** Null: it is still getting the dataset. */
  readonly lagBytes: number | null;
  /** It follows the whole cluster, also when slots move. */
  readonly hasAllGroups?: boolean;
  /** Of a standby or an archive of the whole cluster: seconds since the last cut that it has stored. */
  readonly cutAgeSeconds?: number | null;
}

export interface ShardingStatus {
  readonly groups: number;
  /** Only a leader tries to reach them. */
  readonly unreachableGroups: number;
  /** To any group. */
  readonly assignedSlots: number;
  readonly servedSlots: number;
  /** Handed to another group that has not confirmed it: their commands wait. */
  readonly releasedSlots: number;
  /** Handed over by this process. */
  readonly movedSlots: number;
  /** On the leader: the moves from this group that run or wait, and the first few of them. */
  readonly openMoves: number;
  readonly moves: readonly MoveStatus[];
  /** Absent on a node of 0.2. */
  readonly crossGroup?: CrossGroupStatus;
}

export interface CrossGroupStatus {
  /** Commands that this node has coordinated: in one group, and reads and writes in several. */
  readonly oneGroup: number;
  readonly reads: number;
  readonly writes: number;
  /** Those reads and writes in the last second. */
  readonly perSecond: number;
  readonly retries: number;
  /** Commands that were refused as a whole, or whose outcome is unknown. */
  readonly failures: number;
  readonly lentBytes: number;
  /** Transactions with locks in this group, and those of them that write. */
  readonly locks: number;
  readonly writeLocks: number;
  readonly oldestLock: { readonly ageMs: number; readonly home: string } | null;
  /** Commits that this group has decided and not yet forgotten. */
  readonly decisions: number;
  /** On the leader: commands that wait for a lock now, and all that have. */
  readonly waiting: number;
  readonly waits: number;
  /** On the leader: times that a lock was held for so long that its home was asked. */
  readonly inquiries: number;
  /** A log index that changes with each write across groups. */
  readonly writtenAt: number;
}

export type SlotRange = readonly [first: number, last: number];

export interface MoveStatus {
  readonly source: string;
  readonly target: string;
  readonly slots: readonly SlotRange[];
  readonly isRunning: boolean;
  readonly movedSlots: number;
  readonly movedKeys: number;
}

/** What the members of a group say. The first report is that of the node that has collected them. */
export interface GroupReports {
  readonly reports: readonly [NodeStatus, ...NodeStatus[]];
  /** A node without `http-port` asks nobody. */
  readonly hasAskedAll: boolean;
  /** By id, why members have not answered a client. They count as down, whatever their peers say. */
  readonly absences?: Readonly<Record<number, string>>;
}

/** A line of the timeline. */
export interface ClusterEvent {
  readonly time: number;
  readonly kind: 'election' | 'membership' | 'node' | 'snapshot' | 'slots' | 'command' | 'login';
  readonly isWarning: boolean;
  readonly text: string;
  readonly cause: string | null;
  /** The user and the address of the client that asked for it. */
  readonly author: string | null;
  /** Address of the node that recorded it. */
  readonly node: string;
}
