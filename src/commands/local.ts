import type { NodeId } from '../base/ids.ts';
import type { Keyspace } from '../keyspace/keyspace.ts';
import type { Args } from '../resp/args.ts';
import type { ErrorReply, Reply } from '../resp/reply.ts';
import type { LocalReplication } from './load/local-replication.ts';
import type { LocalObserver } from './observer.ts';
import type { SubscriptionKind } from './pubsub/kinds.ts';
import type { LocalCursors } from './search/local-cursors.ts';

/** Returned by a local command whose reply comes later, through `LocalContext.defer`. */
export class Deferred {
  readonly kind = 'deferred';
}

export const DEFERRED: Deferred = new Deferred();

/** A reply that needs other nodes. Later commands of the connection wait for it, also in a transaction. */
export class Postponed extends Deferred {
  /** Called once. It calls `done` once, perhaps at once. */
  readonly start: (done: (reply: Reply) => void) => void;

  constructor(start: Postponed['start']) {
    super();
    this.start = start;
  }
}

/** MULTI and its kin, for the connection that sent the command. */
export interface LocalTransactions {
  begin(session: LocalSession): Reply;
  exec(session: LocalSession): Reply | Deferred;
  discard(session: LocalSession): Reply;
  watch(session: LocalSession, args: Args): Reply | Deferred;
  unwatch(session: LocalSession): Reply;
}

export type ReplyMode = 'on' | 'off' | 'skip-next';

/** What a client has chosen, by its port and its commands, that decides where its commands go. */
export interface ModeChoices {
  /** It has asked for the nodes of the cluster, so it understands MOVED. */
  readonly knowsCluster: boolean;
  /** It sees the cluster as one standalone master: see `raft.standalone-port`. */
  readonly isStandalone: boolean;
  /** READONLY was sent: this connection accepts the data of a follower. */
  readonly readOnly: boolean;
}

/** The connection that sent the command. */
export interface LocalSession extends Omit<ModeChoices, 'isStandalone'> {
  readonly mode: Pick<ModeChoices, 'isStandalone'>;
  /** Among the sessions of this process. */
  readonly id: number;
  /** As CLIENT ID shows it: unique in the cluster. */
  readonly clientId: number;
  name: string;
  libraryName: string;
  libraryVersion: string;
  db: number;
  protocol: 2 | 3;
  /** The user it is logged in as. */
  user: string;
  authenticated: boolean;
  /** It has shown its certificate before this node knew the users. */
  readonly isUnidentified?: boolean;
  /** Of its last login, even if its user needed none. */
  passwordHash?: string;
  /** Its connection is encrypted. */
  readonly isSecure: boolean;
  /** It has logged in with the password for nodes, if there is one. */
  isNode: boolean;
  updateMode(changes: Partial<ModeChoices>): void;
  replyMode: ReplyMode;
  /** How it hears of changes to what it has read; null: not at all. */
  readonly tracking: {
    readonly options: TrackingOptions;
    /** What CLIENT CACHING says about the next command, and said about this one; null: nothing. */
    next: boolean | null;
    readonly now: boolean | null;
    readonly isRedirectBroken: boolean;
  } | null;
  /** What it has subscribed to; null: nothing. */
  readonly subscriptions: { readonly isEmpty: boolean } | null;
  noEvict: boolean;
  noTouch: boolean;
  /** Closes the connection once all replies so far, including this one, are sent. */
  closeAfterReply(): void;
  /** Forgets name, database, protocol and flags (RESET); authentication is that of a new connection. */
  reset(): void;
}

/** Who wants which messages, as the commands see it. */
export interface LocalSubscriptions {
  /** Sends one confirmation for each name. */
  begin(session: LocalSession, kind: SubscriptionKind, names: readonly string[]): void;
  /** The same; without names it ends all of this kind. */
  end(session: LocalSession, kind: SubscriptionKind, names: readonly string[]): void;
  /** Names with a subscriber on any node. */
  names(kind: SubscriptionKind): readonly string[];
  nameCount(kind: SubscriptionKind): number;
  /** Subscribers of this name on all nodes. */
  count(kind: SubscriptionKind, name: string): number;
  /** This node's subscribers by name, if it counts only those, as in Redis Cluster; otherwise null. */
  own(kind: SubscriptionKind): ReadonlyMap<string, { readonly size: number }> | null;
}

/** The options of CLIENT TRACKING. */
export interface TrackingOptions {
  readonly isBroadcast: boolean;
  readonly isOptIn: boolean;
  readonly isOptOut: boolean;
  readonly isNoLoop: boolean;
  /** The client that gets the news; 0: the one that asks. */
  readonly redirect: number;
  readonly prefixes: readonly string[];
}

