import { mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { Level } from 'level';
import t from 'tap';
import { FileReader, readOnlyNodeFiles } from '../../raftlog/index.ts';
import { checkTable, type TableDamage } from '../../src/world/level-table.ts';
import { temporaryFolder } from '../support/real-cluster.ts';

const folder = temporaryFolder('tables');
t.teardown(() => rmSync(folder, { recursive: true, force: true }));

/** A table written by LevelDB. */
async function table(name: string, keys: number, value: (i: number) => string): Promise<Buffer> {
  const place = path.join(folder, name);
  mkdirSync(place);
  for (let round = 0; round < 2; round++) {
    // Opening the store again moves the log's contents into a table.
    const store = new Level<string, string>(place);
    await store.open();
    if (round === 0) {
      const batch = store.batch();
      for (let i = 0; i < keys; i++) batch.put(`key ${i}`, value(i));
      await batch.write();
    }
    await store.close();
  }
  const found = readdirSync(place).find((each) => each.endsWith('.ldb'));
  if (found === undefined) throw new Error('LevelDB has written no table');
  return readFileSync(path.join(place, found));
}

function check(bytes: Buffer): readonly TableDamage[] {
  const file = path.join(folder, 'one');
  writeFileSync(file, bytes);
  const opened = readOnlyNodeFiles.open(file, { create: false });
  try {
    return checkTable(new FileReader(opened, file, opened.size()));
  } finally {
    opened.close();
  }
}

t.test('tables that LevelDB has written are sound', async (t) => {
  t.same(check(await table('small', 1, () => 'v')), []);
  // So many blocks that their index is compressed, and blocks so large that they are read separately.
  t.same(check(await table('many', 3000, (i) => `value ${i} `.repeat(20))), []);
  let seed = 1;
  const random = (): string => {
    let text = '';
    for (let i = 0; i < 300; i++) {
      seed = (seed * 48271) % 2147483647;
      text += String.fromCharCode(33 + (seed % 90));
    }
    return text;
  };
  t.same(check(await table('random', 3000, random)), []);
});

t.test('a change of any byte of a table is noticed', async (t) => {
  const bytes = await table('changed', 400, (i) => `value ${i} `.repeat(20));
  const missed: number[] = [];
  for (let at = 0; at < bytes.length; at += 7) {
    const other = Buffer.from(bytes);
    other[at] = (other[at] ?? 0) ^ 0x20;
    if (check(other).length === 0) missed.push(at);
  }
  // Some bytes of the footer mean nothing.
  t.ok(
    missed.every((at) => at >= bytes.length - 48),
    `${missed}`,
  );
  t.ok(missed.length <= 6, `${missed}`);
});

t.test('the damaged block is named by its offset', async (t) => {
  const bytes = await table('named', 2000, (i) => `value ${i} `.repeat(20));
  bytes[5000] = (bytes[5000] ?? 0) ^ 1;
  const [damage, ...others] = check(bytes);
  t.same(others, []);
  t.equal(damage?.what, 'a block fails its checksum');
  t.ok((damage?.offset ?? 5001) <= 5000 && (damage?.offset ?? 0) > 0, `${damage?.offset}`);
});

t.test('what is no table, or a part of one, is damaged', async (t) => {
  const bytes = await table('cut', 400, (i) => `value ${i} `.repeat(20));
  for (const end of [0, 10, 48, 1000, bytes.length - 1]) {
    t.not(check(bytes.subarray(0, end)).length, 0, `${end} bytes`);
  }
  t.same(check(Buffer.alloc(100)), [{ offset: 52, what: 'its footer is damaged' }]);
});

t.test('an index that leads nowhere ends the check of its table', async (t) => {
  const bytes = await table('garbage', 400, (i) => `value ${i} `.repeat(20));
  for (let round = 0; round < 200; round++) {
    const other = Buffer.from(bytes);
    // Footer handles that point anywhere.
    for (let i = 0; i < 10; i++) other[bytes.length - 48 + i] = (round * 37 + i * 11) % 256;
    t.ok(check(other).length >= 0);
  }
});
