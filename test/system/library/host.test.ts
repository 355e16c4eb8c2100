import { existsSync } from 'node:fs';
import t from 'tap';
import { launch } from '../../support/launch.ts';
import { eventually, ROOT } from '../../support/real-cluster.ts';
import { isAlive } from './calls.ts';

t.setTimeout(120_000);

/** Starts a server from CommonJS, and gives `tell` what the test must know. */
const START = `require('balsa').start().then(({ dir, nodes }) =>
  tell(JSON.stringify({ dir, pid: nodes[0].pid, listeners:
    ['SIGINT', 'SIGTERM', 'exit'].map((name) => process.listenerCount(name)) })))`;

/** Runs a host program to its end, then waits until its server and its data are gone. */
async function runHost(program: string) {
  const host = launch([process.execPath, '-e', program], { cwd: ROOT });
  const { code, signal } = await host.ended;
  // This fails if anything else was printed.
  const { dir, pid, listeners } = JSON.parse(host.output);
  const isGone = () => (isAlive(pid) || existsSync(dir) ? undefined : true);
  await eventually('the server and its data are gone', isGone);
  return { code, signal, listeners };
}

t.test('a host that never calls stop() ends by itself, with its own status', async (t) => {
  // Only a real timer keeps it alive until the server has started.
  const fakeTimers = `require('balsa'); setTimeout = require('timers').setTimeout = () => {}`;
  const ended = await runHost(
    `const tell = console.log; process.exitCode = 7; ${fakeTimers}; ${START}`,
  );
  t.same(ended, { code: 7, signal: null, listeners: [0, 0, 0] });
});

t.test('a host that is killed leaves no process and no data', async (t) => {
  const tell = `(text) => process.stdout.write(text, () => process.kill(process.pid, 'SIGKILL'))`;
  t.match(await runHost(`const tell = ${tell}; ${START}`), { signal: 'SIGKILL' });
});

t.test('a server ends with its worker thread, while the process lives on', async (t) => {
  const thread = `const tell = (text) => require('worker_threads').parentPort.postMessage(text);
    setInterval(() => {}, 1000); ${START}`;
  const program = `const { Worker } = require('worker_threads');
    const worker = new Worker(${JSON.stringify(thread)}, { eval: true });
    worker.on('message', (text) => {
      console.log(text);
      worker.terminate();
      setInterval(() => require('fs').existsSync(JSON.parse(text).dir) || process.exit(0), 20);
      setTimeout(() => process.exit(1), 30_000);
    });`;
  t.match(await runHost(program), { code: 0 });
});
