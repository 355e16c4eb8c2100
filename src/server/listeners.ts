import { isAbsolutePath } from '../base/paths.ts';
import { advertisedAddress, isWildcard, type Place, sharesMainPort } from '../config/address.ts';
import { ConfigError } from '../config/directives.ts';
import type { Settings } from '../config/settings.ts';
import { ReplyWriter } from '../resp/encoder.ts';
import { ErrorReply } from '../resp/reply.ts';
import type { Listener, Socket, SocketEvents } from '../world/world.ts';
import type { Access } from './access/access.ts';
import { MAX_CLIENTS } from './errors.ts';
import type { Shared } from './node/shared.ts';
import { type ClientPort, Connection, type ConnectionHost } from './session/connection.ts';
import type { PortHandler } from './session/port.ts';
import type { Session } from './session/session.ts';

const PROTECTED = new ErrorReply(
  'DENIED balsa is running in protected mode: no password is set, so only connections over the loopback ' +
    "interface are accepted. Set a password (requirepass), or allow others with 'protected-mode no'.",
);

export interface FeaturePort {
  /** The name of the parameter that sets `number`. With 0 the port stays closed. */
  readonly parameter: string;
  readonly number: number;
  readonly handler: PortHandler;
}

interface Parts extends Shared {
  readonly sessions: ConnectionHost;
  readonly access: Pick<Access, 'isOpen'>;
  readonly dataPort: PortHandler;
  readonly standalone: PortHandler;
  readonly features: readonly { readonly port?: FeaturePort }[];
}

/** An address to listen on, as in `bind`. */
interface Door extends ClientPort {
  readonly port: number;
  readonly address: string;
}

/** The listening sockets, and which connections they accept. */
export class Listeners {
  readonly #server: Parts;
  #open: Listener[] = [];

  constructor(server: Parts) {
    this.#server = server;
    server.events.closing.add(() => this.#close());
  }

  /** Listens on all addresses of `bind`; one with `-` before it may be missing. */
  open(ready: (error: Error | null) => void): void {
    const { world, settings, logger, clients } = this.#server;
    if (clients.possible < settings.maxclients) {
      logger.warning(
        `The open file limit of ${world.process.maxOpenFiles} allows only ${clients.possible} clients, ` +
          `but maxclients is ${settings.maxclients}. Raise ulimit -n`,
      );
    }
    const addresses = settings.bind.length === 0 ? ['*'] : settings.bind;
    if (listensBeyondLoopback(settings)) this.#warnIfOpen();
    const { port, tlsPort, raftStandalonePort } = settings;
    if (port === 0 && tlsPort === 0 && settings.unixsocket === '') {
      ready(new Error('port and tls-port are both 0: set one of them, or unixsocket'));
      return;
    }
    const { features, standalone } = this.#server;
    const others = features.flatMap((feature) => feature.port ?? []);
    const clash = others.find(({ number }) => number > 0 && number === raftStandalonePort);
    if (clash !== undefined) {
      const text = `raft.standalone-port ${clash.number} is also ${clash.parameter}. Choose a free one`;
      ready(new Error(text));
      return;
    }
    const dataPort = this.#mainHandler;
    const doors: readonly Omit<Door, 'address'>[] = [
      { port, tls: false, handler: dataPort },
      { port: tlsPort, tls: true, handler: dataPort },
      ...others.map(({ number, handler }) => ({ port: number, tls: port === 0, handler })),
      { port: this.#separateStandalonePort(), tls: port === 0, handler: standalone },
    ];
    const open = doors.filter((door) => door.port > 0);
    const places = open.flatMap((door) => addresses.map((address) => ({ ...door, address })));
    // The ports come first: a second server, started by mistake, must not take the socket over.
    if (places.length === 0) this.#listenOnUnixSocket(ready);
    else
      this.#listen(places, (error) =>
        error === null ? this.#listenOnUnixSocket(ready) : ready(error),
      );
  }

  get #mainHandler(): PortHandler {
    const { settings, dataPort, standalone, services } = this.#server;
    if (services.gateway !== undefined) return services.gateway.port;
    return sharesMainPort(settings) && !settings.raftWitness ? standalone : dataPort;
  }

