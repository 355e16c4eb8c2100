import { fail } from '../base/assert.ts';
import { type FeatureLevel, NEWEST_LEVEL } from '../base/feature-level.ts';
import type { Scripts } from '../lua/scripts.ts';
import type { Command } from './command.ts';
import { CommandTable } from './command-table.ts';
import { dataCommands } from './data-commands.ts';
import { internalCommands } from './internal-commands.ts';
import { Level1Rules } from './level-1/rules.ts';
import { localCommands } from './local-commands.ts';
import { cacheCommands } from './scripting/cache-commands.ts';
import { evalCommands } from './scripting/eval.ts';
import { fcallCommands } from './scripting/fcall.ts';
import { functionCommand } from './scripting/function.ts';
import { scriptCommand } from './scripting/script.ts';
import { ScriptEngine } from './scripting/script-run.ts';
import { command } from './server/command.ts';

/** The table of all commands. `scripts` is asked when the first script runs. */
export function wholeTable(
  scripts: (level: FeatureLevel) => Scripts = () => fail('there is no Lua here'),
  aboutThisNode: readonly Command[] = [...localCommands, command],
  level: () => FeatureLevel = () => NEWEST_LEVEL,
): CommandTable {
  const engine = new ScriptEngine(scripts);
  const scripting = [
    ...evalCommands(engine),
    scriptCommand(engine),
    ...fcallCommands(engine),
    functionCommand(engine),
  ];
  const all = [...dataCommands, ...scripting, ...aboutThisNode];
  const level1 = new Level1Rules(engine, level);
  const table = new CommandTable(
    all.map((one) => level1.apply(one)),
    (self) =>
      [...internalCommands(self), ...cacheCommands(engine)].map((one) => level1.applyToData(one)),
    level,
  );
  engine.attach(table);
  return table;
}
