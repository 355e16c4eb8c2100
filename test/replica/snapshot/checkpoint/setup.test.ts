import t from 'tap';
import { dueReason } from '../../../../src/replica/snapshot/checkpoint/setup.ts';

function due({ keys = 0, saved = 0, dirtyParts = 0, entries = 200_000, maxDirty = 2 ** 28 }) {
  const setup = {
    settings: { raftLogMaxFileSize: 128e6, raftSnapshotMaxDirty: maxDirty },
    keyspace: { size: keys, changes: { dirtyParts } },
    disk: { stored: { meta: { keyspace: { databases: [{ keys: saved }, { keys: 0 }] } } } },
    raft: { self: 1, configuration: { members: [{ id: 1 }] } },
    bound: { needsSnapshot: false, bytes: 30e6, waiting: {} },
  };
  return dueReason(setup, 0, entries);
}

t.test('many new keys are saved early, unless that would write much else', async (t) => {
  t.equal(due({ keys: 1_200_000, saved: 1_000_000, dirtyParts: 25_000 }), 'new keys');
  t.equal(due({ keys: 1_200_000, saved: 1_000_000, dirtyParts: 100_000 }), null, 'many updates');
  t.equal(due({ keys: 1_100_000, saved: 1_000_000, dirtyParts: 12_500 }), null, 'few new keys');
  t.equal(due({ keys: 200_000, dirtyParts: 25_000, entries: 500 }), null, 'few entries');
  t.equal(due({ keys: 200_000, dirtyParts: 25_000, maxDirty: 0 }), null, 'turned off');
});

t.test('after writers have outpaced a snapshot, the next starts earlier', async (t) => {
  const dueAt = (bytes, isOutpaced) => {
    const settings = { raftLogMaxFileSize: 100, raftSnapshotMaxDirty: 0 };
    const store = { log: { bytes, bytesAfter: () => bytes } };
    const raft = { self: 1, configuration: { members: [{ id: 1 }] } };
    const keyspace = { changes: { dirtyParts: 0 } };
    return dueReason(
      { settings, store, raft, keyspace, bound: { bytes, waiting: { isOutpaced } } },
      0,
      10,
    );
  };
  t.same([dueAt(75, false), dueAt(75, true), dueAt(65, true)], [null, 'log size', null]);
});
