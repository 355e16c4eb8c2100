/** An import that reaches the disk reserve says so, and can be repeated once there is space. */

import t from 'tap';
import { DISK_LOW } from '../../../src/replica/space/verdict.ts';
import { put } from '../../redis-files/fixture.ts';
import { SEED } from '../../support/seed.ts';
import { adminOn } from '../data/sim-admin.ts';
import { askNode, leaderOf } from '../disks/disk-fixture.ts';
import { Simulation } from '../machine/sim-world.ts';
import { pass } from '../scene.ts';
import { SimCluster } from '../sim-cluster.ts';
import { CAPACITY, KEYS_PER_MB, onSmallVolume, RESERVE, rdbOf } from './small-volume.ts';

/** Runs `balsa-admin import` with a file, and resolves to its status and output. */
function importer(cluster: SimCluster, file: Buffer): (...options: string[]) => Promise<string> {
  const { machine, run } = adminOn(cluster);
  const { host, port } = cluster.node(0).address;
  put(machine.world.files, 'dump.rdb', file);
  return (...options) => run('import', '--to', `${host}:${port}`, ...options, 'dump.rdb');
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

t.test('without room for both datasets, a file has the old one until the end', async (t) => {
  const { cluster, ask } = onSmallVolume();
  const { machine, run } = adminOn(cluster);
  const { files } = machine.world;
  const load = (file) => run('import', '--to', 'node1:6379', '--replace', file);
  const { server } = cluster.node(0);
  put(files, 'dump.rdb', rdbOf(1));
  ask('SETRANGE', 'old', '2100000', 'data');
  pass(cluster, 2000);
  Object.defineProperty(server.facts, 'growthRefusal', { value: DISK_LOW, configurable: true });
  const [, file] = /^1 .*old data back, run .* --replace (\S+)$/s.exec(await load('dump.rdb'));
  Reflect.deleteProperty(server.facts, 'growthRefusal');
  pass(cluster, 5000);
  t.match(await load(file), /^0 /);
  t.equal(ask('GETRANGE', 'old', '-4', '-1'), 'data');
  pass(cluster, 5000);
  const [, second] = /^0 .*so (\S+) has it/.exec(await load('dump.rdb'));
  t.notOk(files.exists(second));
});
