import { statSync } from 'node:fs';
import type * as net from 'node:net';
import * as tls from 'node:tls';
import { messageOf } from '../../base/message-of.ts';
import type { TlsSettings } from '../../base/tls-settings.ts';
import { withReason } from '../with-reason.ts';
import { type Expiry, readTls, type TlsMaterial } from './tls-material.ts';

/** Milliseconds between looks whether a certificate has been renewed. */
const LOOK_INTERVAL = 5000;
/** Milliseconds that a client may take to agree on encryption. */
export const HANDSHAKE_PATIENCE = 10_000;

/** How a handshake ended. */
export interface HandshakeEvents {
  /** `certificate` is the client's, or an empty object. */
  secured(socket: tls.TLSSocket, certificate: Partial<tls.PeerCertificate>): void;
  failed(reason: string): void;
  /** What a client with a refused certificate is told, in another protocol than RESP. */
  refusal?(reason: string): string;
}

/** The certificates of this process, read again when their files change. */
export class RealTls {
  #tell: (text: string) => void = () => {};
  #settings: TlsSettings | null = null;
  #material: TlsMaterial | null = null;
  /** It never listens: connections are handed to it. */
  #server: tls.Server | null = null;
  /** Of all files, when they were last read. */
  #stamp = '';
  #watch: NodeJS.Timeout | null = null;
  readonly #handshakes: Map<string | net.Socket, HandshakeEvents> = new Map();

  /** Whether encrypted connections can be accepted. */
  get accepts(): boolean {
    return this.#server !== null;
  }

  get expiries(): readonly Expiry[] {
    return this.#material?.expiries ?? [];
  }

  /** Takes the files that `settings` name; throws what is wrong with them, and then changes nothing. */
  use(settings: TlsSettings, tell: (text: string) => void): void {
    const material = readTls(settings);
    this.#tell = tell;
    for (const warning of material.warnings) tell(warning);
    this.#settings = { ...settings };
    this.#material = material;
    this.#stamp = stampOf(material.sources);
    this.#server =
      material.accepting === null ? null : this.#makeServer(settings, material.accepting);
    if (material.sources.length === 0) return;
    this.#watch ??= setInterval(() => this.#look(), LOOK_INTERVAL).unref();
  }

  #look(): void {
    if (this.#settings === null || this.#material === null) return;
    const stamp = stampOf(this.#material.sources);
    if (stamp === this.#stamp) return;
    try {
      this.use(this.#settings, this.#tell);
      this.#tell('TLS certificates reloaded');
    } catch (error) {
      this.#stamp = stamp;
      // Often only one of two files has been replaced so far.
      this.#tell(`Cannot reload TLS certificates, keeping the current ones: ${messageOf(error)}`);
    }
  }

  #makeServer({ tlsAuthClients }: TlsSettings, options: tls.SecureContextOptions): tls.Server {
    const server = tls.createServer({
      ...options,
      requestCert: tlsAuthClients !== 'no',
      // Node.js would close the connection without telling why.
      rejectUnauthorized: false,
      handshakeTimeout: HANDSHAKE_PATIENCE,
    });
    server.on('secureConnection', (socket) => {
      socket.allowHalfOpen = true;
      const certificate = socket.getPeerCertificate() ?? {};
      const refusal = refusalOf(socket, certificate, tlsAuthClients);
      const events = this.#take(socket);
      if (refusal === null) {
        events?.secured(socket, certificate);
        return;
      }
      events?.failed(refusal);
      // The handshake is over, so a client or node can only be told as an answer to a command.
      socket.on('error', () => socket.destroy());
      socket.write(events?.refusal?.(refusal) ?? `-ERR no encryption: ${refusal}\r\n`);
      socket.destroySoon();
    });
    server.on('tlsClientError', (error, socket) => this.#failed(socket, withReason(error).message));
    return server;
  }

  #failed(socket: tls.TLSSocket, reason: string): void {
    this.#take(socket)?.failed(reason);
    socket.destroy();
  }

  #take(socket: net.Socket): HandshakeEvents | undefined {
    const ends = endsOf(socket);
    const events = this.#handshakes.get(ends);
    this.#handshakes.delete(ends);
    return events;
  }

  /** Begins the handshake on a connection that was accepted. */
  accept(raw: net.Socket, events: HandshakeEvents): void {
    const ends = endsOf(raw);
    this.#handshakes.set(ends, events);
    raw.once('close', () => {
      if (this.#handshakes.get(ends) === events) this.#handshakes.delete(ends);
    });
    // Who leaves before the end of the handshake leaves for good.
    raw.allowHalfOpen = false;
    if (this.#server === null) raw.destroy();
    else this.#server.emit('connection', raw);
  }

  /**
   * Encrypts a connection that this process has opened. Like Redis, it checks who has signed the
   * other side's certificate, but not which host that names.
   */
  open(raw: net.Socket): tls.TLSSocket {
    const options = this.#material?.opening;
    return tls.connect({ socket: raw, ...options, checkServerIdentity: () => undefined });
  }
}

/** Node.js reports the end of a handshake without saying on which socket it began. */
function endsOf(
  socket: net.Socket & { readonly _parent?: net.Socket | null },
): string | net.Socket {
  const { remoteAddress, remotePort, localAddress, localPort } = socket;
  // Unix sockets have no addresses, so only the undocumented link to the socket below tells them apart.
  if (remotePort === undefined) return socket._parent ?? socket;
  return `${remoteAddress} ${remotePort} ${localAddress} ${localPort}`;
}

/**
 * Why a client may not come in, or null. `optional` is for clients without a certificate, not for
 * those with a bad one.
 */
function refusalOf(
  socket: tls.TLSSocket,
  certificate: Partial<tls.PeerCertificate>,
  tlsAuthClients: TlsSettings['tlsAuthClients'],
): string | null {
  if (tlsAuthClients === 'no') return null;
  // Without a certificate, a session that is taken up again counts as authorized.
  if (certificate.raw === undefined) {
    return tlsAuthClients === 'optional' ? null : 'a certificate is needed';
  }
  if (socket.authorized) return null;
  return `the certificate is refused: ${String(socket.authorizationError)}`;
}

function stampOf(sources: readonly string[]): string {
  return sources
    .map((source) => {
      try {
        const { ino, size, ctimeMs } = statSync(source);
        return `${ino} ${size} ${ctimeMs}`;
      } catch (error) {
        // Reading it will fail too, and say why.
        return messageOf(error);
      }
    })
    .join('\n');
}
