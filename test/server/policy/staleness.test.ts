import t from 'tap';
import { isLockedSince, StalenessBound } from '../../../src/server/policy/staleness.ts';
import { Ledger } from '../../../src/slots/commit/ledger.ts';

/** A follower that has applied entry 10. `state.required` is what its probes demand. */
function follower(settings) {
  const state = { required: null, probes: 0, flushes: 0 };
  const memberTick = new Set();
  const bound = new StalenessBound({
    settings: { raftMaxStaleness: 0, raftReader: false, ...settings },
    events: { memberTick },
    world: { clock: { monotonic: () => 0, wall: () => 0 } },
    pubsub: { tracking: { forgetAll: () => state.flushes++ } },
  });
  const readIndexes = {
    probe: () => state.probes++,
    freshness: { requiredIndex: () => state.required },
  };
  const replica = { applied: 10, isLeader: false, readIndexes, idleness: { stayAwake() {} } };
  return { bound, replica, state, tick: () => [...memberTick][0](replica) };
}

t.test('only a reader has a bound by default', async (t) => {
  const all = [{}, { raftReader: true }, { raftReader: true, raftMaxStaleness: 70 }].map(follower);
  t.same(
    all.map(({ bound }) => bound.milliseconds),
    [0, 5000, 70],
  );
  const { bound, replica, state, tick } = all[0];
  tick();
  t.same([bound.provenIndex(replica), state.probes], [0, 0]);
});

t.test('a node is within its bound once it has applied what a recent probe demands', async (t) => {
  const { bound, replica, state } = follower({ raftMaxStaleness: 70 });
  const provenWith = (required) => {
    state.required = required;
    return bound.provenIndex(replica);
  };
  t.same([null, 11, 10].map(provenWith), [null, null, 10]);
});

t.test(
  'a follower flushes the caches of its clients each time that it leaves its bound',
  async (t) => {
    const { replica, state, tick } = follower({ raftMaxStaleness: 70 });
    const flushesAfter = (required) => {
      state.required = required;
      tick();
      return state.flushes;
    };
    t.same([null, 10, 10, null, null, 10].map(flushesAfter), [0, 0, 0, 1, 1, 1]);
    replica.isLeader = true;
    t.equal(flushesAfter(null), 1);
    t.equal(state.probes, 7, 'every tick may probe');
  },
);

t.test('a lock counts if it covers the slot, and is not younger than the proof', async (t) => {
  const ledger = new Ledger(() => {});
  const isLocked = (slot, index) =>
    isLockedSince({ keyspace: { crossGroup: { ledger } } }, slot, index);
  t.notOk(isLocked(1, 5));
  ledger.lock({ id: 't', slots: [1], isShared: false, index: 5 });
  t.same(
    [isLocked(1, 5), isLocked(1, 4), isLocked(0, 5), isLocked(-1, 5)],
    [true, false, false, true],
  );
});
