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
import type { DataCommand, LocalCommand } from '../../commands/command.ts';
import { withoutReplies } from '../../commands/cross-group/verdict.ts';
import type { LocalSession, ModeChoices } from '../../commands/local.ts';
import { SharedTexts } from '../../commands/shared-texts.ts';
import type { EntryHeader } from '../../replica/entry-header.ts';
import type { Proposal } from '../../replica/proposals.ts';
import { ReplyWriter, replyBytes } from '../../resp/encoder.ts';
import { EncodedReply, isError, NO_REPLY, type Reply } from '../../resp/reply.ts';
import { NO_SLOT } from '../../slots/key-slot.ts';
import { NOT_COMMITTED } from '../errors.ts';
import { MAX_PENDING_COMMANDS, MAX_RELAYED_COMMANDS, MAX_UNREAD_REPLY_BYTES } from './bounds.ts';
import { FlowState } from './flow-state.ts';
import { type ClientMode, modeOf } from './mode.ts';
import { NOTHING } from './placeholder.ts';
import type { PortHandler } from './port.ts';
import type { Receiver } from './receiver.ts';
import { ReplyQueue } from './reply-queue.ts';
import { kindOf, type ReplyKind } from './reply-room.ts';
import {
  PUSHED,
  REPLY_FROM_ELSEWHERE,
  REPLY_OF_READ,
  REPLY_OF_WRITE,
  REPLY_READY,
} from './reply-state.ts';
import type { HostOf, TransportOf } from './session-host.ts';
import { standaloneError, standaloneReply } from './standalone-errors.ts';

/**
 * One client's conversation: its settings, and its queue of unanswered commands. Replies leave in the
 * order of the commands; one that arrives while the queue is empty is written at once.
 */
export class Session extends FlowState implements LocalSession {
  readonly id: number;
  readonly host: SessionHost;
  readonly transport: Transport;
  readonly port: PortHandler;
  mode: ClientMode;
  /** The blocking command it waits in, from the moment it was sent off. */
  blockedOn: PendingReply | null = null;
  /** What a blocking command took, until the transport has the reply. */
  unsent: { readonly pending: PendingReply; readonly reply: Reply } | null = null;
  readonly out: ReplyWriter = new ReplyWriter(this);
  readonly #queue = new ReplyQueue<PendingReply>();
  /** Of the replies that wait in the queue. */
  #texts: SharedTexts | null = null;
  /** Position of the first command that was dropped; 0: none was. */
  #gap = 0;
  /** Pending commands after which no more are read. */
  #window = MAX_PENDING_COMMANDS;
  /** Where each reply in `out` ends, for a transport that sends them one by one. */
  #replyEnds: number[] | null = null;

  constructor(setup: {
    readonly id: number;
    readonly host: SessionHost;
    readonly transport: Transport;
    readonly port: PortHandler;
    readonly authenticated: boolean;
  }) {
    super();
    this.id = setup.id;
    this.host = setup.host;
    this.transport = setup.transport;
    this.port = setup.port;
    this.authenticated = setup.authenticated;
    this.mode = this.updateMode({ isStandalone: setup.port.isStandalone === true });
  }

  /** The only way to change what the mode depends on. Without `changes`, a setting has changed. */
  updateMode(changes?: Partial<ModeChoices & Pick<Session, 'tracking'>>): ClientMode {
    this.mode = modeOf(Object.assign(this, changes), this.host.settings);
    return this.mode;
  }

  get clientId(): number {
    return this.host.clientIdBase + this.id;
  }

  keepReplyEnds(): void {
    this.#replyEnds = [];
  }

  takeReplyEnds(): readonly number[] {
    const ends = this.#replyEnds ?? [];
    this.#replyEnds = [];
    return ends;
  }

  /** Commands without a reply yet. */
  get pending(): number {
    return this.#queue.length;
  }

  /** Commands worth waiting for: a blocked one may never be answered. */
  get unanswered(): number {
    return this.pending - (this.blockedOn === null ? 0 : 1);
  }

  /** No more commands are read until some are answered and their replies read. */
  get isFull(): boolean {
    return this.pending >= this.#window || this.leavesUnread;
  }

  /** The client must read replies before it gets more. */
  get leavesUnread(): boolean {
    return this.unread > this.maxUnread || this.out.length > this.maxUnread;
  }

  /** The client sends everything before it reads anything: its replies are produced all the same. */
  answerUnread(): void {
    this.maxUnread = Number.POSITIVE_INFINITY;
    this.drain();
  }

