import { assert } from '../../../src/base/assert.ts';
import type { Prng } from '../../../src/base/prng.ts';
import type { Address, Socket, SocketEvents } from '../../../src/world/world.ts';
import { SimEvent } from './event-queue.ts';
import { type NetworkOptions, SimSystemError } from './sim-options.ts';
import type { Pipe, PipeEnd, Segment } from './sim-pipe.ts';
import type { Delivery, PeersHear, ProcessResource, SimProcess } from './sim-process.ts';
import { ReceiveQueue } from './sim-receive-queue.ts';

/** Overwrites a chunk after `data` returned. */
const SCRAMBLED = 0xdb;
/** Milliseconds a system probes a silent connection after its idle time. */
const PROBES = 10_000;
/**
 * Bytes that Node reads ahead on a paused accepted connection, so that it notices an end or reset
 * within them. It does not read a paused outgoing connection at all, which has its own buffer.
 */
const READ_AHEAD = 16 * 1024;

/** What a socket needs from its machine. */
export interface SocketHost {
  readonly network: NetworkOptions;
  readonly random: Prng;
  /** Whether the machine answers for connections that a dead process left behind. */
  readonly answers: boolean;
  /** `socket` got data for a dead process; its peer must be told once the machine answers. */
  unanswered(socket: SimSocket): void;
}

/** Both addresses of one end. */
export interface Ends {
  readonly local: Address;
  readonly remote: Address;
}

const NO_ENDS: Ends = { local: { host: '', port: 0 }, remote: { host: '', port: 0 } };

/**
 * One end of a connection, as in Node: that the peer sends no more is one thing; that it is gone is
 * another, which shows as a reset after a write.
 */
export class SimSocket implements Socket, PipeEnd, ProcessResource {
  readonly process: SimProcess;
  readonly security = null;
  readonly #host: SocketHost;
  readonly #readable: Readable;
  /** Known from the start, but given to the process only when the connection is established. */
  readonly ends: Ends;
  #state: 'connecting' | 'open' | 'closed' = 'connecting';
  #accepted = false;
  #events: SocketEvents | null = null;
  #peer: SimSocket | null = null;
  #out: Pipe | null = null;
  #in: Pipe | null = null;
  readonly #received: ReceiveQueue = new ReceiveQueue();
  #readAwaited = false;
  #paused = false;
  /** The peer sends no more. */
  #finished = false;
  /** The process has read that end, and reads no more: it notices a later reset only when it writes. */
  #endSeen = false;
  /** The connection is broken, but the process has not noticed. */
  #failure: SimSystemError | null = null;
  /** end() was called. */
  #ending = false;
  #pending: Uint8Array[] = [];
  #pendingBytes = 0;
  #keepAlive = 0;
  #resetSent = false;
  /** Since when the other side has been gone without a sign; null: it seems to be there. */
  silentSince: number | null = null;

  constructor(process: SimProcess, host: SocketHost, ends: Ends) {
    this.process = process;
    this.#host = host;
    this.ends = ends;
    this.#readable = new Readable(() => this.#read());
    process.resources.add(this);
  }

  get remote(): Address {
    return this.#state === 'connecting' ? NO_ENDS.remote : this.ends.remote;
  }

  get local(): Address {
    return this.#state === 'connecting' ? NO_ENDS.local : this.ends.local;
  }

  get buffered(): number {
    return this.#pendingBytes;
  }

  get closed(): boolean {
    return this.#state === 'closed';
  }

  get peer(): SimSocket | null {
    return this.#peer;
  }

  get wantsRoom(): boolean {
    return this.#pendingBytes > 0;
  }

  /** Must be called before the simulation continues. */
  listenTo(events: SocketEvents): void {
    this.#events = events;
  }

  /** Sets the two pipes and the other end, known once the connection was accepted. */
  join(out: Pipe, into: Pipe, peer: SimSocket): void {
    this.#out = out;
    this.#in = into;
    this.#peer = peer;
    out.connect(this, peer);
  }

  /** The accepting side is connected at once, the other when it is told. */
  stand(): void {
    this.#accepted = true;
    this.#state = 'open';
  }

  write(bytes: Uint8Array, length: number = bytes.length): boolean {
    this.process.enter(length);
    return this.#drops() || this.#send(bytes.subarray(0, length));
  }

