import type { Prng } from '../base/prng.ts';
import type { Budget } from '../budget/budget.ts';
import type { Keyspace } from '../keyspace/keyspace.ts';

/** What the engine needs of the command that it runs for. */
export interface SearchContext {
  /** The same on all nodes that run a script. */
  random(): Prng;
  readonly keyspace: Keyspace;
  readonly budget: Budget;
}
