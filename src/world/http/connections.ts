import * as net from 'node:net';
import type { TlsSettings } from '../../base/tls-settings.ts';
import { RealTls } from '../network/real-tls.ts';
import type { HttpEndpoint } from './http.ts';

/** For one more, the connection that has been quiet for longest is closed. */
export const MAX_CONNECTIONS = 256;
/** Milliseconds to send a whole request, the TLS handshake included; also to read a response. */
export const REQUEST_TIMEOUT_MS = 10_000;
/** The first byte of a TLS connection. */
const HANDSHAKE = 0x16;

/** Lets a connection live for so many more milliseconds. */
export type Extend = (milliseconds: number) => void;

/** The sockets of the HTTP port: plain or encrypted, limited in number and in time. */
export class HttpConnections {
  readonly #accepted: (socket: net.Socket, extend: Extend) => void;
  readonly #warn: (text: string) => void;
  readonly #tls = new RealTls();
  readonly #servers: net.Server[] = [];
  /** With their deadlines; the most recently used is last. */
  readonly #open: Map<net.Socket, NodeJS.Timeout> = new Map();

  constructor(
    accepted: (socket: net.Socket, extend: Extend) => void,
    warn: (text: string) => void,
  ) {
    this.#accepted = accepted;
    this.#warn = warn;
  }

  useTls(settings: TlsSettings): void {
    // A client without a certificate gets its refusal in HTTP, from the server.
    const tlsAuthClients = settings.tlsAuthClients === 'no' ? 'no' : 'optional';
    try {
      this.#tls.use({ ...settings, tlsAuthClients }, () => {});
    } catch {
      // The server reads the same files, and says what is wrong with them.
    }
  }

  /** Resolves with why it cannot listen, or null. */
  async listen({ port, hosts }: HttpEndpoint): Promise<NodeJS.ErrnoException | null> {
    const errors = await Promise.all(hosts.map(({ host }) => this.#listenOn(host, port)));
    const needed = errors.find((error, i) => error !== null && hosts[i]?.isOptional === false);
    return needed ?? (errors.includes(null) ? null : errors[0]) ?? null;
  }

  #listenOn(host: string, port: number): Promise<Error | null> {
    const server = net.createServer({ noDelay: true, allowHalfOpen: true }, (raw) =>
      this.#accept(raw),
    );
    this.#servers.push(server);
    return new Promise((resolve) => {
      server.on('error', (error) => {
        if (server.listening) this.#warn(`Accepting an HTTP connection failed: ${error.message}`);
        else resolve(error);
      });
      server.listen({ host, port, exclusive: true, ipv6Only: host.includes(':') }, () =>
        resolve(null),
      );
    });
  }

  #accept(raw: net.Socket): void {
    const [quietest] = this.#open.keys();
    if (quietest !== undefined && this.#open.size >= MAX_CONNECTIONS) this.#drop(quietest);
    const extend: Extend = (milliseconds) => {
      if (raw.destroyed) return;
      clearTimeout(this.#open.get(raw));
      this.#open.delete(raw);
      this.#open.set(
        raw,
        setTimeout(() => this.#drop(raw), milliseconds),
      );
    };
    extend(REQUEST_TIMEOUT_MS);
    const drop = (): void => this.#drop(raw);
    raw.on('error', drop).on('close', drop).once('end', drop);
    raw.once('data', (first: Buffer) => {
      raw.off('end', drop).pause().unshift(first);
      if (first[0] === HANDSHAKE) this.#encrypt(raw, extend);
      else {
        this.#accepted(raw, extend);
        raw.resume();
      }
    });
  }

  #encrypt(raw: net.Socket, extend: Extend): void {
    this.#tls.accept(raw, {
      secured: (socket) => this.#accepted(socket, extend),
      failed: () => {},
      refusal: (reason) => `HTTP/1.1 403 Forbidden\r\nConnection: close\r\n\r\n${reason}\n`,
    });
  }

  #drop(raw: net.Socket): void {
    clearTimeout(this.#open.get(raw));
    this.#open.delete(raw);
    raw.destroy();
  }

  /** Open connections end by their deadlines. */
  close(): void {
    for (const server of this.#servers) server.close();
  }
}
