import type { Relation } from '../../../commands/feed/ancestry.ts';
import type { Coverage } from '../../../commands/feed/local-replicas.ts';
import {
  CLUSTER_SILENCE_MS,
  type Position,
  SourceError,
  type SourceEvents,
  SourceProtocol,
} from '../../../redis-files/source-protocol.ts';
import { encodeCommand } from '../../../resp/command-encoder.ts';
import type { Address, Socket, Timer } from '../../../world/world.ts';
import type { Login } from '../../login.ts';
import { ChangeReader, type Sink } from './changes.ts';

const CONNECT_MS = 10_000;
/** A source sends something every ten seconds, unless it is set otherwise. */
const SILENCE_MS = 60_000;
const ACK_MS = 1000;

/** The connection has ended, or never began. */
export class Broken extends Error {}

interface NamedLogin extends Login {
  /** The name by which the source knows all connections of this sink. */
  readonly consumer: string;
}

export interface LinkEvents {
  /** The source has introduced itself. May throw to end the link. */
  met?(coverage: Coverage | undefined, members: readonly string[], remote: Address): void;
  /** The stream begins. `hasGap`: not where the sink was, which then relates to the source as told. */
  began(hasGap: boolean, relation?: Relation): void;
  /** The last event: a {@link Broken}, a {@link SourceError}, or what the sink has thrown. */
  ended(error: unknown): void;
}

/** One connection as a source's replica. It acknowledges only what its sink has made durable. */
export class FeedLink implements SourceEvents {
  /** The source has made a file that the sink did not get whole. */
  hasWastedFile = false;
  readonly #login: Login;
  readonly #sink: Sink;
  readonly #events: LinkEvents;
  readonly #socket: Socket;
  #timer: Timer;
  #place: Omit<Position, 'db'> = { id: '', offset: 0 };
  #relation: Relation | undefined;
  #reader: ChangeReader | null = null;
  #silentUntil: number;
  /** The offset of what the sink has finished with. */
  #durable = 0;
  #isBalsa = false;
  #isSyncing = false;
  #isPaused = false;
  #isOver = false;

  constructor(login: NamedLogin, address: Address, sink: Sink, events: LinkEvents) {
    const { world, tls, user, password, consumer } = login;
    this.#login = login;
    this.#sink = sink;
    this.#events = events;
    this.#silentUntil = world.clock.monotonic() + CONNECT_MS;
    const { position, wantsKeys, scope } = sink;
    const protocol = new SourceProtocol(
      {
        user,
        password,
        consumer,
        port: 0,
        position,
        skipsKeys: !wantsKeys,
        isPortable: true,
        scope,
      },
      this,
    );
    this.#socket = world.network.connect(
      { ...address, tls },
      {
        connected: () => protocol.greet(),
        data: (chunk) => {
          this.#attempt(() => protocol.receive(chunk));
          this.#silentUntil = world.clock.monotonic() + this.#patience;
        },
        closed: (error) => this.#end(new Broken(error?.message ?? 'it has closed the connection')),
      },
    );
    this.#timer = world.timers.after(ACK_MS, () => this.#tick());
  }

  get #patience(): number {
    const hasCuts = this.#reader !== null && this.#sink.position?.cursor !== undefined;
    return hasCuts ? CLUSTER_SILENCE_MS : SILENCE_MS;
  }

  send(bytes: Buffer): void {
    this.#socket.write(bytes);
  }

  members(addresses: readonly string[], _isLone: boolean, coverage?: Coverage): void {
    this.#events.met?.(coverage, addresses, this.#socket.remote);
    this.#isBalsa = addresses.length > 0;
  }

  continues(id: string, cursor?: string): void {
    this.#sink.continues(id, cursor);
    this.#begin(false);
  }

  fileBegins(id: string, offset: number, cursor?: string, relation?: Relation): void {
    this.#relation = relation;
    this.hasWastedFile = true;
    this.#place = { id, offset, ...(cursor && { cursor }) };
    this.#sink.fileBegins();
  }

  fileBytes(bytes: Buffer): void {
    this.#sink.fileBytes(bytes);
  }

  fileEnds(surplus: number): void {
    const hasGap = this.#sink.position !== null;
    this.#sink.fileEnds(this.#place, surplus);
    this.hasWastedFile = false;
    this.#begin(hasGap);
  }

  stream(bytes: Buffer): void {
    const reader = this.#reader;
    if (reader === null) return;
    this.#sink.take(reader.push(bytes));
    if (this.#sink.isFull === true && !this.#isPaused) {
      this.#isPaused = true;
      this.#socket.pause();
    }
    if (reader.isAsked || this.#isPaused) this.#acknowledge();
  }

  #begin(hasGap: boolean): void {
    const { position } = this.#sink;
    if (position === null) throw new SourceError('it continues a stream that never began');
    this.#reader = new ChangeReader(position);
    this.#events.began(hasGap, this.#relation);
    this.#acknowledge();
  }

  #acknowledge(): void {
    const reader = this.#reader;
    if (reader === null || this.#isSyncing) return;
    const offset = this.#sink.position?.offset ?? 0;
    reader.isAsked = false;
    this.#isSyncing = true;
    this.#sink.sync(() => this.#attempt(() => this.#synced(reader, offset)));
  }

  #synced(reader: ChangeReader, offset: number): void {
    this.#isSyncing = false;
    this.#durable = offset;
    this.#report();
    if (reader.isAsked || this.#sink.isFull === true) this.#acknowledge();
    else if (this.#isPaused) {
      this.#isPaused = false;
      this.#socket.resume();
    }
  }

  /**
   * Redis's FAILOVER hands over to the first replica that has acknowledged every byte, and this tool cannot
   * take over. So it keeps one byte back unless it is asked, as it is by WAIT and SHUTDOWN.
   */
  #report(): void {
    const isExact = this.#isBalsa || this.#reader?.isAwaited === true;
    const offset = isExact ? this.#durable : Math.max(0, this.#durable - 1);
    this.send(encodeCommand(['REPLCONF', 'ACK', String(offset)]));
  }

  #tick(): void {
    const { clock, timers } = this.#login.world;
    this.#timer = timers.after(ACK_MS, () => this.#tick());
    if (this.#isPaused) this.#silentUntil = clock.monotonic() + this.#patience;
    if (clock.monotonic() > this.#silentUntil) this.#end(new Broken('it does not answer'));
    // The source drops a replica that is silent.
    else if (this.#isSyncing) this.#report();
    else this.#attempt(() => this.#acknowledge());
  }

  #attempt(work: () => void): void {
    try {
      if (!this.#isOver) work();
    } catch (error) {
      this.#end(error);
    }
  }

  #end(error: unknown): void {
    if (this.#isOver) return;
    this.#isOver = true;
    this.#timer.cancel();
    this.#socket.destroy();
    this.#events.ended(error);
  }
}
