import type { FeatureLevel } from '../base/feature-level.ts';
import type { MonotonicMs, UnixMs } from '../base/ids.ts';
import type { TlsSettings } from '../base/tls-settings.ts';
import type { Scripts } from '../lua/scripts.ts';
import type { BackgroundBudget } from './background/budget.ts';
import type { Directory } from './directory.ts';
import type { Http } from './http/http.ts';
import type { TurnMeter } from './long-turns/turn-meter.ts';
import type { SnapshotStores } from './snapshot-store.ts';

/**
 * The only access to clock, randomness, sockets, files and timers. `real.ts` provides those of the
 * machine, the simulator virtual ones. Everything is callbacks: no promise crosses this border, so
 * the order of the world's events alone determines what happens.
 */
export interface World {
  readonly clock: Clock;
  readonly random: Random;
  readonly timers: Timers;
  /** Divides the time of this thread among work that no command does itself. */
  readonly background: BackgroundBudget;
  /** Finds the causes of long turns. Only a real thread has one. */
  readonly meter?: TurnMeter;
  readonly network: Network;
  readonly files: Files;
  /** Where snapshots of the dataset are kept. */
  readonly snapshots: SnapshotStores;
  readonly process: ProcessFacts;
  /** Where accounts are that this cluster does not keep. */
  readonly directory: Directory;
  /** Only where `http-port` is set. */
  readonly http?: Http;
  /** Lua, for the commands that run it. */
  readonly scripts: (level: FeatureLevel) => Scripts;
}

export interface Clock {
  /** Never goes back; its zero has no meaning. */
  monotonic(): MonotonicMs;
  /** Whole milliseconds since the Unix epoch; may go back. */
  wall(): UnixMs;
  /** Microseconds with fractions, to measure durations; never goes back. */
  microseconds(): number;
}

export interface Random {
  /** 32 uniform random bits from an unpredictable source. */
  uint32(): number;
}

export interface Timers {
  /** Calls back once after at least `delay` ms. */
  after(delay: number, callback: () => void): Timer;
  /**
   * Calls back once at the end of this turn: after the callbacks of all sockets that are readable
   * now, before the process waits for events again.
   */
  turnEnd(callback: () => void): void;
}

export interface Timer {
  /** A cancelled timer never calls back. May be called twice. */
  cancel(): void;
}

export interface Network {
  /**
   * `ready` is called once, with null or with the reason why it cannot listen. Where there is a
   * certificate, clients may encrypt on any port; with `tls` they must.
   */
  listen(at: Endpoint, events: ListenerEvents): Listener;
  /** Resolves host names. `events.closed` follows if it cannot connect. */
  connect(to: Endpoint, events: SocketEvents): Socket;
  /**
   * Reads certificates, for later connections, and again whenever their files change. Throws what
   * is wrong with them, and keeps the old ones. `tell` gets what an operator should know.
   */
  useTls(settings: TlsSettings, tell: (text: string) => void): void;
  /** When those in use expire, in milliseconds since the Unix epoch. */
  certificates?(): readonly { readonly use: string; readonly expiresAt: number }[];
  /** Addresses of this machine other than loopback, IPv4 first. */
  localAddresses(): readonly string[];
}

export interface Address {
  readonly host: string;
  readonly port: number;
}

export interface Endpoint extends Address {
  /** Encrypted. */
  readonly tls?: boolean;
  /** For listening: connections that the system queues. */
  readonly backlog?: number;
  /** For listening: `host` is the path of a Unix socket with these permissions; 0 keeps the default. */
  readonly unixMode?: number;
}

/** What the two sides of an encrypted connection know of each other. */
export interface Security {
  /** Common name of the other side's certificate; empty: it has none. */
  readonly name: string;
  /** Known to these two sides only, and different for each connection (RFC 9266). */
  readonly binding: string;
}

export interface ListenerEvents {
  ready(error: Error | null): void;
  /** Returns the events of the new socket. */
  accepted(socket: Socket): SocketEvents;
}

export interface Listener {
  /** Stops accepting; open sockets stay open. */
  close(): void;
}

export interface SocketEvents {
  /** The other machine has accepted an outgoing connection, whose TLS handshake begins. */
  reached?(): void;
  /** An outgoing connection is established. Not called for accepted sockets. */
  connected?(): void;
  /** An accepted connection is encrypted from now on: {@link Socket.security} is known. */
  secured?(): void;
  /** `chunk` may be reused by the caller after this returns. */
  data(chunk: Buffer): void;
  /**
   * After a long chunk: the memory into which the next bytes will be copied, or null. A socket may read
   * straight into it, and then passes a view of its start to {@link data}.
   */
  destination?(): Buffer | null;
  /**
   * The other side of an accepted socket sends no more, but may still read. Without this callback
   * the socket is closed.
   */
  ended?(): void;
  /** What {@link Socket.write} had to keep has been sent: `buffered` is small again. */
  drained?(): void;
  /** The last event of a socket, whichever side closed it; `error` if it broke or never connected. */
  closed(error: Error | null): void;
}

