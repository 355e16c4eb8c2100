import t from 'tap';
import { Prng } from '../../../src/base/prng.ts';
import { Keyspace } from '../../../src/keyspace/keyspace.ts';
import { SnapshotWriting } from '../../../src/keyspace/snapshot/writing.ts';

/** Random writes and snapshots. Returns the records and totals of each snapshot. */
function snapshots(seed: number, losesStore: boolean) {
  const random = new Prng(0, seed);
  const keyspace = new Keyspace(2);
  const store = new Map();
  const name = ({ id, part, snapshot }) => `${id}/${part}/${snapshot}`;
  const put = (place, payload) => {
    store.set(name(place), `${place.id}/${place.part} has ${payload.length} bytes`);
    return payload.length;
  };
  return Array.from({ length: 12 }, (_, round) => {
    keyspace.advance(round + 1, round + 1);
    for (let i = 0; i < 20; i++) {
      const database = keyspace.database(random.below(2));
      const key = `key${random.below(20)}`;
      if (random.chance(0.02)) database.clear();
      else if (random.chance(0.3)) database.delete(key);
      else database.set(key, 'x'.repeat(random.chance(0.1) ? 100_000 : 1));
    }
    if (random.chance(0.3) && losesStore) {
      store.clear();
      keyspace.snapshotIsLost();
    }
    const writing = new SnapshotWriting(keyspace.changes, { put, tombstone: () => {} });
    writing.step(() => false);
    for (const place of writing.commit()) store.delete(name(place));
    return { records: [...store.values()].sort(), totals: keyspace.changes.totals };
  });
}

t.test('after a lost store, snapshots hold and count the same records as without', async (t) => {
  for (let seed = 1; seed <= 30; seed++)
    t.same(snapshots(seed, true), snapshots(seed, false), `seed ${seed}`);
});
