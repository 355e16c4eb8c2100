import {
  asLogIndex,
  asUnixMs,
  type LogIndex,
  maxIndex,
  NO_INDEX,
  NO_TERM,
  type Term,
  type UnixMs,
} from '../../base/ids.ts';
import { LIMITS } from '../../base/limits.ts';
import type { DataCommand, LocalCommand } from '../../commands/command.ts';
import type { LocalSession, ModeChoices, ReplyMode } from '../../commands/local.ts';
import type { EntryHeader } from '../../replica/entry-header.ts';
import type { Proposal } from '../../replica/proposals.ts';
import { replyBytes } from '../../resp/encoder.ts';
import { type ErrorReply, isError, NO_REPLY, type Reply } from '../../resp/reply.ts';
import { NO_SLOT } from '../../slots/key-slot.ts';
import { NOT_COMMITTED } from '../errors.ts';
import type { ClientSubscriptions } from './client-subscriptions.ts';
import type { ClientTracking } from './client-tracking.ts';
import { Share } from './flow/share.ts';
import { type ClientMode, modeOf } from './mode.ts';
import { HIDES_OUTAGES, type RemoteClient } from './observation.ts';
import { NOTHING } from './placeholder.ts';
import type { PortHandler } from './port.ts';
import type { Receiver } from './receiver.ts';
import { Replies } from './replies.ts';
import { PUSHED, REPLY_FROM_ELSEWHERE, REPLY_READY } from './reply-state.ts';
import type { HostOf, TransportOf } from './session-host.ts';
import { outageIn } from './standalone-errors.ts';
import type { Transaction } from './transaction.ts';
import type { Waiter } from './wait.ts';
import type { Watches } from './watches.ts';

const RUNS_SCRIPT = /^(eval|fcall)/;

/** One client: what its commands have set up, and the parts of the server that keep something for it. */
export class Session implements LocalSession {
  readonly id: number;
  readonly host: SessionHost;
  readonly transport: Transport;
  readonly port: PortHandler;
  mode: ClientMode;
  readonly replies: Replies<Session, PendingReply>;
  readonly share: Share<Session>;
  /** Its queue in the proxy; null until it has a proxied command. */
  proxied: {
    readonly isIdle: boolean;
    readonly hasGoneBySlot: boolean;
    readonly usesBatches: boolean;
  } | null = null;
  /** Set by the waiting list. */
  waiter: Waiter | null = null;
  /** When one of its commands has last stopped waiting for a leader, by the monotonic clock. */
  heldUntil = 0;
  /** Set for the client of another node. */
  remote: RemoteClient | null = null;
  /** Set for one of this node's own sessions while it works for a client, whose patience it shares. */
  principal: Session | null = null;
  /** Other groups are locked for its command, and can be released as long as that has not run. */
  holdsLocks = false;

  name = '';
  libraryName = '';
  libraryVersion = '';
  db = 0;
  protocol: 2 | 3 = 2;
  user = 'default';
  authenticated = false;
  /** It has shown its certificate before this node knew the users. */
  isUnidentified = false;
  passwordHash = '';
  isSecure = false;
  readonly knowsCluster: boolean = false;
  /** It is an operator's tool, which is told of an outage even on the standalone port. */
  readonly wantsErrors: boolean = false;
  isNode = false;
  readonly readOnly: boolean = false;
  replyMode: ReplyMode = 'on';
  noEvict = false;
  noTouch = false;
  /** It has sent MONITOR. */
  isMonitor = false;
  lastCommand = 'NULL';
  /** A read that may repeat without being checked, while nothing else has run (`dispatch/repeats.ts`). */
  repeatable: object | null = null;
  commands = 0;
  /** Commands that its scripts have run. */
  scriptCommands = 0;
  /** Between MULTI and EXEC. */
  transaction: Transaction | null = null;
  watches: Watches | null = null;
  /** Null: none. */
  subscriptions: ClientSubscriptions | null = null;
  /** Null: it does not keep what it reads. */
  readonly tracking: ClientTracking | null = null;

