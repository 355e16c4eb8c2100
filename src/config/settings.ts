import type { LdapSettings } from '../base/ldap-settings.ts';
import type { LogLevel } from '../base/logger.ts';
import type { TlsSettings } from '../base/tls-settings.ts';
import type { DataLimits } from '../keyspace/limits.ts';

/** The parts of the Raft implementation whose steps `raft.trace` writes to the log. */
export type TraceFlag = 'node' | 'conn' | 'raftlib' | 'raftlog' | 'generic' | 'migration';

/** When to disconnect a client that does not read its replies. 0: no limit. */
export interface BufferLimit {
  /** Waiting bytes at which the client is disconnected at once. */
  readonly hard: number;
  /** Waiting bytes at which it is disconnected after `seconds` without getting below them. */
  readonly soft: number;
  readonly seconds: number;
}

export interface BufferLimits {
  readonly normal: BufferLimit;
  readonly replica: BufferLimit;
  readonly pubsub: BufferLimit;
}

export type EvictionPolicy =
  | 'volatile-lru'
  | 'volatile-lfu'
  | 'volatile-lrm'
  | 'volatile-random'
  | 'volatile-ttl'
  | 'allkeys-lru'
  | 'allkeys-lfu'
  | 'allkeys-lrm'
  | 'allkeys-random'
  | 'noeviction';

export interface ServiceSettings {
  readonly daemonize: boolean;
  readonly supervised: 'upstart' | 'systemd' | 'auto' | 'no';
  readonly syslogEnabled: boolean;
  readonly syslogIdent: string;
  readonly syslogFacility: 'user' | 'daemon' | `local${number}`;
  readonly unixsocket: string;
  readonly unixsocketperm: string;
  readonly httpPort: number;
  readonly httpAllowedHosts: readonly string[];
  readonly save: string;
  readonly minReplicasToWrite: number;
  readonly minReplicasMaxLag: number;
  readonly stopWritesOnBgsaveError: boolean;
  readonly replicaAnnounceIp: string;
  readonly replicaAnnouncePort: number;
}

export interface ReplicationSettings {
  readonly replBacklogSize: number;
  readonly replBacklogTtl: number;
  readonly replPingReplicaPeriod: number;
  readonly replTimeout: number;
  readonly replicaPriority: number;
  readonly replicaFieldTtls: boolean;
  readonly replicaSearchIndexes: boolean;
}

/**
 * Every parameter that changes what balsa does, as the code reads it. A field is its parameter's
 * name in camel case (`raft.log-fsync` is `raftLogFsync`); the table of parameters explains each.
 * Sizes are in bytes, times in the unit given there. Limits beyond 2^53 are rounded. Strings hold
 * one byte per char, as on the wire, except for file names, which are text.
 */
