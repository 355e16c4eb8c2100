import { existsSync } from 'node:fs';
import t from 'tap';
import { eventually } from '../../../examples/support/eventually.ts';
import { LaunchedProcess } from '../../../examples/support/launcher.ts';
import { compiledUrl } from '../../checkout.ts';
import { isAlive } from '../../system/library/calls.ts';

t.test('a wait ends with the process, and quotes its output', async (t) => {
  for (const options of [{}, { logFile: `${t.testdir()}/log` }]) {
    const launched = new LaunchedProcess(['sh', '-c', 'echo no port >&2; exit 3'], options);
    await t.rejects(
      launched.until('it to listen', () => undefined),
      /exited with 3: no port/,
    );
  }
});

t.test('a program that does not exist is named', async (t) => {
  const launched = new LaunchedProcess([`${t.testdir()}/missing`]);
  await launched.stop();
  t.match(launched.output, /^Cannot run .*missing: .*ENOENT/);
});

t.test('a paused process can be stopped gracefully', async (t) => {
  const script = 'trap "exit 7" TERM; echo ready; read line';
  const launched = new LaunchedProcess(['sh', '-c', script], { hasInput: true });
  await launched.until('its handler', () => launched.output || undefined);
  launched.pause();
  t.ok(launched.isPaused);
  t.same(await launched.stop('SIGTERM'), { code: 7, signal: null });
});

t.test('a parent that fails leaves no child, grandchild or temporary folder', async (t) => {
  const temporaryFolder = `${t.testdir({ data: {} })}/data`;
  const options = JSON.stringify({ detached: true, killsGroup: true, temporaryFolder });
  const program = `import { LaunchedProcess } from '${compiledUrl('examples/support/launcher.ts')}';
    const shell = new LaunchedProcess(['sh', '-c', 'sleep 600 & echo $$ $!; wait'], ${options});
    throw new Error(await shell.until('its child', () => shell.output || undefined));`;
  const parent = new LaunchedProcess([process.execPath, '--input-type=module', '-e', program]);
  await parent.ended;
  const pids = /Error: (\d+) (\d+)/.exec(parent.output).slice(1).map(Number);
  await t.resolves(eventually('both to end', () => !pids.some(isAlive) || undefined));
  t.notOk(existsSync(temporaryFolder));
});
