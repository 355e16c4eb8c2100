import { existsSync, readdirSync, readFileSync, utimesSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { Level } from 'level';
import t from 'tap';
import { Inventory } from '../../../src/world/level-files/inventory.ts';
import { hasFailedCompaction, removeOrphans } from '../../../src/world/level-files/orphans.ts';

/** A closed LevelDB with one table, and another that a compaction has left. */
async function withOrphan(t) {
  const folder = t.testdir();
  const database = new Level(folder);
  await database.put('key', 'value');
  await database.compactRange('a', 'z');
  await database.close();
  const orphan = path.join(folder, '000999.ldb');
  writeFileSync(orphan, 'half a table');
  return { folder, orphan, database };
}

t.test('a compaction has failed once its tables stop growing', async (t) => {
  const { folder, orphan } = await withOrphan(t);
  const at = (seconds) => {
    utimesSync(orphan, seconds, seconds);
    return hasFailedCompaction(folder, new Inventory(folder));
  };
  t.same([at(Date.now() / 1000 + 60), at(Date.now() / 1000 - 2)], [false, true]);
});

t.test('only what the manifest does not name is deleted', async (t) => {
  const { folder, orphan, database } = await withOrphan(t);
  t.same([removeOrphans(folder), existsSync(orphan), removeOrphans(folder)], [true, false, false]);
  t.notOk(hasFailedCompaction(folder, new Inventory(folder)));
  await database.open();
  t.equal(await database.get('key'), 'value');
  await database.close();
});

t.test('nothing is deleted by a damaged manifest', async (t) => {
  const { folder } = await withOrphan(t);
  const names = readdirSync(folder);
  const manifest = path.join(folder, new Inventory(folder).manifest.name);
  const bytes = readFileSync(manifest);
  bytes[bytes.length - 3] ^= 1;
  writeFileSync(manifest, bytes);
  t.notOk(removeOrphans(folder));
  t.same(readdirSync(folder), names);
});