  /** Connected beyond `maxclients`: may administrate, or turn out to be a node. */
  isSurplus = false;
  /** Sends no more commands: the connection closes when everything is answered. */
  closing = false;
  /** The transport is gone; replies have nowhere to go. */
  gone = false;
  /** The client has stopped sending and may be dead: none of its commands may block. */
  hasHungUp = false;
  /** An outage has cost it a command, so no later one may begin or be sent again. */
  hasGivenUp = false;
  /** This node has run a dataset command for it as the leader. */
  isServed = false;
  lastWrite: LogIndex = NO_INDEX;
  /** An EXEC that also runs commands here is under way: later commands wait. */
  isExecuting = false;
  /** The blocking command it waits in, from the moment it was sent off. */
  blockedOn: PendingReply | null = null;
  /** What a blocking command took, until the transport has the reply. */
  unsent: { readonly pending: PendingReply; readonly reply: Reply } | null = null;

  constructor(setup: Pick<Session, 'id' | 'host' | 'transport' | 'port' | 'authenticated'>) {
    this.replies = new Replies<Session, PendingReply>(this, setup.host);
    this.share = new Share<Session>(this, setup.host.fairTurns);
    this.id = setup.id;
    this.host = setup.host;
    this.transport = setup.transport;
    this.port = setup.port;
    this.authenticated = setup.authenticated;
    this.mode = this.updateMode({ isStandalone: setup.port.isStandalone === true });
  }

  /** The only way to change what the mode depends on. Without `changes`, a setting has changed. */
  updateMode({
    isStandalone = this.mode.isStandalone,
    ...changes
  }: Partial<ModeChoices & Pick<Session, 'tracking' | 'wantsErrors'>> = {}): ClientMode {
    Object.assign(this, changes);
    const isHoldChosen = isStandalone && this.host.config.isChosen('raft.election-hold');
    this.mode = modeOf(this, this.host.settings, isStandalone, isHoldChosen);
    return this.mode;
  }

  /** Whether its client, at this node or another, must not get the error of an outage. */
  get hidesOutages(): boolean {
    if (this.remote !== null) return (this.remote.observation & HIDES_OUTAGES) !== 0;
    return (this.principal ?? this).mode.hidesOutages;
  }

  /**
   * Returns the least milliseconds for which the outcome of a command that was sent is awaited. A client that
   * has hung up has probably timed out, and will send its command again, so it gets no extra time.
   */
  get outcomeHold(): number {
    const { hasHungUp, gone } = this.principal ?? this;
    const isAwaited = this.hidesOutages && !hasHungUp && !gone && !this.host.isStopping;
    return isAwaited ? LIMITS.outageHold : 0;
  }

  /** The same for a command that has not run, and waits for an outage to end. */
  get outageHold(): number {
    return this.holdsLocks ? 0 : this.outcomeHold;
  }

  /** An outage has ended a command. A client that must not be told is closed, and no later command runs. */
  giveUp({ text }: ErrorReply): void {
    if (!this.hidesOutages || this.hasGivenUp || this.remote !== null) return;
    this.hasGivenUp = true;
    if (this.principal !== null || this.gone) return;
    this.host.complain(`client ${this.clientId} closed in place of this error: ${text}`);
    this.closeAfterReply();
  }

  /** Milliseconds for which the lack of a leader has kept the client's latest input from running. */
  get heldFor(): number {
    return Math.max(0, this.heldUntil - (this.transport.lastInteraction ?? this.heldUntil));
  }

  get clientId(): number {
    return this.host.clientIdBase + this.id;
  }

  /** Commands without a reply yet. */
  get pending(): number {
    return this.replies.pending;
  }

  /** Commands worth waiting for: a blocked one may never be answered. */
  get unanswered(): number {
    return this.pending - (this.blockedOn === null ? 0 : 1);
  }

  /** Another node answered with this much applied: nothing older may be read here from now on. */
  hasSeen(applied: number): void {
    this.lastWrite = maxIndex(this.lastWrite, asLogIndex(applied));
  }