  /** The groups of `start()` have main ports only for cluster clients, and those use no Unix socket. */
  get #unixHandler(): PortHandler {
    const { config, standalone } = this.#server;
    return (config.owner?.groups.length ?? 0) > 1 ? standalone : this.#mainHandler;
  }

  /** 0: there is none to open. A witness keeps it closed, so that load balancers pass the witness over. */
  #separateStandalonePort(): number {
    const { settings, logger } = this.#server;
    const port = sharesMainPort(settings) ? 0 : settings.raftStandalonePort;
    if (port === 0 || !settings.raftWitness) return port;
    logger.notice(`raft.standalone-port ${port} stays closed: a witness holds no data`);
    return 0;
  }

  #listenOnUnixSocket(ready: (error: Error | null) => void): void {
    const { world, settings, logger } = this.#server;
    const { unixsocket, unixsocketperm, dir, tcpBacklog } = settings;
    if (unixsocket === '') {
      ready(null);
      return;
    }
    const path = isAbsolutePath(unixsocket) ? unixsocket : `${dir}/${unixsocket}`;
    const listener = world.network.listen(
      { host: path, port: 0, unixMode: Number.parseInt(unixsocketperm, 8), backlog: tcpBacklog },
      {
        ready: (error) => {
          if (error === null) {
            logger.notice(`Listening on Unix socket ${path}`);
            ready(null);
            return;
          }
          const text = `Cannot listen on unixsocket ${path}: ${error.message}. Change or remove unixsocket`;
          // With a port the node is still useful, and balsa 0.1 starts with such a line.
          const hasPort = settings.port > 0 || settings.tlsPort > 0;
          const mayGoOn = hasPort && !this.#server.config.owner?.options.includes('unixsocket');
          if (mayGoOn) logger.warning(text);
          ready(mayGoOn ? null : new ConfigError(text));
        },
        accepted: (socket) => this.#accept(socket, { tls: false, handler: this.#unixHandler }),
      },
    );
    this.#open.push(listener);
  }

  #warnIfOpen(): void {
    const { settings, logger, access } = this.#server;
    const needsCertificate = settings.port === 0 && settings.tlsAuthClients === 'yes';
    if (!access.isOpen || this.#isProtected || needsCertificate) return;
    logger.warning(
      `no password is set (requirepass): anyone who reaches port ${settings.port || settings.tlsPort} from another ` +
        'machine can read and write everything',
    );
  }

  #listen(places: readonly Door[], ready: (error: Error | null) => void): void {
    const { world, logger } = this.#server;
    let waiting = places.length;
    const opened = new Set<number>();
    let failure: Error | null = null;
    for (const { port, tls, address, handler } of places) {
      const optional = address.startsWith('-');
      const host = hostToListen(bare(address));
      const listener = world.network.listen(
        { host, port, tls, backlog: this.#server.settings.tcpBacklog },
        {
          ready: (error) => {
            waiting--;
            if (error === null) opened.add(port);
            else if (optional) logger.verbose(`not listening on ${host}: ${error.message}`);
            else failure = error;
            if (waiting > 0) return;
            const isMissing = places.some((each) => !opened.has(each.port));
            if (isMissing) failure ??= new Error('no address to listen on');
            ready(failure);
          },
          accepted: (socket) => this.#accept(socket, { tls, handler }),
        },
      );
      this.#open.push(listener);
    }
  }

  /** Accepts a client that the HTTP port has authenticated, as one of the standalone port. */
  admit(socket: Socket, user: string): { events: SocketEvents; session: Session | null } {
    const { settings, dataPort, standalone } = this.#server;
    const events = this.#accept(socket, {
      tls: false,
      handler: settings.raftWitness ? dataPort : standalone,
    });
    if (!(events instanceof Connection)) return { events, session: null };
    events.logIn(user);
    events.session.updateMode({ wantsErrors: true });
    return { events, session: events.session };
  }

  #accept(socket: Socket, port: ClientPort): SocketEvents {
    const server = this.#server;
    const { settings } = server;
    if (this.isProtectedFrom(socket.remote.host)) return this.#refuse(socket, PROTECTED);
    const place = server.clients.makePlace(settings.maxclients);
    if (place === 'none') return this.#refuse(socket, MAX_CLIENTS);
    if (settings.tcpKeepalive > 0) socket.setKeepAlive(settings.tcpKeepalive);
    const connection = new Connection(server.sessions, socket, port);
    connection.session.isSurplus = place === 'reserved';
    server.statistics.connections++;
    server.world.meter?.addConnection('accepted');
    server.clients.add(connection);
    return connection;
  }

  #refuse(socket: Socket, why: ErrorReply): SocketEvents {
    this.#server.statistics.rejectedConnections++;
    const writer = new ReplyWriter();
    writer.write(why, 2);
    socket.write(writer.view());
    socket.end();
    return { data: () => {}, closed: () => {} };
  }

  /** Those of `bind`, as they are listened on. */
  get hosts(): { readonly host: string; readonly isOptional: boolean }[] {
    const { bind } = this.#server.settings;
    return (bind.length === 0 ? ['*'] : bind).map((address) => {
      return { host: hostToListen(bare(address)), isOptional: address.startsWith('-') };
    });
  }

  /** Whether protected mode keeps a client on this host out. */
  isProtectedFrom(host: string): boolean {
    const lets = !this.#server.access.isOpen || !this.#isProtected;
    return !lets && !isLoopback(host) && !host.startsWith('/');
  }

  /** An operator who names interfaces has thought of strangers, unless protection is asked for. */
  get #isProtected(): boolean {
    const { config, settings } = this.#server;
    // A gateway's cluster may lose its password while the gateway listens on other addresses.
    if (settings.gateway !== '') return true;
    return (
      settings.protectedMode && (!config.isChosen('bind') || config.isChosen('protected-mode'))
    );
  }

  /** `raft.addr`; else an address this node listens on that others may reach. */
  advertised(): Place {
    const { settings, world } = this.#server;
    const bound = settings.bind.map((address) => address.replace(/^-/, ''));
    const named = bound.some(isWildcard) ? undefined : bound[0];
    return advertisedAddress(settings, named ?? world.network.localAddresses()[0]);
  }

  /** For the log. */
  get ports(): string {
    const { port, tlsPort } = this.#server.settings;
    const secure = tlsPort > 0 ? `${tlsPort} (TLS)` : '';
    return port === 0
      ? secure || '0 (Unix socket only)'
      : [port, ...(secure === '' ? [] : [secure])].join(' and ');
  }

  #close(): void {
    for (const listener of this.#open) listener.close();
    this.#open = [];
  }
}

export function listensBeyondLoopback({ bind }: Pick<Settings, 'bind'>): boolean {
  return bind.length === 0 || bind.some((address) => !isLoopback(hostToListen(bare(address))));
}

/** Without the `-` that allows it to be missing. */
function bare(address: string): string {
  return address.replace(/^-/, '');
}

function hostToListen(address: string): string {
  if (address === '*') return '0.0.0.0';
  return address === '::*' ? '::' : address;
}

function isLoopback(host: string): boolean {
  return host.startsWith('127.') || host === '::1' || host.startsWith('::ffff:127.');
}