  /** The client has read all that the transport had. */
  taken(): void {
    this.unread = 0;
    this.maxUnread = MAX_UNREAD_REPLY_BYTES;
    this.drain();
  }

  get hasWaitingRead(): boolean {
    return this.#queue.firstRead() !== undefined;
  }

  /** Whether this node has yet to run one of the commands before this one. */
  runsBefore(pending: PendingReply): boolean {
    return this.#queue.hasOwnBefore(pending);
  }

  waitingReads(): PendingReply[] {
    return this.#queue.reads();
  }

  /**
   * Waiting reads behind every write of this session that may be in the log: any leader may run
   * them. Reads before such a write run just before it is applied, or share its fate.
   */
  movableReads(): PendingReply[] {
    return this.#queue.readsAfterLastWrite();
  }

  /** Another node answered with this much applied: nothing older may be read here from now on. */
  hasSeen(applied: number): void {
    this.lastWrite = maxIndex(this.lastWrite, asLogIndex(applied));
  }

  /** Turns an enqueued command into a read on this node. */
  addRead(pending: PendingReply): void {
    pending.state = REPLY_OF_READ;
    this.#queue.noteRead(pending);
  }

  enqueue(pending: PendingReply): void {
    this.#queue.push(pending);
  }

  /** For a command that another node answers. */
  enqueueRelayed(pending: PendingReply): void {
    this.#window = MAX_RELAYED_COMMANDS;
    this.enqueue(pending);
  }

  /** Answers the command being read, in order. */
  reply(reply: Reply): void {
    // CLIENT REPLY SKIP itself gets no reply, and silences the next command.
    if (reply === NO_REPLY) {
      this.host.dirty(this);
      return;
    }
    if (this.pending === 0) {
      if (!this.takeSilence()) this.#write(reply, this.protocol, 'read');
      else this.host.dirty(this);
      return;
    }
    const pending = new PendingReply(this, REPLY_READY);
    pending.reply = reply;
    this.enqueue(pending);
  }

  /** Sends what is no reply: behind the replies that are under way, but for a command that blocks. */
  push(reply: Reply): void {
    if (this.pending > 0 && this.blockedOn === null) {
      const pending = new PendingReply(this, PUSHED);
      pending.state = REPLY_READY;
      pending.reply = reply;
      pending.pushed = replyBytes(reply);
      this.pushed += pending.pushed;
      this.transport.activate?.();
      this.enqueue(pending);
    } else this.#write(reply, this.protocol, 'push');
  }

  /** No command that is still unanswered has run, so a push may pass them all. */
  get mayPushEarly(): boolean {
    const state = this.#queue.first?.state;
    return state === undefined || state === REPLY_OF_READ || state === REPLY_OF_WRITE;
  }

  /**
   * Like {@link push}, but ahead of the replies of commands that have not run yet. `isVouched`: the leader
   * has said that of the proxied ones.
   */
  pushEarly(reply: Reply, isVouched = false): void {
    const first = this.#queue.first;
    const hasNotRun = isVouched
      ? first?.state === REPLY_FROM_ELSEWHERE
      : this.mayPushEarly && this.proxied === null;
    const isInOrder =
      this.proxied?.hasGoneBySlot !== true &&
      this.pushed === 0 &&
      first?.protocol === this.protocol;
    if (hasNotRun && isInOrder) this.#write(reply, this.protocol, 'push');
    else this.push(reply);
  }

  grants(bytes: number): boolean {
    return this.host.facts.replyRoom.grants(this, bytes);
  }

  grows(bytes: number): void {
    this.host.facts.replyRoom.grows(this, bytes);
  }