export interface LocalTracking {
  begin(session: LocalSession, options: TrackingOptions): ErrorReply | Postponed | null;
  end(session: LocalSession): void;
}

/** MONITOR. */
export interface LocalMonitors {
  /** Shows this client every command from now on. */
  add(session: LocalSession): void;
  remove(session: LocalSession): void;
}

/** A name and a password that cannot be judged at once. */
export interface NamedLogin {
  readonly name: string;
  readonly password: string;
}

/** An error: nobody could tell. */
export type LoginOutcome = 'accepted' | 'refused' | ErrorReply;

/** Users, as far as they concern this node. */
export interface LocalUsers {
  /** A client may do something without a password. */
  readonly isOpen: boolean;
  /** Holds the users that this node enforces, also before it is in a cluster. */
  readonly keyspace: Keyspace;
  readonly requirepass: string;
  has(user: string): boolean;
  accepts(user: string, password: string): boolean;
  /** Whether somebody who is refused now may be known in a moment: `LocalContext.logInLater`. */
  mayKnowLater(user: string): boolean;
  /** Notes a wrong password. */
  refusedLogin(session: LocalSession, user: string): void;
  /** May be told the passwords among this node's parameters. */
  seesSecrets(session: LocalSession): boolean;
  /** SHA-256 in hexadecimal digits. */
  hash(password: string): string;
  randomDigits(count: number): string;
  /** New users may use all channels (`acl-pubsub-default`). */
  readonly openChannels: boolean;
  /** The last ones, the newest first. */
  denials(count: number): Reply;
  forgetDenials(): void;
  /** Whether `aclfile` names one. */
  readonly hasFile: boolean;
  /** The internal command that installs the file's users. Null: there is no file. */
  readFile(): Args | ErrorReply | null;
  writeFile(text: string): ErrorReply | null;
}

/** CLIENT PAUSE. */
export interface LocalPause {
  /** For this many milliseconds; `holdsReads`: everything on the dataset, not only writes. */
  begin(milliseconds: number, holdsReads: boolean): void;
  end(): void;
}

/** How many nodes have everything that a connection has written. */
export interface Copies {
  /** 1 if it is on the leader's disk. */
  readonly leader: number;
  readonly others: number;
  /** Replicas of this node that have acknowledged it. */
  readonly replicas: number;
}

export interface CopiesWanted extends Omit<Copies, 'replicas'> {
  /** Replicas count among the others. */
  readonly countsReplicas: boolean;
  /** Milliseconds to wait; 0: for ever. */
  readonly timeout: number;
}

/** One connection as CLIENT LIST shows it. */
export interface ClientFacts {
  readonly id: number;
  readonly address: string;
  readonly localAddress: string;
  readonly name: string;
  readonly user: string;
  readonly libraryName: string;
  readonly libraryVersion: string;
  readonly db: number;
  readonly protocol: 2 | 3;
  readonly ageSeconds: number;
  readonly idleSeconds: number;
  readonly flags: string;
  readonly lastCommand: string;
  readonly queryBuffer: number;
  readonly outputBuffer: number;
  /** Completed ones, those of its scripts included. */
  readonly totalCommands: number;
  /** What its commands wait for, unless that is only the keys of a blocking command. */
  readonly waiting?: string | undefined;
  /** Bytes received from it, and sent to it. */
  readonly netInput: number;
  readonly netOutput: number;
  /** The client that gets its invalidations; 0: itself; -1: tracking is off. */
  readonly redirect: number;
  /** Bytes of the commands queued since MULTI. */
  readonly queuedBytes: number;
  readonly type: 'normal' | 'replica' | 'pubsub';
  /** Numbers of channels, patterns and shard channels. */
  readonly subscriptions: readonly [number, number, number];
  /** Commands queued since MULTI; -1 outside a transaction. */
  readonly queued: number;
  /** Number of watched keys. */
  readonly watched: number;
}

export type ShutdownMode = {
  readonly save: boolean;
  readonly now: boolean;
  readonly force: boolean;
};

/** A node of the cluster as the CLUSTER commands and MOVED show it; the same on every node. */
export interface ClusterNode {
  readonly id: NodeId;
  /** 40 hex digits: cluster id and node id. */
  readonly name: string;
  readonly host: string;
  readonly port: number;
  /** If it has one port for plain connections and another for encrypted ones. `port` is one of them. */
  readonly ports?: { readonly plain: number; readonly tls: number };
  /** 0: it does not answer like Sentinel. */
  readonly sentinelPort: number;
  readonly isReader?: true;
  readonly myself: boolean;
  readonly leader: boolean;
  readonly connected: boolean;
  /** This node's connection to it: how many ms ago it was made, and bytes not sent yet. */
  readonly link?: { readonly age: number; readonly buffered: number };
}

