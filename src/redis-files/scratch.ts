import type { FeatureLevel } from '../base/feature-level.ts';
import { asLogIndex, asUnixMs, type UnixMs } from '../base/ids.ts';
import { Prng } from '../base/prng.ts';
import { Budget, DEFAULT_ENTRY_BYTES } from '../budget/budget.ts';
import type { RunContext } from '../commands/command.ts';
import type { CommandTable } from '../commands/command-table.ts';
import { wholeTable } from '../commands/whole-table.ts';
import { type Database, Keyspace } from '../keyspace/keyspace.ts';
import type { Scripts } from '../lua/scripts.ts';

export const NO_TIME: UnixMs = asUnixMs(0);

/** A private dataset that commands run on. Its clock stands at 0, so nothing in it expires. */
export class Scratch implements RunContext {
  readonly keyspace: Keyspace;
  readonly budget: Budget = new Budget();
  readonly isAnswered = true;
  db: Database;
  now: UnixMs = NO_TIME;
  readonly #scripts: (level: FeatureLevel) => Scripts;
  readonly #prng: Prng = new Prng(1, 1);
  #table: CommandTable | null = null;
  #index = 0;

  constructor(databases: number, scripts: (level: FeatureLevel) => Scripts) {
    this.keyspace = new Keyspace(databases);
    this.db = this.keyspace.database(0);
    this.#scripts = scripts;
  }

  get table(): CommandTable {
    this.#table ??= wholeTable(this.#scripts);
    return this.#table;
  }

  random(): Prng {
    return this.#prng;
  }

  /** Before each command. `now` is the time that it sees. */
  begin(db: number, now: UnixMs): void {
    const { keyspace } = this;
    keyspace.advance(NO_TIME, asLogIndex(++this.#index));
    if (!keyspace.outbox.isEmpty) keyspace.outbox.take();
    this.budget.begin(4 * DEFAULT_ENTRY_BYTES);
    this.db = keyspace.database(db);
    this.now = now;
  }
}