  /** Answers the command being read, in order. */
  reply(reply: Reply): void {
    // CLIENT REPLY SKIP itself gets no reply, and silences the next command.
    if (reply === NO_REPLY) {
      this.host.dirty(this);
      return;
    }
    if (
      this.mode.hidesOutages &&
      isError(reply) &&
      outageIn(reply, RUNS_SCRIPT.test(this.lastCommand))
    )
      this.giveUp(reply);
    if (this.hasGivenUp && this.principal === null) return;
    if (this.pending === 0) {
      if (!this.takeSilence()) this.replies.write(reply, this.protocol, 'read');
      else this.host.dirty(this);
      return;
    }
    const pending = new PendingReply(this, REPLY_READY);
    pending.reply = reply;
    this.replies.enqueue(pending);
  }

  /** Answers a command that was neither queued nor run. A transaction that misses a command is aborted. */
  refuse(error: Reply): void {
    this.transaction?.abort();
    this.reply(error);
  }

  /** Sends what is no reply: behind the replies that are under way, but for a command that blocks. */
  push(reply: Reply): void {
    if (this.pending > 0 && this.blockedOn === null) {
      const pending = new PendingReply(this, PUSHED);
      pending.state = REPLY_READY;
      pending.reply = reply;
      pending.pushed = replyBytes(reply);
      this.replies.pushed += pending.pushed;
      this.transport.activate?.();
      this.replies.enqueue(pending);
    } else this.replies.write(reply, this.protocol, 'push');
  }

  /**
   * Like {@link push}, but ahead of the replies of commands that have not run yet. `isVouched`: the leader
   * has said that of the proxied ones.
   */
  pushEarly(reply: Reply, isVouched = false): void {
    const first = this.replies.first;
    const hasNotRun = isVouched
      ? first?.state === REPLY_FROM_ELSEWHERE
      : this.replies.mayPushEarly && this.proxied === null;
    const isInOrder =
      this.proxied?.hasGoneBySlot !== true &&
      this.replies.pushed === 0 &&
      first?.protocol === this.protocol;
    if (hasNotRun && isInOrder) this.replies.write(reply, this.protocol, 'push');
    else this.push(reply);
  }

  /** A reply that was pending has arrived. */
  finish(pending: PendingReply, reply: Reply): void {
    this.replies.finish(pending, reply);
  }

  forgetTransaction(): void {
    this.transaction = null;
    this.watches?.clear();
  }

  /** Whether the reply to the command being read must not be sent. */
  takeSilence(): boolean {
    if (this.replyMode === 'on') return false;
    if (this.replyMode === 'skip-next') this.replyMode = 'on';
    return true;
  }

  closeAfterReply(): void {
    this.closing = true;
    this.host.dirty(this);
  }

  reset(): void {
    this.forgetTransaction();
    this.host.pubsub.forget(this);
    this.name = '';
    this.db = 0;
    this.protocol = 2;
    // After CLIENT REPLY SKIP, this very command gets no reply.
    if (this.replyMode === 'off') this.replyMode = 'on';
    this.noEvict = false;
    this.noTouch = false;
    this.authenticated = this.host.isOpen;
    this.isUnidentified = false;
    this.isNode = false;
    this.passwordHash = '';
    this.user = 'default';
    this.updateMode({ readOnly: false, isStandalone: this.port.isStandalone === true });
  }
}

/**
 * Holds the place of one command's reply in its connection's order. One object per command that is
 * not answered at once; no promise, no closure.
 */
