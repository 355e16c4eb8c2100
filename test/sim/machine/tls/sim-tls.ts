/**
 * TLS as a server sees it through `Socket`: a handshake that needs turns of both processes, the name of
 * the other side, and a value that binds proofs to the connection. Nothing is encrypted, and no file is
 * read: the path `ca/ann.crt` stands for a certificate that `ca` has issued to `ann`.
 */
import type { TlsSettings } from '../../../../src/base/tls-settings.ts';
import { HandshakeError } from '../../../../src/world/network/handshake-error.ts';
import type {
  Address,
  ListenerEvents,
  Security,
  Socket,
  SocketEvents,
} from '../../../../src/world/world.ts';
import type { SimSocket } from '../sim-socket.ts';

/** Each message of the handshake is a line that begins with this byte and names a certificate. */
const HANDSHAKE = 0x16;

const issuerOf = (path: string): string => path.split('/')[0];
const subjectOf = (path: string): string => /([^/]+)\.crt$/.exec(path)?.[1] ?? '';

/** `undecided`: the port also takes plaintext, so the first byte tells. The next three await a message. */
type State = 'undecided' | 'client-hello' | 'server-hello' | 'finished' | 'open' | 'failed';

export class SimTlsSocket implements Socket {
  security: Security | null = null;
  readonly raw: SimSocket;
  readonly #settings: TlsSettings;
  #events: SocketEvents;
  #state: State = 'undecided';
  #line = '';
  #error: Error | null = null;
  #isPaused = false;

  constructor(raw: SimSocket, settings: TlsSettings) {
    this.raw = raw;
    this.#settings = settings;
    raw.listenTo({
      connected: () => {
        this.#events.reached?.();
        this.#send('');
      },
      data: (chunk) => this.#receive(chunk),
      ended: () => (this.#isUsable && this.#events.ended ? this.#events.ended() : raw.end()),
      drained: () => this.#events.drained?.(),
      closed: (error) => this.#events.closed(this.#error ?? error),
    });
  }

  connect(events: SocketEvents): this {
    this.#state = 'server-hello';
    this.#events = events;
    return this;
  }

  accept(listener: ListenerEvents, isRequired: boolean): void {
    if (isRequired) this.#state = 'client-hello';
    this.#events = listener.accepted(this);
  }

  get remote(): Address {
    return this.raw.remote;
  }

  get local(): Address {
    return this.raw.local;
  }

  get buffered(): number {
    return this.raw.buffered;
  }

  get #isUsable(): boolean {
    return this.#state === 'open' || this.#state === 'undecided';
  }

  write(bytes: Uint8Array, length?: number): boolean {
    return !this.#isUsable || this.raw.write(bytes, length);
  }

  writev(pieces: readonly Uint8Array[]): boolean {
    return !this.#isUsable || this.raw.writev(pieces);
  }

  pause(): void {
    this.#isPaused = true;
    if (this.#isUsable) this.raw.pause();
  }

  resume(): void {
    this.#isPaused = false;
    this.raw.resume();
  }

  end(): void {
    if (this.#isUsable) this.raw.end();
    else this.raw.destroy();
  }

  destroy(): void {
    this.raw.destroy();
  }

  reset(): void {
    this.raw.reset();
  }

  setKeepAlive(seconds: number): void {
    this.raw.setKeepAlive(seconds);
  }

  #send(certificate: string): void {
    this.raw.write(Buffer.from(`${String.fromCharCode(HANDSHAKE)}${certificate}\n`));
  }

  #receive(chunk: Buffer): void {
    if (this.#state === 'undecided') this.#state = chunk[0] === HANDSHAKE ? 'client-hello' : 'open';
    if (this.#state === 'open') this.#events.data(chunk);
    else if (this.#line === '' && chunk[0] !== HANDSHAKE) this.#fail('wrong version number');
    else {
      const length = chunk.indexOf('\n') + 1 || chunk.length;
      this.#line += chunk.latin1Slice(0, length);
      if (!this.#line.endsWith('\n')) return;
      const certificate = this.#line.slice(1, -1);
      this.#line = '';
      this.#advance(certificate);
      if (length < chunk.length && !this.raw.closed) this.#receive(chunk.subarray(length));
    }
  }

  #advance(certificate: string): void {
    const { tlsCertFile, tlsClientCertFile, tlsCaCertFile, tlsAuthClients } = this.#settings;
    const isTrusted = certificate !== '' && issuerOf(certificate) === issuerOf(tlsCaCertFile);
    const isWaived =
      tlsAuthClients === 'no' || (tlsAuthClients === 'optional' && certificate === '');
    if (this.#state === 'client-hello') {
      this.#state = 'finished';
      this.#send(tlsCertFile);
    } else if (this.#state === 'server-hello' && isTrusted) {
      this.#send(tlsClientCertFile || tlsCertFile);
      this.#open(certificate, this.local);
      this.#events.connected?.();
    } else if (this.#state === 'finished' && (isTrusted || isWaived)) {
      this.#open(isWaived ? '' : certificate, this.remote);
      this.#events.secured?.();
    } else this.#fail('certificate verify failed');
  }

  #open(certificate: string, client: Address): void {
    this.#state = 'open';
    this.security = { name: subjectOf(certificate), binding: `${client.host}:${client.port}` };
    if (this.#isPaused) this.raw.pause();
  }

  #fail(reason: string): void {
    this.#state = 'failed';
    this.#error = new HandshakeError(reason);
    this.raw.destroy();
  }
}
