import { readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { promisify } from 'node:util';
import { Level } from 'level';
import t from 'tap';
import { Prng } from '../../../src/base/prng.ts';
import { RealSnapshotStores } from '../../../src/world/real-snapshot-store.ts';
import { behind } from '../../../src/world/snapshot-store.ts';
import { SEED } from '../../support/seed.ts';

const stores = new RealSnapshotStores();
const scanOf = promisify(stores.scan.bind(stores));
const EVERYTHING = { from: Buffer.alloc(0), to: Buffer.from('z') };
const OPTIONS = { keyEncoding: 'buffer', valueEncoding: 'buffer', writeBufferSize: 65_536 };
const WORDS = ['a', 'aaaaaaaaaaaaaaaaaaaaaaaa', 'abab', '{"name":', 'raft', '\0\0\0', '\xff'];

const keyOf = (random) =>
  Buffer.from(`k${random.below(1500)}`.repeat(random.chance(0.05) ? 40 : 1));
const shown = (key, value) => `${key.latin1Slice()}=${value.latin1Slice()}`;

/** Empty, compressible or not, and now and then larger than a block. */
function randomValue(random) {
  const length = random.below(random.chance(0.003) ? 40_000 : 200);
  if (random.chance(0.4)) return Buffer.from(Array.from({ length }, () => random.below(256)));
  const words = Array.from({ length }, () => WORDS[random.below(WORDS.length)]);
  return Buffer.from(words.join(''), 'latin1');
}

/** A LevelDB with tables on several levels, old versions, deletions, and batches in its log. */
async function filled(t, random, batches) {
  const folder = t.testdir();
  const database = new Level(folder, OPTIONS);
  await database.open();
  for (let i = 0; i < batches; i++) {
    const batch = database.batch();
    for (let n = 0; n < 50; n++) {
      if (random.chance(0.3)) batch.del(keyOf(random));
      else batch.put(keyOf(random), randomValue(random));
    }
    await batch.write();
    // Compactions keep the versions that a snapshot sees.
    if (i % 40 === 7) database.snapshot();
  }
  const entries = await database.iterator().all();
  await database.close();
  return { folder, entries };
}

/** Takes the values of each read as late as it may: after the next read. */
async function readAll(view, range, limits) {
  const read = promisify(view.read.bind(view));
  const found = [];
  let before = [];
  for (let { from } = range; ; from = behind(before.at(-1).key)) {
    const entries = await read({ from, to: range.to, ...limits });
    found.push(...before.map(({ key, value }) => shown(key, value)));
    before = entries;
    if (entries.length === 0) return found;
  }
}

t.test('a scan gives what LevelDB gives, in any range and with any limits', async (t) => {
  const random = new Prng(SEED, 2);
  const { folder, entries } = await filled(t, random, 300);
  t.ok(readdirSync(folder).filter((name) => name.endsWith('.ldb')).length > 2);
  const view = await scanOf(folder);
  for (let round = 0; round < 20; round++) {
    const [from, to] = [keyOf(random), keyOf(random)].sort(Buffer.compare);
    const range = round < 2 ? EVERYTHING : { from, to };
    const limits = { limit: 1 + random.below(300), maxBytes: 1 + random.below(200_000) };
    const expected = entries
      .filter(([key]) => key.compare(range.from) >= 0 && key.compare(range.to) < 0)
      .map(([key, value]) => shown(key, value));
    const found = await readAll(view, range, limits);
    t.ok(found.join() === expected.join(), `round ${round}: ${expected.length} entries`);
  }
  view.close();
});

t.test('a scan finds the entry behind many megabytes of deleted ones', async (t) => {
  const folder = t.testdir();
  const database = new Level(folder, { ...OPTIONS, writeBufferSize: 2 ** 25 });
  const keys = Array.from({ length: 200 }, (_, i) => Buffer.from(`a${i}`));
  for (const key of [...keys, Buffer.from('b')]) await database.put(key, Buffer.alloc(50_000, 'v'));
  for (const key of keys) await database.del(key);
  await database.close();
  const view = await scanOf(folder);
  const found = await readAll(view, EVERYTHING, { limit: 10, maxBytes: 1e6 });
  t.same(found, [`b=${'v'.repeat(50_000)}`]);
  view.close();
});

t.test('damaged tables give entries or CORRUPT', async (t) => {
  const random = new Prng(SEED, 3);
  const { folder } = await filled(t, random, 8);
  (await scanOf(folder)).close();
  const tables = readdirSync(folder).filter((name) => name.endsWith('.ldb'));
  const outcome = async () => {
    const view = await scanOf(folder);
    const reading = readAll(view, EVERYTHING, { limit: 1000, maxBytes: 1e6 });
    const code = await reading.then(
      () => 'read',
      (error) => error.code,
    );
    view.close();
    return code;
  };
  const outcomes = new Set();
  for (let round = 0; round < 400; round++) {
    const file = path.join(folder, tables[random.below(tables.length)]);
    const sound = readFileSync(file);
    const bytes = Buffer.from(sound);
    for (let n = 1 + random.below(30); n > 0; n--)
      bytes[random.below(bytes.length)] ^= 1 << (n % 8);
    writeFileSync(file, round % 20 === 0 ? sound.subarray(0, random.below(sound.length)) : bytes);
    outcomes.add(await outcome());
    writeFileSync(file, sound);
  }
  t.same([...outcomes].sort(), ['CORRUPT', 'read']);
  rmSync(path.join(folder, tables[0]));
  t.equal(await outcome(), 'CORRUPT');
});
