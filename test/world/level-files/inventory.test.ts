import { randomBytes } from 'node:crypto';
import { appendFileSync, readdirSync, readFileSync, rmSync, statSync } from 'node:fs';
import path from 'node:path';
import { Level } from 'level';
import t from 'tap';
import { Inventory } from '../../../src/world/level-files/inventory.ts';
import { Manifest } from '../../../src/world/level-files/manifest.ts';

/** Many small tables with long keys, so that the manifest has edits that cross its blocks. */
async function filled(t) {
  const folder = t.testdir();
  const database = new Level(folder, { valueEncoding: 'buffer', writeBufferSize: 65_536 });
  await database.open();
  const inventory = new Inventory(folder);
  const answers = new Set();
  for (let i = 0; i < 300; i++) {
    await database.put(`${(i * 37) % 101}`.padEnd(700, 'k'), randomBytes(40_000));
    answers.add(inventory.isComplete());
  }
  await database.compactRange('0', 'z');
  const listed = database.getProperty('leveldb.sstables').matchAll(/^ (\d+):(\d+)/gm);
  const tables = [...listed].map(([, number, size]) => [`${number.padStart(6, '0')}.ldb`, +size]);
  await database.close();
  const file = (start) =>
    path.join(
      folder,
      readdirSync(folder).find((name) => name.startsWith(start)),
    );
  return { folder, inventory, answers, tables, file };
}

t.test('the manifest gives the tables that LevelDB names, however it arrives', async (t) => {
  const { tables, file } = await filled(t);
  const bytes = readFileSync(file('MANIFEST'));
  t.ok(bytes.length > 4 * 32_768 && tables.length > 1);
  for (const step of [1, 1000, bytes.length]) {
    const manifest = new Manifest();
    for (let end = step; end < bytes.length + step; end += step) {
      manifest.read(bytes.subarray(manifest.offset, end));
    }
    t.same([...manifest.tables].sort(), tables.sort(), `${step} bytes at a time`);
  }
});

t.test('compactions lose no file, but a deletion by hand does', async (t) => {
  const { folder, inventory, answers, tables, file } = await filled(t);
  t.same([...answers], [true]);
  const sizes = readdirSync(folder).map((name) => statSync(path.join(folder, name)).size);
  t.equal(
    inventory.size(),
    sizes.reduce((sum, size) => sum + size),
  );
  rmSync(file(tables[0][0]));
  t.notOk(inventory.isComplete());
  rmSync(file('MANIFEST'));
  t.throws(() => inventory.isComplete(), { code: 'ENOENT' });
});

t.test('the history is long once it takes megabytes', async (t) => {
  const { folder, inventory } = await filled(t);
  t.notOk(inventory.hasLongHistory());
  appendFileSync(path.join(folder, 'LOG'), Buffer.alloc(2_000_000));
  t.ok(inventory.hasLongHistory());
});
