import type { FeatureLevel } from '../../../src/base/feature-level.ts';
import { asLogIndex, asUnixMs } from '../../../src/base/ids.ts';
import { Prng } from '../../../src/base/prng.ts';
import { Budget, refusalOf } from '../../../src/budget/budget.ts';
import type { CommandTable } from '../../../src/commands/command-table.ts';
import { wholeTable } from '../../../src/commands/whole-table.ts';
import { Keyspace } from '../../../src/keyspace/keyspace.ts';
import { Args } from '../../../src/resp/args.ts';
import { isError } from '../../../src/resp/reply.ts';
import { sharedScripts } from '../../../src/world/lua-scripts.ts';
import { plain } from '../harness.ts';

/** Applies scripting commands as entries of one level, and shows what they are charged. */
export class Runner {
  readonly keyspace: Keyspace;
  readonly #table: CommandTable;
  #index = 0;
  /** Steps that each entry has spent before it begins. */
  spentBefore = 0;
  /** What the last one has spent. */
  steps = 0;

  constructor(level: FeatureLevel, seed = 0) {
    this.keyspace = new Keyspace(16, { high: seed, low: seed });
    this.keyspace.level = level;
    this.#table = wholeTable(sharedScripts, undefined, () => this.keyspace.level);
  }

  call(...words: readonly string[]): unknown {
    const { keyspace } = this;
    const args = Args.of(words);
    const command = this.#table.resolveInternal(args);
    if (isError(command) || command.kind === 'local') throw new Error('not a data command');
    const now = asUnixMs(1_700_000_000_123);
    keyspace.advance(now, asLogIndex(++this.#index));
    const prng = new Prng(0, this.#index);
    const budget = new Budget();
    budget.spendSteps(this.spentBefore);
    const context = {
      keyspace,
      db: keyspace.database(0),
      now,
      random: () => prng,
      budget,
      isAnswered: true,
    };
    try {
      return plain(command.run(context, command.parse(args)));
    } catch (error) {
      return plain(refusalOf(error));
    } finally {
      this.steps = budget.spentSteps;
    }
  }
}
