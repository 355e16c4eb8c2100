import type { LogIndex, Term } from '../base/ids.ts';
import type { Configuration } from './configuration.ts';
import type { HardState } from './effects.ts';
import type { TermIndex } from './term-index.ts';

/** Times in ms; all options can be changed while running. */
export interface RaftOptions {
  /** T: a follower waits a random time in [T, 2T) for its leader. */
  electionTimeout: number;
  /** Maximum time between a leader's heartbeats. */
  heartbeatInterval: number;
  /** Maximum number of appends in flight to one node. */
  maxInflightAppends: number;
  /** Maximum bytes of entries in one append, unless a single entry is larger. */
  maxAppendBytes: number;
  /** A leader asks for leases, to read without asking each time. */
  leases: boolean;
  /** A leader lets new entries wait briefly for more, where that saves syncs. */
  gathers: boolean;
  /** This node does not wait for its disk: a power failure may lose what it has acknowledged. */
  mayForget: boolean;
  /** After a broken link to the leader, a follower waits a quarter as long as otherwise (SPEC, V5). */
  isHasty?: boolean;
}

/** The core's only access to entry sizes: how far an append of `maxBytes` reaches. */
export interface LogSizes {
  /** The greatest `last` such that first..last take at most `maxBytes`, but at least `first`. */
  reach(first: LogIndex, maxBytes: number): { readonly last: LogIndex; readonly bytes: number };
}

export interface ConfigurationAt {
  readonly index: LogIndex;
  readonly configuration: Configuration;
}

/** An entry, or the end of a log. */
export interface Position {
  readonly index: LogIndex;
  readonly term: Term;
}

/** What a node knows at start: from its log, or nothing for a new node. */
export interface Restored {
  readonly hardState: HardState;
  readonly log: TermIndex;
  /** All those in the log, oldest first, preceded by the one in force at its base, if any. */
  readonly configurations: readonly ConfigurationAt[];
  /** Known to be committed: the base of the log. */
  readonly commit: LogIndex;
  /** Where the log ended before it was damaged (SPEC, D1). */
  readonly floor?: Position | null;
}
