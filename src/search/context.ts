import type { Budget } from '../budget/budget.ts';
import type { Keyspace } from '../keyspace/keyspace.ts';

/** What the engine needs of the command that it runs for. */
export interface SearchContext {
  readonly keyspace: Keyspace;
  readonly budget: Budget;
}
