import { encodeCommand } from '../../src/resp/command-encoder.ts';
import { isError, PushReply, type Reply } from '../../src/resp/reply.ts';
import { ReplyParser } from '../../src/resp/reply-parser.ts';
import type { Address, Socket, Timer, World } from '../../src/world/world.ts';
import { SimSocket } from './machine/sim-socket.ts';
import { SimTlsSocket } from './machine/tls/sim-tls.ts';

/**
 * The outcome of a command. `unknown`: it was sent, but the connection ended or the time was up
 * before a reply. `unsent`: it was never sent, so it was not executed.
 */
export type Outcome =
  | { readonly kind: 'reply'; readonly reply: Reply }
  /** `silentSince`: when its node died silently, if it did. */
  | { readonly kind: 'unknown'; readonly reason: string; readonly silentSince: number | null }
  | { readonly kind: 'unsent'; readonly reason: string };

export type Words = readonly (string | Uint8Array)[];

export interface SimClientOptions {
  /** The world of its own machine, or of one shared with other clients. */
  readonly world: World;
  /** Tried in turn whenever a connection ends. */
  readonly addresses: readonly Address[];
  /** Whether to follow MOVED and send the command again. Default: yes. */
  readonly followMoved?: boolean;
  /** Milliseconds between connections. Default: 50. */
  readonly reconnectDelay?: number;
  /** Milliseconds before a command is given up. Default: 0, never. */
  readonly timeout?: number;
  /** Sent first on every connection; the replies are dropped. */
  readonly greeting?: readonly Words[];
  /** Gets RESP3 push messages. */
  readonly push?: (message: PushReply) => void;
}

/**
 * How a client leaves a connection. `close`: as when a program closes it, ends or is killed; the
 * other side learns that no more comes. `reset`: the same with a reply left unread. `half-close`:
 * ends its sending side and reads on, like `nc -N`. `silence`: its machine is gone.
 */
export type Departure = 'close' | 'reset' | 'half-close' | 'silence';

export const DEPARTURES: readonly Departure[] = ['close', 'reset', 'half-close', 'silence'];

/** A command's position among those of its client; set when it is sent, and again after MOVED. */
export interface Place {
  /** As {@link SimClient.connection}; 0 before it is sent. */
  readonly connection: number;
  /** Number of commands the client had sent. */
  readonly order: number;
}

const KEEP_ALIVE_SECONDS = 10;
/** Times a command follows MOVED before the error becomes its reply. */
const MAX_REDIRECTS = 8;

interface Command extends Place {
  connection: number;
  order: number;
  readonly bytes: Buffer;
  readonly done: (outcome: Outcome) => void;
  redirects: number;
  timer: Timer | null;
}

/** A Redis client in virtual time: one connection at a time, with commands pipelined as they come. */
export class SimClient {
  readonly #options: SimClientOptions;
  #socket: Socket | null = null;
  #parser: ReplyParser = new ReplyParser();
  #standing = false;
  /** It has ended its sending side, and reads until the other side closes. */
  #halfClosed = false;
  #closed = false;
  #connections = 0;
  #commands = 0;
  #next = 0;
  /** Where a MOVED sends the next connection, if any. */
  #target: Address | null = null;
  #address: Address | null = null;
  #reconnect: Timer | null = null;
  /** Replies to the greeting that are still due. */
  #greetings = 0;
  #queue: Command[] = [];
  /** Sent commands, in the order of the expected replies. */
  #sent: Command[] = [];
  /** Commands answered with MOVED; they are sent again before the queue. */
  #moved: Command[] = [];

  constructor(options: SimClientOptions) {
    this.#options = options;
    this.#connect();
  }

  /** The address it is connected or connecting to. */
  get address(): Address | null {
    return this.#address;
  }

  /** A number unique to its connection; 0 while there is none. */
  get connection(): number {
    return this.#standing ? this.#connections : 0;
  }

  /** Commands without an outcome. */
  get outstanding(): number {
    return this.#queue.length + this.#sent.length + this.#moved.length;
  }

