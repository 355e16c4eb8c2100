import { spawnSync } from 'node:child_process';
import {
  chmodSync,
  existsSync,
  mkdirSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import path from 'node:path';
import t, { type Test } from 'tap';
import {
  eventually,
  freePort,
  RealNode,
  SERVER,
  temporaryFolder,
} from '../support/real-cluster.ts';

t.setTimeout(60_000);

function folderFor(t: Test): string {
  const folder = temporaryFolder('folders');
  t.teardown(() => rmSync(folder, { recursive: true, force: true }));
  return folder;
}

async function running(t: Test, dir: string, ...words: string[]): Promise<RealNode> {
  const node = new RealNode(await freePort(), dir, words);
  t.teardown(() => node.stop('SIGKILL'));
  await node.start();
  return node;
}

/** Runs a server that should refuse to start; returns its output. */
async function refused(t: Test, ...words: string[]): Promise<string> {
  const port = await freePort();
  const end = spawnSync(SERVER, ['--port', `${port}`, ...words], { timeout: 10_000, cwd: '/' });
  t.equal(end.status, 1, 'it ends by itself');
  return `${end.stdout}${end.stderr}`;
}

t.test('two servers in one folder: the second is refused, and harms nothing', async (t) => {
  const dir = folderFor(t);
  const node = await running(t, dir);
  t.match(
    await refused(t, '--dir', dir),
    /another server is running on .*redisraft.db.* its own directory with --dir/,
  );
  await node.call('RAFT.CLUSTER', 'INIT');
  await node.call('SET', 'a', '1');
  t.match(await refused(t, '--dir', dir), /another server is running on/);
  await node.stop('SIGKILL');
  await node.start();
  t.equal(await eventually('it reads', async () => await node.call('GET', 'a')), '1');
});

t.test('of a path that is not there only the last folder is made', async (t) => {
  const base = folderFor(t);
  const missing = path.join(base, 'no/such');
  t.match(await refused(t, '--dir', missing), /the folder .*no\/such \(dir\) cannot be used/);
  t.notOk(existsSync(path.join(base, 'no')));
});

t.test(
  'one option makes a node for development, whose files are for its owner alone',
  async (t) => {
    const dir = folderFor(t);
    const node = await running(t, dir, '--raft.init', 'yes');
    await node.call('SET', 'a', '1');
    await node.call('SAVE');
    for (const name of ['redisraft.db', 'redisraft.db.idx', 'redisraft.db.image']) {
      t.equal(statSync(path.join(dir, name)).mode & 0o077, 0, name);
    }
    await node.stop('SIGTERM');
    await node.start();
    t.equal(await eventually('it reads', async () => await node.call('GET', 'a')), '1');
  },
);

t.test('CONFIG REWRITE keeps the permissions of the file', async (t) => {
  const dir = folderFor(t);
  const file = path.join(dir, 'balsa.conf');
  writeFileSync(file, 'requirepass secret\n');
  chmodSync(file, 0o640);
  const node = new RealNode(await freePort(), dir);
  t.teardown(() => node.stop('SIGKILL'));
  node.words = [file, ...node.words];
  node.password = 'secret';
  await node.start();
  await node.call('CONFIG', 'SET', 'timeout', '77');
  await node.call('CONFIG', 'REWRITE');
  t.match(readFileSync(file, 'utf8'), /^timeout 77$/m);
  t.equal(statSync(file).mode & 0o777, 0o640);
});

t.test('the pidfile is of the server that has the port', async (t) => {
  const dir = folderFor(t);
  const pidfile = path.join(dir, 'pid');
  const node = await running(t, dir, '--pidfile', pidfile);
  const pid = await eventually('the pidfile', () =>
    existsSync(pidfile) ? readFileSync(pidfile, 'utf8') : undefined,
  );
  const other = path.join(dir, 'other');
  mkdirSync(other);
  const words = ['--dir', other, '--pidfile', pidfile, '--port', `${node.port}`];
  t.match(await refused(t, ...words), /EADDRINUSE/);
  t.equal(readFileSync(pidfile, 'utf8'), pid);
  await node.stop('SIGTERM');
  t.notOk(existsSync(pidfile), 'it goes with its server');
});

t.test('a log file that cannot be opened is named', async (t) => {
  const said = await refused(t, '--dir', folderFor(t), '--logfile', '/nosuch/b.log');
  t.match(said, /Can't open the log file: .*\/nosuch\/b.log/);
});

t.test('enable-advance-time is refused outside of start()', async (t) => {
  t.match(await refused(t, '--enable-advance-time', 'yes'), /is only for start\(\)\. Remove it/);
});
