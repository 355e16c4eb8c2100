import type { ClientFacts } from '../../commands/local.ts';
import type { World } from '../../world/world.ts';
import type { Connection } from './connection.ts';
import { REPLY_OF_READ, REPLY_OF_WRITE } from './reply-state.ts';
import type { Session } from './session.ts';

/**
 * File descriptors kept from clients: up to a thousand for the snapshot, the rest for the log and other
 * nodes. The process cannot go on if it cannot open a file. Under a small limit, it keeps half of them.
 */
const OWN_FILES = 1100;

/** Connections allowed beyond `maxclients`, for other nodes and for administration. */
const RESERVED_PLACES = 32;
/**
 * A provisional client is closed after this many calls of {@link Clients.closeGuests}: half a minute, enough
 * to type a password. The clock is not used, because the client's input may wait while this process is busy.
 */
const PROVISIONAL_TICKS = 300;
/** Milliseconds between checks for idle clients. That is enough, since `timeout` is in whole seconds. */
const IDLE_CHECK_INTERVAL = 1000;

/** Whether a new connection fits within `maxclients`, only among the reserved ones, or not at all. */
export type Place = 'regular' | 'reserved' | 'none';

/**
 * Where the client ids of a process begin. Processes start at random among 2^48 numbers, so two connections
 * in a cluster share an id about as often as two random 48-bit numbers are equal. That needs no agreement,
 * and holds before a node joins, across groups and after restarts. The ids stay exact as doubles.
 */
export function clientIdBase(runId: string): number {
  return Number.parseInt(runId.slice(0, 12), 16);
}

/**
 * The open client connections of this node.
 *
 * A client is *provisional* while it is unauthenticated or beyond `maxclients`. It is closed after a time
 * limit, or earlier, oldest first, if a new connection needs its place. So a client that knows the password
 * gets in, however many there are that do not.
 */
export class Clients {
  /** The sessions of the clients whose commands other nodes proxy to this one. */
  readonly relayed: Set<Session> = new Set();
  readonly #notice: (text: string) => void;
  readonly #world: Pick<World, 'clock' | 'process'>;
  readonly #idBase: number;
  /** Most clients the system allows, whatever `maxclients` says. */
  readonly possible: number;
  readonly #connections: Map<number, Connection> = new Map();
  /** Clients within `maxclients` that were unauthenticated, oldest first, with the tick when that began. */
  readonly #unauthenticated: Map<Connection, number> = new Map();
  /** Clients beyond `maxclients`, oldest first, with the tick when they connected. */
  readonly #surplus: Map<Connection, number> = new Map();
  readonly #active: Set<Connection> = new Set();
  readonly #engaged: Set<Connection> = new Set();
  #tick = 0;
  #nextIdleCheck = 0;
  /** Clients closed because of `maxmemory-clients`. */
  evicted = 0;

  constructor(
    notice: (text: string) => void,
    world: Pick<World, 'clock' | 'process'>,
    idBase: number,
  ) {
    this.#idBase = idBase;
    this.#notice = notice;
    this.#world = world;
    const { maxOpenFiles } = world.process;
    this.possible =
      Math.ceil(Math.max(maxOpenFiles / 2, maxOpenFiles - OWN_FILES)) - RESERVED_PLACES;
  }

  get count(): number {
    return this.#connections.size;
  }

  /** Finds a place for a new connection, and may close the oldest provisional client to get one. */
  makePlace(maxClients: number): Place {
    const places = Math.min(maxClients, this.possible);
    if (this.count >= places) this.#closeOldest(this.#unauthenticated);
    if (this.count < places) return 'regular';
    const fits = this.#surplus.size < RESERVED_PLACES || this.#closeOldest(this.#surplus);
    return fits ? 'reserved' : 'none';
  }

  add(connection: Connection): void {
    const { session } = connection;
    this.#connections.set(session.id, connection);
    this.activate(connection);
    if (session.isSurplus) this.#surplus.set(connection, this.#tick);
    else if (connection.isStranger) this.#unauthenticated.set(connection, this.#tick);
  }

