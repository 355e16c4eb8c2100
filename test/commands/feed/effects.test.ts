import t from 'tap';
import { EFFECTS } from '../../../src/commands/feed/effects.ts';
import { internalCommands } from '../../../src/commands/internal-commands.ts';
import { cacheCommands } from '../../../src/commands/scripting/cache-commands.ts';
import { ScriptEngine } from '../../../src/commands/scripting/script-run.ts';
import { wholeTable } from '../../../src/commands/whole-table.ts';
import { sharedScripts } from '../../../src/world/lua-scripts.ts';

t.test('every write command declares its effect, and nothing else does', async (t) => {
  const table = wholeTable();
  const writes = [
    ...table.list(),
    ...internalCommands(table),
    ...cacheCommands(new ScriptEngine(sharedScripts)),
  ]
    .flatMap((command) => (command.kind === 'container' ? command.subcommands : [command]))
    .filter(({ kind }) => kind === 'write');
  t.same([...EFFECTS.keys()].sort(), writes.map(({ name }) => name).sort());
});
