import type { DelayCause } from '../base/delay-causes.ts';

/** A command in the slow log, or in that of large requests or replies. */
export interface LoggedCommand {
  readonly id: number;
  /** Seconds since the Unix epoch. */
  readonly time: number;
  /** Microseconds in the slow log, bytes in the others. */
  readonly amount: number;
  /** Without passwords, and shortened. */
  readonly words: readonly string[];
  readonly address: string;
  readonly clientName: string;
}

export interface LocalCommandLog {
  /** Newest first. */
  readonly commands: readonly LoggedCommand[];
  clear(): void;
}

/** The longest delay in one second. */
export interface Delay {
  /** Seconds since the Unix epoch. */
  readonly time: number;
  readonly milliseconds: number;
}

/** Delays of one kind, oldest first, and the longest since they were last reset. */
export interface DelaysOfKind {
  readonly delays: readonly Delay[];
  readonly longest: number;
}

/** The long turns of the event loop that had one cause. Times are in milliseconds. */
export interface LongTurnsOfCause {
  readonly count: number;
  readonly total: number;
  readonly longest: number;
  /** The slowest command of the longest one; may be empty. */
  readonly command: string;
  /** Since the Unix epoch. */
  readonly lastAt: number;
}

/** How many calls took at most so many microseconds. */
export type UpTo = readonly [microseconds: number, calls: number];

/** How long the calls of a command took. */
export interface TimesOfCommand {
  readonly calls: number;
  readonly distribution: readonly UpTo[];
}

/** What this node remembers about the commands that it has run. */
export interface LocalObserver {
  readonly slowLog: LocalCommandLog;
  readonly large: { readonly requests: LocalCommandLog; readonly replies: LocalCommandLog };
  readonly delays: {
    /** 0: none are noted. */
    readonly threshold: number;
    readonly byKind: ReadonlyMap<string, DelaysOfKind>;
    /** Forgets these kinds; none: all. Returns how many there were. */
    clear(kinds: readonly string[]): number;
  };
  readonly longTurns: { readonly sinceReset: Map<DelayCause, LongTurnsOfCause> };
  /** Adds to the duration of the running command: it makes its client wait that long on purpose. */
  addDuration(microseconds: number): void;
  /** By command, of those that have run. */
  times(): ReadonlyMap<string, TimesOfCommand>;
}
