import { getSystemErrorName } from 'node:util';
import type { Address, ListenerEvents, Security, Socket, SocketEvents } from '../world.ts';
import { writeDirectly } from './direct-write.ts';
import { type Handle, type HandleAddress, type StreamBinding, socketAround } from './handles.ts';
import type { ReadBuffer } from './read-buffer.ts';
import {
  addressOf,
  type Encryption,
  HANDSHAKE,
  RealSocket,
  type SendBuffer,
} from './real-socket.ts';

/** libuv's result of a read at the end of the input, on every system. */
const END_OF_INPUT = -4095;
/** After a read of so many bytes, the listener is asked where the next ones belong. */
const LONG_READ_BYTES = 16 * 1024;

/** What the connections of one listener share. */
export interface SocketSetup {
  readonly sendBuffer: SendBuffer;
  readonly readBuffer: ReadBuffer;
  readonly encryption: Encryption;
  /** The path of the Unix socket, as a byte string; null for TCP. */
  readonly unixPath: string | null;
}

/**
 * An accepted connection without a `net.Socket`, whose stream costs more to set up and tear down than
 * a command does to run. It covers the common case: plain text, and writes that the system takes at
 * once. For anything else it hands its handle to a {@link RealSocket}, and from then on only delegates.
 */
export class HandleSocket implements Socket {
  readonly remote: Address;
  readonly #handle: Handle;
  readonly #descriptor: number;
  readonly #binding: StreamBinding;
  readonly #setup: SocketSetup;
  #events: SocketEvents | null = null;
  #stream: RealSocket | null = null;
  #local: Address | null = null;
  /** Invariant: the descriptor is written to only while `open`, since its number is reused after a close. */
  #state: 'open' | 'ending' | 'closed' = 'open';
  /** Nothing has arrived yet, and the client may still begin a TLS handshake. */
  #mayEncrypt: boolean;
  #hasInputEnded = false;
  #isPaused = false;
  /** Where the next read goes, if not into the shared buffer. */
  #destination: Buffer | null = null;

  constructor(handle: Handle, binding: StreamBinding, setup: SocketSetup) {
    this.#handle = handle;
    this.#descriptor = handle.fd;
    this.#binding = binding;
    this.#setup = setup;
    this.#mayEncrypt = setup.encryption.tls.accepts;
    // This cannot wait until it is needed: the system forgets the peer when that resets the connection.
    const peer: HandleAddress = {};
    handle.getpeername?.(peer);
    this.remote = addressOf(setup.unixPath, peer.address, peer.port);
  }

