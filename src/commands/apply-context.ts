import { asUnixMs, type LogIndex, NO_INDEX, type UnixMs } from '../base/ids.ts';
import { Prng } from '../base/prng.ts';
import { Budget, DEFAULT_ENTRY_BYTES } from '../budget/budget.ts';
import type { Database, Keyspace } from '../keyspace/keyspace.ts';
import type { RunContext, Stopwatch } from './command.ts';

const TWO_TO_32 = 4294967296;

/** What `run` sees while an entry is applied: its time, and random numbers derived from its index. */
export class ApplyContext implements RunContext {
  readonly keyspace: Keyspace;
  readonly stopwatch: Stopwatch;
  db: Database;
  now: UnixMs = asUnixMs(0);
  index: LogIndex = NO_INDEX;
  readonly budget: Budget;
  isAnswered = false;
  #prng: Prng | null = null;
  #prngIndex: LogIndex = NO_INDEX;

  constructor(keyspace: Keyspace, stopwatch: Stopwatch, onExpensive: () => void) {
    this.keyspace = keyspace;
    this.stopwatch = stopwatch;
    this.budget = new Budget(DEFAULT_ENTRY_BYTES, onExpensive);
    this.db = keyspace.database(0);
  }

  random(): Prng {
    if (this.#prng === null || this.#prngIndex !== this.index) {
      this.#prngIndex = this.index;
      this.#prng = new Prng(Math.floor(this.index / TWO_TO_32), this.index);
    }
    return this.#prng;
  }
}
