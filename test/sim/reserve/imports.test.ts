/** An import that reaches the disk reserve says so, and can be repeated once there is space. */
import t from 'tap';
import { runAdmin } from '../../../src/admin/cli.ts';
import { put } from '../../redis-files/fixture.ts';
import { SEED } from '../../support/seed.ts';
import { askNode, leaderOf } from '../disks/disk-fixture.ts';
import { Simulation } from '../machine/sim-world.ts';
import { pass } from '../scene.ts';
import { SimCluster } from '../sim-cluster.ts';
import { toolsOn } from '../swarm/admin.ts';
import { CAPACITY, KEYS_PER_MB, onSmallVolume, RESERVE, rdbOf } from './small-volume.ts';

/** Runs `balsa-admin import` with a file, and resolves to its status and output. */
function importer(cluster: SimCluster, file: Buffer): (...options: string[]) => Promise<string> {
  const machine = cluster.simulation.machine('admin');
  const { host, port } = cluster.node(0).address;
  put(machine.world.files, 'dump.rdb', file);
  return async (...options) => {
    const lines: string[] = [];
    const args = ['import', '--to', `${host}:${port}`, ...options, 'dump.rdb'];
    let status: number | null = null;
    void runAdmin(args, toolsOn(machine, lines)).then((result) => {
      status = result;
    });
    for (let waited = 0; status === null && waited < 60_000; waited++) {
      pass(cluster, 1);
      await new Promise(setImmediate);
    }
    return `${status} ${lines.join('\n')}`;
  };
}

t.test('an empty cluster is empty again, and takes writes', async (t) => {
  const { cluster, volume, ask } = onSmallVolume();
  const run = importer(cluster, rdbOf(12));
  t.match(await run(), /^1 .*raft.disk-reserve.* freed\. The cluster is unchanged/);
  pass(cluster, 3000);
  t.same([ask('DBSIZE'), ask('SET', 'a', '1'), ask('DEL', 'a')], ['0', 'OK', '1']);
  volume.capacity = 8 * CAPACITY;
  t.match(await run(), /^0 /);
  t.equal(ask('DBSIZE'), String(12 * KEYS_PER_MB));
});

t.test('a replacement that does not fit leaves the old data', async (t) => {
  const { cluster, volume, ask } = onSmallVolume();
  const run = importer(cluster, rdbOf(12));
  ask('SET', 'old', 'data');
  t.match(
    await run('--replace'),
    /^1 .*bytes on disk, and the volume has.* The cluster is unchanged/,
  );
  t.equal(ask('GET', 'old'), 'data');
  volume.capacity = 8 * CAPACITY;
  pass(cluster, 1000);
  t.match(await run('--replace'), /^0 /);
  t.equal(ask('DBSIZE'), String(12 * KEYS_PER_MB));
});

t.test('a founder stops at the reserve, and loads its file at a start with space', async (t) => {
  const log: string[] = [];
  const simulation = new Simulation({ seed: SEED, log: (_name, line) => log.push(line) });
  const cluster = new SimCluster(simulation, 1, ['--raft.init', 'yes']);
  const node = cluster.node(0);
  const { disk, world } = node.machine;
  const file = rdbOf(3);
  put(world.files, 'dump.rdb', file);
  disk.volume.capacity = CAPACITY;
  let least = Number.POSITIVE_INFINITY;
  cluster.until('it stops', () => {
    const { available = least } = node.server?.node.replica?.snapshots.reserve ?? {};
    least = Math.min(least, available);
    return node.exitCode === 1;
  });
  t.match(log.join(''), /Cannot load Redis's data: .*raft.disk-reserve/);
  t.ok(least > RESERVE / 4, `${least} bytes`);
  t.ok(disk.contents('dump.rdb')?.equals(file));
  disk.volume.capacity = 3 * CAPACITY;
  node.restart();
  cluster.until('it has loaded', () => /Loaded \d+ keys/.test(log.at(-1) ?? ''));
  t.equal(askNode(cluster, leaderOf(cluster), ['DBSIZE']), String(3 * KEYS_PER_MB));
});