export interface ClusterFacts {
  /** The error of commands that need a cluster while there is none (NOCLUSTER …); else null. */
  readonly unavailable: ErrorReply | null;
  /** Leader first; while none is known, this node first. */
  readonly nodes: readonly ClusterNode[];
  readonly leaderKnown: boolean;
  /** False: there has been no leader for longer than commands are held. */
  readonly healthy: boolean;
  readonly term: number;
  /** `cluster_raft_*` lines for CLUSTER INFO: name and value. */
  readonly raftFields: readonly (readonly [string, number | string])[];
}

/** A node that wants to join. */
export interface Newcomer {
  /** 0: the leader chooses one. */
  readonly id: number;
  readonly address: HostPort;
  /** It asks for the secret that members identify themselves with. */
  readonly wantsSecret: boolean;
  /** The client that asks has logged in as a node. */
  readonly isNode: boolean;
  /** The member whose place it takes; absent: the one at its address, if any. */
  readonly replaces?: number;
  /** It joins as a witness: a server of its own, or inside a server of another group. */
  readonly witness?: 'alone' | 'hosted';
  /** It joins as a member that never votes. */
  readonly isReader?: true;
}

/** An empty node's question whether this one is in a cluster. */
export interface ProbeRequest {
  readonly from: number;
  /** It founds a cluster if all peers are still empty. */
  readonly confirms: boolean;
  readonly isNode: boolean;
}

/** RAFT.* administration. `done` is called once with the reply. */
export interface RaftAdmin {
  /** Why commands cannot be served in this state (NOCLUSTER, LOADING); null if they can. */
  stateError(): ErrorReply | null;
  /** For a command above this node's feature level: `tooLow`, or LOADING if the node is behind. */
  levelError(tooLow: ErrorReply): ErrorReply;
  /** MOVED or CLUSTERDOWN unless this node leads. */
  leaderError(isSecure: boolean): ErrorReply | null;
  /**
   * For RAFT.CLUSTER: `ERR Already cluster member` unless uninitialized, or about to join and never
   * contacted by another node.
   */
  uninitializedError(joins: boolean): ErrorReply | null;
  init(clusterId: string | null, done: (reply: Reply) => void): void;
  join(addresses: readonly HostPort[], done: (reply: Reply) => void): void;
  probe(request: ProbeRequest): Reply;
  addNode(newcomer: Newcomer, done: (reply: Reply) => void): void;
  /** `isForced`: even if too few responsive nodes remain. */
  removeNode(id: number, isForced: boolean, done: (reply: Reply) => void): void;
  /** Runs a witness of another cluster inside this server; `addresses` are nodes of that cluster. */
  hostWitness(
    clusterId: string,
    addresses: readonly HostPort[],
    done: (reply: Reply) => void,
  ): void;
  /** Stops it, and deletes its files. */
  unhostWitness(clusterId: string, done: (reply: Reply) => void): void;
  /** `id` 0: any. */
  transferLeader(id: number, done: (reply: Reply) => void): void;
  timeoutNow(): Reply;
  /** Stops this process as removed if `id` is its own; otherwise returns the error. */
  nodeShutdown(id: number): ErrorReply | null;
  /** Turns this connection into a link from a peer if these words, one or two, are right. */
  acceptPeer(session: LocalSession, words: readonly string[]): Reply | Deferred;
  usedNodeIds(): readonly number[];
  /** Test hook: overrides the local view of a node's flags; false if there is no such node. */
  overrideNode(
    id: number,
    flags: { readonly voting?: boolean; readonly active?: boolean },
  ): boolean;
  /** Digest of the dataset, and the index of the last applied entry. */
  digest(): { readonly digest: string; readonly applied: number };
  /** Runs a command on this node alone, outside the log. */
  executeLocally(session: LocalSession, args: Args): Reply;
}

/**
 * `begun`, or `later` if something else must finish first: `done` is called, after this call, with
 * null or the failure. For the others it is not called. `nothing`: there is nothing to do.
 * `blocked`: the dataset is being replaced by another node's.
 */
export type SaveOutcome = 'begun' | 'later' | 'nothing' | 'blocked';

/** Checkpoints: this node's dataset on disk, so that the log can be compacted up to them. */
export interface LocalSaving {
  /** A checkpoint is being made, or will be as soon as possible. */
  readonly isRunning: boolean;
  /** When the last one was made, in whole seconds since the epoch; without one, the process start. */
  readonly lastSave: number;
  save(done: (failure: string | null) => void): SaveOutcome;
  /** Makes a checkpoint, or waits for a running one, and then compacts the log. */
  compact(done: (failure: string | null) => void): SaveOutcome;
  /** The same without waiting; does nothing if checkpoints are disabled for a test. */
  compactLater(): SaveOutcome;
  /** BGREWRITEAOF: compacts, and only INFO tells how that ends. */
  rewrite(): SaveOutcome;
  readonly isRewriting: boolean;
  readonly lastRewriteFailed: boolean;
  readonly backups: LocalBackups;
}

