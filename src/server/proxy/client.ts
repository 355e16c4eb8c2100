import { assert } from '../../base/assert.ts';
import type { UnixMs } from '../../base/ids.ts';
import { LIMITS } from '../../base/limits.ts';
import { Queue } from '../../base/queue.ts';
import { notRun } from '../../commands/two-phase.ts';
import { interruptedAt, interruption } from '../../replica/outcomes/interruption.ts';
import { EncodedReply, ErrorReply, isError, type Reply } from '../../resp/reply.ts';
import { NO_REPLY_FROM_GROUP, NOT_SENT } from '../errors.ts';
import type { Shared } from '../node/shared.ts';
import { decodeCommand } from '../observe/carried.ts';
import { BAD_REPLY, decoded } from '../session/decoded.ts';
import { REPLY_FROM_ELSEWHERE } from '../session/reply-state.ts';
import type { PendingReply, Session } from '../session/session.ts';
import { outageIn } from '../session/standalone-errors.ts';
import {
  type ClientQueue,
  type Destination,
  hasEffect,
  ProxiedCommand,
  queueOf,
} from './client-queue.ts';
import { mayWaitOn, timeoutOf } from './deadlines.ts';
import { Fates } from './fates.ts';
import type { Verdict } from './in-doubt.ts';
import type { Link, LinkEvents } from './link.ts';
import { MemberLink, type MemberLinkHost } from './member-link.ts';
import type { ProxyObservation } from './observation.ts';
import { OverduePops } from './overdue-pops.ts';
import {
  ANSWERED_AS_READ,
  ANSWERED_LATE,
  HANDED_BACK,
  NOT_LEADING,
  NOT_RUN,
  type ProxyReplyHead,
  type UnblockWhy,
} from './protocol.ts';
import { resumedAt, unblockedReply } from './resending.ts';

/** The most milliseconds between two attempts that a leader refuses. The first is repeated at once. */
const MAX_BACKOFF = 20;
/** After a batch has failed, this many commands are sent singly. Each further failure multiplies them. */
const SINGLES_FACTOR = 10;
/** The first byte of an encoded error. */
const MINUS = 45;
const HELD_IN_VAIN = new ErrorReply(
  'CLUSTERDOWN the leader cannot run the command. See balsa-admin cluster status',
);

export interface ProxyStats {
  requests: number;
  failedRequests: number;
  failedResponses: number;
  /** Commands sent again, because a log showed that they had not run. */
  resent: number;
  /** Commands whose reply was lost, and was then found in a log. */
  recovered: number;
}

/** Decides where the proxy sends a command in a sharded cluster. */
export interface SlotRouting {
  /** Whether a command that was meant for this group's leader, and has not run, follows the slot map. */
  wants(pending: PendingReply, body: Buffer, wasRefused: boolean): boolean;
  /** Returns the destination of a command that follows the slot map, its error, or null if it must wait. */
  destinationOf(command: ProxiedCommand): Destination | ErrorReply | null;
  /** Returns the command's error if it has waited long enough for a destination, and otherwise null. */
  timeoutOf(command: ProxiedCommand): ErrorReply | null;
}

/** How the proxy reaches other groups. Without it, every command goes to this group's leader. */
export interface GroupRouting {
  readonly policy: SlotRouting;
  /** The links to the leaders of other groups. */
  readonly links: { flush(): void; close(): void };
  /** `take` returns whether the first commands of a pipeline have joined a batch across groups. */
  readonly batches: { take(queue: ClientQueue): boolean; flush(): void };
}

interface Parts extends MemberLinkHost, Pick<Shared, 'own' | 'touch'> {
  readonly dispatcher: {
    /** Runs a command that no other node has run, since this node now leads. It keeps its place in order. */
    runHere(pending: PendingReply, body: Buffer): void;
    readHere(pending: PendingReply, body: Buffer, time: UnixMs): Reply | undefined;
  };
}

type Next = Destination | ErrorReply | 'here';