export interface Settings
  extends ServiceSettings,
    ReplicationSettings,
    SlowLogSettings,
    TlsSettings,
    LdapSettings,
    DataLimits {
  readonly raftId: number;
  /** Empty until the server fills it in. {@link parseAddress} splits it. */
  readonly raftAddr: string;
  readonly raftInit: boolean;
  readonly raftFoundingDelay: number;
  raftAutoInit: boolean;
  raftAddressChangeDelay: number;
  readonly raftWitness: boolean;
  readonly raftReader: boolean;
  readonly raftMaxStaleness: number;
  readonly raftLeaderZone: string;
  /** Addresses separated by commas; see {@link parsePeers}. */
  readonly raftPeers: string;
  /** 0: no limit. */
  readonly raftMaxFeatureLevel: number;
  readonly raftLogFilename: string;
  /** See {@link parseSlotConfig}. */
  readonly raftSlotConfig: string;
  readonly raftExternalSharding: boolean;
  readonly raftPeriodicInterval: number;
  readonly raftRequestTimeout: number;
  readonly raftElectionTimeout: number;
  readonly raftElectionHold: number;
  readonly raftBusyTimeout: number;
  readonly raftConnectionTimeout: number;
  readonly raftJoinTimeout: number;
  readonly raftResponseTimeout: number;
  readonly raftProxyResponseTimeout: number;
  readonly raftReconnectInterval: number;
  readonly raftAutoPlacement: boolean;
  readonly raftShardgroupUpdateInterval: number;
  readonly raftAppendReqMaxCount: number;
  readonly raftAppendReqMaxSize: number;
  readonly raftSnapshotReqMaxCount: number;
  readonly raftSnapshotReqMaxSize: number;
  readonly raftLogMaxCacheSize: number;
  readonly raftScrubRate: number;
  readonly raftLogMaxFileSize: number;
  readonly raftSnapshotMaxDirty: number;
  readonly raftDiskReserve: number;
  readonly raftMaxUncommittedSize: number;
  readonly raftScanSize: number;
  readonly raftLogFsync: boolean;
  readonly raftFollowerProxy: boolean;
  readonly raftFollowerReads: boolean;
  readonly raftQuorumReads: 'yes' | 'no' | 'lease';
  readonly raftPubsub: 'all' | 'leader';
  readonly raftSharding: boolean;
  readonly raftTlsEnabled: boolean;
  /** Lower case. */
  readonly raftIgnoredCommands: readonly string[];
  readonly raftSentinelPort: number;
  readonly raftStandalonePort: number;
  readonly raftSentinelNames: readonly string[];
  readonly raftSentinelAuth: boolean;
  readonly raftClusterUser: string;
  readonly raftClusterPassword: string;
  readonly raftClusterSecret: string;
  readonly raftLoglevel: 'debug' | 'verbose' | 'notice' | 'warning';
  readonly raftTrace: readonly TraceFlag[];
  /** See {@link ApplyJournal}. */
  readonly raftSkipEntry: string;
  readonly raftLogDelayApply: number;
  readonly raftLogDisableApply: boolean;
  readonly raftSnapshotDelay: number;
  readonly raftSnapshotFail: boolean;
  readonly raftSnapshotDisable: boolean;
  readonly raftSnapshotDisableLoad: boolean;
  readonly raftMigrationDebug: 'none' | 'fail-connect' | 'fail-import' | 'fail-unlock';

  readonly standalone: boolean;
  /** The addresses of the cluster that this process is a gateway of. It is empty on a node. */
  readonly gateway: string;
  readonly port: number;
  readonly tlsPort: number;
  /** These two and `raftTlsEnabled` mean the same, see {@link encryptsLinks}. */
  readonly tlsCluster: boolean;
  readonly tlsReplication: boolean;
  readonly tlsAuthClientsUser: 'off' | 'cn';
  /** As in Redis: `*` and `::*` mean all interfaces, a `-` before an address makes it optional. */
  readonly bind: readonly string[];
  readonly tcpBacklog: number;
  readonly tcpKeepalive: number;
  readonly timeout: number;
  readonly maxclients: number;
  readonly protectedMode: boolean;
  readonly requirepass: string;
  readonly aclfile: string;
  readonly aclPubsubDefault: 'resetchannels' | 'allchannels';
  readonly masteruser: string;
  readonly masterauth: string;
  readonly clusterEnabled: boolean;
  readonly availabilityZone: string;
  readonly clusterAnnounceIp: string;
  readonly clusterAnnounceHostname: string;
  readonly clusterAnnouncePort: number;
  readonly clusterAnnounceTlsPort: number;
  readonly clientQueryBufferLimit: number;
  readonly clientOutputBufferLimit: BufferLimits;
  readonly databases: number;
  readonly maxmemory: number;
  readonly maxmemoryClients: number;
  readonly maxmemoryPolicy: EvictionPolicy;
  readonly maxmemorySamples: number;
  readonly lfuLogFactor: number;
  readonly lfuDecayTime: number;
  readonly replicaServeStaleData: boolean;
  readonly dir: string;
  readonly dbfilename: string;
  readonly logfile: string;
  readonly loglevel: LogLevel;
  readonly pidfile: string;
  readonly shutdownTimeout: number;
  readonly enableAdvanceTime: boolean;
  readonly enableDebugCommand: 'no' | 'yes' | 'local';
  readonly searchCursorMaxIdle: number;
  readonly searchIndexCursorLimit: number;
  readonly slowlogLogSlowerThan: number;
  readonly slowlogMaxLen: number;
  readonly commandlogRequestLargerThan: number;
  readonly commandlogLargeRequestMaxLen: number;
  readonly commandlogReplyLargerThan: number;
  readonly commandlogLargeReplyMaxLen: number;
  readonly latencyMonitorThreshold: number;
  readonly latencyTracking: boolean;
  readonly latencyTrackingInfoPercentiles: readonly string[];
  readonly trackingTableMaxKeys: number;
  readonly acllogMaxLen: number;
  readonly streamNodeMaxEntries: number;
  readonly streamNodeMaxBytes: number;
  /** Classes of events, each once, in a fixed order. */
  readonly notifyKeyspaceEvents: string;
}

/** What a field of {@link Settings} can hold. */
export type SettingValue = Settings[keyof Settings];

/** How much of a command the slow log keeps. */
export interface SlowLogSettings {
  readonly slowlogEntryMaxArgc: number;
  readonly slowlogEntryMaxStringLen: number;
}
