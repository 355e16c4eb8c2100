import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import net from 'node:net';
import { tmpdir } from 'node:os';
import path from 'node:path';
import t from 'tap';
import { compiled } from '../checkout.ts';
import { type LaunchedProcess, launch } from '../support/launch.ts';
import { freePort, isFree } from '../support/real-cluster.ts';
import { RespClient } from '../support/resp-client.ts';

t.setTimeout(60_000);

const PROGRAM = compiled('examples/local-cluster.ts');

function printed(run: LaunchedProcess, text: string): Promise<true> {
  return run.until(`'${text}'`, () => run.output.includes(text) || undefined);
}

/** Sends Ctrl-C, and returns the exit code. */
async function interrupt(run: LaunchedProcess): Promise<number | null> {
  return (await run.stop('SIGINT')).code;
}

const started: LaunchedProcess[] = [];

/** However the tests end, the programs they started end too. */
t.teardown(() => Promise.all(started.map(interrupt)));

function start(...words: string[]): LaunchedProcess {
  const run = launch([process.execPath, PROGRAM, ...words]);
  started.push(run);
  return run;
}

async function ask(port: number, ...words: string[]): Promise<unknown> {
  const client = await RespClient.connect(port);
  try {
    return await client.ok(...words);
  } finally {
    client.close();
  }
}

t.test('a local cluster whose clients must log in starts again, and is not removed', async (t) => {
  const folder = path.join(mkdtempSync(path.join(tmpdir(), 'balsa-local-')), 'cluster');
  t.teardown(() => rmSync(path.dirname(folder), { recursive: true }));
  const port = await freePort(1);
  const words = ['--port', `${port}`, '--dir', folder, '--nodes', '1'];
  const first = start(...words);
  await printed(first, 'Ctrl-C stops');
  await ask(port, 'ACL', 'SETUSER', 'default', 'off');
  const clean = start('--clean', '--dir', folder);
  t.equal((await clean.ended).code, 1);
  t.match(clean.output, 'is running');
  t.equal(await interrupt(first), 0);
  const second = start(...words);
  await printed(second, 'Ctrl-C stops');
  t.match(second.output, 'Clients must log in');
  t.equal(await interrupt(second), 0);
});

t.test('a local cluster keeps its data from one start to the next', async (t) => {
  const folder = path.join(mkdtempSync(path.join(tmpdir(), 'balsa-local-')), 'cluster');
  t.teardown(() => rmSync(path.dirname(folder), { recursive: true }));
  const port = await freePort(3);
  const words = ['--port', `${port}`, '--dir', folder];

  const first = start(...words);
  await printed(first, 'Ctrl-C stops');
  t.match(first.output, `redis-cli -p ${port} RAFT.CLUSTER INIT`);
  t.match(first.output, `redis-cli -p ${port + 2} RAFT.CLUSTER JOIN 127.0.0.1:${port}`);
  t.match(first.output, /leader +1 +6 +6 +6 +127\.0\.0\.1/, 'the table shows the leader');
  const [, url] = /(http:\/\/127\.0\.0\.1:\d+\/)/.exec(first.output) ?? [];
  t.equal((await fetch(`${url}readyz`)).status, 200, 'it prints the URL of the HTTP port');
  const plain = [...first.output.matchAll(/redis:\/\/127\.0\.0\.1:(\d+)/g)].map(([, one]) =>
    Number(one),
  );
  t.equal(new Set(plain).size, 3);
  for (const one of plain)
    t.match(await ask(one, 'ROLE'), ['master'], 'its URLs are standalone ports');
  t.match(await ask(port, 'CLUSTER', 'INFO'), 'cluster_state:ok');
  t.match(await ask(port, 'SET', 'a', '1'), { text: 'OK' });
  const early = start('--clean', '--dir', folder);
  t.equal((await early.ended).code, 1);
  t.match(early.output, 'is running', 'a cluster that runs keeps its data');
  t.equal(await interrupt(first), 0);
  t.equal(first.output.match(/exit code 0/g)?.length, 3, 'all nodes ended in order');
  t.match(readFileSync(path.join(folder, 'node1', 'log'), 'utf8'), 'bye bye');

  const second = start(...words);
  await printed(second, 'Ctrl-C stops');
  t.notMatch(second.output, 'RAFT.CLUSTER');
  const values = await Promise.all(
    [0, 1, 2].map((i) => ask(port + i, 'GET', 'a').catch((error: Error) => error.message)),
  );
  t.same(values, ['1', '1', '1'], 'every node answers a plain client');

  const [, pid] = /process_id:(\d+)/.exec(`${await ask(port, 'INFO', 'server')}`) ?? [];
  process.kill(Number(pid), 'SIGKILL');
  await printed(second, 'ended with signal SIGKILL');
  t.equal(await interrupt(second), 0);

  const clean = start('--clean', '--dir', folder);
  t.equal((await clean.ended).code, 0);
  t.notOk(existsSync(folder), 'a cluster that is stopped is removed');
});

