import { assert } from '../../base/assert.ts';
import type { MonotonicMs } from '../../base/ids.ts';
import type { Renames } from '../../commands/policy/renames.ts';
import { Args } from '../../resp/args.ts';
import { CommandParser } from '../../resp/command-parser.ts';
import {
  DEFAULT_PARSER_LIMITS,
  type ParserLimits,
  unauthenticatedLimits,
} from '../../resp/parser-limits.ts';
import { ErrorReply } from '../../resp/reply.ts';
import { HandshakeError } from '../../world/network/handshake-error.ts';
import type { Socket, SocketEvents, Timer } from '../../world/world.ts';
import { canonicalCommand } from './client-names.ts';
import type { HostOf } from './connection-host.ts';
import {
  inputLimit,
  MAX_UNANSWERED_INPUT_BYTES,
  MAX_UNREAD_BEFORE_LOGIN,
  outputLimit,
} from './flow/buffer-limits.ts';
import type { PortHandler } from './port.ts';
import type { Session, Transport } from './session.ts';
import { EARLIER_COMMANDS } from './wait.ts';

export type ConnectionHost = HostOf<Connection>;

/** After a client has reset its connection, its remaining commands may stall for this many milliseconds. */
const MAX_LINGER = 10_000;
/** After a longer read, more of the same client's input may follow in this turn. */
const SHORT_READ_BYTES = 4096;

/** Takes over a connection that is no longer a client's. */
export interface Upgraded {
  data(chunk: Buffer): void;
  drained(): void;
  closed(): void;
}

/** The port that a client came to. */
export interface ClientPort {
  /** Whether clients must complete a TLS handshake before they send a command. */
  readonly tls: boolean;
  readonly handler: PortHandler;
}

/** `dismissed`: a client that must find another node. `peer`: another node's link. */
type ConnectionRole = PortHandler['role'] | 'dismissed' | 'peer' | 'replica';

/** One client's socket: bytes in, commands out; replies in, bytes out. */
export class Connection implements Transport, SocketEvents {
  readonly kind = 'socket';
  role: ConnectionRole;
  readonly #mustEncrypt: boolean;
  readonly socket: Socket;
  readonly session: Session;
  readonly connectedAt: MonotonicMs;
  lastInteraction: MonotonicMs;
  /** Whether periodic checks watch this connection's buffers. `Clients` sets it. */
  isActive = false;
  netInput = 0;
  netOutput = 0;
  readonly #host: ConnectionHost;
  /** The renamed commands of this port, or null if there are none. */
  #renames: Renames | null;
  readonly #parser: CommandParser;
  readonly #args = new Args();
  /** Whether the tighter limits for unauthenticated clients apply. */
  #strict: boolean;
  /** While this is set, arriving commands are only buffered, until {@link proceed}. */
  #waits = false;
  /** The socket is not read: enough has arrived that cannot be processed yet. */
  #paused = false;
  #closed = false;
  /** The command that is in the waiting list. Later commands wait behind it. */
  #held: Args | null = null;
  /** Set when the connection has become a peer's link, which gets its bytes. */
  #upgraded: Upgraded | null = null;
  #inDispatch = false;
  /** The client sends no more, but waits for the remaining replies. */
  #inputEnded = false;
  #overSoftLimitSince: MonotonicMs | null = null;
  /** This timer is set while the socket is closed but commands that had arrived still run. */
  #linger: Timer | null = null;

  constructor(host: ConnectionHost, socket: Socket, port: ClientPort) {
    this.#host = host;
    this.#renames = port.handler.renames;
    this.role = port.handler.role;
    this.#mustEncrypt = port.tls;
    this.socket = socket;
    this.session = host.newSession(this, port.handler);
    this.connectedAt = host.now();
    this.lastInteraction = this.connectedAt;
    this.#strict = !this.session.authenticated;
    this.#parser = new CommandParser(this.#limits());
  }

