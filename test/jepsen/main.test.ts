import { spawnSync } from 'node:child_process';
import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import t from 'tap';
import { compiled } from '../checkout.ts';
import { launch } from '../support/launch.ts';
import { eventually } from '../support/real-cluster.ts';
import { RespClient } from '../support/resp-client.ts';

t.setTimeout(60_000);

const PROGRAM = compiled('test/jepsen/main.ts');
const SETTINGS = ['--hosts', 'proxies', '--nodes', '1', '--workload', 'sets'];

/** With much fewer writes a run is undecided. */
const ENOUGH_WRITES = 100;

const folder = mkdtempSync(path.join(tmpdir(), 'balsa-jepsen-test-'));
const data = mkdtempSync(path.join(folder, 'data-'));
t.teardown(() => rmSync(folder, { recursive: true, force: true }));

/** Begins a run in a process group of its own, as a shell does. */
function start(
  seconds: number,
  faults = 'none',
): {
  readonly pid: number;
  readonly ended: Promise<{ readonly code: number | null; readonly text: string }>;
} {
  const own = ['--time', `${seconds}`, '--faults', faults, '--report', folder];
  const words = [PROGRAM, ...SETTINGS, ...own];
  const env = { ...process.env, TMPDIR: data };
  const run = launch([process.execPath, ...words], { detached: true, env });
  return { pid: run.pid, ended: run.ended.then(({ code }) => ({ code, text: run.output })) };
}

function nodePort(): string | undefined {
  const lines = spawnSync('ps', ['-axo', 'args']).stdout.toString().split('\n');
  return lines.find((line) => line.includes(`--dir ${data}`))?.match(/--port (\d+)/)?.[1];
}

function nodesRun(areRunning: boolean): Promise<true> {
  return eventually(
    `nodes: ${areRunning}`,
    () => (nodePort() !== undefined) === areRunning || undefined,
  );
}

/** A run that gets Ctrl-C as soon as it has enough writes for a verdict. */
async function interruptedRun() {
  const { pid, ended } = start(50);
  await nodesRun(true);
  const port = Number(nodePort());
  const hasEnough = async () => {
    const client = await RespClient.connect(port);
    const count = await client.call('SCARD', 'set').finally(() => client.close());
    return count >= ENOUGH_WRITES || undefined;
  };
  await eventually('enough writes', hasEnough, 45_000);
  process.kill(-pid, 'SIGINT');
  return ended;
}

t.test('Ctrl-C ends a run early, and does not reach the nodes', async (t) => {
  const { code, text } = await interruptedRun();
  t.match(text, 'Ending this run');
  t.match(text, 'no violations');
  t.equal(code, 0);
  t.same(readdirSync(data), []);
});

t.test('nodes end with a run that is killed, and the next one removes their data', async (t) => {
  const { pid, ended } = start(50);
  await nodesRun(true);
  process.kill(pid, 'SIGKILL');
  await ended;
  await nodesRun(false);
  t.equal(readdirSync(data).length, 1);
  t.match(await interruptedRun(), { code: 0 });
  t.same(readdirSync(data), []);
});

t.test('the only node that votes is not taken out of its cluster', async (t) => {
  const { text } = await start(3, 'members').ended;
  t.match(text, /undecided: /, 'that fault cannot happen');
  t.notMatch(text, /violation/);
});
