import type { Log } from '../../raftlog/index.ts';
import type { LogIndex, NodeId } from '../base/ids.ts';
import type { Stopwatch } from '../commands/command.ts';
import type { CommandTable } from '../commands/command-table.ts';
import type { Keyspace } from '../keyspace/keyspace.ts';
import type { Message } from '../keyspace/outbox.ts';
import type { Raft } from '../raft/raft.ts';
import type { RaftOptions, Restored } from '../raft/setup.ts';
import type { World } from '../world/world.ts';
import type { StreamSettings } from './appender.ts';
import type { LinkSettings } from './links/peer-link.ts';
import type { DirectMessage, MessageState, SubscriberReport } from './links/published.ts';
import type { ReplaceLog } from './log-store.ts';
import type { OutcomeListener } from './outcomes/outcomes.ts';
import type { Proposal } from './proposals.ts';
import type { ScrubSettings } from './repair/scrubber.ts';
import type { Findings, RepairEvents } from './repair/storage-repair.ts';
import type { JournalSettings } from './skips/apply-journal.ts';
import type { CheckpointSettings } from './snapshot/checkpoint/setup.ts';
import type { SnapshotDisk } from './snapshot/store/disk.ts';
import type { SenderSettings } from './snapshot/transfer/sender-setup.ts';
import type { ReserveSettings } from './space/disk-reserve.ts';
import { LITTLE, logLimit } from './space/log-bound.ts';

export interface ReplicaSettings
  extends LinkSettings,
    CheckpointSettings,
    ReserveSettings,
    SenderSettings,
    ScrubSettings,
    JournalSettings,
    StreamSettings {
  readonly raftElectionTimeout: number;
  readonly raftMaxFeatureLevel: number;
  readonly raftElectionHold: number;
  readonly raftRequestTimeout: number;
  readonly raftPeriodicInterval: number;
  readonly raftAppendReqMaxCount: number;
  readonly raftAppendReqMaxSize: number;
  readonly raftLogMaxCacheSize: number;
  readonly raftLogFsync: boolean;
  readonly stopWritesOnBgsaveError: boolean;
  readonly raftQuorumReads: 'yes' | 'no' | 'lease';
  readonly raftReader?: boolean;
  readonly raftStandalonePort?: number;
  readonly raftLogDisableApply: boolean;
  /** Test hook: microseconds before each entry is applied. */
  readonly raftLogDelayApply: number;
  readonly raftSnapshotDisableLoad: boolean;
}

export function raftOptions(settings: ReplicaSettings): RaftOptions {
  return {
    electionTimeout: settings.raftElectionTimeout,
    heartbeatInterval: settings.raftRequestTimeout,
    maxInflightAppends: settings.raftAppendReqMaxCount,
    maxAppendBytes: Math.min(settings.raftAppendReqMaxSize, Math.ceil(logLimit(settings) * LITTLE)),
    leases: settings.raftQuorumReads === 'lease',
    gathers: true,
    mayForget: !settings.raftLogFsync,
    // Libraries for one Redis expect no elections: some give a request up after 250 ms.
    isHasty: (settings.raftStandalonePort ?? 0) > 0,
  };
}

/** For the clients of this node that have subscribed to channels. */
export interface PubSubEvents {
  /** Sends them what the entry at `index`, which is being applied, has published. */
  published(messages: readonly Message[], index: LogIndex): void;
  /** The same for an entry from before this node's start, which is not for its own subscribers. */
  replayed(messages: readonly Message[], index: LogIndex): void;
  /** A snapshot takes this node past the entries up to `index`, and so past their messages. */
  skipped(index: LogIndex): void;
  /** Sends them what a leader has published without an entry. */
  received(from: NodeId, message: DirectMessage): void;
  heardState(from: NodeId, state: MessageState): void;
  /** Another node tells what its clients have subscribed to. */
  heard(from: NodeId, report: SubscriberReport): void;
  /** What to tell a node whose link has come up. */
  report(): SubscriberReport;
}

/** What the server needs to know. Called inside a turn, never from within a call into the replica. */
export interface ReplicaEvents extends RepairEvents {
  /** This is null unless somebody collects the durations of syncs, commits and applies. */
  timings: Timings | null;
  /** {@link turnEnded} follows before anything else happens. */
  turnBegins(): void;
  /** The turn's messages are about to be made: later reads need a new barrier. */
  collectReads(): void;
  /** Role, leader or term changed. */
  leadershipChanged(): void;
  /** The entry that was just applied has changed a key that a blocked read waits for. */
  awaitedKeysChanged(): void;
  /** Runs what has waited for this progress, and sends replies. */
  turnEnded(progress: TurnProgress): void;
  /** The state is being loaded from a snapshot; nothing can be read until then. */
  loading(): void;
  loaded(): void;
  readonly pubsub: PubSubEvents;
  readonly proxy: {
    readonly fates: OutcomeListener;
    /** This node no longer leads, or cannot commit: it has to learn their outcomes like a follower. */
    takeOver(proposals: readonly Proposal[]): void;
  };
  readonly statistics: { readonly observer: Stopwatch };
  beforeTransfer(): void;
  transferFailed(): void;
  /** This node was removed from the cluster, and everything up to its removal is applied. */
  removed(): void;
  notice(text: string): void;
  verbose(text: string): void;
}

/** Since the process started. */
export interface ReplicaStats {
  /** Appends and heartbeats received. */
  appends: number;
  appendsWithEntries: number;
  /** Number of times applying paused for other work. */
  throttled: number;
}

export interface ReplicaSetup {
  readonly world: World;
  readonly log: Log;
  /** What the core needs to know of that log. */
  readonly restored: Restored;
  /** It stores the log and votes, and its keyspace stays empty. */
  readonly isWitness: boolean;
  /** Puts a new, empty log in place of the current one. */
  readonly replaceLog: ReplaceLog;
  /** Open, with a snapshot that matches the log. */
  readonly disk: SnapshotDisk;
  /** Null: nothing is kept on disk. */
  readonly findings: Findings | null;
  readonly table: CommandTable;
  readonly keyspace: Keyspace;
  readonly settings: ReplicaSettings;
  /** Where others reach this node, see {@link PeerHello}. */
  readonly address: () => {
    readonly host: string;
    readonly port: number;
    readonly tlsPort?: number;
    readonly sentinelPort?: number;
  };
  /** The cluster's secret; empty: none. */
  readonly secret: () => string;
  /** Password that proves this node to others, in addition to the cluster's secret; empty: none. */
  readonly password: () => string;
  readonly events: ReplicaEvents;
  /** Warns the operator. */
  readonly warning: (text: string) => void;
}

/** What a turn may have changed. `reads`: it has confirmed read barriers, and nothing else. */
export type TurnProgress = 'none' | 'reads' | 'any';

/** Gets the duration of each sync of the log, and of each slice of applied entries. */
export interface Timings {
  /** Called after every turn, to time commits. */
  turnEnded(raft: Raft): void;
  synced(microseconds: number): void;
  applied(microseconds: number): void;
}
