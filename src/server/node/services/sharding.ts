import type { UnixMs } from '../../../base/ids.ts';
import type { Ownership } from '../../../base/ownership.ts';
import type { GroupClient } from '../../../client/group-client.ts';
import type { Command, DataCommand } from '../../../commands/command.ts';
import type { RaftAdmin } from '../../../commands/local.ts';
import type { LocalGroups } from '../../../commands/slots/local-groups.ts';
import type { Keyspace } from '../../../keyspace/keyspace.ts';
import type { PeerHello } from '../../../replica/links/handshake.ts';
import type { Replica } from '../../../replica/replica.ts';
import type { Args } from '../../../resp/args.ts';
import type { ErrorReply, Reply } from '../../../resp/reply.ts';
import type { SlotView } from '../../../slots/slot-view.ts';
import type { Alarm, DatabaseStatus, ShardingStatus } from '../../../status/types.ts';
import type { PendingReply, Session } from '../../session/session.ts';
import type { Node } from '../node.ts';

/** What the slot map decides on a command's path, besides the route that its interceptor chooses. */
export interface SlotRules {
  /** Returns the slot of the command's keys, `SEVERAL_SLOTS`, or `NO_SLOT` if the group is not sharded. */
  slotOf(replica: Replica, session: Session, command: DataCommand, args: Args, db: number): number;
  /** Whether the command only passes through this node, so that this group's limits do not concern it. */
  isForOtherGroups(session: Session, command: Command, args: Args): boolean;
  /** Returns the reply of a server that has no log but knows a sharded cluster, if it has one. */
  replyWithoutLog(
    session: Session,
    command: PendingReply['command'],
    args: Args,
  ): Reply | undefined;
  /** Returns why MULTI cannot queue the command because of its keys, or null. */
  refuseQueued(session: Session, command: PendingReply['command'], args: Args): ErrorReply | null;
  /** Returns why a command that has come back from the proxy can no longer run in this group, or null. */
  refuseLate(pending: PendingReply): ErrorReply | null;
  /** The command has just become the last entry of the log. */
  appended(replica: Replica, command: Command, request: unknown): void;
  /** Sees the reply of each applied entry first. With true, it answers the client itself, later. */
  takesReply(pending: PendingReply, reply: Reply): boolean;
  /** Calls `append` when no lock is in the way of this command, which puts back a popped element. */
  requeue(
    replica: Replica,
    call: { command: Command; args: Args; db: number },
    append: (slot: number) => void,
  ): void;
}

/** What the slot map and the locks decide about a read, whose keys may move or be locked while it waits. */
export interface SlotReadRules {
  /** Whether the read must wait for a transaction that has locked its slot, and may have committed. */
  awaitsLock(replica: Replica, read: PendingReply): boolean;
  /** Returns why this group cannot answer the read now, or null. */
  refusal(keyspace: Keyspace, read: PendingReply): ErrorReply | null;
  /** Returns an earlier time at which the read must see the dataset, because a lock holds back an expiry. */
  heldTime(keyspace: Keyspace, read: PendingReply): UnixMs | null;
  /** Whether the read's keys have left or are locked. */
  isOutOfReach(keyspace: Keyspace, read: PendingReply): boolean;
  /** This node leads again. Sends the session's reads on if their keys have left in the meantime. */
  followKeys(replica: Replica, session: Session): void;
}

/** What the server asks about the other groups, for its status and for the standalone port. */
export interface ShardingService extends LocalGroups {
  /** `SlotStore` describes these. */
  readonly store: {
    readonly view: SlotView | null;
    readonly isApart: boolean;
    readonly hasCaughtUp: boolean;
  };
  readonly calls: { client(group: string): GroupClient };
  readonly links: { hasOrigin(origin: number): boolean };
  readonly quarantine: { readonly refusal: ErrorReply | null };
  readonly definitions: { keepsOut(keyspace: Keyspace, slots: SlotView): boolean };
  readonly changes: { readonly databases: readonly DatabaseStatus[] };
  readonly migrations: LocalGroups['migrations'] & { readonly cachedSockets: number };
  readonly alarms: readonly Alarm[];
  status(): ShardingStatus | null;
  /** Returns what links the groups that `start()` has launched, one step at a time. */
  setUp(owner: Ownership): { step(): void; readonly isDone: boolean };
}

/** The witnesses that this server runs for other groups. */
export interface HostedWitnesses extends Pick<RaftAdmin, 'hostWitness' | 'unhostWitness'> {
  /** A witness has no `node` unless it runs. */
  all(): readonly { readonly node: Node | undefined; describe(): string }[];
  nodeOf(clusterId: string): Node | undefined;
  /** Returns the copy guard of a witness with these ids, also if that does not run yet. */
  copyGuardOf(
    clusterId: string,
    id: number,
  ): { answer(hello: PeerHello, inquiry: object): Reply | null } | undefined;
  /** Calls `done` when all their files are closed. */
  close(done: () => void): void;
}
