import type * as net from 'node:net';
import type { PeerCertificate, TLSSocket } from 'node:tls';
import { withReason } from '../with-reason.ts';
import type { Address, ListenerEvents, Security, Socket, SocketEvents } from '../world.ts';
import { Dialer } from './dialer.ts';
import { descriptorOf, NO_DESCRIPTOR, writeDirectly } from './direct-write.ts';
import { HandshakeError } from './handshake-error.ts';
import type { HandshakeQueue } from './handshake-queue.ts';
import type { ReadBuffer } from './read-buffer.ts';
import { HANDSHAKE_PATIENCE, type RealTls } from './real-tls.ts';

/**
 * Pieces up to this total are copied together and sent as one: for small pieces that is cheaper
 * than a vector, and the buffer is reused unless the system could not take everything.
 */
const JOIN_BYTES = 32 * 1024;

/** Joins small pieces; one for all sockets, because a write is over when it returns. */
export class SendBuffer {
  #bytes: Buffer = Buffer.allocUnsafeSlow(JOIN_BYTES);

  fits(pieces: readonly Uint8Array[]): boolean {
    return !exceeds(pieces, JOIN_BYTES);
  }

  join(pieces: readonly Uint8Array[]): Buffer {
    let end = 0;
    for (const piece of pieces) {
      this.#bytes.set(piece, end);
      end += piece.length;
    }
    return this.#bytes.subarray(0, end);
  }

  /** A socket keeps the last joined bytes, so the next ones need another buffer. */
  giveAway(): void {
    this.#bytes = Buffer.allocUnsafeSlow(JOIN_BYTES);
  }
}

const NOWHERE: Address = { host: '', port: 0 };
/** The first byte of a TLS connection. No client begins a command with it. */
export const HANDSHAKE = 0x16;
/** A client whose handshake waits in the queue is not read beyond this many bytes. */
const MAX_HELLO_BYTES = 16 * 1024;
/**
 * Of encrypted bytes Node tells only in the next turn that they have left; so many are taken to be
 * on their way.
 */
const UNDER_WAY_BYTES = 16 * 1024;

/** Whether and how accepted connections are encrypted. */
export interface Encryption {
  readonly tls: RealTls;
  readonly handshakes: HandshakeQueue;
  /** If not, a client may do as it likes. */
  readonly isNeeded: boolean;
}

/**
 * A TCP connection, perhaps encrypted. Node writes at once what the system accepts, and queues only
 * the rest.
 */
export class RealSocket implements Socket {
  readonly #sendBuffer: SendBuffer;
  readonly #readBuffer: ReadBuffer;
  /** The path of the Unix socket that accepted it, as a byte string; null for TCP. */
  readonly #unixPath: string | null;
  /** Null before the connection, and while the two sides agree on encryption: nothing can be sent. */
  #raw: net.Socket | null = null;
  /** The connection below an encrypted one. */
  #below: net.Socket | null = null;
  /** Of a connection that is known not to be encrypted. */
  #descriptor = NO_DESCRIPTOR;
  #security: Security | null = null;
  #events: SocketEvents | null = null;
  #remote: Address = NOWHERE;
  #local: Address = NOWHERE;
  #error: Error | null = null;
  #keepAlive = 0;
  /** A write returned false and `drained` has not been called since. */
  #waiting = false;
  /** end() or destroy() was called: no more `data`. */
  #ending = false;
  #isPaused = false;
  /** Set until one address of a name has answered. */
  #dialer: Dialer | null = null;
  /** What is written meanwhile, unless the connection is to be encrypted. */
  #early: Uint8Array[] | null = null;
  /** Takes the input of an accepted connection until that is known to be plain, or its handshake begins. */
  #opening: ((bytes: Buffer) => void) | null = null;

  /** Both buffers are shared with other sockets. */
  constructor(sendBuffer: SendBuffer, readBuffer: ReadBuffer, unixPath: string | null = null) {
    this.#unixPath = unixPath;
    this.#sendBuffer = sendBuffer;
    this.#readBuffer = readBuffer;
  }

