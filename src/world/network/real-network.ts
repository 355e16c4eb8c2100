import { ADDRCONFIG, type LookupAddress, type LookupAllOptions } from 'node:dns';
import * as net from 'node:net';
import { networkInterfaces } from 'node:os';
import type { TlsSettings } from '../../base/tls-settings.ts';
import { RealTimers } from '../real-clock.ts';
import type {
  Endpoint,
  Listener,
  ListenerEvents,
  Network,
  Socket,
  SocketEvents,
} from '../world.ts';
import { HandleSocket, type SocketSetup } from './handle-socket.ts';
import { acceptHandles } from './handles.ts';
import { HandshakeQueue } from './handshake-queue.ts';
import { HostLookups } from './host-lookups.ts';
import { ReadBuffer } from './read-buffer.ts';
import { RealSocket, SendBuffer } from './real-socket.ts';
import { RealTls } from './real-tls.ts';
import type { Expiry } from './tls-material.ts';
import type { TurnEnds } from './turn-ends.ts';
import { listenOnPath } from './unix-socket.ts';

/** Connections that the system queues until they are accepted. */
const BACKLOG = 511;
/** As `net.connect` looks up a name. */
const LOOKUP: LookupAllOptions = {
  all: true,
  hints: process.platform === 'win32' ? 0 : ADDRCONFIG,
};

/** TCP on this machine. */
export class RealNetwork implements Network {
  readonly #log: (line: string) => void;
  readonly #sendBuffer = new SendBuffer();
  readonly #tls = new RealTls();
  readonly #readBuffer = new ReadBuffer();
  readonly #lookups: HostLookups = new HostLookups();
  readonly #turnEnds: TurnEnds;
  readonly #handshakes: HandshakeQueue;

  /** `log` gets errors that occur while accepting, which have no other listener. */
  constructor(log: (line: string) => void, timers: RealTimers = new RealTimers()) {
    this.#log = log;
    this.#turnEnds = timers.turnEnds;
    this.#handshakes = new HandshakeQueue(timers);
  }

  useTls(settings: TlsSettings, tell: (text: string) => void): void {
    this.#tls.use(settings, tell);
  }

  certificates(): readonly Expiry[] {
    return this.#tls.expiries;
  }

  listen(at: Endpoint, events: ListenerEvents): Listener {
    return new RealListener({
      at,
      events,
      setup: {
        sendBuffer: this.#sendBuffer,
        readBuffer: this.#readBuffer,
        encryption: { tls: this.#tls, handshakes: this.#handshakes, isNeeded: at.tls === true },
        unixPath: at.unixMode === undefined ? null : Buffer.from(at.host).latin1Slice(),
      },
      turnEnds: this.#turnEnds,
      log: this.#log,
    });
  }

  connect(to: Endpoint, events: SocketEvents): Socket {
    const socket = new RealSocket(this.#sendBuffer, this.#readBuffer);
    const open = (host: string): net.Socket => net.connect({ host, port: to.port, noDelay: true });
    const tls = to.tls === true ? this.#tls : null;
    // Node throws for an invalid port, which must reach the caller and not the callback of a lookup.
    const isValidPort = to.port === (to.port & 0xffff);
    if (net.isIP(to.host) === 0 && isValidPort) {
      const dialer = socket.dial(open, events, tls);
      this.#lookups.lookup(to.host || 'localhost', LOOKUP, (error, found) =>
        dialer.start(error, found as LookupAddress[]),
      );
    } else if (tls === null) socket.attach(open(to.host), events);
    else socket.attachSecure(open(to.host), events, tls);
    return socket;
  }

  localAddresses(): readonly string[] {
    const four: string[] = [];
    const six: string[] = [];
    for (const addresses of Object.values(networkInterfaces())) {
      for (const { address, family, internal } of addresses ?? []) {
        if (internal) continue;
        if (family === 'IPv4') four.push(address);
        // A link-local address is useless to others without the name of an interface.
        else if (!address.startsWith('fe80:')) six.push(address);
      }
    }
    return [...four, ...six];
  }
}

interface RealListenerOptions {
  readonly at: Endpoint;
  readonly events: ListenerEvents;
  readonly setup: SocketSetup;
  readonly turnEnds: TurnEnds;
  readonly log: (line: string) => void;
}

class RealListener implements Listener {
  readonly #server: net.Server;
  #closed = false;
  #ready = false;

  constructor({ at, events, setup, turnEnds, log }: RealListenerOptions) {
    const { sendBuffer, readBuffer, encryption, unixPath } = setup;
    this.#server = net.createServer({ noDelay: true, allowHalfOpen: true }, (raw) => {
      turnEnds.accepted();
      new RealSocket(sendBuffer, readBuffer, unixPath).accept(raw, events, encryption);
    });
    this.#server.on('listening', () => {
      // Resolving the host may end after close() was called.
      if (this.#closed) this.#server.close();
      else {
        // A connection that must be encrypted needs a stream anyway.
        if (!encryption.isNeeded) {
          acceptHandles(this.#server, (handle, binding) => {
            turnEnds.accepted();
            new HandleSocket(handle, binding, setup).accept(events);
          });
        }
        this.#ready = true;
        events.ready(null);
      }
    });
    this.#server.on('error', (error) => {
      if (this.#ready) log(`accepting a connection failed: ${error.message}`);
      else if (!this.#closed) events.ready(error);
    });
    const backlog = at.backlog ?? BACKLOG;
    if (at.unixMode !== undefined) {
      listenOnPath(this.#server, at.host, at.unixMode, backlog);
      return;
    }
    const anyHost = at.host === '' || at.host === '*';
    this.#server.listen({
      port: at.port,
      backlog,
      exclusive: true,
      // Like Redis, so that both families can be listened on.
      ipv6Only: at.host.includes(':'),
      ...(anyHost ? {} : { host: at.host }),
    });
  }

  close(): void {
    this.#closed = true;
    this.#server.close();
  }
}