  #write(reply: Reply, protocol: 2 | 3, kind: ReplyKind, to?: PendingReply): void {
    if (this.gone) return;
    this.replyKind = kind;
    if (typeof reply === 'object' && isError(reply)) {
      if (this.isStandalone) reply = standaloneError(reply, this.lastCommand);
      this.host.countError(reply);
    } else if (this.isStandalone && reply instanceof EncodedReply)
      reply = standaloneReply(reply, this.lastCommand);
    const { length } = this.out;
    try {
      if (!this.out.fits(reply, protocol)) {
        const refusal = this.host.facts.replyRoom.refuse(this, replyBytes(reply));
        this.out.write(withoutReplies(to?.command ?? NOTHING, reply, refusal), protocol);
      }
    } catch (error) {
      if (!(error instanceof RangeError)) throw error;
      this.#unsendable(length, error);
      return;
    }
    this.#replyEnds?.push(this.out.length);
    if (!this.isDirty) this.host.dirty(this);
  }

  /** A reply is larger than a buffer can be. Without it, later replies would be misattributed. */
  #unsendable(length: number, error: RangeError): void {
    this.out.length = length;
    this.gone = true;
    this.closing = true;
    this.host.complain(
      `client ${this.clientId} closed: the reply to ${this.lastCommand} is too large: ${error.message}`,
    );
    this.transport.close();
  }

  /** A reply that was pending has arrived. */
  finish(pending: PendingReply, raw: Reply): void {
    const reply = pending.received(raw);
    if (this.#queue.first !== pending || this.leavesUnread) {
      this.#keep(pending, reply);
      return;
    }
    // Though it is answered at once: otherwise commands behind waiting reads would wait forever.
    pending.state = REPLY_READY;
    this.#answer(pending, reply);
    if (this.#queue.length > 0) this.drain();
    else if (this.closing) this.host.dirty(this);
  }

  /** Leaves a command unanswered, and all behind it: the client would take the next reply for this one. */
  drop(pending: PendingReply): void {
    this.#gap ||= pending.order;
    this.finish(pending, NOT_COMMITTED);
  }

  #keep(pending: PendingReply, reply: Reply): void {
    this.#texts ??= new SharedTexts();
    pending.reply = this.#texts.keep(reply);
    pending.state = REPLY_READY;
  }

  #answer(pending: PendingReply, reply: Reply): void {
    this.#queue.shift();
    if (this.#queue.length === 0) this.#window = MAX_PENDING_COMMANDS;
    if (this.#texts !== null && this.#queue.first?.state !== REPLY_READY) this.#texts = null;
    this.pushed -= pending.pushed;
    const isDropped = this.#gap !== 0 && pending.order >= this.#gap;
    if (!pending.silent && !isDropped) {
      const { length } = this.out;
      this.#write(reply, pending.protocol, kindOf(pending), pending);
      this.host.replied(pending, this.out.length - length);
    }
    // Nothing to send, but there is room to read on.
    else if (!this.isDirty) this.host.dirty(this);
  }

  /** Answers, in order, as many commands as possible now. */
  drain(): void {
    for (;;) {
      const pending = this.#queue.first;
      if (pending === undefined) break;
      if (this.leavesUnread) return;
      if (pending.state === REPLY_READY) this.#answer(pending, pending.reply);
      else if (
        pending.state === REPLY_OF_READ &&
        !this.isApplying &&
        this.host.readIsReady(pending)
      ) {
        pending.state = REPLY_READY;
        const reply = this.host.runRead(pending, pending.receiver === null);
        this.#answer(pending, pending.received(reply));
      } else return;
    }
    if (this.closing) this.host.dirty(this);
  }

  /**
   * A write is about to be applied: reads queued before it must not see it. They may run with an
   * unconfirmed barrier: the write was appended after they arrived, and a majority has it, so this
   * node led when they arrived. `failure`: its fate is unknown, and they get this instead.
   */
  runReadsBefore(pending: PendingReply, failure: Reply = null): void {
    for (;;) {
      const earlier = this.#queue.firstRead();
      if (earlier === undefined || earlier.order > pending.order) break;
      this.#keep(earlier, earlier.received(failure ?? this.host.runRead(earlier)));
    }
    if (this.#queue.first?.state === REPLY_READY) this.drain();
  }

  runForced(pending: PendingReply): Reply {
    return this.host.runForced(pending);
  }

  closeAfterReply(): void {
    this.closing = true;
    this.host.dirty(this);
  }

  reset(): void {
    this.forgetTransaction();
    this.host.pubsub.forget(this);
    this.resetOptions(this.host.isOpen);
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
    this.session.runReadsBefore(this);
    this.session.isApplying = true;
  }

  afterApply(): void {
    this.session.isApplying = false;
    if (this.session.hasWaitingRead) this.session.drain();
  }

  applied(reply: Reply): void {
    if (this.session.host.replyHook?.(this, reply) === true) return;
    if (this.command.kind === 'local') reply = this.session.runForced(this);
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
    this.session.runReadsBefore(this, NOT_COMMITTED);
    this.session.finish(this, NOT_COMMITTED);
  }
}

export type SessionHost = HostOf<Session, PendingReply>;
export type Transport = TransportOf<Session>;
