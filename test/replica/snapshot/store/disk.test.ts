import t from 'tap';
import { SnapshotDisk } from '../../../../src/replica/snapshot/store/disk.ts';
import { MemorySnapshotStores } from '../../../../src/world/memory-snapshot-store.ts';

for (const steps of [0, 1, 2]) {
  t.test(`a store that is closed after ${steps} steps of reopening stays closed`, async (t) => {
    const queue = [];
    const run = (count = Number.POSITIVE_INFINITY) => {
      for (let i = 0; i < count && queue.length > 0; i++) queue.shift()();
    };
    const disk = new SnapshotDisk(new MemorySnapshotStores((step) => queue.push(step)), 'image');
    disk.open(() => {});
    run();
    disk.reopen(() => {});
    run(steps);
    const results = [];
    disk.destroy((error) => results.push(error));
    run();
    t.same(results, [null]);
    t.equal(disk.store, null);
    t.notOk(disk.exists);
  });
}
