import { assert } from '../../base/assert.ts';
import type { DataCommand, LocalCommand } from '../../commands/command.ts';
import { SharedTexts } from '../../commands/shared-texts.ts';
import { withoutReplies } from '../../commands/two-phase.ts';
import { ReplyWriter, replyBytes } from '../../resp/encoder.ts';
import { EncodedReply, type ErrorReply, isError, type Reply } from '../../resp/reply.ts';
import { NOT_COMMITTED } from '../errors.ts';
import { MAX_PENDING_COMMANDS, MAX_RELAYED_COMMANDS, MAX_UNREAD_REPLY_BYTES } from './bounds.ts';
import type { ClientMode } from './mode.ts';
import { NOTHING } from './placeholder.ts';
import type { Receiver } from './receiver.ts';
import { ReplyQueue } from './reply-queue.ts';
import { kindOf, type ReplyKind } from './reply-room.ts';
import { REPLY_OF_READ, REPLY_OF_WRITE, REPLY_READY } from './reply-state.ts';
import type { HostOf, TransportOf } from './session-host.ts';
import { outageIn, standaloneError, standaloneReply } from './standalone-errors.ts';

/** What this file needs of a `PendingReply`. Importing that class would close a cycle. */
interface Queued {
  order: number;
  state: number;
  reply: Reply;
  readonly command: DataCommand | LocalCommand;
  readonly protocol: 2 | 3;
  readonly silent: boolean;
  readonly pushed: number;
  readonly earlyReply: Reply | undefined;
  readonly receiver: Receiver | null;
  received(reply: Reply): Reply;
}

/** What this file needs of a `Session`. */
interface Addressee {
  readonly clientId: number;
  readonly mode: ClientMode;
  readonly isNode: boolean;
  readonly noEvict: boolean;
  readonly lastCommand: string;
  readonly transport: Pick<TransportOf<never>, 'kind' | 'activate' | 'close'>;
  readonly share: { read(replyBytes: number): void };
  gone: boolean;
  closing: boolean;
  giveUp(error: ErrorReply): void;
}

/** One client's unanswered commands and unsent output. Replies leave in the order of the commands. */
export class Replies<Client extends Addressee, Pending extends Queued> {
  readonly client: Client;
  readonly #host: HostOf<Client, Pending>;
  readonly out: ReplyWriter = new ReplyWriter(this);
  readonly #queue = new ReplyQueue<Pending>();
  /** Lets equal strings in the queued replies share their memory. */
  #texts: SharedTexts | null = null;
  /** The position of the first command that is left unanswered ({@link drop}), or 0 if there is none. */
  #gap = 0;
  /** With this many pending commands, no more are read. */
  #window = MAX_PENDING_COMMANDS;
  /** Where each reply in `out` ends, for a transport that sends them one by one. */
  #replyEnds: number[] | null = null;
  /** The host already knows that there is something to send. */
  isDirty = false;
  /** Bytes of replies that the transport has and the client has not read. */
  unread = 0;
  /** With more unread bytes than this, commands and replies wait. */
  maxUnread: number = MAX_UNREAD_REPLY_BYTES;
  /** Collects what (UN)SUBSCRIBE confirms while it runs inside a transaction. */
  confirmations: ReplyWriter | null = null;
  /** The client's entry is being applied. Its later reads wait to see all effects, also of woken commands. */
  isApplying = false;
  /** The bytes of push messages that wait behind replies. They count for the output buffer limits. */
  pushed = 0;
  /** The kind of the reply that is being encoded. It decides how much memory the reply may take. */
  replyKind: ReplyKind = 'read';

  constructor(client: Client, host: HostOf<Client, Pending>) {
    this.client = client;
    this.#host = host;
  }

