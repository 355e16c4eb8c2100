import * as fs from 'node:fs';
import { promisify } from 'node:util';
import t from 'tap';
import { RealSnapshotStores } from '../../../src/world/real-snapshot-store.ts';
import { folderOf } from '../../support/admin-fixture.ts';

const stores = new RealSnapshotStores();
const root = folderOf(t);
const call = (object, method, ...args) => promisify(object[method].bind(object))(...args);

async function pass(store): Promise<void> {
  while ((await call(store, 'scrub')) > 0);
}

function put(store, key: string): Promise<void> {
  const batch = store.batch();
  batch.put(Buffer.from(key), Buffer.from('value'));
  return call(batch, 'write');
}

/** An open store with a table and a log, and the file whose name has `part`. */
async function opened(part: string) {
  const folder = fs.mkdtempSync(`${root}/`);
  const store = await call(stores, 'open', folder);
  await put(store, 'in a table');
  await pass(store);
  await put(store, 'in the log');
  const name = fs.readdirSync(folder).findLast((one) => one.includes(part));
  return { folder, store, file: `${folder}/${name}` };
}

const HARMS = {
  flipped: (file) => fs.writeFileSync(file, '!', { flag: 'r+' }),
  cut: (file) => fs.truncateSync(file, 12),
  lost: (file) => fs.rmSync(file),
};

t.test('a pass finds damage to each file of an open store', async (t) => {
  for (const part of ['CURRENT', 'MANIFEST', '.ldb', '.log']) {
    for (const [how, harm] of Object.entries(HARMS)) {
      const { store, file } = await opened(part);
      harm(file);
      await t.rejects(pass(store), { code: 'CORRUPT' }, `${part} ${how}`);
      await call(store, 'close');
    }
  }
});

t.test('a pass saves the batches of a log that was emptied', async (t) => {
  const { folder, store, file } = await opened('.log');
  fs.truncateSync(file, 0);
  await pass(store);
  await call(store, 'close');
  const again = await call(stores, 'open', folder);
  t.equal(String(await call(again, 'get', Buffer.from('in the log'))), 'value');
  await call(again, 'close');
});

t.test('a closed store is checked without LevelDB', async (t) => {
  const { folder, store, file } = await opened('.ldb');
  await call(store, 'close');
  await t.resolves(call(stores, 'check', folder));
  HARMS.flipped(file);
  await t.rejects(call(stores, 'check', folder), { code: 'CORRUPT' });
});
