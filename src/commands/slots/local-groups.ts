import type { Args } from '../../resp/args.ts';
import type { ErrorReply, Reply } from '../../resp/reply.ts';
import type { SlotRange } from '../../slots/ranges.ts';
import type { SlotView } from '../../slots/slot-view.ts';
import type { LocalShardGroups } from '../external/local-shard-groups.ts';
import type { Deferred, HostPort, LocalSession } from '../local.ts';
import type { LocalMigrations } from '../migrate/local-migrations.ts';

type Done = (reply: Reply) => void;

/** A request to move slots away from this group, as its leader knows it. */
export interface MoveFacts {
  /** 40 hex digits. */
  readonly name: string;
  readonly target: string;
  readonly slots: readonly SlotRange[];
  readonly state: 'waiting' | 'copying' | 'success' | 'failed' | 'cancelled';
  /** Why it has failed. */
  readonly message: string;
  readonly movedSlots: number;
  readonly movedKeys: number;
  /** Milliseconds since the epoch. */
  readonly createdAt: number;
  readonly updatedAt: number;
}

/** Slots, and the name of any node of the group that is to get them. */
export interface Migration {
  readonly slots: readonly SlotRange[];
  readonly node: string;
}

export type SlotAction = 'IMPORTING' | 'MIGRATING' | 'NODE' | 'STABLE';

/** Redis Cluster's administration. Any member may be asked: it forwards to its leader. */
export interface ClusterAdmin {
  addSlots(slots: readonly SlotRange[], done: Done): void;
  /** The same without waiting for the commit. A failure is logged. */
  addSlotsLater(slots: readonly SlotRange[]): void;
  meet(address: HostPort, done: Done): void;
  replicate(node: string, done: Done): void;
  forget(node: string, done: Done): void;
  reset(done: Done): void;
  failover(done: Done): void;
  setSlot(slot: number, action: SlotAction, node: string, done: Done): void;
  /** Answers at once; only on the leader. */
  migrate(migrations: readonly Migration[]): Reply;
  cancelMigrations(): Reply;
}

/** The groups of a sharded cluster, as local commands see them. */
export interface LocalGroups {
  /** The slot map to show to clients; null: this node is not sharded. */
  shownView(): SlotView | null;
  /** The group is sharded, but this node has not applied its slot map yet. */
  readonly isAwaited: boolean;
  /** This node has started, and is applying the entries that were committed before. */
  readonly isReplaying: boolean;
  isUnreachable(group: string): boolean;
  readonly moves: { list(): readonly MoveFacts[] };
  readonly admin: ClusterAdmin;
  /** The search for servers that have moved: RAFT.NODE FIND and GREET. */
  readonly discovery: {
    find(addresses: readonly HostPort[], done: Done): void;
    greeted(text: string, isNode: boolean, done: (reply: Reply) => void): void;
  };
  readonly shardGroups: LocalShardGroups;
  readonly migrations: LocalMigrations;
  /** Why SSUBSCRIBE cannot be served here; null: it can. */
  refuseShardChannels(session: LocalSession, names: readonly string[]): ErrorReply | null;
  /** RAFT.SLOTS. `defer` keeps the place of a later reply. */
  request(session: LocalSession, args: Args, defer: () => Done): Reply | Deferred;
}
