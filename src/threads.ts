import type { LifeOrders } from './replica/proof-of-life.ts';

/**
 * Messages between a node's two threads. The server has a thread of its own because only there can
 * a program choose its heap size; the main thread starts and watches it.
 */
export type ToServer =
  | { readonly kind: 'signal'; readonly signal: NodeJS.Signals }
  /** The program that has started this process with `start()` asks it to stop, or has ended. */
  | { readonly kind: 'stop' }
  /** This process now holds the requested folder; or `problem` says why not. */
  | { readonly kind: 'held'; readonly problem: HoldProblem | null };

export interface HoldProblem {
  /** `LOCKED`: another process has it. */
  readonly code: string;
  readonly text: string;
}

/** The server's thread reports its exit code last, by ending. */
export type FromServer =
  /** The command line asks for a server: where its log goes. */
  | { readonly kind: 'begun'; readonly logFile: string }
  /** No other process may use the data that this folder belongs to while this one runs. */
  | { readonly kind: 'hold'; readonly folder: string }
  /** The server is listening; delete this pidfile when it ends. */
  | { readonly kind: 'started'; readonly pidFile: string }
  /** It has loaded its data. */
  | { readonly kind: 'ready' }
  /** The server has ended, and its thread is about to. */
  | { readonly kind: 'ends'; readonly code: number }
  /** The server has left its group, and its thread is about to end: another is to start. */
  | { readonly kind: 'restart'; readonly changes: ConfigChanges }
  /** A signal has arrived: the server is not busy. */
  | { readonly kind: 'heard' }
  /** The nodes to tell that this one is alive while the server is busy. */
  | { readonly kind: 'life'; readonly orders: LifeOrders };

/** What CONFIG SET has changed since the process started, by parameter. */
export type ConfigChanges = ReadonlyMap<string, string>;

export interface ServerStart {
  readonly changes: ConfigChanges;
  /** Bytes of memory that the machine or the container has. */
  readonly memory: number;
  /** The server keeps incrementing it as long as it is responsive. */
  readonly pulse: Int32Array;
}

/** Between the server's thread and `server-loader.ts`, which sets the first. */
export interface LoaderHooks {
  /** A gateway saves no compiled code: it writes no file, and would need a node's memory for that. */
  ready: (maySave: boolean) => void;
  /** Called before V8's code is saved. */
  readonly warmUp: () => void;
}
