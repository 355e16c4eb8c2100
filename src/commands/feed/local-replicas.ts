import type { ErrorReply, Reply } from '../../resp/reply.ts';
import type { SlotRange } from '../../slots/ranges.ts';
import type { Position } from './position.ts';

/** Ends the reply to REPLCONF MEMBERS if the server is a whole cluster, which Sentinels may fail over. */
export const LONE_MARK = 'lone';

/** `same`: all keys if the source is not sharded, and otherwise those of its group, as in release 0.3. */
export type WantedScope = 'cluster' | 'group' | 'same';

/** The reply to REPLCONF SCOPE: which keys the replica will get. */
export interface Coverage {
  readonly scope: 'cluster' | 'group';
  readonly slots: readonly SlotRange[];
  /** The ids of the source's groups, its own first. Two lists are of one cluster if they share any. */
  readonly groups: readonly string[];
  /** Rises when the source gives up the keys of a lost group. */
  readonly seized?: number | undefined;
  /** The Raft cluster that runs each group, sorted. A restore or a recovery replaces it. */
  readonly clusters?: readonly (readonly [group: string, cluster: string])[] | undefined;
  /** If the source is a standby: the groups of its own source, or that one's alias. */
  readonly follows?: readonly string[] | undefined;
  /** If the source has copied its dataset: the groups of the cluster in which that began. */
  readonly roots?: readonly string[] | undefined;
  /**
   * If the source runs on a copy of another server's files, and so has its id: the name that tells them
   * apart.
   */
  readonly alias?: string | undefined;
  /** Only in a standby's state: it has asked for no more than this group. */
  readonly isChosen?: true | undefined;
  /** Where the source has been reached, as it sees that itself. */
  readonly address?: string;
}

/** The reply to REPLCONF GETEND. It has the fields of INFO, which a standby reads from other sources. */
export function endText(
  feed: { readonly id: string; readonly end: number },
  isCopy: boolean,
): string {
  const role = isCopy ? 'slave' : 'master';
  return `role:${role}\r\nmaster_replid:${feed.id}\r\nmaster_repl_offset:${feed.end}\r\n`;
}

/** What a connection has said with REPLCONF. */
export interface SyncWishes {
  /** The file may end with a mark, instead of beginning with its length. */
  takesEndMark: boolean;
  /** It has announced a port or an address, as only replicas do. */
  isReplica: boolean;
  /** It has said that it wants no stream after the file. */
  isFileOnly: boolean;
  /** It keeps the file for other servers to load. */
  isPortable: boolean;
  wantsKeys: boolean;
  wantsFunctions: boolean;
  /** Where it listens; empty and 0: it has not said. */
  host: string;
  port: number;
  /** The name that the replica gives on every connection, so that WAIT counts it once. */
  consumer?: string;
  /** What its handshake shows it to be. `other` may lack deadlines of hash fields. */
  server: 'balsa' | 'redis-8' | 'valkey-9' | 'other';
  /** Whether a balsa replica was sent {@link LONE_MARK}; absent: it has not asked. */
  wasToldLone?: boolean;
  /** What it has asked for, and what it was promised. */
  wanted?: WantedScope;
  coverage?: Coverage;
  /** Its position in the feed of the whole cluster. */
  cursor?: string;
  /** It learns a new replication id from the stream, or from the answer to PSYNC. Absent: not at all. */
  learnsIds?: 'in-stream' | 'on-connect';
  /** The position that its data stands for. It is told how that relates to the file that it gets. */
  history?: Position;
}

/** A replica's PSYNC. */
export interface Resumption {
  readonly id: string;
  /** Bytes that it has. */
  readonly offset: number;
  /** It is the server that the cluster follows, and hands over. */
  readonly isFailover: boolean;
  /** It has sent SYNC instead: it expects no status line, and acknowledges nothing of the stream. */
  readonly isSync?: true;
}

/** A replica that is connected to this node. */
export interface ReplicaFacts {
  readonly host: string;
  readonly port: number;
  readonly state: 'wait_bgsave' | 'send_bulk' | 'online';
  /** What it has acknowledged, and how many seconds ago. */
  readonly offset: number;
  readonly lag: number;
}

export interface ReplicaProgress extends ReplicaFacts {
  /** The offset at which its stream ends. */
  readonly end: number;
  readonly hasAllGroups: boolean;
  /** Up to which time it has all writes of the cluster; null: that is not known, or it has only a group's. */
  readonly cutTime: number | null;
}

/** The servers and tools that follow this node with PSYNC. */
export interface LocalReplicas {
  /** This node is a whole cluster, at a feature level at which Sentinels can demote it. */
  readonly isLoneSource: boolean;
  /** Takes the connection over, and answers on it. Returns why not, or null. */
  attach(session: { readonly id: number }, wishes: SyncWishes, from: Resumption): ErrorReply | null;
  list(): readonly ReplicaFacts[];
  readonly acknowledgements: {
    /** `done` gets an {@link endText} that covers all acknowledged writes, or null if INFO must do. */
    confirmEnd(done: (reply: Reply) => void): void;
  };
  /** What ROLE and INFO give as the offset of a log entry: the index itself while there is no feed. */
  offsetOf(index: number): number;
  /** Addresses of the nodes that serve the same feed. */
  members(isSecure: boolean, ofAllGroups?: boolean): readonly string[];
  coverage(session: { readonly id: number }, wanted: WantedScope): Coverage | ErrorReply;
}