  /** For a host name. The caller starts the returned dialer with its addresses. */
  dial(open: (address: string) => net.Socket, events: SocketEvents, tls: RealTls | null): Dialer {
    const early: Uint8Array[] = [];
    this.#events = events;
    this.#early = tls === null ? early : null;
    this.#dialer = new Dialer(open, (outcome) => {
      this.#dialer = null;
      this.#early = null;
      if (outcome instanceof Error) events.closed(withReason(outcome));
      else if (tls !== null) this.attachSecure(outcome, events, tls);
      else {
        this.#raw = outcome;
        this.writev(early.splice(0));
        if (this.#ending) outcome.destroySoon();
        this.attach(outcome, events);
      }
    });
    return this.#dialer;
  }

  #writeEarly(pieces: readonly Uint8Array[]): boolean {
    if (this.#early === null || this.#ending) return true;
    for (const piece of pieces) this.#early.push(piece);
    this.#waiting = true;
    return false;
  }

  #stopDialing(): void {
    if (this.#dialer === null) return;
    this.#dialer.cancel();
    this.#dialer = null;
    this.#early = null;
    process.nextTick(() => this.#events?.closed(null));
  }

  /** For a socket made by {@link net.connect}. */
  attach(raw: net.Socket, events: SocketEvents): void {
    this.#raw = raw;
    this.#events = events;
    this.#watch(raw);
    whenConnected(raw, () => {
      if (this.#ending) return;
      this.#takeAddresses(raw);
      if (this.#keepAlive > 0) this.setKeepAlive(this.#keepAlive);
      this.#listenToData(raw);
      events.connected?.();
    });
  }

  /** For a socket made by {@link net.connect} that is encrypted before it counts as connected. */
  attachSecure(raw: net.Socket, events: SocketEvents, tls: RealTls): void {
    this.#below = raw;
    this.#events = events;
    this.#watch(raw);
    whenConnected(raw, () => {
      if (this.#ending) return;
      this.#takeAddresses(raw);
      events.reached?.();
      const secure = tls.open(raw);
      this.#watchErrors(secure);
      secure.on('secureConnect', () => {
        if (this.#ending) return;
        this.#secured(secure, secure.getPeerCertificate());
        this.#listen(secure, events);
        events.connected?.();
      });
    });
  }

  /** For an accepted socket. */
  accept(raw: net.Socket, listener: ListenerEvents, encryption: Encryption | null = null): void {
    this.#takeAddresses(raw);
    this.#watch(raw);
    if (encryption?.isNeeded === true) this.#below = raw;
    else this.#raw = raw;
    const events = listener.accepted(this);
    this.#events = events;
    if (encryption?.isNeeded === true) this.#queueHandshake(raw, encryption, events);
    else if (encryption?.tls.accepts === true) {
      this.#opening = (first): void => {
        this.#opening = null;
        if (first[0] === HANDSHAKE) this.#queueHandshake(raw, encryption, events);
        this.receive(first);
      };
    }
    this.#listen(raw, events);
  }

  /** Takes bytes that were read from this connection. */
  readonly receive = (bytes: Buffer): void => {
    if (this.#ending) return;
    if (this.#opening === null) this.#events?.data(bytes);
    else this.#opening(bytes);
  };

  /**
   * A connection enters the queue with its first bytes, because those cause the work. It is still read
   * while it waits, so that a client that gives up costs no handshake.
   */
  #queueHandshake(raw: net.Socket, { tls, handshakes }: Encryption, events: SocketEvents): void {
    this.#raw = null;
    this.#below = raw;
    let hello = Buffer.alloc(0);
    const timeout = setTimeout(() => {
      this.#error = new HandshakeError('TLS handshake timeout');
      this.destroy();
    }, HANDSHAKE_PATIENCE).unref();
    const ended = (): void => this.destroy();
    const begin = (): void => {
      clearTimeout(timeout);
      if (raw.destroyed) return;
      this.#opening = null;
      raw.off('end', ended).off('data', this.receive).pause();
      raw.unshift(hello);
      hello = Buffer.alloc(0);
      this.#encrypt(raw, tls, events);
    };
    this.#opening = (bytes): void => {
      hello = Buffer.concat([hello, bytes]);
      if (hello.length > MAX_HELLO_BYTES) raw.pause();
      handshakes.add(begin);
    };
    raw.on('end', ended).on('close', () => {
      clearTimeout(timeout);
      handshakes.remove(begin);
    });
  }

  #encrypt(raw: net.Socket, tls: RealTls, events: SocketEvents): void {
    tls.accept(raw, {
      secured: (socket, certificate) => {
        if (this.#ending) return;
        this.#watchErrors(socket);
        this.#secured(socket, certificate);
        events.secured?.();
        this.#listen(socket, events);
      },
      failed: (reason) => {
        this.#error = new HandshakeError(reason);
      },
    });
  }

  #secured(socket: TLSSocket, { subject }: Partial<PeerCertificate>): void {
    this.#raw = socket;
    const name: unknown = subject?.CN;
    const binding = socket.exportKeyingMaterial(32, 'EXPORTER-Channel-Binding', Buffer.alloc(0));
    this.#security = {
      name: typeof name === 'string' ? Buffer.from(name, 'utf8').toString('latin1') : '',
      binding: binding.toString('hex'),
    };
    if (this.#keepAlive > 0) this.setKeepAlive(this.#keepAlive);
  }

  #listen(raw: net.Socket, events: SocketEvents): void {
    this.#listenToData(raw);
    this.#listenToEnd(raw, events);
  }

  #listenToData(raw: net.Socket): void {
    this.#descriptor = this.#security === null ? descriptorOf(raw) : NO_DESCRIPTOR;
    if (!this.#readBuffer.take(raw, this.receive)) raw.on('data', this.receive);
    if (this.#isPaused) raw.pause();
    else raw.resume();
  }

  /** The socket stays half-open, so that its client still gets the replies. */
  #listenToEnd(raw: net.Socket, events: SocketEvents): void {
    raw.on('end', () => {
      if (this.#ending || raw !== this.#raw) return;
      if (events.ended === undefined) this.end();
      else events.ended();
    });
  }

  get remote(): Address {
    return this.#remote;
  }

  get local(): Address {
    return this.#local;
  }

  get security(): Security | null {
    return this.#security;
  }

  get buffered(): number {
    if (this.#security === null && !this.#waiting) return 0;
    if (this.#early !== null) return this.#early.reduce((sum, piece) => sum + piece.length, 0);
    const length = this.#raw?.writableLength ?? 0;
    return this.#security === null ? length : Math.max(0, length - UNDER_WAY_BYTES);
  }

  write(bytes: Uint8Array, length: number = bytes.length): boolean {
    const raw = this.#raw;
    if (raw === null) return this.#writeEarly([bytes.subarray(0, length)]);
    if (!raw.writable) return true;
    if (this.#security !== null) return this.#writeSecure(raw, bytes.subarray(0, length));
    const isFirst = this.#descriptor !== NO_DESCRIPTOR && this.buffered === 0;
    const taken = isFirst ? writeDirectly(this.#descriptor, bytes, length) : 0;
    if (taken === length) return true;
    raw.write(bytes.subarray(taken, length), this.#written);
    if (raw.writableLength === 0) return true;
    this.#waiting = true;
    return false;
  }

  /** A copy costs less than a buffer of the caller's that cannot be used again for a turn. */
  #writeSecure(raw: net.Socket, bytes: Uint8Array): boolean {
    const isShort = bytes.length <= JOIN_BYTES;
    raw.write(isShort ? Buffer.from(bytes) : bytes, this.#written);
    if (this.buffered > 0) this.#waiting = true;
    return isShort;
  }

  writev(pieces: readonly Uint8Array[]): boolean {
    const raw = this.#raw;
    if (raw === null) return this.#writeEarly(pieces);
    if (!raw.writable) return true;
    const [first] = pieces;
    if (first === undefined) return true;
    if (pieces.length === 1) return this.write(first);
    if (this.#security !== null && !exceeds(pieces, JOIN_BYTES)) {
      return this.#writeSecure(raw, Buffer.concat(pieces));
    }
    if (raw.writableLength > 0 || exceeds(pieces, JOIN_BYTES))
      return this.#writeVector(raw, pieces);
    if (this.write(this.#sendBuffer.join(pieces))) return true;
    this.#sendBuffer.giveAway();
    return false;
  }

  pause(): void {
    this.#isPaused = true;
    this.#raw?.pause();
  }

  resume(): void {
    this.#isPaused = false;
    this.#raw?.resume();
  }

  end(): void {
    this.#ending = true;
    if ((this.#early?.length ?? 0) === 0) this.#stopDialing();
    if (this.#raw === null) this.#below?.destroy();
    else this.#raw.destroySoon();
  }

  destroy(): void {
    this.#ending = true;
    this.#stopDialing();
    (this.#raw ?? this.#below)?.destroy();
  }

  reset(): void {
    this.#ending = true;
    this.#stopDialing();
    const raw = this.#below ?? this.#raw;
    // A reset fails during a shutdown, and then Node.js can never close the socket or end the thread.
    const isShuttingDown = this.#raw?.writableEnded === true && this.#raw.writableLength === 0;
    // Node.js would wait for the connection, perhaps for minutes, only to reset it.
    if (raw?.connecting === true || isShuttingDown || this.#unixPath !== null) raw?.destroy();
    else raw?.resetAndDestroy();
  }

  setKeepAlive(seconds: number): void {
    this.#keepAlive = seconds;
    // Before it is connected there is nothing to set this on; `connect` does it then.
    if (this.#raw?.connecting === false) this.#raw.setKeepAlive(seconds > 0, seconds * 1000);
  }

  #writeVector(raw: net.Socket, pieces: readonly Uint8Array[]): boolean {
    raw.cork();
    for (const piece of pieces) raw.write(piece, this.#written);
    raw.uncork();
    if (raw.writableLength === 0) return true;
    this.#waiting = true;
    return false;
  }

  #watchErrors(raw: net.Socket): void {
    raw.on('error', (error: Error) => {
      this.#error ??= withReason(error);
      // Node.js leaves an encrypted connection open after a bad record, and keeps all that follows.
      raw.destroy();
    });
  }

  #watch(raw: net.Socket): void {
    this.#watchErrors(raw);
    raw.on('close', () => this.#events?.closed(this.#error));
  }

  #takeAddresses(raw: net.Socket): void {
    this.#remote = addressOf(this.#unixPath, raw.remoteAddress, raw.remotePort);
    this.#local = addressOf(this.#unixPath, raw.localAddress, raw.localPort);
  }

  /** One function for all writes: Node then combines the calls of a turn. */
  readonly #written = (error?: Error | null): void => {
    if (!this.#waiting || this.#ending || error || this.buffered > 0) return;
    this.#waiting = false;
    this.#events?.drained?.();
  };
}

function whenConnected(raw: net.Socket, then: () => void): void {
  if (raw.pending) raw.on('connect', then);
  else then();
}

function exceeds(pieces: readonly Uint8Array[], limit: number): boolean {
  let total = 0;
  for (const piece of pieces) total += piece.length;
  return total > limit;
}

/** One end of a connection. Both ends of a Unix socket have its path. */
export function addressOf(unixPath: string | null, host?: string, port = 0): Address {
  return { host: unixPath ?? plain(host), port };
}

/** Shows an IPv4 address that reached an IPv6 socket as IPv4. */
function plain(address: string | undefined): string {
  if (address === undefined) return '';
  return address.startsWith('::ffff:') && address.includes('.') ? address.slice(7) : address;
}
