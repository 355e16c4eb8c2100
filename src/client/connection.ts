import { Queue } from '../base/queue.ts';
import { encodeCommand } from '../resp/command-encoder.ts';
import { type ErrorReply, isError, type Reply } from '../resp/reply.ts';
import { ReplyParser } from '../resp/reply-parser.ts';
import type { Address, Socket, Timer, World } from '../world/world.ts';
import { ConnectionError, turnsAway } from './errors.ts';

export type Words = readonly (string | Uint8Array)[];
export type Done = (reply: Reply) => void;

export const NO_TIMEOUT: number = Number.POSITIVE_INFINITY;
/** Longer delays overflow a timer. */
const MAX_DELAY = 2 ** 31 - 1;
/** TCP notices a dead server while a command without a timeout waits. */
const KEEP_ALIVE_SECONDS = 15;
/** Makes a standalone port show the real cluster, which RAFT.* commands see anyway. Others may refuse it. */
const CAPABILITY: Buffer = encodeCommand(['CLIENT', 'CAPA', 'balsa']);
const RAFT_COMMAND = /^\*\d+\r\n\$\d+\r\nRAFT\./;

export interface ConnectionSetup {
  readonly world: World;
  readonly tls: boolean;
  /** The arguments of AUTH, as byte strings. None: it does not log in. */
  readonly login: readonly string[];
  /** Milliseconds for which the server may neither read nor answer, unless a command has its own. */
  readonly timeout: number;
  /** Replaces `timeout` for the reply to AUTH. */
  readonly loginTimeout?: number;
  /** It acts as any application would, and sends no CLIENT CAPA. */
  readonly isPlain?: boolean;
  /** Called after replies or a failure have been passed on. */
  readonly wake?: () => void;
}

export interface ConnectionEvents {
  /** It is connected and logged in: commands are sent from now on. */
  ready?(): void;
  /** Called at most once, ahead of the commands that fail with it, and not after `close`. */
  failed?(error: ErrorReply): void;
}

interface Awaited {
  readonly done: Done;
  readonly timeout: number;
}

/**
 * One connection to a server. Commands are pipelined, but wait for the login, so that none runs as another
 * user. Each gets one answer: its reply, the refusal of the login, or a {@link ConnectionError}.
 * Its owner bounds the number of commands.
 */
export class Connection {
  readonly socket: Socket;
  readonly #setup: ConnectionSetup;
  readonly #events: ConnectionEvents;
  readonly #parser: ReplyParser = new ReplyParser();
  readonly #awaited: Queue<Awaited> = new Queue();
  #unsent: Buffer[] = [];
  #isReady = false;
  #owesCapability: boolean;
  #failure: ErrorReply | null = null;
  #timer: Timer | null = null;
  #raw: ((chunk: Buffer) => void) | null = null;

  constructor(setup: ConnectionSetup, { host, port }: Address, events: ConnectionEvents = {}) {
    this.#setup = setup;
    this.#events = events;
    this.#owesCapability = setup.isPlain !== true;
    this.socket = setup.world.network.connect(
      { host, port, tls: setup.tls },
      {
        connected: () => this.#greet(),
        data: (chunk) => this.#receive(chunk),
        closed: (error) => this.#broke(error?.message ?? 'connection closed'),
      },
    );
    this.#watch();
  }

  get isOpen(): boolean {
    return this.#failure === null;
  }

  /** On a closed connection, `done` is called at once. */
  send(command: Words | Buffer, done: Done, timeout?: number): void {
    this.queue(command, done, timeout);
    this.flush();
  }

