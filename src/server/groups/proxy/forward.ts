import { assert } from '../../../base/assert.ts';
import type { DataCommand } from '../../../commands/command.ts';
import { publishes } from '../../../commands/pubsub/publish.ts';
import type { Args } from '../../../resp/args.ts';
import type { Reply } from '../../../resp/reply.ts';
import { ErrorReply } from '../../../resp/reply.ts';
import type { SlotView } from '../../../slots/slot-view.ts';
import { ClientQueue } from '../../proxy/client-queue.ts';
import type { UnblockWhy } from '../../proxy/protocol.ts';
import type { PendingReply, Session } from '../../session/session.ts';

/** A client's command on its way to the group that serves its slot. */
export class Forward {
  readonly pending: PendingReply;
  readonly lane: GroupLane;
  /** The command in RESP. */
  body: Buffer;
  /** It becomes an entry, and must not run twice. */
  readonly isWrite: boolean;
  /** For a command without keys: the group that runs it; undefined: this node's. */
  readonly group: string | undefined;
  /** Whom it is sent for, if its session is a borrowed one. */
  readonly client: Session;
  /** Of its present attempt; 0 while it waits. */
  sequence = 0;
  /** When it was last sent, or began to wait for a group. */
  since: number;
  /** When it first found no group to take it. */
  waitsSince: number;
  /** What the leader of this node's group had applied when it refused the command; null: it has not. */
  refusedAt: number | null = null;
  /** Set once its client wants a blocking command to end. */
  unblocked: UnblockWhy | null = null;

  constructor(pending: PendingReply, body: Buffer, now: number, group?: string, client?: Session) {
    this.group = group;
    this.client = client ?? pending.session;
    const { command, session, isPatient } = pending;
    this.pending = pending;
    this.lane = groupLaneOf(session);
    this.body = body;
    this.isWrite = command.kind !== 'read' || isPatient || publishes(command);
    this.since = now;
    this.waitsSince = now;
    if (isPatient) this.lane.blocked = this;
  }
}

/** In place of a group: the commands are with this node's coordinator. */
export const COORDINATOR = 'coordinator';
/** The same for a command about all keys. */
export const ALL_GROUPS = 'all-groups';

/** Runs the commands that are not confined to one slot. */
export interface Coordinating {
  serves(session: Session): boolean;
  slotFor(session: Session, command: DataCommand, args: Args, slot: number): number;
  /** It keeps the order of a session's commands, and never calls `done` at once. */
  start(forward: Forward, done: (reply: Reply) => void): void;
  unblock(session: Session, why: UnblockWhy): void;
}

/**
 * One session's forwarded commands. To keep their order, they are with one group at a time. A write also
 * waits for the reads before it: they could not be repeated once it has run.
 */
export class GroupLane extends ClientQueue<Forward> {
  /** How many of the sent commands are reads. */
  reads = 0;
  /** The group that has the sent commands, or had the last ones. */
  group = '';
  /** All groups that have a session for this one. */
  readonly groups: Set<string> = new Set();
  /** Milliseconds to wait after a refusal. They grow until a command is answered. */
  backoff = 0;
  isBackingOff = false;

  mayTake({ isWrite }: Forward, group: string): boolean {
    return (
      this.sent === 0 || (group === this.group && !this.isRefused && !(isWrite && this.reads > 0))
    );
  }

  take(forward: Forward, group: string): void {
    assert(forward.sequence === 0, 'a command is with one group at a time');
    assert(this.mayTake(forward, group), "a client's commands do not overtake each other");
    if (this.countSent()) {
      this.group = group;
      this.groups.add(group);
    }
    if (!forward.isWrite) this.reads++;
  }

  override settle(forward: Forward): void {
    super.settle(forward);
    if (!forward.isWrite) this.reads--;
    assert(this.reads >= 0 && this.reads <= this.sent, 'the reads are among the sent commands');
  }
}

export function groupLaneOf(session: Session): GroupLane {
  if (session.groupLane instanceof GroupLane) return session.groupLane;
  const lane = new GroupLane(session);
  session.groupLane = lane;
  return lane;
}

export const GROUP_GONE: ErrorReply = new ErrorReply('CLUSTERDOWN The group has left the cluster');

export function isGone(view: SlotView, group: string): boolean {
  return group !== view.state.self && view.group(group)?.status === 'forgotten';
}
