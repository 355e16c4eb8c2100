import { mkdirSync, writeFileSync } from 'node:fs';
import t from 'tap';
import { wholeDatasets } from '../../../src/admin/migrate/datasets.ts';
import { folderOf, world } from '../../support/admin-fixture.ts';

const MANIFEST = 'file a.aof.2.base.rdb seq 2 type b\nfile a.aof.2.incr.aof seq 2 type i\n';

t.test('a base stands for the whole only while nothing was written after it', async (t) => {
  const name = `${folderOf(t)}/a.aof`;
  const [manifest, base, increment] = [
    `${name}.manifest`,
    `${name}.2.base.rdb`,
    `${name}.2.incr.aof`,
  ];
  writeFileSync(manifest, MANIFEST);
  writeFileSync(base, 'data');
  writeFileSync(increment, '');
  t.same(wholeDatasets(world.files, [base, 'other.rdb']), [manifest, 'other.rdb']);
  writeFileSync(increment, 'writes');
  t.throws(() => wholeDatasets(world.files, [base]), /only a part/);
  t.same(wholeDatasets(world.files, [`${name}.1.base.rdb`, manifest]), [manifest]);
});

t.test('the folders of an archive are not loaded on top of each other', async (t) => {
  const archive = folderOf(t);
  const bases = ['000001-20260301T120000Z', '000002-20260302T120000Z'].map(
    (name) => `${archive}/${name}`,
  );
  for (const base of bases) {
    mkdirSync(base);
    writeFileSync(`${base}/appendonly.aof.manifest`, MANIFEST);
  }
  t.throws(() => wholeDatasets(world.files, bases), /is an archive/);
  t.throws(
    () =>
      wholeDatasets(
        world.files,
        bases.map((base) => `${base}/`),
      ),
    /is an archive/,
  );
  t.same(wholeDatasets(world.files, bases.slice(1)), bases.slice(1));
});

t.test('so it is with the file of Redis 6, which Redis 7 has made its base', async (t) => {
  const base = `${folderOf(t)}/a.aof`;
  const [manifest, increment] = [`${base}.manifest`, `${base}.1.incr.aof`];
  writeFileSync(base, 'data');
  t.same(wholeDatasets(world.files, [base]), [base]);
  writeFileSync(manifest, 'file a.aof seq 1 type b\nfile a.aof.1.incr.aof seq 1 type i\n');
  writeFileSync(increment, 'writes');
  t.throws(() => wholeDatasets(world.files, [base]), /only a part/);
  t.same(wholeDatasets(world.files, [base, increment, manifest]), [manifest]);
});

t.test("a server's dump is not loaded on top of its append-only file", async (t) => {
  const dir = folderOf(t);
  const [dump, folder] = [`${dir}/dump.rdb`, `${dir}/appendonlydir`];
  t.throws(() => wholeDatasets(world.files, [folder, dump]), /copies of one dataset/);
  t.same(wholeDatasets(world.files, [folder, 'other/dump.rdb']), [folder, 'other/dump.rdb']);
});
