import t from 'tap';
import { MemorySnapshotStores } from '../../src/world/memory-snapshot-store.ts';
import { bytes, type Driver, good, open } from './snapshot-store-driver.ts';
import { testSnapshotStores } from './snapshot-store-suite.ts';

function driver(): Driver {
  return {
    stores: new MemorySnapshotStores((callback) => setImmediate(callback)),
    folder: 'snapshot',
    wait: async (until) => {
      while (!until()) await new Promise((resolve) => setImmediate(resolve));
    },
  };
}

testSnapshotStores(driver);

t.test('storing a record takes one binary search, also between snapshots', async (t) => {
  const at = driver();
  const store = await open(at);
  const value = Buffer.alloc(1024);
  let comparisons = 0;
  function compare(other) {
    comparisons++;
    return Buffer.compare(this, other);
  }
  for (let part = 0; part < 125; part++) {
    const batch = store.batch();
    for (let i = 0; i < 1000; i++) {
      const key = Object.assign(Buffer.alloc(8), { compare });
      key.writeUInt32BE(Math.imul(part * 1000 + i, 0x9e3779b1) >>> 0, 0);
      batch.put(key, value);
    }
    await good(at, (done) => batch.write((error) => done(error, null)));
    store.view();
  }
  const each = comparisons / 125_000;
  t.ok(each > 1 && each < Math.log2(125_000) + 2, `${each} comparisons for each`);
  t.equal(store.size(), 125_000 * 1032);
});

t.test('a value that is replaced or deleted counts no longer', async (t) => {
  const at = driver();
  const store = await open(at);
  const batch = store.batch();
  batch.put(bytes('key'), bytes('0123456789'));
  batch.put(bytes('key'), bytes('012'));
  batch.put(bytes('other'), bytes('1'));
  batch.delete(bytes('other'));
  batch.delete(bytes('none'));
  await good(at, (done) => batch.write((error) => done(error, null)));
  t.equal(store.size(), 6);
});
