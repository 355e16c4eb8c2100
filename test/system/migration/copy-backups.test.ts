/** A cluster that is restored or recovered from a copy has the copy's data, whatever its source did since. */
import path from 'node:path';
import t, { type Test } from 'tap';
import { admin, folderOf } from '../../support/admin-fixture.ts';
import { eventually, freePort, RealCluster, RealNode } from '../../support/real-cluster.ts';
import { REDIS_7, RedisProcess } from './redis-process.ts';

const skip = REDIS_7.skip;

async function source(t: Test): Promise<RedisProcess> {
  const options = ['--enable-debug-command', 'yes', '--repl-diskless-sync-delay', '0'];
  const redis = await RedisProcess.start(REDIS_7, options);
  t.teardown(() => redis.stop());
  await redis.run([['DEBUG', 'POPULATE', '1000']]);
  return redis;
}

async function follow(node: RealNode, redis: RedisProcess): Promise<void> {
  await node.call('REPLICAOF', '127.0.0.1', `${redis.port}`);
  await follows(node);
}

async function follows(node: RealNode): Promise<void> {
  await eventually(
    'it follows',
    async () => (await node.info('replication'))['master_link_status'] === 'up' || undefined,
  );
}

/** Starts a node on `dir`, and tells what it has once it leads. */
async function started(t: Test, port: number, dir: string): Promise<unknown[]> {
  const node = new RealNode(port, dir);
  t.teardown(() => node.stop('SIGKILL'));
  await node.start();
  const keys = await eventually('it serves', () => node.call('DBSIZE').catch(() => undefined));
  const info = await node.info('replication');
  return [keys, info['role'], info['source_host']];
}

for (const level of ['2', '3']) {
  t.test(`restore and recover end following, at level ${level}`, { skip }, async (t) => {
    const redis = await source(t);
    const cluster = await RealCluster.start(1, ['--raft.max-feature-level', level]);
    t.teardown(() => cluster.stop());
    const node = await cluster.leader();
    const folder = folderOf(t);
    const backup = path.join(folder, 'backup');
    const makes = async (name: string, ...words: string[]): Promise<void> => {
      const [port, dir] = [await freePort(), path.join(folder, name)];
      t.match(await admin([...words, '--dir', dir, '--addr', `127.0.0.1:${port}`]), {
        status: 0,
        out: `followed ${redis.address}. The new one does not`,
      });
      t.same(await started(t, port, dir), [1000, 'master', undefined], name);
    };
    await follow(node, redis);
    await node.stop('SIGKILL');
    await makes('from-log', 'recover', '--from', node.dir);
    await node.start();
    // A backup is refused while the node replays its sync, or repeats it.
    await follows(node);
    const made = await admin(['backup', '--from', `127.0.0.1:${node.port}`, backup]);
    t.equal(made.status, 0, 'the backup is made', { made });
    await node.stop('SIGKILL');
    await redis.run([['FLUSHALL']]);
    t.match(await admin(['verify', backup]), { status: 0, out: `follows ${redis.address}` });
    await makes('restored', 'restore', backup);
    await makes('from-snapshot', 'recover', '--from', node.dir);
  });
}

t.test(
  'a backup of all groups is refused during an import, and follows nothing',
  { skip },
  async (t) => {
    const redis = await source(t);
    const cluster = await RealCluster.unformed(1, ['--cluster-enabled', 'yes']);
    t.teardown(() => cluster.stop());
    const node = cluster.nodes[0] as RealNode;
    await node.call('CLUSTER', 'ADDSLOTSRANGE', '0', '16383');
    await eventually('it loads', () => node.call('RAFT.LOAD', 'BEGIN', 'x').catch(() => undefined));
    const folder = folderOf(t);
    const backup = ['backup', '--from', `127.0.0.1:${node.port}`, path.join(folder, 'backup')];
    const refusal = { status: 1, error: /^[^\n]*cannot make a backup: an import/ };
    t.match([await admin(backup), await admin([...backup, '--all'])], [refusal, refusal]);
    await node.call('RAFT.LOAD', 'ABORT');
    await follow(node, redis);
    t.match(await admin([...backup, '--all']), { status: 0 });
    await redis.run([['FLUSHALL']]);
    const port = await freePort();
    const restore = ['restore', '--dir', folder, '--addr', `127.0.0.1:${port}`];
    t.match(await admin([...restore, path.join(folder, 'backup')]), {
      status: 0,
      out: `followed ${redis.address}`,
    });
    t.same(await started(t, port, path.join(folder, 'group-1')), [1000, 'master', undefined]);
  },
);
