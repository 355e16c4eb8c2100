import { cpSync, existsSync, readdirSync } from 'node:fs';
import path from 'node:path';
import t from 'tap';
import { nodeFiles, removeLog } from '../../raftlog/index.ts';
import { admin, folderOf } from '../support/admin-fixture.ts';
import { eventually, freePort, RealCluster, RealNode } from '../support/real-cluster.ts';

t.setTimeout(60_000);

/** Names and sizes of all files below a folder. */
function contentsOf(folder: string): string[] {
  return readdirSync(folder, { recursive: true, encoding: 'utf8' }).sort();
}

t.test('the last node of three becomes a cluster with all that it had', async (t) => {
  const cluster = await RealCluster.start(3);
  t.teardown(() => cluster.stop());
  const leader = await cluster.leader();
  for (let i = 0; i < 100; i++) await leader.call('SET', `early:${i}`, 'v');
  const survivor = await cluster.follower();
  await cluster.converged();
  await survivor.call('RAFT.DEBUG', 'COMPACT');
  for (let i = 0; i < 900; i++) await leader.call('SET', `late:${i}`, 'v');
  await cluster.converged();
  await Promise.all(cluster.nodes.map((node) => node.stop('SIGKILL')));

  await survivor.start();
  await eventually('it is up', async () =>
    (await survivor.info('raft_general'))['raft_state'] === 'up' ? true : undefined,
  );
  const folder = folderOf(t);
  const backup = path.join(folder, 'backup');
  const partial = await admin(['backup', '--from', `127.0.0.1:${survivor.port}`, backup]);
  t.equal(partial.status, 3, 'a backup that lacks something says so by its status');
  t.match(partial.error, /has no leader.*: \d+ entries of its log are not in it/s);
  const running = await admin(['recover', '--from', survivor.dir, '--dir', path.join(folder, 'x')]);
  t.match(running, { status: 1, error: /a server is running on/ });
  await survivor.stop('SIGKILL');

  const copy = path.join(folder, 'old');
  cpSync(survivor.dir, copy, { recursive: true });
  const before = contentsOf(copy);
  const dir = path.join(folder, 'new');
  const fresh = new RealNode(await freePort(), dir);
  const addr = `127.0.0.1:${fresh.port}`;
  const args = ['recover', '--from', copy, '--dir', dir, '--addr', addr];
  const refused = await admin(args, { ask: async () => 'no' });
  t.match(refused, { status: 1, error: /nothing was done/ });
  t.notOk(existsSync(path.join(dir, 'redisraft.db')));
  const { status, out, error } = await admin(args);
  t.equal(error, '');
  t.equal(status, 0);
  t.match(
    out,
    /has all entries up to \d+\.\nOf these, 9\d\d entries after \d+ are in its log only/,
  );
  t.match(out, `RAFT.CLUSTER JOIN ${addr}`);
  t.same(contentsOf(copy), before, 'the old folder is as it was');

  await fresh.start();
  t.teardown(() => fresh.stop('SIGKILL'));
  await eventually('it leads', async () =>
    (await fresh.info('raft_general'))['raft_role'] === 'leader' ? true : undefined,
  );
  t.equal(await fresh.call('DBSIZE'), 1000);
  await fresh.call('SET', 'new', 'v');
  t.not((await fresh.info('raft_general'))['raft_dbid'], undefined);
});

t.test('a snapshot without a log is enough', async (t) => {
  const folder = folderOf(t);
  const dir = path.join(folder, 'old');
  const node = new RealNode(await freePort(), dir, ['--raft.init', 'yes']);
  t.teardown(() => node.stop('SIGKILL'));
  await node.start();
  await node.call('SET', 'a', '1');
  await node.call('SAVE');
  await node.stop('SIGTERM');
  removeLog(nodeFiles, path.join(dir, 'redisraft.db'));
  const made = path.join(folder, 'new');
  const { status, out } = await admin(['recover', '--from', dir, '--dir', made, '--yes']);
  t.equal(status, 0);
  t.match(out, /redisraft.db is missing: only the snapshot can be recovered/);
  const next = new RealNode(await freePort(), made);
  t.teardown(() => next.stop('SIGKILL'));
  await next.start();
  t.equal(await eventually('it reads', () => next.call('GET', 'a')), '1');
});

t.test('what cannot be recovered is named', async (t) => {
  const folder = folderOf(t);
  const dir = path.join(folder, 'new');
  t.match(await admin(['recover', '--dir', dir]), { status: 2, error: /--from DIR is missing/ });
  t.match(await admin(['recover', '--from', folder, '--dir', dir]), {
    status: 2,
    error: /redisraft.db: no such file/,
  });
});