  writev(pieces: readonly Uint8Array[]): boolean {
    let total = 0;
    for (const piece of pieces) total += piece.length;
    this.process.enter(total);
    if (this.#drops()) return true;
    if (pieces.length > 1 && total <= this.#room()) return this.#send(Buffer.concat(pieces));
    let taken = true;
    for (const piece of pieces) if (!this.#send(piece)) taken = false;
    return taken;
  }

  pause(): void {
    this.#paused = true;
  }

  resume(): void {
    this.#paused = false;
    if (!this.#received.empty || this.#finished || this.#failure !== null) this.#awaitRead();
  }

  end(): void {
    if (this.#ending || this.#state === 'closed') return;
    this.#ending = true;
    if (this.#state === 'open' && this.#pendingBytes === 0) this.#finishSending();
  }

  destroy(): void {
    if (this.#state === 'closed') return;
    this.#signalClose();
    this.#close(null);
  }

  /** For clients played by a test: ends the sending side, and reads on. */
  endWriting(): void {
    assert(this.#pendingBytes === 0, 'what was written has left');
    this.#out?.signal('fin', this.process.localNow());
  }

  /** As in {@link Socket}; a system does the same for a client that closes with bytes unread. */
  reset(): void {
    if (this.#state === 'closed') return;
    this.sendReset();
    this.#close(null);
  }

  /** For clients played by a test: their machine is gone, and nothing answers for it. */
  vanish(): void {
    if (this.#state === 'closed') return;
    this.#resetSent = true;
    this.#out?.break();
    this.#peer?.lostSilently();
    this.#close(null);
  }

  setKeepAlive(seconds: number): void {
    this.#keepAlive = seconds * 1000;
    // The peer may have gone before this side accepted the connection.
    if (this.silentSince !== null) this.lostSilently();
  }

  receive(segment: Segment): void {
    if (this.#state === 'closed') this.#receiveStray(segment);
    else if (typeof segment !== 'string') {
      this.#received.push(segment);
      this.#awaitRead();
    } else if (segment === 'standing') this.#standing();
    else if (segment === 'fin') {
      this.#finished = true;
      this.#awaitRead();
    } else this.abort('ECONNRESET', 'the other side knows no such connection');
  }

  roomAgain(): void {
    if (this.#state !== 'open' || this.#pendingBytes === 0) return;
    const pending = this.#pending;
    this.#pending = [];
    this.#pendingBytes = 0;
    for (const bytes of pending) this.#send(bytes);
    if (this.#pendingBytes > 0) return;
    if (this.#ending) this.#finishSending();
    else this.process.tell('drained', this.ends.remote.port, () => this.#events?.drained?.());
  }

  /** Breaks the connection. Earlier data is read first; the error comes last. */
  abort(code: string, why: string): void {
    if (this.#state === 'closed' || this.#failure !== null) return;
    const failure = new SimSystemError(code, why);
    // A socket that is connecting or waiting for room learns of it at once.
    if (this.#state === 'connecting' || this.#pendingBytes > 0) this.#close(failure);
    else {
      this.#failure = failure;
      this.#awaitRead();
    }
  }

  /** The same after `delay` ms of true time. */
  abortLater(delay: number, code: string): void {
    const { kernel } = this.process;
    kernel.schedule(new LateAbort(this, code), kernel.now + delay);
  }

  /** Nothing leaves this side any more, and a tail of the data under way is lost. */
  breakOutgoing(): void {
    this.#out?.break();
  }

  /** Tells the peer that there is no such connection here. */
  sendReset(): void {
    if (this.#resetSent) return;
    this.#resetSent = true;
    this.#out?.signal('reset', this.process.kernel.now);
  }

  processEnded(peers: PeersHear): void {
    if (this.#state === 'closed') return;
    this.#state = 'closed';
    if (peers === 'silence') {
      this.#out?.break();
      this.#peer?.lostSilently();
      return;
    }
    this.#signalClose();
  }

  /** The peer is gone and cannot say so. With keep-alive this is noticed after a while. */
  lostSilently(): void {
    this.silentSince ??= this.process.kernel.now;
    if (this.#keepAlive > 0) this.abortLater(this.#keepAlive + PROBES, 'ETIMEDOUT');
  }

  #standing(): void {
    this.#state = 'open';
    this.process.tell('connected', this.ends.remote.port, () => {
      if (this.#state !== 'open') return;
      if (!this.#ending) this.#events?.connected?.();
    });
    // Earlier writes go first, whatever `connected` writes.
    if (this.#pendingBytes > 0) this.roomAgain();
    else if (this.#ending) this.#finishSending();
  }

  /** A segment for a connection that this side has forgotten. */
  #receiveStray(segment: Segment): void {
    if (segment === 'fin' || segment === 'reset') return;
    if (this.process.alive || this.#host.answers) this.sendReset();
    else this.#host.unanswered(this);
  }

  /** Whether data written now would be dropped. */
  #drops(): boolean {
    if (this.#failure !== null && this.#state === 'open') this.#close(this.#failure);
    return this.#ending || this.#state === 'closed';
  }

  /** What a system sends when a socket is closed: a reset if there are unread bytes. */
  #signalClose(): void {
    const aheadOfProcess = this.#readAwaited ? 0 : this.#mayReadAhead;
    const isUnread = this.#received.bytes > aheadOfProcess;
    this.#out?.signal(isUnread ? 'reset' : 'fin', this.process.localNow());
  }

  get #mayReadAhead(): number {
    return this.#accepted ? READ_AHEAD : 0;
  }

  #room(): number {
    if (this.#state !== 'open' || this.#pendingBytes > 0) return 0;
    return this.#out?.room ?? 0;
  }

  #send(bytes: Uint8Array): boolean {
    const count = Math.min(this.#room(), bytes.length);
    if (count > 0) {
      const taken = Buffer.from(count === bytes.length ? bytes : bytes.subarray(0, count));
      this.#out?.sendBytes(taken, this.process.localNow());
    }
    if (count === bytes.length) return true;
    // Not a copy: bytes that the process changes while a socket holds them are sent changed, as in reality.
    this.#pending.push(bytes.subarray(count));
    this.#pendingBytes += bytes.length - count;
    return false;
  }

  #finishSending(): void {
    this.#signalClose();
    this.#close(null);
  }

  #awaitRead(): void {
    if (this.#readAwaited || !this.#isWatched()) return;
    this.#readAwaited = true;
    this.process.enqueue(this.#readable);
  }

  #read(): void {
    this.#readAwaited = false;
    while (!this.#received.empty && this.#mayRead()) {
      const chunk = this.#received.take();
      if (chunk.length > 1 && this.#host.random.chance(this.#host.network.splitChance)) {
        const cut = 1 + this.#host.random.below(chunk.length - 1);
        this.#deliverChunk(chunk.subarray(0, cut));
        if (this.#mayRead()) this.#deliverChunk(chunk.subarray(cut));
        else this.#received.putBack(chunk.subarray(cut));
      } else this.#deliverChunk(chunk);
    }
    this.#notice();
  }

  /** An end is noticed after all data, a reset as soon as the data before it was read ahead. */
  #notice(): void {
    if (this.#state !== 'open' || !this.process.alive || !this.#isWatched()) return;
    if (this.#failure !== null) this.#close(this.#failure);
    else if (this.#finished && this.#received.empty && !this.#ending) this.#readEnd();
  }

  /** Whether Node watches for incoming data. */
  #isWatched(): boolean {
    if (this.#endSeen) return false;
    return !this.#paused || this.#received.bytes < this.#mayReadAhead;
  }

  #readEnd(): void {
    this.#endSeen = true;
    if (!this.#accepted) {
      this.#close(null);
      return;
    }
    this.process.trace('ended', this.ends.remote.port);
    if (this.#events?.ended === undefined) this.end();
    else this.#events.ended();
  }

  #mayRead(): boolean {
    return !this.#paused && !this.#ending && this.#state === 'open' && this.process.alive;
  }

  #deliverChunk(chunk: Buffer): void {
    const { process } = this;
    process.consume((chunk.length * process.cpu.kilobyte) / 1024);
    process.trace('data', chunk.length);
    process.kernel.trace.mixBytes(chunk);
    this.#in?.consumed(chunk.length);
    this.#events?.data(chunk);
    if (this.#host.network.scramble) chunk.fill(SCRAMBLED);
  }

  #close(error: SimSystemError | null): void {
    this.#state = 'closed';
    this.#received.clear();
    this.#pending = [];
    this.#pendingBytes = 0;
    this.process.resources.delete(this);
    this.process.tell('closed', error === null ? 'in order' : error.code, () => {
      this.#events?.closed(error);
    });
  }
}

/** There are bytes to read. */
class Readable implements Delivery {
  readonly #read: () => void;

  constructor(read: () => void) {
    this.#read = read;
  }

  deliver(): void {
    this.#read();
  }
}

class LateAbort extends SimEvent {
  readonly #socket: SimSocket;
  readonly #code: string;

  constructor(socket: SimSocket, code: string) {
    super();
    this.#socket = socket;
    this.#code = code;
  }

  fire(): void {
    this.#socket.abort(this.#code, 'the connection was lost');
  }
}
