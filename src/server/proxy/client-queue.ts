import { assert } from '../../base/assert.ts';
import { NO_TERM, type Term } from '../../base/ids.ts';
import { Queue } from '../../base/queue.ts';
import { publishes } from '../../commands/pubsub/publish.ts';
import type { Reply } from '../../resp/reply.ts';
import type { PendingReply, Session } from '../session/session.ts';
import type { LeaderConnection } from './leader-connection.ts';
import type { UnblockWhy } from './protocol.ts';

/** Runs proxied commands: a link to a leader, or a part of this node that involves several groups. */
export interface Destination {
  /** Whether it can take the command now, behind those of the same client that it has. */
  accepts(command: ProxiedCommand): boolean;
  /** It never answers at once. */
  send(command: ProxiedCommand): void;
  /** The command is answered, refused or given up. */
  settled?(command: ProxiedCommand): void;
  /** Ends the client's blocking command. */
  unblock?(queue: ClientQueue, why: UnblockWhy): void;
  /** The client is gone. */
  forget?(queue: ClientQueue): void;
}

/** A command that is not run where it arrived. */
export class ProxiedCommand {
  readonly pending: PendingReply;
  readonly queue: ClientQueue;
  /** The command in RESP. */
  body: Buffer;
  /** It has an effect, so it must not run twice. */
  isWrite: boolean;
  /** It follows the slot map. Otherwise it goes to this group's leader. */
  isBySlot = false;
  /** The group that runs it, if it has no keys and is not for this node's group. */
  group: string | undefined = undefined;
  /** Whom it is sent for. That is not its session if it is one of this node's own commands. */
  client: Session;
  /** When it was last sent. */
  sentAt: number;
  /** Since when it has found no leader to take it. */
  waitsSince: number;
  isSent = false;
  /** Its number on the link of its latest attempt. */
  sequence = 0;
  /** It was in a batch that has failed, and joins no other. */
  goesSingly = false;
  /** A leader has refused it. */
  wasRefused = false;
  /** What the leader of this node's group had applied when it refused the command, if it has. */
  refusedAt: number | null = null;
  /** Its entry names this node as its origin, so the log tells whether it has run. */
  isTraced = false;
  /** What the log has told of its latest attempt. `unknown` means that it may have run unseen. */
  fate: 'unseen' | 'parked' | 'ended' | 'unknown' = 'unseen';
  /** Set once its fate is `ended`. */
  reply: Reply = null;
  /** Set once its client wants a blocking command to end. */
  unblocked: UnblockWhy | null = null;

  constructor(pending: PendingReply, body: Buffer, now: number) {
    const { session, isPatient } = pending;
    this.pending = pending;
    this.queue = queueOf(session);
    this.body = body;
    this.isWrite = hasEffect(pending);
    this.client = session;
    this.sentAt = now;
    this.waitsSince = now;
    if (isPatient) this.queue.blocked = this;
  }
}

/**
 * One client's proxied commands, in order. They are with one destination at a time. When that changes, or a
 * command is refused, the next ones wait until all sent ones are settled, so that none overtakes another.
 */
export class ClientQueue {
  readonly session: Session;
  readonly waiting: ProxiedCommand[] = [];
  /** The number of commands that are sent and not settled. */
  sent = 0;
  /** The sent reads, in order. A settled one stays until it is the first. */
  readonly reads: Queue<ProxiedCommand> = new Queue();
  /** The bytes of the commands that were added since it was last idle. */
  bytes = 0;
  /** Its latest blocking command. No other command follows one until it has ended. */
  blocked: ProxiedCommand | null = null;
  /** It has the sent commands, or had the last ones. */
  destination: Destination | null = null;
  /** All that may remember this client. */
  readonly destinations: Set<Destination> = new Set();
  /** For this group's leader: where the sent commands went. Null if no reply will come from there. */
  connection: LeaderConnection | null = null;
  term: Term = NO_TERM;
  /** Rises whenever a command is sent while no other is under way. */
  attempt = 0;
  /** The leader has refused a command of this attempt, and so refuses those behind it. */
  isRefused = false;
  /** The attempts that were refused since a command was last answered. */
  refusals = 0;
  isBackingOff = false;
  /** A command has followed the slot map, so replies and invalidations may come by different links. */
  hasGoneBySlot = false;
  /** Its latest pipeline went in batches, so the next one begins here even if this node could run it. */
  usesBatches = false;
  /** How many of its batches in a row have failed. */
  failedBatches = 0;
  /** This node has become the leader, and has begun to run commands of this queue itself. */
  hasRunHere = false;

  constructor(session: Session) {
    this.session = session;
  }

  get isIdle(): boolean {
    return this.sent === 0 && this.waiting.length === 0;
  }

  /** Puts a command, new or refused, at its place in the client's order. */
  wait(command: ProxiedCommand): void {
    assert(!command.isSent, 'a command is not sent again while its fate is open');
    const { waiting } = this;
    let at = waiting.length;
    while (at > 0 && (waiting[at - 1]?.pending.order ?? 0) > command.pending.order) at--;
    if (at === waiting.length) waiting.push(command);
    else waiting.splice(at, 0, command);
  }

  maySendTo(destination: Destination): boolean {
    return this.sent === 0 || (destination === this.destination && !this.isRefused);
  }

  noteSent(command: ProxiedCommand, destination: Destination): void {
    assert(!command.isSent, 'a command is with one destination at a time');
    assert(this.maySendTo(destination), "a client's commands do not overtake each other");
    if (this.sent++ === 0) {
      this.attempt++;
      this.isRefused = false;
      if (destination !== this.destination) this.destinations.add(destination);
      this.destination = destination;
    }
    this.hasGoneBySlot ||= command.isBySlot;
    command.isSent = true;
    command.fate = 'unseen';
    if (!command.isWrite && !publishes(command.pending.command)) this.reads.push(command);
  }

  /** This node will not see the state just before this write, so it cannot run the earlier reads itself. */
  forgetReadsBefore({ pending }: ProxiedCommand): void {
    const { reads } = this;
    while (reads.first !== undefined && reads.first.pending.order < pending.order) reads.shift();
  }

  settle(command: ProxiedCommand): void {
    assert(command.isSent && this.sent > 0, 'a command is settled once per attempt');
    this.destination?.settled?.(command);
    command.isSent = false;
    this.sent--;
    while (this.reads.first?.isSent === false) this.reads.shift();
  }
}

/** Returns the session's queue, which is created with its first proxied command. */
export function queueOf(session: Session): ClientQueue {
  session.proxied ??= new ClientQueue(session);
  return session.proxied as ClientQueue;
}

export function hasEffect({ command, isPatient }: PendingReply): boolean {
  return command.kind !== 'read' || isPatient || publishes(command);
}

/** Whether a command stays through any outage, because it may take an element or put one back. */
export function awaitsOutcome({ isPatient, receiver }: PendingReply): boolean {
  return isPatient || receiver?.onOverdue !== undefined;
}

/** Ends the wait of the client of such a command. What it turns out to have taken is then put back. */
export function reportOverdue({ isPatient, receiver, session }: PendingReply): void {
  if (isPatient && !session.gone) session.transport.close();
  else receiver?.onOverdue?.();
}
