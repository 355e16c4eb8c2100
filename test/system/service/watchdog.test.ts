import t from 'tap';
import { launchFor } from '../../support/launch.ts';

const WATCHDOG = new URL('../../../src/world/service/watchdog.js', import.meta.url);

function exitOf(t, afterwards: string) {
  const program = `import { startWatchdog } from '${WATCHDOG}'; startWatchdog(200); ${afterwards}`;
  return launchFor(t, [process.execPath, '--input-type=module', '-e', program]).ended;
}

t.test('a process whose exit stands still is killed', async (t) => {
  const exit = await exitOf(t, 'Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0)');
  t.same(exit, { code: null, signal: 'SIGKILL' });
});

const skip = process.platform !== 'linux' && 'Only Linux tells which threads wait for a CPU';

t.test('a process whose exit needs more CPU time keeps its exit code', { skip }, async (t) => {
  const work = 'for (const end = performance.now() + 1500; performance.now() < end; );';
  t.same(await exitOf(t, `${work} process.exit(7)`), { code: 7, signal: null });
});