  /** Like {@link send}, but the command goes out with the next {@link flush}. */
  queue(command: Words | Buffer, done: Done, timeout: number = this.#setup.timeout): void {
    const failure = this.#failure;
    if (failure !== null) {
      done(failure instanceof ConnectionError ? new ConnectionError(failure.text, false) : failure);
      return;
    }
    const bytes = Buffer.isBuffer(command) ? command : encodeCommand(command);
    if (this.#owesCapability && !RAFT_COMMAND.test(bytes.toString('latin1', 0, 32))) {
      this.#owesCapability = false;
      this.queue(
        CAPABILITY,
        (reply) => isError(reply) && turnsAway(reply) && this.#end(reply),
        timeout,
      );
    }
    this.#unsent.push(bytes);
    this.#awaited.push({ done, timeout });
  }

  flush(): void {
    if (!this.#isReady || !this.isOpen || this.#unsent.length === 0) return;
    const wasIdle = this.#awaited.length === this.#unsent.length;
    this.socket.writev(this.#unsent.splice(0));
    if (wasIdle) this.#watch();
  }

  /** Called from the last reply: what follows it is no RESP, and goes to `receive`. */
  upgrade(receive: (chunk: Buffer) => void): void {
    this.#raw = receive;
  }

  close(): void {
    this.#end(new ConnectionError('closed', this.#isReady), false);
  }

  #greet(): void {
    if (!this.isOpen) return;
    const { login } = this.#setup;
    this.socket.setKeepAlive(KEEP_ALIVE_SECONDS);
    if (login.length > 0) {
      this.socket.write(encodeCommand(['AUTH', ...login]));
      this.#watch(this.#setup.loginTimeout);
    } else this.#begin();
  }

  #begin(): void {
    this.#isReady = true;
    this.#watch();
    this.flush();
    this.#events.ready?.();
  }

  #receive(chunk: Buffer): void {
    if (!this.isOpen) return;
    if (this.#raw === null) this.#parse(chunk);
    else this.#raw(chunk);
  }

  #parse(chunk: Buffer): void {
    this.#parser.push(chunk);
    while (this.isOpen && this.#raw === null) {
      const next = this.#parser.next();
      if (next.kind === 'more') break;
      if (next.kind === 'error') this.#broke(`invalid reply: ${next.text}`);
      else this.#answer(next.reply);
    }
    if (this.isOpen) this.#raw?.(this.#parser.takeRest());
    this.#watch();
    this.#setup.wake?.();
  }

  #answer(reply: Reply): void {
    if (this.#awaited.length > this.#unsent.length) this.#awaited.shift()?.done(reply);
    // The login is refused, or a server that turns the connection away says why, unasked.
    else if (isError(reply)) this.#end(reply);
    else if (!this.#isReady) this.#begin();
    else this.#broke('unexpected reply');
  }

  /** Starts the timeout of the oldest command again. */
  #watch(untilReady: number = this.#setup.timeout): void {
    this.#timer?.cancel();
    const timeout = this.#isReady ? this.#awaited.first?.timeout : untilReady;
    if (!this.isOpen || timeout === undefined || timeout === NO_TIMEOUT) return;
    const unread = this.socket.buffered;
    this.#timer = this.#setup.world.timers.after(Math.min(timeout, MAX_DELAY), () => {
      if (this.socket.buffered < unread) this.#watch(untilReady);
      else this.#broke(`no answer for ${Math.round(timeout) / 1000} seconds`, true);
    });
  }

  #broke(reason: string, isTimeout = false): void {
    this.#end(new ConnectionError(reason, this.#isReady, isTimeout));
  }

  #end(error: ErrorReply, hasFailed = true): void {
    if (!this.isOpen) return;
    this.#failure = error;
    this.#timer?.cancel();
    this.#unsent = [];
    this.socket.destroy();
    if (hasFailed) this.#events.failed?.(error);
    for (let next = this.#awaited.shift(); next; next = this.#awaited.shift()) next.done(error);
    if (hasFailed) this.#setup.wake?.();
  }
}

/** Sends one command over a connection of its own. */
export function request(setup: ConnectionSetup, to: Address, words: Words, done: Done): Connection {
  const connection = new Connection(setup, to);
  connection.send(words, (reply) => {
    connection.close();
    done(reply);
  });
  return connection;
}