t.test('a cluster whose output nobody reads any more stops', async (t) => {
  const folder = mkdtempSync(path.join(tmpdir(), 'balsa-local-'));
  t.teardown(() => rmSync(folder, { recursive: true }));
  const port = await freePort(3);
  const run = start('--port', `${port}`, '--dir', folder);
  await printed(run, 'Forming the cluster');
  run.process.stdout?.destroy();
  t.equal((await run.ended).code, 0);
  t.same(await Promise.all([0, 1, 2].map((i) => isFree(port + i))), [true, true, true]);
});

t.test('a port in use is told before anything is started', async (t) => {
  const port = await freePort(3);
  const server = net.createServer().listen(port + 1, '127.0.0.1');
  t.teardown(() => server.close());
  const run = start('--port', `${port}`, '--dir', path.join(tmpdir(), `balsa-none-${port}`));
  t.equal((await run.ended).code, 1);
  t.match(run.output, `Port ${port + 1} is in use`);
});

t.test('options that make no sense are told', async (t) => {
  for (const [words, told] of [
    [['--prot', '1'], "Unknown option '--prot'"],
    [['--nodes', 'many'], '--nodes must be a number from 1 to 9'],
    [['start'], "Unexpected argument 'start'"],
  ] as const) {
    const run = start(...words);
    t.equal((await run.ended).code, 1);
    t.match(run.output, told);
  }
});

t.test('a command runs while the cluster is up, and its exit code counts', async (t) => {
  const folder = mkdtempSync(path.join(tmpdir(), 'balsa-local-'));
  t.teardown(() => rmSync(folder, { recursive: true }));
  const port = await freePort(1);
  const script = `require('net').connect(${port}).once('connect', () => process.exit(7))`;
  const words = ['--port', `${port}`, '--nodes', '1', '--dir', folder, '--'];
  const run = start(...words, process.execPath, '-e', script);
  t.equal((await run.ended).code, 7);
  t.match(run.output, 'exit code 0', 'the node was stopped');
});

t.test('more groups grow a cluster, and a restart keeps its data', async (t) => {
  const folder = mkdtempSync(path.join(tmpdir(), 'balsa-groups-'));
  t.teardown(() => rmSync(folder, { recursive: true, force: true }));
  const port = await freePort(2);
  const words = ['--port', `${port}`, '--http-port', '0', '--nodes', '1', '--dir', folder];
  const session = async (groups: number, ...command: string[]) => {
    const run = start(...words, '--groups', `${groups}`);
    await printed(run, 'Ctrl-C stops the cluster');
    const client = await RespClient.connect(port);
    const reply = await client.ok(...command);
    client.close();
    t.equal(await interrupt(run), 0, 'the nodes stop in order', { output: run.output });
    return { reply, output: run.output };
  };
  await session(1, 'SET', 'foo', 'kept');
  t.match(await session(2, 'DBSIZE'), { reply: 0, output: /balsa-admin cluster balance/ });
  t.match(await session(2, 'GET', 'foo'), { reply: 'kept', output: /their data of before/ });
  const fewer = start(...words);
  t.equal((await fewer.ended).code, 1);
  t.match(fewer.output, /has 2 groups: start it with --groups 2/);
});