export interface Socket {
  /** The other side, as a numeric address; empty before `connected`. */
  readonly remote: Address;
  readonly local: Address;
  /** Null: what is sent is not encrypted. */
  readonly security: Security | null;
  /** Bytes passed to {@link write} that have not been sent yet. */
  readonly buffered: number;
  /**
   * Sends bytes in order; drops them while the two sides still agree on encryption. Returns true if
   * the socket has taken all of them and `bytes` may be reused; false if it keeps them, so that they
   * must not change. `length`: only so many from the beginning, which saves making a view.
   */
  write(bytes: Uint8Array, length?: number): boolean;
  /** The same for several pieces, in one system call if possible. */
  writev(pieces: readonly Uint8Array[]): boolean;
  /** No more `data` until {@link resume}. */
  pause(): void;
  resume(): void;
  /** Sends what is buffered, then closes. */
  end(): void;
  /** Closes now. */
  destroy(): void;
  /** Closes now, and sends nothing again that the other side has not received yet. */
  reset(): void;
  setKeepAlive(seconds: number): void;
}

/**
 * Files with explicit durability: written bytes are safe only after `sync` or `syncCallback` of the
 * file, and a created, renamed or removed name only after `syncDirectory` of its folder. Failing
 * calls throw an `Error` with a `code` such as `ENOENT` or `ENOSPC`.
 */
export interface Files {
  /**
   * `create`: create the file if absent. `like`: with the permissions of that file, and its owner
   * if allowed. Readable and writable unless `readOnly`.
   */
  open(
    path: string,
    options: { readonly create: boolean; readonly like?: string; readonly readOnly?: boolean },
  ): File;
  exists(path: string): boolean;
  /** Names in a folder, sorted. */
  list(path: string): readonly string[];
  /** Creates the folder and its parents. */
  makeDirectory(path: string): void;
  rename(from: string, to: string): void;
  remove(path: string): void;
  syncDirectory(path: string): void;
  /** The same without blocking; never calls back before it returns. */
  syncDirectoryCallback?(path: string, done: (error: Error | null) => void): void;
}

export interface File {
  size(): number;
  /** Reads up to `length` bytes at `position` into `into` at `offset`; returns the number read. */
  read(into: Uint8Array, offset: number, length: number, position: number): number;
  /** Writes all pieces back to back, starting at `position`. */
  write(pieces: readonly Uint8Array[], position: number): void;
  truncate(size: number): void;
  /** Blocks until everything written is durable. */
  sync(): void;
  /** The same without blocking. One at a time. */
  syncCallback(done: (error: Error | null) => void): void;
  close(): void;
  /** Whether `path` still names this file. */
  isAt?(path: string): boolean;
}

/** Facts about the process, for INFO. */
export interface ProcessFacts {
  readonly pid: number;
  /** 32 bits that change when the machine starts, and so may have lost unsynced writes; 0: unknown. */
  readonly bootId: number;
  readonly os: string;
  readonly architecture: string;
  readonly runtime: string;
  readonly limits: MemoryLimits;
  memory(): MemoryUse;
  /** Resident memory of the process in bytes. Costs more than {@link memory}. */
  resident(): number;
  /** Starts to collect garbage, in steps; at the end {@link MemoryUse.collections} increases. */
  collectGarbage(): void;
  /** Collects all garbage and returns the free memory to the system. That stops a small heap for 50 ms. */
  releaseMemory(): void;
  /** Called now and then, to show that this thread does not stand still. */
  beat(): void;
  /** Maximum number of open files and sockets; infinite if unknown. */
  readonly maxOpenFiles: number;
  /** Bytes of the file system that has `path`, as of the last few seconds; null: unknown. */
  diskSpace?(path: string): { readonly free: number; readonly total: number } | null;
  /** CPU seconds used so far. */
  cpu(): { readonly user: number; readonly system: number };
  /** Appends text to the log (a file, or standard output). */
  log(line: string): void;
}

export interface MemoryLimits {
  /** Memory of the machine or the container, in bytes. */
  readonly machine: number;
  /** Bytes of it that heap and buffers together may take. */
  readonly usable: number;
  /** Maximum bytes of the heap; exceeding it ends the process. */
  readonly heap: number;
}

/** In bytes. Includes garbage that has not been collected yet. */
export interface MemoryUse {
  readonly heap: number;
  /** The heap and the buffers outside it. */
  readonly total: number;
  /** `heap` and `total` just after the last full collection. */
  readonly liveHeap: number;
  readonly live: number;
  /** Number of full collections. */
  readonly collections: number;
}