  accept(listener: ListenerEvents): void {
    const handle = this.#handle;
    handle.setNoDelay?.(true);
    handle.onread = () => this.#read();
    handle.useUserBuffer(this.#setup.readBuffer.bytes);
    this.#setReading(true);
    this.#events = listener.accepted(this);
  }

  /** Returns the buffer for the next read, if that is another one. */
  #read(): Buffer | undefined {
    const result = this.#binding.streamBaseState[this.#binding.kReadBytesOrError] ?? 0;
    if (result <= 0) {
      if (result === END_OF_INPUT) this.#inputEnded();
      else if (result < 0) this.#close(readError(result));
      return undefined;
    }
    if (this.#state !== 'open') return undefined;
    const { readBuffer } = this.#setup;
    const bytes = this.#destination?.subarray(0, result) ?? readBuffer.view(result);
    if (this.#mayEncrypt && bytes[0] === HANDSHAKE) {
      this.#handOver().receive(bytes);
      return undefined;
    }
    this.#mayEncrypt = false;
    this.#events?.data(bytes);
    const mayChange = this.#destination !== null || result >= LONG_READ_BYTES;
    if (!mayChange || this.#stream !== null) return undefined;
    this.#destination = this.#events?.destination?.() ?? null;
    return this.#destination ?? readBuffer.bytes;
  }

  /** The socket stays half-open, so that its client still gets the replies. */
  #inputEnded(): void {
    this.#hasInputEnded = true;
    if (this.#state !== 'open') return;
    if (this.#events?.ended === undefined) this.end();
    else this.#events.ended();
  }

  #handOver(): RealSocket {
    const { sendBuffer, readBuffer, unixPath, encryption } = this.#setup;
    const stream = new RealSocket(sendBuffer, readBuffer, unixPath);
    this.#stream = stream;
    this.#destination = null;
    const events = this.#events ?? this.#laterEvents();
    stream.accept(
      socketAround(this.#handle, !this.#hasInputEnded),
      { ready: () => {}, accepted: () => events },
      this.#mayEncrypt ? encryption : null,
    );
    if (this.#isPaused) stream.pause();
    return stream;
  }

  /** The listener may write before it has returned the socket's events. */
  #laterEvents(): SocketEvents {
    return {
      secured: () => this.#events?.secured?.(),
      data: (chunk) => this.#events?.data(chunk),
      ended: () => this.#inputEnded(),
      drained: () => this.#events?.drained?.(),
      closed: (error) => this.#events?.closed(error),
    };
  }

  get local(): Address {
    if (this.#stream !== null) return this.#stream.local;
    if (this.#local !== null) return this.#local;
    const own: HandleAddress = {};
    if (this.#state !== 'closed') this.#handle.getsockname?.(own);
    this.#local = addressOf(this.#setup.unixPath, own.address, own.port);
    return this.#local;
  }

  get security(): Security | null {
    return this.#stream === null ? null : this.#stream.security;
  }

  get buffered(): number {
    return this.#stream === null ? 0 : this.#stream.buffered;
  }

  write(bytes: Uint8Array, length: number = bytes.length): boolean {
    if (this.#stream !== null) return this.#stream.write(bytes, length);
    if (this.#state !== 'open') return true;
    const taken = writeDirectly(this.#descriptor, bytes, length);
    return taken === length || this.#handOver().write(bytes.subarray(taken, length));
  }

  writev(pieces: readonly Uint8Array[]): boolean {
    if (this.#stream !== null) return this.#stream.writev(pieces);
    const first = pieces[0];
    if (this.#state !== 'open' || first === undefined) return true;
    if (pieces.length === 1) return this.write(first);
    const { sendBuffer } = this.#setup;
    if (!sendBuffer.fits(pieces)) return this.#handOver().writev(pieces);
    if (this.write(sendBuffer.join(pieces))) return true;
    sendBuffer.giveAway();
    return false;
  }

  pause(): void {
    if (this.#stream !== null) this.#stream.pause();
    else if (!this.#isPaused) this.#setReading(false);
  }

  resume(): void {
    if (this.#stream !== null) this.#stream.resume();
    else if (this.#isPaused) this.#setReading(true);
  }

  #setReading(isOn: boolean): void {
    if (this.#state === 'closed' || this.#hasInputEnded) return;
    this.#isPaused = !isOn;
    this.#handle.reading = isOn;
    const status = isOn ? this.#handle.readStart() : this.#handle.readStop();
    if (status < 0) this.#close(readError(status));
  }

  end(): void {
    if (this.#stream !== null) this.#stream.end();
    else if (this.#hasInputEnded) this.#close(null);
    else if (this.#state === 'open') this.#shutDown();
  }

  /** Closing with unread input resets the connection, so the client is first sent an orderly end. */
  #shutDown(): void {
    this.#state = 'ending';
    const request = new this.#binding.ShutdownWrap();
    request.oncomplete = (): void => this.#close(null);
    if (this.#handle.shutdown(request) !== 0) this.#close(null);
  }

  destroy(): void {
    if (this.#stream !== null) this.#stream.destroy();
    else this.#close(null);
  }

  reset(): void {
    if (this.#state === 'open') (this.#stream ?? this.#handOver()).reset();
    else this.#close(null);
  }

  #close(error: Error | null): void {
    if (this.#state === 'closed') return;
    this.#state = 'closed';
    this.#handle.close(() => this.#events?.closed(error));
  }

  setKeepAlive(seconds: number): void {
    if (this.#stream !== null) this.#stream.setKeepAlive(seconds);
    else if (this.#state === 'open') this.#handle.setKeepAlive?.(seconds > 0, seconds);
  }
}

function readError(errno: number): Error {
  const code = getSystemErrorName(errno);
  return Object.assign(new Error(`read ${code}`), { errno, code, syscall: 'read' });
}
