import { assert } from '../../../base/assert.ts';
import { publishes } from '../../../commands/pubsub/publish.ts';
import type { UnblockWhy } from '../../proxy/protocol.ts';
import type { RelayLane } from '../../session/flow-state.ts';
import type { PendingReply, Session } from '../../session/session.ts';

/** A client's command on its way to the group that serves its slot. */
export class Forward {
  readonly pending: PendingReply;
  readonly lane: GroupLane;
  /** The command in RESP. */
  body: Buffer;
  /** It becomes an entry, and must not run twice. */
  readonly isWrite: boolean;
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

  constructor(pending: PendingReply, body: Buffer, now: number) {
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

/**
 * One session's forwarded commands. To keep their order, they are with one group at a time. A write also
 * waits for the reads before it: they could not be repeated once it has run.
 */
export class GroupLane implements RelayLane {
  readonly session: Session;
  /** In the order of the session's commands. */
  readonly waiting: Forward[] = [];
  /** Commands sent and not settled, and the reads among them. */
  sent = 0;
  reads = 0;
  /** Of the commands that were added since it was last idle. */
  bytes = 0;
  /** The group that has the sent commands, or had the last ones. */
  group = '';
  /** All groups that have a session for this one. */
  readonly groups: Set<string> = new Set();
  attempt = 0;
  /** The group has refused a command, and so refuses those behind it. */
  isRefused = false;
  /** Milliseconds to wait after a refusal. They grow until a command is answered. */
  backoff = 0;
  isBackingOff = false;
  /** Its latest blocking command. */
  blocked: Forward | null = null;

  constructor(session: Session) {
    this.session = session;
  }

  get isIdle(): boolean {
    return this.sent === 0 && this.waiting.length === 0;
  }

  mayTake({ isWrite }: Forward, group: string): boolean {
    return (
      this.sent === 0 || (group === this.group && !this.isRefused && !(isWrite && this.reads > 0))
    );
  }

  take(forward: Forward, group: string): void {
    assert(forward.sequence === 0, 'a command is with one group at a time');
    assert(this.mayTake(forward, group), "a client's commands do not overtake each other");
    if (this.sent++ === 0) {
      this.attempt++;
      this.isRefused = false;
      this.group = group;
      this.groups.add(group);
    }
    if (!forward.isWrite) this.reads++;
  }

  settle(forward: Forward): void {
    assert(forward.sequence !== 0, 'a forwarded command is settled once per attempt');
    forward.sequence = 0;
    this.sent--;
    if (!forward.isWrite) this.reads--;
    assert(this.reads >= 0 && this.reads <= this.sent, 'the reads are among the sent commands');
  }

  /** Puts a command, new or refused, at its place in the session's order. */
  wait(forward: Forward): void {
    assert(forward.sequence === 0, 'a command is not sent again while its fate is open');
    const { waiting } = this;
    let at = waiting.length;
    while (at > 0 && (waiting[at - 1]?.pending.order ?? 0) > forward.pending.order) at--;
    waiting.splice(at, 0, forward);
  }
}

export function groupLaneOf(session: Session): GroupLane {
  if (session.groupLane instanceof GroupLane) return session.groupLane;
  const lane = new GroupLane(session);
  session.groupLane = lane;
  return lane;
}
