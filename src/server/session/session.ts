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
  /** The session's queue in the proxy, or null until one of its commands is proxied. */
  proxied: {
    readonly isIdle: boolean;
    readonly hasGoneBySlot: boolean;
    readonly usesBatches: boolean;
  } | null = null;
  /** The session's current or latest wait. The waiting list sets it. */
  waiter: Waiter | null = null;
  /** When a command of this session last stopped waiting for a leader, by the monotonic clock. */
  heldUntil = 0;
  /** Set if the client is connected to another node, which proxies its commands to this one. */
  remote: RemoteClient | null = null;
  /** The client for which this internal session works. The session waits out outages if that client does. */
  principal: Session | null = null;
  /** The command's transaction has locked other groups, so it gives up in an outage unless it was sent. */
  holdsLocks = false;

  name = '';
  libraryName = '';
  libraryVersion = '';
  db = 0;
  protocol: 2 | 3 = 2;
  user = 'default';
  authenticated = false;
  /** The client showed its certificate before this node knew the users, so it must connect again. */
  isUnidentified = false;
  passwordHash = '';
  isSecure = false;
  readonly knowsCluster: boolean = false;
  /** The client is an operator's tool, which gets the errors of an outage even on the standalone port. */
  readonly wantsErrors: boolean = false;
  isNode = false;
  readonly readOnly: boolean = false;
  replyMode: ReplyMode = 'on';
  noEvict = false;
  noTouch = false;
  /** The client has sent MONITOR. */
  isMonitor = false;
  lastCommand = 'NULL';
  /** The last command, if its repetition can skip the checks (`dispatch/repeats.ts`). */
  repeatable: object | null = null;
  commands = 0;
  /** The number of commands that the client's scripts have run. */
  scriptCommands = 0;
  /** The open transaction, between MULTI and EXEC. */
  transaction: Transaction | null = null;
  watches: Watches | null = null;
  /** The client's channels and patterns, or null if it has subscribed to none. */
  subscriptions: ClientSubscriptions | null = null;
  /** The state of CLIENT TRACKING, or null while that is off. */
  readonly tracking: ClientTracking | null = null;

  /** The client is beyond `maxclients`. It may only administrate, or turn out to be a node. */
  isSurplus = false;
  /** No more commands are read, and the connection closes when all are answered. */
  closing = false;
  /** The transport is gone; replies have nowhere to go. */
  gone = false;
  /** The client has stopped sending and may be dead: none of its commands may block. */
  hasHungUp = false;
  /** An outage has ended one of the client's commands, so no later one may begin or be sent again. */
  hasGivenUp = false;
  /** This node has run a dataset command of this client as the leader. */
  isServed = false;
  lastWrite: LogIndex = NO_INDEX;
  /** Later commands wait for the one that is under way, such as a blocking command or a login. */
  isExecuting = false;
  /** Commands are running that have not been read yet (`dispatch/pipelined-pops.ts`), so none is read. */
  stopsReading = false;
  /** The client's last blocking command has found nothing, and so its next one will probably wait. */
  expectsWait = false;
  /** The client's blocking command, from its dispatch until its reply. */
  blockedOn: PendingReply | null = null;
  /** What a blocking command has popped. It is put back if the client goes before the reply is sent. */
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

  /** Applies the client's choices and computes its mode again. Call it without any when a setting changes. */
  updateMode({
    isStandalone = this.mode.isStandalone,
    ...changes
  }: Partial<ModeChoices & Pick<Session, 'tracking' | 'wantsErrors'>> = {}): ClientMode {
    Object.assign(this, changes);
    const isHoldChosen = isStandalone && this.host.config.isChosen('raft.election-hold');
    this.mode = modeOf(this, this.host.settings, isHoldChosen, isStandalone);
    return this.mode;
  }

  /** Whether the client, at this node or another, must not get the error of an outage. */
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

  /** Like {@link outcomeHold}, for a command that has not run and waits for an outage to end. */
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

  /** The number of commands that have no reply yet. */
  get pending(): number {
    return this.replies.pending;
  }

  /** The number of pending commands without a blocked one, which may never be answered. */
  get unanswered(): number {
    return this.pending - (this.blockedOn === null ? 0 : 1);
  }

  /** Another node had applied this index when it answered, so later reads must not see an older state. */
  hasSeen(applied: number): void {
    this.lastWrite = maxIndex(this.lastWrite, asLogIndex(applied));
  }

  /** Answers the command that is being dispatched, behind the replies of earlier commands. */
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

  /** Sends a push message. It follows the pending replies, unless the client waits in a blocking command. */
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
   * Like {@link push}, but ahead of the replies of commands that have not run yet. With `isVouched`, the
   * leader has said that the unanswered proxied commands had not run when it sent the message.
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

  /** Takes the reply of a pending command, and writes it when the earlier replies are written. */
  finish(pending: PendingReply, reply: Reply): void {
    this.replies.finish(pending, reply);
  }

  forgetTransaction(): void {
    this.transaction = null;
    this.watches?.clear();
  }

  /** Whether CLIENT REPLY suppresses the reply to the current command. Asking uses up a SKIP. */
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
  /** The user whose permissions count, even if another logs in later. Empty for a node's commands. */
  readonly user: string;
  /** The slot of the command's keys, if the group is sharded. */
  slot: number = NO_SLOT;
  /** The read arrived before this node had a slot map, so {@link slot} is not computed yet. */
  predatesSlots = false;
  /** The version of the placement rules by which {@link slot} was computed. */
  rulesVersion = 0;
  /** The header of the command's log entry, or null if that would hold only the database. */
  header: EntryHeader | null = null;
  record: Buffer | null = null;
  recordStart = 0;
  /** The read's barrier is a read index that this follower has asked the leader for. */
  isFollowerRead = false;
  /** The read is a script, transaction or search that checks the permissions of {@link user} as it runs. */
  isRestricted = false;
  /** A later HELLO does not change how this reply is encoded. */
  protocol: 2 | 3;
  /** The index of a write's log entry, or the index that must be applied before a read runs. */
  index: LogIndex = NO_INDEX;
  term: Term = NO_TERM;
  bytes = 0;
  /** The leadership check that a majority must confirm before the read runs, or 0 if none is needed. */
  barrier = 0;
  /** The log's time when the read arrived. It decides which keys have expired. */
  time: UnixMs = asUnixMs(0);
  /**
   * The reply of a read that has already run, and only waits for its barrier. A write that has changed
   * nothing is such a read.
   */
  earlyReply: Reply | undefined = undefined;
  /** The form of a write that was expected to change something (`dispatch/trial-history.ts`), or -1. */
  form = -1;
  /** The read's first key or that key's slot, in case it is answered with MOVED. It is 0 without keys. */
  route: string | number = 0;
  /**
   * The command in RESP, if it may be needed again. That is so for a blocking command, and for a read that
   * another node may run when this one no longer leads.
   */
  sent: Buffer | null = null;
  /** The command in RESP, if tracking or a command log may need its arguments. */
  observed: Buffer | null = null;
  /** What to track, measure and report when the command runs, as the bits of `observation.ts`. */
  observation = 0;
  /** The command's position among those of its session. */
  order = 0;
  /** The client asked for no reply (CLIENT REPLY). */
  readonly silent: boolean;
  /** The command may block, so the usual time limits do not apply. */
  isPatient = false;
  /** When a blocking command arrived, by the monotonic clock. */
  arrivedAt = 0;
  /** With `enable-advance-time`: the sum of the advances before this blocking command arrived. */
  timeOffset: number | undefined = undefined;
  /** The command has blocked, because it did not find what it wanted at once. */
  hasWaited = false;
  /** Turns the reply into what the client gets. Without a receiver, the client gets the reply itself. */
  receiver: Receiver | null = null;
  reply: Reply = null;
  /** The approximate bytes of a push message that waits in this place, or 0 for a command's reply. */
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

  /** Returns what the client gets for the reply that has arrived. */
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
    if (this.form >= 0) this.session.host.trialHistory.applying(this.session.host.changes);
  }

  afterApply(): void {
    this.session.replies.isApplying = false;
    if (this.form >= 0)
      this.session.host.trialHistory.applied(this.form, this.session.host.changes);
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
    // Closing the link makes the client's node look for the outcome in its own log.
    if (this.session.remote !== null && this.header?.node) this.session.transport.close();
    // The entry may be truncated: reads must not wait for the log to reach its index again.
    if (this.session.lastWrite === this.index) this.session.lastWrite = NO_INDEX;
    this.session.replies.runReadsBefore(this, NOT_COMMITTED);
    this.session.finish(this, NOT_COMMITTED);
  }
}

export type SessionHost = HostOf<Session, PendingReply>;
export type Transport = TransportOf<Session>;