/**
 * How a command travels when this node cannot run it. It runs exactly once, and in its client's order.
 *
 * 1. It joins its client's queue.
 * 2. At the front it gets a destination: this group's leader (`member-link.ts`), or by the slot map another
 *    group's leader or this node's coordinator ({@link SlotRouting}). It is sent as soon as the client has no
 *    unanswered command elsewhere. If this node leads by then, it runs here. A pipeline that would wait like
 *    this again and again goes in batches instead (`features/sharding/pipelines/`).
 * 3. A reply goes to the client. After a refusal the command has not run, and returns to the queue.
 * 4. If the reply is lost, the link finds out from the group's log whether it has run (`in-doubt.ts`).
 * 5. A command that no leader takes in time gets an error. TIMEOUT means that its outcome is unknown.
 */
export class ProxyClient implements LinkEvents {
  readonly #host: Parts;
  readonly #observation: ProxyObservation;
  readonly member: MemberLink;
  readonly fates: Fates;
  routing: GroupRouting | undefined;
  readonly #overdue: OverduePops;
  /** The queues in which a command waits to be sent. */
  readonly #backlog: Set<ClientQueue> = new Set();
  /** The queues of the backlog whose pipeline is still being read. They advance at the end of the turn. */
  readonly #gathering: Queue<ClientQueue> = new Queue();
  #isClosed = false;
  /** The number of commands that are sent, and neither answered nor refused yet. */
  outstanding = 0;
  #waiting = 0;
  /** What the leader of this node's group had applied when it sent its last reply. */
  leaderApplied = 0;
  readonly stats: ProxyStats = {
    requests: 0,
    failedRequests: 0,
    failedResponses: 0,
    resent: 0,
    recovered: 0,
  };

