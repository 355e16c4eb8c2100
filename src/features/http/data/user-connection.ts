import { encodeCommand } from '../../../resp/command-encoder.ts';
import type { Session } from '../../../server/session/session.ts';
import type { Address, Socket, SocketEvents, Timer } from '../../../world/world.ts';
import type { HttpHost } from '../host.ts';
import { type Excerpt, type ExcerptLimits, ExcerptReader, excerpt } from './excerpts.ts';

/** Below the time that the HTTP server waits for an answer. */
const LIFETIME_MS = 10_000;
const TOO_SLOW = `TIMEOUT no reply in ${LIFETIME_MS / 1000} s. A blocking command was cancelled; a write may still take effect`;
const CLOSED =
  'TIMEOUT the node closed the connection before it replied. A write may still take effect';

/** Byte strings. */
export type Words = readonly string[];

/**
 * A client of the standalone port for the length of one HTTP request, over a socket in memory. The server
 * treats it like any other, so permissions, renames, limits and routing need no second implementation.
 */
export class UserConnection {
  /** Null: the node has refused the connection, and the first reply says why. */
  readonly session: Session | null;
  readonly #server: HttpHost;
  readonly #events: SocketEvents;
  #timer: Timer;
  readonly #replies: Excerpt[] = [];
  #waiting: { readonly count: number; done(replies: Excerpt[]): void } | null = null;
  /** Once it is closed: the reply to all further commands. */
  #failure: Excerpt | null = null;

  constructor(server: HttpHost, user: string, remote: Address, limits: ExcerptLimits) {
    this.#server = server;
    this.#timer = server.world.timers.after(LIFETIME_MS, () => this.close(TOO_SLOW));
    const reader = new ExcerptReader(limits, (reply) => this.#replies.push(reply));
    const { events, session } = server.listeners.admit(this.#socket(remote, reader), user);
    this.#events = events;
    this.session = session;
  }

  get isClosed(): boolean {
    return this.#failure !== null;
  }

  /** Sends a pipeline. `done` gets one reply for each command, in a later turn. */
  send(commands: readonly Words[], done: (replies: Excerpt[]) => void): void {
    this.#waiting = { count: commands.length, done };
    if (!this.isClosed && commands.length > 0)
      this.#events.data(Buffer.concat(commands.map(encodeCommand)));
    this.#deliver();
  }

  /** Sets a new time limit, for a last command whose reply the request can do without. */
  closeAfter(ms: number): void {
    this.#timer.cancel();
    if (!this.isClosed) this.#timer = this.#server.world.timers.after(ms, () => this.close());
  }

  close(why: string = CLOSED): void {
    if (this.isClosed) return;
    this.#failure = excerpt('error', why);
    this.#timer.cancel();
    this.#server.world.timers.turnEnd(() => this.#events.closed(null));
    this.#deliver();
  }

  #deliver(): void {
    const waiting = this.#waiting;
    if (waiting === null) return;
    while (this.#failure !== null && this.#replies.length < waiting.count)
      this.#replies.push(this.#failure);
    if (this.#replies.length < waiting.count) return;
    this.#waiting = null;
    const replies = this.#replies.splice(0, waiting.count);
    // The server is in the middle of writing, and must not be entered again.
    this.#server.world.timers.turnEnd(() => waiting.done(replies));
  }

  #socket(remote: Address, reader: ExcerptReader): Socket {
    const server = this.#server;
    const write = (bytes: Uint8Array, length = bytes.length): boolean => {
      if (!this.isClosed) reader.push(Buffer.from(bytes.buffer, bytes.byteOffset, length));
      this.#deliver();
      return true;
    };
    const close = (): void => this.close();
    // A pipeline is handed over at once, so there is no flow to control.
    const nothing = (): void => {};
    return {
      remote,
      local: { host: server.address().host, port: server.settings.httpPort },
      security: null,
      buffered: 0,
      write,
      writev: (pieces) => pieces.every((piece) => write(piece)),
      pause: nothing,
      resume: nothing,
      setKeepAlive: nothing,
      end: close,
      destroy: close,
      reset: close,
    };
  }
}