/** Backups that clients of this node are taking: at most one per connection, and few at a time. */
export interface LocalBackups {
  /** Snapshots what is applied here and keeps it as it is. `done` gets its facts, or an error. */
  begin(session: LocalSession, done: (reply: Reply) => void): void;
  /** `done` gets records of about `maxBytes` at most, or null after the last one. */
  next(session: LocalSession, maxBytes: number, done: (reply: Reply) => void): void;
  end(session: LocalSession): Reply;
}

export interface HostPort {
  readonly host: string;
  readonly port: number;
}

/** Memory used by this node's process and dataset, in bytes. */
export interface MemoryFacts {
  /** Heap used now, and its peak since the start. */
  readonly used: number;
  readonly peak: number;
  readonly resident: number;
  readonly clients: number;
  /** Input not yet processed and replies not yet sent. */
  readonly clientBuffers: number;
  /** Non-empty databases: number, keys, keys with a deadline. */
  readonly databases: readonly {
    readonly index: number;
    readonly keys: number;
    readonly deadlines: number;
  }[];
}

/** What a local command may ask of its node. */
export interface LocalNode {
  readonly admin: RaftAdmin;
  readonly saving: LocalSaving;
  readonly replication: LocalReplication;
  readonly replicas: Pick<LocalReplication['replicas'], 'list' | 'offsetOf'>;
  readonly subscriptions: LocalSubscriptions;
  readonly tracking: LocalTracking;
  readonly cursors: LocalCursors;
  /** Serves RAFT.GATEWAY. */
  readonly gateways: { request(session: LocalSession, args: Args): Reply | Deferred };
  readonly pause: LocalPause;
  readonly observer: LocalObserver;
  readonly monitors: LocalMonitors;
  memory(): MemoryFacts;
  /** What is applied here, for reading only; null while there is no dataset. */
  readonly keyspace: Keyspace | null;
  /** For tests. Null, or why it cannot be done. */
  setActiveExpire(on: boolean): ErrorReply | null;
  /** Whether `enable-debug-command` lets this connection use DEBUG. */
  allowsDebug(session: LocalSession): boolean;
  /** Calls `done` after this many milliseconds. */
  after(milliseconds: number, done: () => void): void;
  /** Milliseconds since the Unix epoch, with fractions. */
  wallClock(): number;
  /** The milliseconds by which `advanceTime()` has moved the time forward. */
  timeOffset(): number;
  readonly databases: number;
  readonly users: LocalUsers;
  /** Whether this is the password that nodes use among themselves. */
  isNodePassword(user: string, password: string): boolean;
  /** The text of INFO for these section names (lower case); none: the default sections. */
  info(sections: readonly string[]): string;
  readonly role: 'leader' | 'follower' | 'other';
  readonly mode: 'standalone' | 'cluster' | 'sentinel';
  /** Clients that have not logged in may ask. */
  readonly answersStrangers: boolean;
  /** `isSecure`: with the ports for encrypted connections. */
  cluster(isSecure: boolean): ClusterFacts;
  /** Followers as ROLE lists them on a leader: host, port, log index reached. */
  followers(): readonly (readonly [string, number, number])[];
  readonly lastApplied: number;
  /** As ROLE names the state of the link to the Redis that the cluster follows. */
  readonly sourceLinkState: string;
  /** All, or only the one with this id. */
  clients(id?: number): readonly ClientFacts[];
  /** Closes a connection; false if the id is unknown. The caller's own closes after its reply. */
  killClient(id: number, self: LocalSession): boolean;
  /** Ends a client's wait in a blocking command; false if it is not waiting here. */
  unblockClient(id: number, how: 'timeout' | 'error'): boolean;
  /** Passwords only for those who may change them. */
  configGet(
    session: LocalSession,
    patterns: readonly string[],
  ): readonly (readonly [string, string])[];
  configSet(
    pairs: readonly (readonly [string, string])[],
    session?: LocalSession,
  ): ErrorReply | Postponed | null;
  configRewrite(): ErrorReply | null;
  resetStatistics(): void;
  legacyConfigGet(session: LocalSession, pattern: string): readonly (readonly [string, string])[];
  legacyConfigSet(name: string, value: string | null): ErrorReply | null;
  /** The text of RAFT.INFO: section 3.4 of the older generations. */
  legacyRaftInfo(): string;
  /** Hands leadership over, flushes and stops. `done` is called only if that is abandoned. */
  shutdown(session: LocalSession, mode: ShutdownMode, done: (reply: Reply) => void): void;
  abortShutdown(): ErrorReply | null;
  readonly version: string;
  readonly redisVersion: string;
}