  constructor(host: Parts, observation: ProxyObservation) {
    this.#host = host;
    this.#observation = observation;
    this.member = new MemberLink(host, observation, this);
    this.fates = new Fates(
      this.member.unanswered,
      (...read) => host.dispatcher.readHere(...read),
      observation,
    );
    this.#overdue = new OverduePops(host, (command, reply) => this.finish(command, reply));
    const { events } = host;
    events.leadershipChanged.add(() => this.advanceAll());
    events.turnEnded.add(() => {
      if (this.#backlog.size > 0) this.advanceAll();
    });
    events.tick.add(() => {
      for (const queue of this.#backlog) this.#expire(queue);
    });
    events.sessionClosed.add((session) => this.#sessionClosed(session));
    events.closing.add(() => this.#close());
  }

  get inDoubt(): number {
    return this.member.inDoubt.count;
  }

  /** Whether the session's next command must wait until its proxied ones are answered. */
  isFullFor(session: Session): boolean {
    if (session.proxied?.isIdle !== false) return false;
    const count = this.outstanding + this.#waiting;
    return count >= LIMITS.proxiedCommands || queueOf(session).bytes > LIMITS.proxiedBytes;
  }

  /** Proxies a command. Its reply always comes, sooner or later. */
  forward(
    pending: PendingReply,
    body: Buffer,
    address?: Partial<Pick<ProxiedCommand, 'isBySlot' | 'group' | 'client'>>,
  ): void {
    this.stats.requests++;
    pending.state = REPLY_FROM_ELSEWHERE;
    const command = new ProxiedCommand(pending, body, this.#host.now());
    if (address !== undefined) Object.assign(command, address);
    const { queue } = command;
    queue.bytes = (queue.isIdle ? 0 : queue.bytes) + body.length;
    const next = queue.waiting.length === 0 ? this.#next(command) : null;
    if (command.isBySlot && queue.isIdle && pending.session.transport.hasMoreInput === true) {
      this.#gathering.push(queue);
      this.#host.touch();
    } else if (next !== null) {
      this.#go(command, next);
      return;
    }
    this.#wait(command);
    const mayWait = command.isBySlot || this.#host.settings.raftElectionHold > 0;
    if (!mayWait && this.member.connections.current === null) this.#expire(queue);
  }

  /** This node has lost the lead. Its clients' entries are in doubt, as if it had proxied them. */
  takeOver(proposals: readonly PendingReply[]): void {
    const { replica } = this.#host.node;
    const before = this.member.unanswered.size;
    if (replica !== null) this.member.takeOver(proposals, replica);
    this.outstanding += this.member.unanswered.size - before;
  }

  /** Sends what has been gathered in this turn. */
  flush(): void {
    while (this.#gathering.length > 0) this.advance(this.#gathering.shift() as ClientQueue);
    this.routing?.batches.flush();
    this.member.connections.flush();
    this.routing?.links.flush();
  }

  advanceAll(): void {
    for (const queue of this.#backlog) if (queue.sent === 0) this.advance(queue);
  }

  advance(queue: ClientQueue): void {
    const { waiting, session } = queue;
    for (let command = waiting[0]; command !== undefined; command = waiting[0]) {
      const next = this.#next(command);
      if (next === null) return;
      if (queue.sent === 0 && command.isBySlot && !session.hasGivenUp) {
        queue.usesBatches = waiting.length > 1 && this.routing?.batches.take(queue) === true;
        if (queue.usesBatches) return;
      }
      this.#takeOut(command);
      command.sentAt = this.#host.now();
      this.#go(command, next);
    }
    if (queue.sent > 0) return;
    if (session.gone) for (const destination of queue.destinations) destination.forget?.(queue);
    // A command that waits for the proxied ones goes on when the session is flushed.
    else session.host.dirty(session);
  }

  /** Returns what happens now to the first unsent command of a queue, or null if it must wait. */
  #next(command: ProxiedCommand): Next | null {
    const next = this.#routeOf(command);
    if (next === null || next instanceof ErrorReply || !this.#overdue.accepts(command)) return next;
    return command.queue.sent === 0 ? this.#overdue : null;
  }

  #routeOf(command: ProxiedCommand): Next | null {
    const { queue, pending, body, wasRefused } = command;
    const { node } = this.#host;
    const policy = this.routing?.policy;
    if (queue.isBackingOff || this.#isClosed) return null;
    if (queue.session.hasGivenUp) return queue.sent === 0 ? NOT_SENT : null;
    command.isBySlot ||= policy?.wants(pending, body, wasRefused) === true;
    if (
      !command.isBySlot &&
      node.replica?.servesReads === true &&
      node.replica.raft.acceptsProposals
    )
      return queue.sent === 0 ? 'here' : null;
    queue.hasRunHere &&= pending.session.replies.runsBefore(pending);
    if (queue.hasRunHere) return null;
    const next = command.isBySlot && policy ? policy.destinationOf(command) : this.member;
    if (next instanceof ErrorReply && outageIn(next, false) && mayWaitOn(command, this.#host.now()))
      return null;
    if (next === null || next instanceof ErrorReply) return queue.sent === 0 ? next : null;
    return queue.maySendTo(next) && next.accepts(command) ? next : null;
  }

  #go(command: ProxiedCommand, next: Next): void {
    const { queue, pending } = command;
    if (next === 'here') {
      assert(queue.sent === 0, 'a command runs here only when none of its client is elsewhere');
      queue.hasRunHere = true;
      this.#host.dispatcher.runHere(pending, command.body);
    } else if (next instanceof ErrorReply) {
      if (outageIn(next, false)) pending.session.giveUp(next);
      pending.session.finish(pending, next);
    } else {
      queue.noteSent(command, next);
      this.outstanding++;
      next.send(command);
      this.#host.touch();
    }
  }

  #wait(command: ProxiedCommand): void {
    command.queue.wait(command);
    this.#waiting++;
    if (command.queue.waiting.length === 1) this.#backlog.add(command.queue);
  }

  #takeOut(command: ProxiedCommand): void {
    const { waiting } = command.queue;
    const taken = waiting[0] === command ? waiting.shift() : waiting.pop();
    assert(taken === command && this.#waiting > 0, 'a command leaves its queue at one of the ends');
    this.#waiting--;
    if (waiting.length === 0) this.#backlog.delete(command.queue);
  }

  #settle(command: ProxiedCommand): void {
    command.queue.settle(command);
    this.outstanding--;
  }

  /** Answers a command whose destination is a part of this node, such as the coordinator. */
  finish(command: ProxiedCommand, reply: Reply): void {
    this.#settle(command);
    this.#deliver(command, reply);
    if (command.queue.sent === 0) this.advance(command.queue);
  }

  #deliver({ pending }: ProxiedCommand, reply: Reply): void {
    // Only a reader node serves a local read behind a command that was routed by its slot.
    if (this.#host.settings.raftReader) pending.session.hasSeen(this.leaderApplied);
    pending.session.finish(pending, reply);
  }

  /** The first commands of a queue join a batch. Either {@link finish} or {@link sendSingly} follows. */
  handOver(commands: readonly ProxiedCommand[], to: Destination): void {
    for (const command of commands) {
      this.#takeOut(command);
      command.queue.noteSent(command, to);
    }
    this.outstanding += commands.length;
  }

  /** Requeues the commands of a batch that has had no effect. The later ones may join another batch. */
  sendSingly(commands: readonly ProxiedCommand[]): void {
    const singles = SINGLES_FACTOR ** ++(commands[0] as ProxiedCommand).queue.failedBatches;
    for (const [i, command] of commands.entries()) {
      this.#settle(command);
      command.goesSingly = i < singles;
      command.waitsSince = this.#host.now();
      this.#retry(command);
      if (command.queue.sent === 0) this.advance(command.queue);
    }
  }

  replied(
    link: Link,
    command: ProxiedCommand,
    { status, applied }: ProxyReplyHead,
    body: Buffer,
  ): void {
    const { queue } = command;
    this.#settle(command);
    if (status === HANDED_BACK) {
      if (!queue.isRefused) this.#backOff(queue);
      if (mayWaitOn(command, this.#host.now())) this.#retry(command);
      else this.#refuse(command, HELD_IN_VAIN);
    } else if (status === NOT_LEADING || status === NOT_RUN) {
      if (status === NOT_RUN && link.isToOwnGroup) command.refusedAt = applied;
      // The leader has held the command for long, as in a pause, so this is not one of many quick refusals.
      const heldFor = this.#host.now() - command.sentAt;
      if (heldFor > this.#host.settings.raftProxyResponseTimeout / 2) queue.refusals = 0;
      if (!queue.isRefused) this.#backOff(queue);
      // A new election has its own hold time, but repeated refusals of one leader share a deadline.
      if (status === NOT_LEADING || !command.wasRefused || queue.refusals <= 1)
        command.waitsSince = this.#host.now();
      command.wasRefused = true;
      this.#retry(command);
    } else {
      queue.refusals = 0;
      if (link.isToOwnGroup) this.leaderApplied = applied;
      command.pending.hasWaited = status === ANSWERED_LATE;
      this.#observation.answered(command);
      if (body.length === 0) this.stats.failedResponses++;
      const reply = body.length === 0 ? BAD_REPLY : new EncodedReply(body);
      this.#answer(link, command, reply, status !== ANSWERED_AS_READ);
    }
    this.advance(queue);
  }

  /** Delays the next attempt. A refused command came late, or its slot is moving or has just moved. */
  #backOff(queue: ClientQueue): void {
    queue.isRefused = true;
    const delay = Math.min(MAX_BACKOFF, queue.refusals++);
    if (delay === 0) return;
    queue.isBackingOff = true;
    this.#host.world.timers.after(delay, () => {
      this.#expire(queue);
      queue.isBackingOff = false;
      this.advance(queue);
    });
  }

  decided(
    link: Link,
    command: ProxiedCommand,
    verdict: Exclude<Verdict, 'blocked'>,
    error: ErrorReply | null,
  ): void {
    const { pending, body } = command;
    this.#settle(command);
    if (verdict === 'answer') {
      this.stats.recovered++;
      if (link.isToOwnGroup) this.leaderApplied = Math.max(this.leaderApplied, link.applied);
      this.#answer(link, command, command.reply);
    } else if (verdict === 'resend') {
      assert(!command.isWrite || command.fate === 'unseen', 'a write in the log is not resent');
      this.stats.resent++;
      command.isWrite = hasEffect(pending);
      this.#retry(command);
    } else if (verdict === 'refused') {
      const request =
        pending.command.kind === 'local' ? null : pending.command.parse(decodeCommand(body));
      this.#refuse(command, isError(request) ? request : NOT_SENT);
    } else {
      this.stats.failedResponses++;
      pending.session.giveUp(error ?? NO_REPLY_FROM_GROUP);
      if (pending.receiver?.onOverdue !== undefined)
        this.#host.logger.warning(
          `The outcome of a blocking pop in database ${pending.db} stays unknown. Check its queues for a lost job`,
        );
      if (error === null && !pending.isPatient) pending.session.replies.drop(pending);
      else pending.session.finish(pending, pending.isPatient ? interruption() : error);
    }
  }

  #answer(link: Link, command: ProxiedCommand, reply: Reply, mayHaveEntry = true): void {
    const { pending } = command;
    const position = pending.isPatient ? interruptedAt(reply) : null;
    if (position !== null) {
      command.body = resumedAt(command.body, position);
      command.waitsSince = this.#host.now();
      pending.sent = command.body;
      this.#retry(command);
      return;
    }
    const hasFailed = reply instanceof EncodedReply && reply.bytes[0] === MINUS;
    if (hasFailed) pending.session.host.countError(decoded(reply));
    const isAppliedHere = mayHaveEntry && command.isWrite && link.isToOwnGroup;
    if (!isAppliedHere) this.#observation.count(command, hasFailed);
    this.#deliver(command, reply);
  }

  /** Requeues a command that has had no effect, unless its client no longer waits for it. */
  #retry(command: ProxiedCommand): void {
    const { pending, unblocked } = command;
    pending.hasWaited = false;
    pending.earlyReply = undefined;
    if (unblocked !== null) pending.session.finish(pending, unblockedReply(pending, unblocked));
    // The next leader would never learn that its client has gone.
    else if (pending.isGone) this.#refuse(command, NOT_SENT);
    else this.#wait(command);
  }

  /** Fails a command that has not run. A blocked client is disconnected instead: workers exit on errors. */
  #refuse({ pending }: ProxiedCommand, error: ErrorReply): void {
    this.stats.failedRequests++;
    if (outageIn(error, false)) pending.session.giveUp(error);
    pending.session.finish(
      pending,
      pending.isPatient ? interruption() : notRun(pending.command, error),
    );
  }

  /** Gives up commands that no leader has taken, unless they only wait for earlier ones to be settled. */
  #expire(queue: ClientQueue): void {
    const { waiting } = queue;
    this.advance(queue);
    if (queue.sent > 0 && queue.hasGoneBySlot && !queue.isRefused)
      for (const command of waiting) command.waitsSince = this.#host.now();
    for (
      let command = waiting[0];
      command !== undefined && queue.sent === 0;
      command = waiting[0]
    ) {
      const error = this.#isClosed ? NOT_SENT : timeoutOf(this.#host, this, command);
      if (error === null) return;
      this.#takeOut(command);
      this.#refuse(command, error);
      this.advance(queue);
    }
  }

  /** Ends a client's blocking command. Returns false if none is proxied. */
  unblock(session: Session, why: UnblockWhy): boolean {
    const command = session.proxied === null ? null : queueOf(session).blocked;
    if (command === null || command.pending !== session.blockedOn) return false;
    const { queue, pending } = command;
    command.unblocked = why;
    // If the link is down, the command ends when it would be sent again.
    if (command.isSent) queue.destination?.unblock?.(queue, why);
    else if (queue.waiting.at(-1) === command) {
      this.#takeOut(command);
      session.finish(pending, unblockedReply(pending, why));
    }
    return true;
  }

  #sessionClosed(session: Session): void {
    if (session.proxied === null) return;
    const queue = queueOf(session);
    for (const command of [...queue.waiting]) this.#takeOut(command);
    // What a blocking command has taken is put back from here, so its reply must still come. At level 1
    // the leader does that.
    const isUntraced = queue.destination === this.member && queue.blocked?.isTraced === false;
    if (isUntraced) this.member.forget(queue);
    else this.unblock(session, 'hung-up');
    this.advance(queue);
  }

  #close(): void {
    this.#isClosed = true;
    this.member.connections.close();
    this.member.inDoubt.close();
    this.routing?.links.close();
    for (const queue of this.#backlog) this.#expire(queue);
  }
}