  #markDirty(): void {
    if (!this.isDirty) this.#host.dirty(this.client);
  }

  keepReplyEnds(): void {
    this.#replyEnds = [];
  }

  takeReplyEnds(): readonly number[] {
    const ends = this.#replyEnds ?? [];
    this.#replyEnds = [];
    return ends;
  }

  /** The number of commands that have no reply yet. */
  get pending(): number {
    return this.#queue.length;
  }

  /** Returns the latest command whose reply is not known yet. */
  lastUnfinished(): Pending | undefined {
    return this.#queue.lastUnfinished();
  }

  get first(): Pending | undefined {
    return this.#queue.first;
  }

  /** Every reply that the client will get has been written. */
  get isComplete(): boolean {
    const { first } = this.#queue;
    return first === undefined || this.#isDropped(first);
  }

  #isDropped({ order }: Pending): boolean {
    return this.#gap !== 0 && order >= this.#gap;
  }

  /** No more commands are read until some are answered and their replies read. */
  get isFull(): boolean {
    return this.pending >= this.#window || this.leavesUnread;
  }

  /** The client must read replies before it gets more. */
  get leavesUnread(): boolean {
    return this.unread > this.maxUnread || this.out.length > this.maxUnread;
  }

  /** Lifts the limit on unread replies, for a client that sends all its commands before it reads any. */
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
  runsBefore(pending: Pending): boolean {
    return this.#queue.hasOwnBefore(pending);
  }

  lastReadsExceed(limit: number, costOf: (read: Pending) => number): boolean {
    return this.hasWaitingRead && this.#queue.lastReadsExceed(limit, costOf);
  }

  behindEarlyReply(): Pending[] {
    return this.#queue.behindEarlyReply();
  }

  waitingReads(): Pending[] {
    return this.#queue.reads();
  }

  /**
   * Returns the waiting reads that any leader may run: those behind all of the session's writes that may be
   * in the log. A read before such a write runs just before that is applied, or fails with it.
   */
  movableReads(): Pending[] {
    return this.#queue.readsAfterLastWrite();
  }

  /** Turns an enqueued command into a read on this node. */
  addRead(pending: Pending): void {
    pending.state = REPLY_OF_READ;
    this.#queue.noteRead(pending);
  }

  enqueue(pending: Pending): void {
    this.#queue.push(pending);
  }

  /** Enqueues a command that another node answers. Such commands have their own limit. */
  enqueueRelayed(pending: Pending): void {
    this.#window = MAX_RELAYED_COMMANDS;
    this.enqueue(pending);
  }

  /** No command that is still unanswered has run, so a push may pass them all. */
  get mayPushEarly(): boolean {
    const { first } = this.#queue;
    if (first?.state === REPLY_OF_READ) return first.earlyReply === undefined;
    return first === undefined || first.state === REPLY_OF_WRITE;
  }

  grants(bytes: number): boolean {
    return this.#host.facts.replyRoom.grants(this, bytes);
  }

  grows(bytes: number): void {
    this.#host.facts.replyRoom.grows(this, bytes);
  }

  write(reply: Reply, protocol: 2 | 3, kind: ReplyKind, to?: Pending): void {
    if (this.client.gone) return;
    this.replyKind = kind;
    if (typeof reply === 'object' && isError(reply)) {
      if (this.client.mode.isStandalone) reply = standaloneError(reply, this.client.lastCommand);
      this.#host.countError(reply);
    } else if (this.client.mode.isStandalone && reply instanceof EncodedReply)
      reply = standaloneReply(reply, this.client.lastCommand);
    const { length } = this.out;
    try {
      if (!this.out.fits(reply, protocol)) {
        const refusal = this.#host.facts.replyRoom.refuse(this, replyBytes(reply));
        this.out.write(withoutReplies(to?.command ?? NOTHING, reply, refusal), protocol);
      }
    } catch (error) {
      if (!(error instanceof RangeError)) throw error;
      this.#unsendable(length, error);
      return;
    }
    this.#replyEnds?.push(this.out.length);
    this.#markDirty();
  }

  /** A reply is larger than a buffer can be. Without it, later replies would be misattributed. */
  #unsendable(length: number, error: RangeError): void {
    this.out.length = length;
    this.client.gone = true;
    this.client.closing = true;
    this.#host.complain(
      `client ${this.client.clientId} closed: the reply to ${this.client.lastCommand} is too large: ${error.message}`,
    );
    this.client.transport.close();
  }

  /** Takes the reply of a pending command, and writes it when the earlier replies are written. */
  finish(pending: Pending, raw: Reply): void {
    const reply = this.#received(pending, raw);
    if (this.#queue.first !== pending || this.leavesUnread) {
      this.#keep(pending, reply);
      return;
    }
    // A list of waiting reads may still hold the command, and must see that it is answered.
    pending.state = REPLY_READY;
    this.#answer(pending, reply);
    if (this.#queue.length > 0) this.drain();
    else if (this.client.closing) this.#markDirty();
  }

  /** Leaves a command unanswered, and all behind it: the client would take the next reply for this one. */
  drop(pending: Pending): void {
    this.#dropFrom(pending);
    this.finish(pending, NOT_COMMITTED);
  }

  #dropFrom(pending: Pending): void {
    if (!this.#isDropped(pending)) this.#gap = pending.order;
  }

  /** Every pending reply passes here as soon as it is known, which may be long before it is written. */
  #received(pending: Pending, raw: Reply): Reply {
    const reply = pending.received(raw);
    if (typeof reply !== 'object' || !this.client.mode.hidesOutages) return reply;
    const { command } = pending;
    const outage = outageIn(reply, command.kind !== 'local' && command.runsOthers === true);
    if (outage !== null) {
      this.#dropFrom(pending);
      this.client.giveUp(outage);
    }
    return reply;
  }

  #keep(pending: Pending, reply: Reply): void {
    this.#texts ??= new SharedTexts();
    pending.reply = this.#texts.keep(reply);
    pending.state = REPLY_READY;
  }

  #answer(pending: Pending, reply: Reply): void {
    const first = this.#queue.shift();
    assert(first === pending, 'replies leave in the order of their commands');
    if (this.#queue.length === 0) this.#window = MAX_PENDING_COMMANDS;
    if (this.#texts !== null && this.#queue.first?.state !== REPLY_READY) this.#texts = null;
    this.pushed -= pending.pushed;
    if (!pending.silent && !this.#isDropped(pending)) {
      const { length } = this.out;
      this.write(reply, pending.protocol, kindOf(pending), pending);
      this.#host.replied(pending, this.out.length - length);
    }
    // There is nothing to send, but the connection may now read further commands.
    else this.#markDirty();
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
        this.#host.readIsReady(pending)
      ) {
        pending.state = REPLY_READY;
        const reply = this.#host.runRead(pending, pending.receiver === null);
        const { length } = this.out;
        this.#answer(pending, this.#received(pending, reply));
        this.client.share.read(this.out.length - length);
      } else break;
    }
    if (this.client.closing && this.isComplete) this.#markDirty();
  }

  /**
   * Runs the reads that are queued before a write that is about to be applied, since they must not see it.
   * Their barrier need not be confirmed: the write was appended after they arrived and a majority has it, so
   * this node led when they arrived. If the write's outcome is unknown, they get `failure` instead.
   */
  runReadsBefore(pending: Pending, failure: Reply = null): void {
    for (;;) {
      const earlier = this.#queue.firstRead();
      if (earlier === undefined || earlier.order > pending.order) break;
      this.#keep(earlier, this.#received(earlier, failure ?? this.#host.runRead(earlier)));
    }
    if (this.#queue.first?.state === REPLY_READY) this.drain();
  }
}