  /** `done` is called exactly once. */
  send(words: Words, done: (outcome: Outcome) => void): Place {
    const place = { connection: 0, order: 0 };
    if (this.#closed) {
      done({ kind: 'unsent', reason: 'client closed' });
      return place;
    }
    const bytes = encodeCommand(words);
    const command: Command = { ...place, bytes, done, redirects: 0, timer: null };
    const { timeout = 0, world } = this.#options;
    if (timeout > 0) command.timer = world.timers.after(timeout, () => this.#giveUp(command));
    this.#queue.push(command);
    this.#flush();
    return command;
  }

  /** Ends the connection on purpose, and reconnects after the usual delay. */
  disconnect(how: Departure = 'close'): void {
    if (how === 'half-close' && this.#standing) {
      if (!this.#halfClosed) simulated(this.#socket)?.endWriting();
      this.#halfClosed = true;
      return;
    }
    this.#leave(how);
    this.#lost('disconnected');
  }

  #leave(how: Departure): void {
    if (how === 'silence') simulated(this.#socket)?.vanish();
    else if (how === 'reset') simulated(this.#socket)?.reset();
    else this.#socket?.destroy();
  }

  /** Nothing is sent or received any more. */
  close(how: Exclude<Departure, 'half-close'> = 'close'): void {
    if (this.#closed) return;
    this.#closed = true;
    this.#leave(how);
    this.#lost('client closed');
    for (const command of [...this.#moved, ...this.#queue]) {
      finish(command, { kind: 'unsent', reason: 'client closed' });
    }
    this.#moved = [];
    this.#queue = [];
  }

  #connect(): void {
    const { addresses, world } = this.#options;
    const address = this.#target ?? addresses[this.#next % addresses.length];
    if (address === undefined) return;
    if (this.#target === null) this.#next += 1;
    this.#target = null;
    this.#address = address;
    this.#parser = new ReplyParser();
    const socket: Socket = world.network.connect(address, {
      connected: () => {
        if (this.#socket === socket) this.#greet();
      },
      data: (chunk) => {
        if (this.#socket === socket) this.#read(chunk);
      },
      closed: (error) => {
        if (this.#socket === socket) this.#lost(error?.message ?? 'connection closed');
      },
    });
    this.#socket = socket;
    // Without a timeout the client would wait forever for a machine that lost power.
    if ((this.#options.timeout ?? 0) === 0) socket.setKeepAlive(KEEP_ALIVE_SECONDS);
  }

  #greet(): void {
    this.#standing = true;
    this.#connections++;
    const greeting = this.#options.greeting ?? [];
    this.#greetings = greeting.length;
    for (const words of greeting) this.#socket?.write(encodeCommand(words));
    this.#flush();
  }

  #flush(): void {
    if (!this.#standing || this.#halfClosed || this.#target !== null) return;
    const commands = [...this.#moved, ...this.#queue];
    if (commands.length === 0) return;
    this.#moved = [];
    this.#queue = [];
    for (const command of commands) {
      command.connection = this.#connections;
      command.order = ++this.#commands;
      this.#sent.push(command);
    }
    this.#socket?.writev(commands.map((command) => command.bytes));
  }

  #read(chunk: Buffer): void {
    this.#parser.push(chunk);
    while (this.#socket !== null) {
      const parsed = this.#parser.next();
      if (parsed.kind === 'more') return;
      if (parsed.kind === 'error') {
        this.#socket.destroy();
        this.#lost(`bad reply: ${parsed.text}`);
        return;
      }
      this.#take(parsed.reply);
    }
  }

  #take(reply: Reply): void {
    if (reply instanceof PushReply) {
      this.#options.push?.(reply);
      return;
    }
    if (this.#greetings > 0) {
      this.#greetings -= 1;
      return;
    }
    const command = this.#sent.shift();
    if (command === undefined) throw new Error('a reply without a command');
    const target = this.#options.followMoved === false ? null : movedTo(reply);
    if (target === null || command.redirects === MAX_REDIRECTS) {
      finish(command, { kind: 'reply', reply });
    } else {
      command.redirects += 1;
      this.#moved.push(command);
      this.#target = target;
    }
    if (this.#target !== null && this.#sent.length === 0) {
      this.#socket?.destroy();
      this.#forget();
      this.#connect();
    }
  }

  #lost(reason: string): void {
    const sent = this.#sent;
    const silentSince = simulated(this.#socket)?.silentSince ?? null;
    this.#forget();
    for (const command of sent) finish(command, { kind: 'unknown', reason, silentSince });
    if (this.#closed || this.#reconnect !== null || this.#socket !== null) return;
    const { world, reconnectDelay = 50 } = this.#options;
    this.#reconnect = world.timers.after(reconnectDelay, () => {
      this.#reconnect = null;
      if (!this.#closed) this.#connect();
    });
  }

  #forget(): void {
    this.#socket = null;
    this.#standing = false;
    this.#halfClosed = false;
    this.#sent = [];
  }

  #giveUp(command: Command): void {
    const waiting = [this.#queue, this.#moved].find((list) => list.includes(command));
    if (waiting !== undefined) {
      waiting.splice(waiting.indexOf(command), 1);
      finish(command, { kind: 'unsent', reason: 'timeout' });
    } else if (this.#sent.includes(command)) {
      // Its reply may still come, which would misalign this connection's replies.
      this.#socket?.destroy();
      this.#lost('timeout');
    }
  }
}

function simulated(socket: Socket | null): SimSocket | null {
  if (socket === null || socket instanceof SimSocket) return socket;
  if (socket instanceof SimTlsSocket) return socket.raw;
  throw new Error('only a simulated socket can do that');
}

function finish(command: Command, outcome: Outcome): void {
  command.timer?.cancel();
  command.done(outcome);
}

function movedTo(reply: Reply): Address | null {
  if (!isError(reply)) return null;
  const match = /^MOVED \d+ (.+):(\d+)$/.exec(reply.text);
  const [, host, port] = match ?? [];
  return host === undefined ? null : { host, port: Number(port) };
}