  #limits(): ParserLimits {
    const { protoMaxBulkLen, clientQueryBufferLimit } = this.#host.settings;
    const limits = {
      ...DEFAULT_PARSER_LIMITS,
      maxBulkBytes: protoMaxBulkLen,
      maxBufferBytes: clientQueryBufferLimit,
    };
    return this.#strict ? unauthenticatedLimits(limits) : limits;
  }

  /** Applies changed settings. */
  reconfigure(): void {
    this.#renames = this.session.port.renames;
    this.session.updateMode();
    this.#parser.limits = this.#limits();
  }

  get hasMoreInput(): boolean {
    return this.#parser.buffered > 0;
  }

  peek(): Iterable<Args> {
    return this.#renames === null ? this.#parser.peek() : [];
  }

  skip(commands: number): void {
    const args = new Args();
    for (let i = 0; i < commands; i++)
      assert(
        this.#parser.next(args) === 'command',
        'only commands that were peeked at are skipped',
      );
  }

  get queryBufferBytes(): number {
    return this.#parser.buffered;
  }

  /** Memory this client uses: commands not run yet, and unread replies. */
  get heldBytes(): number {
    const {
      replies: { out },
      transaction,
    } = this.session;
    return this.queryBufferBytes + this.socket.buffered + out.length + (transaction?.bytes ?? 0);
  }

  /**
   * Whether the client is unauthenticated. Even without a password it may need a certificate, so on a TLS
   * port it is unauthenticated until the handshake is complete.
   */
  get isStranger(): boolean {
    const { authenticated, isSecure } = this.session;
    return !authenticated || (this.#mustEncrypt && !isSecure);
  }

  /** Whether the client may stay unauthenticated, because its port has commands that need no login. */
  get mayStayStranger(): boolean {
    return this.session.port.answersStrangers;
  }

  get completedCommands(): number {
    const { commands, scriptCommands, blockedOn } = this.session;
    const unfinished = Number(this.#inDispatch || this.isHeld) + Number(blockedOn !== null);
    return commands + scriptCommands - unfinished;
  }

  get isHeld(): boolean {
    return this.#held !== null;
  }

  activate(): void {
    if (!this.isActive) this.#host.clients.activate(this);
  }

  data(chunk: Buffer): void {
    this.activate();
    if (this.#upgraded !== null) {
      this.#upgraded.data(chunk);
      return;
    }
    if (this.session.closing) return;
    this.lastInteraction = this.#host.now();
    this.#host.statistics.netInput += chunk.length;
    this.netInput += chunk.length;
    this.#parser.push(chunk);
    if (!this.#waits) {
      const ofLoneClient = this.#host.noteInput(this.session);
      const turns = chunk.length < SHORT_READ_BYTES ? ofLoneClient : null;
      turns?.beginUrgent();
      this.#process();
      turns?.endUrgent();
    } else if (this.#parser.error === '') this.#keep();
    else {
      this.#complain(this.#parser.error);
      this.close();
    }
  }

  destination(): Buffer | null {
    return this.#parser.destination;
  }

  #process(): void {
    const { session } = this;
    const mark = this.#host.world.meter?.beginInput(this.#parser.buffered);
    session.repeatable = null;
    // The client may have logged in meanwhile, since LDAP answers asynchronously.
    this.#updateLoginLimits();
    while (!session.closing && !this.#waits && this.#upgraded === null && !this.#closed) {
      if (this.#isFull()) {
        this.#waits = true;
        break;
      }
      const status = this.#parser.next(this.#args);
      if (status === 'more') {
        if (this.#inputEnded) session.closeAfterReply();
        break;
      }
      if (status === 'error') {
        this.fail(this.#parser.error);
        return;
      }
      session.commands++;
      session.share.take();
      this.#inDispatch = true;
      if (this.#renames === null) this.#host.dispatch(session, this.#args);
      else this.#dispatchRenamed(this.#renames);
      this.#inDispatch = false;
      this.#updateLoginLimits();
    }
    if (!this.#closed) this.#keep();
    this.#host.world.meter?.end('clients', mark);
  }

  /** Translates once, on arrival: what is held, queued, proxied or logged has canonical names. */
  #dispatchRenamed(renames: Renames): void {
    const args = canonicalCommand(renames, this.#args);
    if (args instanceof ErrorReply) {
      this.session.transaction?.abort();
      this.session.reply(args);
    } else this.#host.dispatch(this.session, args);
  }

  /** The limits for unauthenticated clients end with a login, and apply again after RESET. */
  #updateLoginLimits(): void {
    if (this.#strict !== this.session.authenticated) return;
    this.#strict = !this.#strict;
    this.#parser.limits = this.#limits();
    if (this.#strict) this.#host.clients.loggedOut(this);
  }

  /** Logs in a client that has been authenticated elsewhere, such as on the HTTP port. */
  logIn(user: string): void {
    this.session.user = user;
    this.session.authenticated = true;
    this.#updateLoginLimits();
  }

  secured(): void {
    const { session } = this;
    session.isSecure = true;
    this.#host.world.meter?.addConnection('secured');
    const name = this.socket.security?.name ?? '';
    if (name !== '') this.#host.identify(session, name);
    this.#updateLoginLimits();
  }

  /** Whether the next command must wait for its turn, or until others are answered or their replies read. */
  #isFull(): boolean {
    const { session } = this;
    if (session.replies.leavesUnread && this.#parser.buffered > MAX_UNANSWERED_INPUT_BYTES) {
      session.replies.answerUnread();
    }
    return (
      session.replies.isFull ||
      session.stopsReading ||
      (this.#strict && session.replies.out.length > MAX_UNREAD_BEFORE_LOGIN) ||
      (!session.share.hasCredit && this.hasMoreInput && !session.share.check())
    );
  }

  /**
   * Keeps input that cannot be processed yet, and reads on within bounds: only reading shows that
   * the client is gone. The input of a blocked client is bounded by client-query-buffer-limit, as
   * in Redis.
   */
  #keep(): void {
    this.#parser.keep();
    const { session } = this;
    const isBlocked = session.isExecuting && session.authenticated;
    const isUnbounded = !this.#waits || isBlocked || session.replies.leavesUnread;
    const isPaused = !isUnbounded && this.#parser.buffered > this.#inputLimit();
    if (isPaused === this.#paused) return;
    this.#paused = isPaused;
    if (isPaused) this.socket.pause();
    else this.socket.resume();
  }

  #inputLimit(): number {
    const { settings, facts, clients } = this.#host;
    return inputLimit(
      this.isHeld || this.#strict,
      settings.clientQueryBufferLimit,
      facts.memory.clientBytes / Math.max(1, clients.count),
    );
  }

  /**
   * The client sends no more. It may still read, so its commands are answered; but a blocking
   * command must end, or its element could be lost: most clients that end like this have died.
   */
  ended(): void {
    if (this.#upgraded !== null) {
      this.close();
      return;
    }
    this.#inputEnded = true;
    const { session } = this;
    session.hasHungUp = true;
    if (session.blockedOn !== null) {
      // If the blocked command is served at once, later commands run as well, as in Redis.
      this.#waits = true;
      this.#host.endBlocked(session);
    } else if (session.waiter?.wait.reason === 'pause' && !session.waiter.wait.isOver?.()) {
      // As in Redis, the command of a client that has given up during a pause does not run afterwards.
      this.#held = null;
      session.closeAfterReply();
    } else if (!this.#waits) this.#process();
    // Closing at once frees a place within `maxclients` for connections that this turn may still accept.
    if (session.closing && session.pending + session.replies.out.length === 0) this.flush(session);
  }

  #complain(problem: string): void {
    const { host, port } = this.socket.remote;
    this.#host.complain(`client ${this.session.clientId} (${host}:${port}) closed: ${problem}`);
  }

  /** Answers a protocol error and closes the connection, without running any later command. */
  fail(problem: string): void {
    this.#complain(problem);
    this.session.reply(new ErrorReply(problem));
    this.session.closeAfterReply();
  }

  /** Holds the command being dispatched: keeps its arguments, and processes nothing behind it. */
  hold(args: Args): void {
    assert(this.#held === null, 'one command at a time is held');
    this.#held = args.copy();
    this.#waits = true;
  }

  /** Retries the held command. */
  release(): void {
    const args = this.#held;
    if (args === null || this.#closed || this.session.hasGivenUp) return;
    this.#held = null;
    this.session.repeatable = null;
    this.#host.dispatch(this.session, args);
    if (this.#held === null) this.proceed();
  }

  /** Processes further commands, if nothing prevents it any more. */
  proceed(): void {
    if (!this.#waits || this.#held !== null || this.#closed) return;
    if (this.role === 'dismissed' || this.#isFull()) return;
    this.#waits = false;
    this.#process();
  }

  /**
   * Stops running commands, because the client must find another node. The caller closes the connection soon,
   * after the outstanding replies.
   */
  sendAway(): void {
    this.#held = null;
    this.#waits = true;
    this.role = 'dismissed';
  }

  /** From now on all bytes, including those already received, go to `to`. */
  upgrade(to: Upgraded, role: 'peer' | 'replica' = 'peer'): void {
    this.role = role;
    this.#upgraded = to;
    this.#parser.keep();
    const rest = this.#parser.takeRest();
    if (rest.length > 0) to.data(rest);
  }

  flush(session: Session): void {
    if (this.#closed) return;
    this.activate();
    const { length } = session.replies.out;
    if (this.#linger !== null) session.replies.out.reset();
    else if (length > 0) {
      this.#host.statistics.netOutput += length;
      this.netOutput += length;
      if (this.socket.write(session.replies.out.buffer, length)) session.replies.out.reset();
      else session.replies.out.release();
      session.replies.unread = this.socket.buffered;
      session.unsent = null;
      if (this.exceedsOutputLimit()) {
        this.close();
        return;
      }
    }
    // Replies that did not fit in the buffer are encoded now, if the socket has taken everything so far.
    if (length > session.replies.maxUnread) session.replies.drain();
    if (
      session.closing &&
      session.replies.isComplete &&
      session.replies.out.length === 0 &&
      !this.#inDispatch
    ) {
      if (this.#linger === null) this.socket.end();
      else this.close();
      return;
    }
    session.share.flushed();
    if (this.#waits) this.proceed();
    // A client that sends everything before it reads anything would otherwise be stuck.
    if (this.#paused && session.replies.leavesUnread && !this.#closed) this.#keep();
  }

  /** Whether the client leaves more replies unread than client-output-buffer-limit allows. */
  exceedsOutputLimit(): boolean {
    const unread = this.socket.buffered + this.session.replies.pushed;
    // What a replica has not read lies in the backlog, and its link watches that.
    if (unread === 0 || this.role === 'replica') {
      this.#overSoftLimitSince = null;
      return false;
    }
    const limits = this.#host.settings.clientOutputBufferLimit;
    const { hard, soft, seconds } = outputLimit(this.session, !this.#strict, limits);
    if (soft === 0 || unread <= soft) this.#overSoftLimitSince = null;
    else this.#overSoftLimitSince ??= this.#host.now();
    const since = this.#overSoftLimitSince;
    const softExceeded = since !== null && this.#host.now() - since > seconds * 1000;
    if (!softExceeded && (hard === 0 || unread <= hard)) return false;
    this.#complain(`output buffer limit exceeded: ${unread} bytes of replies unread`);
    return true;
  }

  drained(): void {
    if (this.#upgraded !== null) {
      this.#upgraded.drained();
      return;
    }
    this.session.replies.taken();
    this.proceed();
  }

  close(): void {
    if (this.#linger === null) this.socket.destroy();
    else this.#host.later(() => this.closed(null));
  }

  /**
   * Redis runs all that it has read, even if the client does not wait for the replies. Here commands wait
   * for their turn and for other groups, so the socket may be found closed before the last has run.
   */
  #lingers(): boolean {
    const { session } = this;
    const isForwarding = session.proxied?.isIdle === false && session.unanswered > 0;
    const isInLine =
      this.#held === null
        ? this.#waits && this.hasMoreInput && !session.replies.leavesUnread
        : session.pending > 0 || session.waiter?.wait === EARLIER_COMMANDS;
    // An element that a blocking command has popped is put back only if the session is known to be gone.
    if (!isForwarding && (!isInLine || session.blockedOn !== null)) return false;
    if (session.unsent !== null || this.role !== 'client') return false;
    this.#lingerOn();
    this.ended();
    session.replies.taken();
    return true;
  }

  #lingerOn(): void {
    const { commands } = this.session;
    this.#linger = this.#host.world.timers.after(MAX_LINGER, () => {
      if (this.session.commands > commands) this.#lingerOn();
      else this.closed(null);
    });
  }

  closed(error: Error | null): void {
    if (this.#closed || (error !== null && this.#lingers())) return;
    this.#closed = true;
    this.#linger?.cancel();
    if (error instanceof HandshakeError) this.#complain(`TLS handshake failed: ${error.message}`);
    this.#held = null;
    this.session.gone = true;
    this.#upgraded?.closed();
    this.#host.closed(this);
  }
}
