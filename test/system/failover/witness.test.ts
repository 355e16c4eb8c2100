import { spawnSync } from 'node:child_process';
import { readdirSync, rmSync } from 'node:fs';
import path from 'node:path';
import t, { type Test } from 'tap';
import {
  eventually,
  freePort,
  RealNode,
  ROOT,
  temporaryFolder,
} from '../../support/real-cluster.ts';

t.setTimeout(120_000);

const OPTIONS = ['--raft.log-max-file-size', '64kb', '--raft.cluster-password', 'nodes'];
const KEYS = 400;
const VALUE = 'v'.repeat(1000);

const addressOf = ({ port }: RealNode): string => `127.0.0.1:${port}`;

function until(node: RealNode, field: string, wanted: RegExp): Promise<boolean> {
  return eventually(`${field} to match ${wanted}`, async () => {
    const info = await node.info('raft');
    if (!wanted.test(info[field] ?? '')) throw new Error(`it is ${info[field]}`);
    return true;
  });
}

/** A cluster of two that `a` leads, and a third server with these options. */
async function start(t: Test, third: readonly string[]): Promise<[RealNode, RealNode, RealNode]> {
  const folder = temporaryFolder('witness');
  const make = async (name: string, extra: readonly string[] = []): Promise<RealNode> =>
    new RealNode(await freePort(), path.join(folder, name), [...OPTIONS, ...extra]);
  const [a, b, c] = [await make('a'), await make('b'), await make('c', third)];
  t.teardown(async () => {
    await Promise.all([a, b, c].map((node) => node.stop('SIGKILL')));
    rmSync(folder, { recursive: true, force: true });
  });
  await Promise.all([a, b, c].map((node) => node.start()));
  await a.call('RAFT.CLUSTER', 'INIT');
  await b.call('RAFT.CLUSTER', 'JOIN', addressOf(a));
  await until(a, 'raft_num_voting_nodes', /2/);
  return [a, b, c];
}

/** Writes while `b` is down, until the witness has a snapshot, and then once more. */
async function writeWithout(
  a: RealNode,
  b: RealNode,
  compacted: () => Promise<unknown>,
): Promise<void> {
  await until(a, 'raft_witness_status', /ok/);
  await b.stop('SIGKILL');
  const client = await a.client();
  await client.pipeline(Array.from({ length: KEYS }, (_, i) => ['SET', `key:${i}`, VALUE]));
  await compacted();
  await client.ok('SET', 'last', 'write');
  client.close();
  await a.stop('SIGKILL');
}

t.test('two machines and a witness lose nothing with the disk of the leader', async (t) => {
  const [a, b, witness] = await start(t, ['--raft.witness', 'yes']);
  await witness.call('RAFT.CLUSTER', 'JOIN', addressOf(b));
  await writeWithout(a, b, async () => {
    await until(witness, 'raft_snapshots_received', /^[1-9]/);
    // It keeps as much log as its snapshot is large, so up to half of what was written.
    await until(witness, 'raft_file_size', /^[12]?\d{1,5}$/);
  });
  rmSync(a.dir, { recursive: true });
  await b.start();
  await until(b, 'raft_role', /leader/);
  t.equal(await b.call('DBSIZE'), KEYS + 1);
  await until(witness, 'raft_leader_id', new RegExp(`^${await b.id()}$`));
  t.match(await witness.say('GET', 'foo'), `MOVED 12182 ${addressOf(b)}`);
  t.same(await witness.info('keyspace'), {});

  await t.test("and the witness's files alone are enough to recover", async (t) => {
    await b.stop('SIGKILL');
    t.equal(await witness.stop(), 0);
    const words = [
      'recover',
      '--from',
      witness.dir,
      '--dir',
      a.dir,
      '--addr',
      addressOf(a),
      '--yes',
    ];
    const run = spawnSync(path.join(ROOT, 'bin/balsa-admin'), words, { encoding: 'utf8' });
    t.equal(run.status, 0, run.stderr);
    await a.start();
    await until(a, 'raft_role', /leader/);
    t.equal(await a.call('DBSIZE'), KEYS + 1);
  });
});

t.test('a server hosts the witness of another cluster, until that removes it', async (t) => {
  const [a, b, host] = await start(t, []);
  await host.call('RAFT.CLUSTER', 'INIT');
  const { raft_dbid: clusterId = '' } = await a.info('raft');
  await host.call('RAFT.NODE', 'HOST', clusterId, addressOf(a));
  await writeWithout(a, b, () => until(host, 'raft_hosted_witness0', /snapshot_size=[1-9]/));
  await host.stop('SIGKILL');
  await Promise.all([host.start(), b.start()]);
  await until(b, 'raft_role', /leader/);
  t.equal(await b.call('DBSIZE'), KEYS + 1);
  t.equal(await host.call('DBSIZE'), 0);

  await a.start();
  await until(a, 'raft_leader_id', new RegExp(`^${await b.id()}$`));
  const { raft_hosted_witness0: witness = '' } = await host.info('raft');
  await b.call('RAFT.NODE', 'REMOVE', /,id=(\d+)/.exec(witness)?.[1] ?? '');
  await until(host, 'raft_hosted_witnesses', /^0$/);
  t.same(readdirSync(path.join(host.dir, 'redisraft.db.witnesses')), []);
  t.equal(await host.stop(), 0);
});
