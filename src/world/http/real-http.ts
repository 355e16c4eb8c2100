import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import type { Socket } from 'node:net';
import { TLSSocket } from 'node:tls';
import { messageOf } from '../../base/message-of.ts';
import { RealTimers } from '../real-clock.ts';
import type { FromFront, HttpOrder, ToFront } from './bridge.ts';
import { type Extend, HttpConnections, REQUEST_TIMEOUT_MS } from './connections.ts';
import { ANSWER_TIMEOUT_MS, HttpFront } from './front.ts';
import { errorResponse, type HttpRequest, type HttpResponse } from './http.ts';
import { METRICS_TYPE, MetricsText } from './metrics-text.ts';
import { render } from './render.ts';

const MAX_HEADER_BYTES: number = 16 * 1024;
const MAX_BODY_BYTES: number = 4 * 1024;
/** Requests with keys and values may be larger. They are read before their login, so only a few at once. */
const CARRIES_DATA = /^\/api\/v1\/((keys|indexes)\/\w+|command)$/;
const MAX_DATA_BYTES: number = 1024 * 1024;
const MAX_LARGE_REQUESTS = 16;

export interface RealHttpSetup {
  readonly standsStillFor: () => number;
  readonly warn: (text: string) => void;
}

/** The main thread's end of the HTTP server. */
export class RealHttp {
  readonly #warn: (text: string) => void;
  readonly #front: HttpFront;
  readonly #connections: HttpConnections;
  readonly #extend: WeakMap<Socket, Extend> = new WeakMap();
  readonly #forwarded: Map<number, (response: HttpResponse) => void> = new Map();
  readonly #metrics = new MetricsText();
  readonly #large: Set<ServerResponse> = new Set();
  #nextId = 0;

  constructor({ at, channel }: HttpOrder, { standsStillFor, warn }: RealHttpSetup) {
    const tell = (message: FromFront): void => channel.postMessage(message);
    this.#warn = warn;
    this.#front = new HttpFront({
      timers: new RealTimers(),
      standsStillFor,
      forward: (request, respond) => {
        this.#forwarded.set(this.#nextId, respond);
        tell({ kind: 'request', id: this.#nextId++, request });
      },
    });
    // It never listens: connections are handed to it.
    const server = createServer({ maxHeaderSize: MAX_HEADER_BYTES }, (incoming, outgoing) =>
      this.#read(incoming, outgoing),
    );
    this.#connections = new HttpConnections((socket, extend) => {
      this.#extend.set(socket, extend);
      server.emit('connection', socket);
    }, warn);
    this.#connections.useTls(at.tls);
    channel.on('message', (message: ToFront) => this.#heard(message));
    channel.on('close', () => this.#connections.close());
    void this.#connections
      .listen(at)
      .then((error) => tell({ kind: 'ready', problem: error?.message ?? null, code: error?.code }));
  }

  #heard(message: ToFront): void {
    if (message.kind === 'tls') {
      this.#connections.useTls(message.settings);
      return;
    }
    const respond = this.#forwarded.get(message.id);
    this.#forwarded.delete(message.id);
    if (message.kind === 'response') {
      respond?.(message.response);
      return;
    }
    const headers = { 'content-type': METRICS_TYPE };
    this.#metrics.of(message.metrics).then(
      (text) => respond?.({ status: 200, headers, body: { kind: 'text', text } }),
      (error: unknown) => {
        this.#warn(`A bug in the metrics: ${messageOf(error)}`);
        respond?.(errorResponse('/metrics', 500, 'Internal error, see the log of this node'));
      },
    );
  }

  #read(incoming: IncomingMessage, outgoing: ServerResponse): void {
    const extend = this.#extend.get(incoming.socket);
    const respond = (response: HttpResponse): void => {
      extend?.(REQUEST_TIMEOUT_MS);
      this.#write(incoming, outgoing, response).catch((error: unknown) => {
        this.#warn(`A bug in the HTTP port: ${messageOf(error)}`);
        outgoing.destroy();
      });
    };
    const chunks: Buffer[] = [];
    let bytes = 0;
    let isRefused = false;
    const { url = '' } = incoming;
    const limit = CARRIES_DATA.test(url) ? MAX_DATA_BYTES : MAX_BODY_BYTES;
    const refuse = (status: number, text: string): void => {
      isRefused = true;
      chunks.length = 0;
      respond({ ...errorResponse(url, status, text), headers: { connection: 'close' } });
    };
    incoming.on('error', () => outgoing.destroy());
    incoming.on('data', (chunk: Buffer) => {
      if (isRefused) return;
      bytes += chunk.length;
      chunks.push(chunk);
      if (bytes > limit) refuse(413, `The request body exceeds ${limit} bytes`);
      else if (bytes > MAX_BODY_BYTES && !this.#admitLarge(outgoing)) {
        refuse(503, `${MAX_LARGE_REQUESTS} large requests are under way. Try again later`);
      }
    });
    incoming.on('end', () => {
      if (isRefused) return;
      extend?.(ANSWER_TIMEOUT_MS + REQUEST_TIMEOUT_MS);
      this.#front.handle(requestOf(incoming, Buffer.concat(chunks).toString('utf8')), respond);
    });
  }

  #admitLarge(outgoing: ServerResponse): boolean {
    for (const other of this.#large) {
      if (other.writableEnded || other.req.socket.destroyed) this.#large.delete(other);
    }
    if (this.#large.size < MAX_LARGE_REQUESTS) this.#large.add(outgoing);
    return this.#large.has(outgoing);
  }

  async #write(
    incoming: IncomingMessage,
    outgoing: ServerResponse,
    response: HttpResponse,
  ): Promise<void> {
    const { status, headers, body } = await render(response, incoming.headers);
    outgoing.writeHead(status, { ...headers, 'content-length': body.length }).end(body);
  }
}

function requestOf(incoming: IncomingMessage, body: string): HttpRequest {
  const { socket, url = '', method = '' } = incoming;
  const mark = url.includes('?') ? url.indexOf('?') : url.length;
  const isEncrypted = socket instanceof TLSSocket;
  const headers = Object.entries(incoming.headers).map(([name, value]) => [name, String(value)]);
  return {
    method: method === 'HEAD' ? 'GET' : method,
    path: url.slice(0, mark),
    query: Object.fromEntries(new URLSearchParams(url.slice(mark))),
    headers: Object.fromEntries(headers),
    body,
    remote: { host: socket.remoteAddress ?? '', port: socket.remotePort ?? 0 },
    isEncrypted,
    certificateName: isEncrypted && socket.authorized ? certificateName(socket) : null,
  };
}

/** As a byte string, like all user names. */
function certificateName(socket: TLSSocket): string | null {
  // Without a certificate this is an empty object, and on a closed socket null.
  const subject: { CN?: unknown } | undefined = socket.getPeerCertificate()?.subject;
  if (subject === undefined) return null;
  return typeof subject.CN === 'string' ? Buffer.from(subject.CN, 'utf8').toString('latin1') : '';
}
