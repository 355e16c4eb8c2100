/** With `save`, nodes write `dbfilename`. */
import t from 'tap';
import { InputFile } from '../../../src/redis-files/input.ts';
import { RdbReader } from '../../../src/redis-files/rdb-reader.ts';
import { put } from '../../redis-files/fixture.ts';
import { pass, pipeline, scene } from '../scene.ts';
import type { SimNode } from '../sim-cluster.ts';

/** Verifies the checksum too. */
function keysIn({ machine }: SimNode, name: string): unknown[] | null {
  const { files } = machine.world;
  if (!files.exists(name)) return null;
  const file = new InputFile(files, name);
  const reader = new RdbReader(file.source(), { skipsUnsupported: false, warn: () => {} });
  const keys: unknown[] = [];
  while (reader.next()) keys.push(reader.place.key);
  file.close();
  return keys.sort();
}

t.test('a rule writes the file on every node, whatever snapshots came between', async (t) => {
  const { cluster, direct } = scene(1, ['--save', '20', '3', '--dbfilename', 'my.rdb']);
  const all = (): unknown[] => cluster.nodes.map((node) => keysIn(node, 'my.rdb'));
  const lastSave = cluster.ask(direct, ['LASTSAVE']);
  pipeline(cluster, direct, ['MSET', 'a', '1', 'b', '1', 'c', '1'], ['BGREWRITEAOF']);
  pass(cluster, 5000);
  t.same([all(), cluster.ask(direct, ['LASTSAVE'])], [[null, null, null], lastSave]);
  pass(cluster, 20_000);
  t.same(all(), Array(3).fill(['a', 'b', 'c']));
  t.ok(Number(cluster.ask(direct, ['LASTSAVE'])) > Number(lastSave));
});

t.test("SAVE answers once the file is durable, and keeps Redis's own", async (t) => {
  const { cluster, direct, leader } = scene(2);
  const { files } = leader.machine.world;
  pipeline(cluster, direct, ['SET', 'a', '1'], ['SAVE']);
  t.equal(keysIn(leader, 'dump.rdb'), null, 'without save');
  put(files, 'dump.rdb', Buffer.from('REDIS0010\xfa\x09redis-ver\x067.0.15', 'latin1'));
  pipeline(cluster, direct, ['CONFIG', 'SET', 'save', '900 1'], ['SAVE']);
  t.same(keysIn(leader, 'dump.rdb'), ['a']);
  t.same(pipeline(cluster, direct, ['SET', 'b', '1'], ['SAVE']), ['OK', 'OK']);
  leader.crash('power');
  leader.restart();
  t.same(keysIn(leader, 'dump.rdb'), ['a', 'b']);
  const names = leader.machine.world.files.list('.').filter((name) => /dump/.test(name));
  t.match(names.join(' '), /^dump.rdb dump.rdb.redis-\d+$/);
});

t.test('a file that cannot be written fails the save, and nothing else', async (t) => {
  const { cluster, direct, leader } = scene(3, ['--save', '900', '1']);
  leader.view = (world) => {
    const open: typeof world.files.open = (path, options) => {
      if (!path.includes('temp-dump')) return world.files.open(path, options);
      throw Object.assign(new Error('no space left'), { code: 'ENOSPC' });
    };
    const files = new Proxy(world.files, {
      get: (real, name) => (name === 'open' ? open : real[name].bind(real)),
    });
    return { ...world, files };
  };
  leader.crash('kill');
  leader.restart();
  cluster.converge();
  direct.close();
  const [saved, info, written] = pipeline(
    cluster,
    cluster.client([leader.address]),
    ['SAVE'],
    ['INFO', 'persistence'],
    ['SET', 'a', '1'],
  );
  t.same([saved, written], ['ERR', 'OK']);
  t.match(info, /rdb_last_bgsave_status:err/);
});