export class PendingReply implements Proposal {
  readonly session: Session;
  state: number;
  command: DataCommand | LocalCommand;
  request: unknown;
  readonly db: number;
  /** Whose rights count, whoever logs in behind it; empty: it is a node's own. */
  readonly user: string;
  /** In a sharded group: the slot of its keys. */
  slot: number = NO_SLOT;
  /** Read: it arrived before this node had a slot map, so {@link slot} is not computed yet. */
  predatesSlots = false;
  /** Of the placement rules by which {@link slot} was computed. */
  rulesVersion = 0;
  /** Set if its entry needs more than the database. */
  header: EntryHeader | null = null;
  record: Buffer | null = null;
  recordStart = 0;
  /** Read: its barrier is a read index that this follower has asked the leader for. */
  isFollowerRead = false;
  /** Read: it runs other commands, with the permissions of {@link user}. */
  isRestricted = false;
  /** A later HELLO does not change how this reply is encoded. */
  protocol: 2 | 3;
  /** Write: its entry. Read: the index that must be applied before it runs. */
  index: LogIndex = NO_INDEX;
  term: Term = NO_TERM;
  bytes = 0;
  /** Read: the barrier that must be confirmed before it runs. */
  barrier = 0;
  /** Read: the log's time when it arrived. */
  time: UnixMs = asUnixMs(0);
  /** Read: for MOVED, its first key or the cluster slot of that; 0 without keys. */
  route: string | number = 0;
  /**
   * The command in RESP, if it may be needed again: a read that another node may run when this one
   * no longer leads, or a blocking command.
   */
  sent: Buffer | null = null;
  /** The same, if tracking or a command log may need its arguments. */
  observed: Buffer | null = null;
  /** See observation.ts. */
  observation = 0;
  /** Its position among the session's commands. */
  order = 0;
  /** The client asked for no reply (CLIENT REPLY). */
  readonly silent: boolean;
  /** It may wait long for its answer: time limits do not apply. */
  isPatient = false;
  /** Blocking command: when it arrived, by the monotonic clock. */
  arrivedAt = 0;
  /** With `enable-advance-time`: the sum of the advances before this blocking command arrived. */
  timeOffset: number | undefined = undefined;
  /** It did not find what it wanted at once. */
  hasWaited = false;
  /** Turns the reply into what the client gets; null: the client gets the reply itself. */
  receiver: Receiver | null = null;
  reply: Reply = null;
  /** Bytes, about, if it is no reply but was pushed. */
  pushed = 0;

  constructor(
    session: Session,
    state: number,
    command: DataCommand | LocalCommand = NOTHING,
    request?: unknown,
  ) {
    this.session = session;
    this.state = state;
    this.command = command;
    this.request = request;
    this.db = session.db;
    this.user = session.isNode ? '' : session.user;
    this.protocol = session.protocol;
    this.silent = state !== PUSHED && session.takeSilence();
  }

  /** The reply has arrived, from wherever. */
  received(reply: Reply): Reply {
    return this.receiver === null ? reply : this.receiver.receive(reply);
  }

  /** Milliseconds of its timeout that a blocking command has used up. */
  waitedUntil(now: number): number {
    return this.isPatient ? Math.floor(now - this.arrivedAt) : 0;
  }

  get isGone(): boolean {
    return this.session.gone || (this.session.hasHungUp && this.isPatient);
  }

  beforeApply(): void {
    this.session.replies.runReadsBefore(this);
    this.session.replies.isApplying = true;
  }

  afterApply(): void {
    this.session.replies.isApplying = false;
    if (this.session.replies.hasWaitingRead) this.session.replies.drain();
  }

  applied(reply: Reply): void {
    if (this.session.host.services.slots?.takesReply(this, reply) === true) return;
    if (this.command.kind === 'local') reply = this.session.host.runForced(this);
    const changesUsers =
      this.command.kind !== 'local' && this.command.changesUsersFor !== undefined;
    if (changesUsers) this.session.host.access.acknowledge(this, reply);
    else this.session.finish(this, reply);
    if (this.session.tracking !== null) this.session.host.pubsub.tracking.sendDeferred();
  }

  outcomeUnknown(): void {
    // Without its link, the client's node turns to its own log.
    if (this.session.remote !== null && this.header?.node) this.session.transport.close();
    // The entry may be truncated: reads must not wait for the log to reach its index again.
    if (this.session.lastWrite === this.index) this.session.lastWrite = NO_INDEX;
    this.session.replies.runReadsBefore(this, NOT_COMMITTED);
    this.session.finish(this, NOT_COMMITTED);
  }
}

export type SessionHost = HostOf<Session, PendingReply>;
export type Transport = TransportOf<Session>;
