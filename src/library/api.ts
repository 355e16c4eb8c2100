/**
 * The types of `import { start } from 'balsa'`. This file imports nothing: the build publishes its
 * declarations as one file, with an entry in {@link ServerParameters} for each parameter.
 */

/** A port number, or `'auto'` for a free one. */
export type Port = number | 'auto';

/** The parameters of balsa-server, under their names in redis.conf. */
export interface ServerParameters {
  /** Data directory; it is created if missing. Without it, the data is deleted when the server stops. */
  readonly dir?: string | undefined;
  /** The port of `url`; by default a free one. With `tls-port`, 0 allows TLS only. */
  readonly port?: Port | undefined;
  /**
   * Starts a gateway of the cluster that has these nodes, each as `host:port`. It has no data, and hides the
   * death of any minority from its clients. It logs in with `masteruser` and `masterauth`, or `requirepass`.
   */
  readonly gateway?: string | readonly string[] | undefined;
  /** Configuration files to read first. Their `dir` and their ports do not apply. */
  readonly include?: string | readonly string[] | undefined;
  /** ACL users, each as in redis.conf: `'alice on >secret ~* +@all'`. */
  readonly user?: string | readonly string[] | undefined;
  /** Commands to rename, each as in redis.conf: `'FLUSHALL ""'`. */
  readonly 'rename-command'?: string | readonly string[] | undefined;
}

export interface StartOptions extends ServerParameters {
  /** How many nodes each group has, from 1 (the default) to 9. Each is a process. */
  readonly nodes?: number | undefined;
  /** How many Raft groups (shards) share the keys, from 1 (the default) to 16. */
  readonly groups?: number | undefined;
  /** Gets each line of the nodes' logs, unless `logfile` is set. By default they are dropped. */
  readonly log?: ((line: string, node: ServerNode) => void) | undefined;
  /** Milliseconds that `start()` and the methods of the server wait before they reject; 60,000 by default. */
  readonly startTimeout?: number | undefined;
}

/** A running server. It does not keep the program alive, and stops when the program ends. */
export interface Server {
  /** For any Redis client, with the password if one is set. With several nodes it leads to one that runs. */
  readonly url: string;
  /** The host of {@link url}. */
  readonly host: string;
  /** The port of {@link url}. */
  readonly port: number;
  /** The absolute path of the data directory. It is empty for a gateway. */
  readonly dir: string;
  /** A gateway lists its own process here. It refuses {@link leader} and {@link advanceTime}. */
  readonly nodes: readonly ServerNode[];
  /** The node that leads this group, by default group 0. During an election it waits for the winner. */
  leader(group?: number): Promise<ServerNode>;
  /**
   * Moves the server's time forward, so that keys expire and blocking commands time out. It resolves when
   * all running nodes have the new time. It needs the option `'enable-advance-time': true`.
   */
  advanceTime(milliseconds: number): Promise<void>;
  /** Resolves when all processes have ended and temporary data is deleted. It may be called again. */
  stop(): Promise<void>;
  [Symbol.asyncDispose](): Promise<void>;
}

/** One node of a server. Its ports and its directory stay the same across restarts. */
export interface ServerNode {
  /** Leads to this node only. */
  readonly url: string;
  readonly host: string;
  readonly port: number;
  /** All its ports by parameter, such as `ports['http-port']`. */
  readonly ports: Readonly<Partial<Record<PortName, number>>>;
  readonly dir: string;
  /** The number of its group, from 0. */
  readonly group: number;
  /** The id of its process; undefined while it is down. */
  readonly pid: number | undefined;
  /** Crashes it with SIGKILL, and resolves when the process has ended. */
  kill(): Promise<void>;
  /** Kills it if it runs, and starts it on its data. If a majority runs, waits until it serves. */
  restart(): Promise<void>;
  /** Resolves when its process has ended, for any reason. Until then the program stays alive. */
  exited(): Promise<Exit>;
}

export type PortName =
  | 'port'
  | 'tls-port'
  | 'http-port'
  | 'raft.sentinel-port'
  | 'raft.standalone-port';

/** How a process ended: one of the two is null. */
export interface Exit {
  readonly code: number | null;
  readonly signal: string | null;
}

/** What the promises of this library reject with. The message has the cause. */
export interface ServerError extends Error {
  /**
   * `BAD_CONFIG`, `LOCKED` (another server uses `dir`), `TIMEOUT`, `NO_MAJORITY`, `STOPPED`,
   * `BAD_ARGUMENT`, `BAD_INSTALL`, `NOT_ALLOWED`, a code of the system such as `EADDRINUSE`, or `EXITED`
   * if a node has ended for another reason.
   */
  readonly code: string;
}
