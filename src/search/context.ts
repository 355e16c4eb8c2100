import type { Prng } from '../base/prng.ts';
import type { Budget } from '../budget/budget.ts';
import type { Keyspace } from '../keyspace/keyspace.ts';
import type { Recorder } from './profile/recorder.ts';

/** What the engine needs of the command that it runs for. */
export interface SearchContext {
  /** The same on all nodes that run a script. */
  random(): Prng;
  readonly keyspace: Keyspace;
  readonly budget: Budget;
  /** Monotonic milliseconds. Absent in a log entry. */
  readonly clock?: (() => number) | undefined;
  /** Present under FT.PROFILE. */
  readonly recorder?: Recorder;
}