  /** The client is unauthenticated again, so its time limit for logging in starts over. */
  loggedOut(connection: Connection): void {
    this.#unauthenticated.delete(connection);
    const { id, isSurplus } = connection.session;
    if (!isSurplus && this.#connections.has(id)) this.#unauthenticated.set(connection, this.#tick);
  }

  remove(connection: Connection): void {
    this.#connections.delete(connection.session.id);
    this.#active.delete(connection);
    this.#engaged.delete(connection);
    this.#unauthenticated.delete(connection);
    this.#surplus.delete(connection);
  }

  get(id: number): Connection | undefined {
    return this.#connections.get(id);
  }

  /** Finds a connection by its CLIENT ID, whereas {@link get} takes the session id. */
  find(clientId: number): Connection | undefined {
    return this.#connections.get(clientId - this.#idBase);
  }

  all(): IterableIterator<Connection> {
    return this.#connections.values();
  }

  /** Returns the connections that may have buffered bytes. Periodic checks skip the thousands of others. */
  active(): IterableIterator<Connection> {
    return this.#active.values();
  }

  /** Returns the active connections, and those that wait, subscribe or watch keys. */
  engaged(): IterableIterator<Connection> {
    return this.#engaged.values();
  }

  /** Marks a connection as having input or output. */
  activate(connection: Connection): void {
    connection.isActive = true;
    if (!this.#connections.has(connection.session.id)) return;
    this.#active.add(connection);
    this.#engaged.add(connection);
  }

  #deactivateIfIdle(connection: Connection): void {
    const { session, role } = connection;
    // Links write to their sockets directly.
    if (role === 'peer' || role === 'replica' || connection.isHeld) return;
    if (connection.heldBytes + session.replies.pushed > 0) return;
    connection.isActive = false;
    this.#active.delete(connection);
    const waits = session.pending > 0 || session.blockedOn !== null;
    if (!waits && session.subscriptions === null && session.watches?.isEmpty !== false)
      this.#engaged.delete(connection);
  }

  kill(id: number): boolean {
    const connection = this.#connections.get(id);
    connection?.close();
    return connection !== undefined;
  }

  /** Closes connections that were idle for `seconds`, unless that is 0. */
  closeIdle(seconds: number): void {
    if (seconds === 0) return;
    const now = this.#world.clock.monotonic();
    if (now < this.#nextIdleCheck) return;
    this.#nextIdleCheck = now + IDLE_CHECK_INTERVAL;
    const limit = now - seconds * 1000;
    for (const connection of this.#connections.values()) {
      if (connection.lastInteraction >= limit) continue;
      const { pending, subscriptions, isMonitor, share } = connection.session;
      const busy =
        pending > 0 || subscriptions !== null || isMonitor || connection.isHeld || share.isSpent;
      if (!busy && connection.role !== 'replica') connection.close();
    }
  }

  /** Closes provisional clients whose time is up. It is called ten times a second. */
  closeGuests(maxClients: number): void {
    this.#tick++;
    for (const [connection, since] of this.#surplus) {
      if (this.count > Math.min(maxClients, this.possible)) break;
      // Other clients have left, so this one now fits within `maxclients`.
      this.#surplus.delete(connection);
      connection.session.isSurplus = false;
      if (connection.isStranger) this.#unauthenticated.set(connection, since);
    }
    for (const clients of [this.#unauthenticated, this.#surplus]) {
      for (const [connection, since] of clients) {
        if (this.#tick - since < PROVISIONAL_TICKS) break;
        const { session } = connection;
        if (!session.isSurplus && connection.mayStayStranger) continue;
        if (isProvisional(connection)) this.#disconnect(connection, 'timed out');
        else if (!session.isSurplus) clients.delete(connection);
      }
    }
  }

  #closeOldest(clients: Map<Connection, number>): boolean {
    for (const connection of clients.keys()) {
      if (isProvisional(connection)) {
        this.#disconnect(connection, 'its connection slot is needed');
        return true;
      }
      if (!connection.session.isSurplus) clients.delete(connection);
    }
    return false;
  }

  #disconnect(connection: Connection, why: string): void {
    const { session, socket } = connection;
    const what = connection.isStranger ? 'has not logged in' : 'exceeds maxclients';
    const { host, port } = socket.remote;
    this.#notice(`client ${session.clientId} (${host}:${port}) closed: it ${what}, and ${why}`);
    this.remove(connection);
    connection.close();
  }

  /** Closes connections whose clients have left replies unread for too long. */
  closeOverLimit(): void {
    for (const connection of [...this.#active]) {
      if (connection.exceedsOutputLimit()) connection.close();
      else this.#deactivateIfIdle(connection);
    }
  }

  /** Memory that all connections use for commands and replies. */
  get heldBytes(): number {
    let total = 0;
    for (const { heldBytes } of this.#active) total += heldBytes;
    return total;
  }

  /** Closes the connections that hold the most memory until all together hold at most `limit` bytes. */
  closeLargest(limit: number): void {
    let total = this.heldBytes;
    if (total <= limit) return;
    const largestFirst = [...this.#active].sort((a, b) => b.heldBytes - a.heldBytes);
    for (const connection of largestFirst) {
      if (total <= limit) return;
      if (connection.session.noEvict) continue;
      const { heldBytes, session } = connection;
      total -= heldBytes;
      this.evicted++;
      this.#notice(
        `client ${session.clientId} (${connection.socket.remote.host}) closed: client buffers exceed ` +
          `${Math.floor(limit)} bytes in total, ${heldBytes} for this client; see maxmemory-clients`,
      );
      connection.close();
    }
  }

  /** Describes all connections for CLIENT LIST, or only the one with this CLIENT ID. */
  facts(id?: number): ClientFacts[] {
    const now = this.#world.clock.monotonic();
    const chosen = id === undefined ? [...this.all()] : [this.find(id) ?? []].flat();
    return chosen.map((connection): ClientFacts => {
      const { session, socket } = connection;
      return {
        id: session.clientId,
        address: `${socket.remote.host}:${socket.remote.port}`,
        localAddress: `${socket.local.host}:${socket.local.port}`,
        name: session.name,
        user: session.user,
        libraryName: session.libraryName,
        libraryVersion: session.libraryVersion,
        db: session.db,
        protocol: session.protocol,
        ageSeconds: Math.floor((now - connection.connectedAt) / 1000),
        idleSeconds: Math.floor((now - connection.lastInteraction) / 1000),
        flags: flagsOf(connection),
        lastCommand: session.lastCommand,
        queryBuffer: connection.queryBufferBytes,
        outputBuffer: socket.buffered + session.replies.out.length,
        totalCommands: connection.completedCommands,
        waiting: waitOf(connection),
        netInput: connection.netInput,
        netOutput: connection.netOutput,
        redirect: session.tracking?.options.redirect ?? -1,
        queuedBytes: session.transaction?.bytes ?? 0,
        type: typeOf(connection),
        subscriptions: session.subscriptions?.sizes ?? [0, 0, 0],
        queued: session.transaction?.commands.length ?? -1,
        watched: session.watches?.keys.length ?? 0,
      };
    });
  }
}

/** A logged-in client with unanswered commands is not provisional, even beyond `maxclients`. */
function isProvisional({ session, isStranger }: Connection): boolean {
  return (session.isSurplus && session.pending === 0) || isStranger;
}

/** Names the reason in the waiting list, or else where the client's oldest unanswered command is. */
function waitOf({
  session: { waiter, replies, blockedOn, proxied },
}: Connection): string | undefined {
  const reason = waiter?.state === 'held' ? waiter.wait.reason : undefined;
  const { first } = replies;
  if ((reason !== undefined && reason !== 'earlier-commands') || first === blockedOn) return reason;
  if (first?.state === REPLY_OF_WRITE) return 'commit';
  if (first?.state === REPLY_OF_READ) return 'read-barrier';
  return proxied?.isIdle === false ? 'proxy' : reason;
}

function typeOf({ role, session }: Connection): ClientFacts['type'] {
  if (role === 'replica') return role;
  return session.subscriptions === null ? 'normal' : 'pubsub';
}

function flagsOf(connection: Connection): string {
  const { session } = connection;
  let flags = '';
  if (connection.role === 'replica') flags += 'S';
  if (session.isMonitor) flags += 'O';
  if (session.subscriptions !== null) flags += 'P';
  if (session.transaction !== null) flags += 'x';
  if (connection.isHeld || session.blockedOn !== null) flags += 'b';
  if (session.tracking !== null) flags += 't';
  if (session.tracking?.isRedirectBroken === true) flags += 'R';
  if (session.tracking?.options.isBroadcast === true) flags += 'B';
  if (session.closing) flags += 'c';
  if (connection.socket.local.host.startsWith('/')) flags += 'U';
  if (session.readOnly) flags += 'r';
  if (session.noEvict) flags += 'e';
  if (session.noTouch) flags += 'T';
  return flags === '' ? 'N' : flags;
}
