import t from 'tap';
import { ApplySchedule } from '../../../src/replica/applying/schedule.ts';

/** What a follower that has applied 10 entries does in the turn of an append, if these things differ. */
function due(state, { heartbeats = 0, isWanted = false, isWarm = true } = {}) {
  const raft = {
    role: 'follower',
    leader: 2,
    last: 10,
    durable: 10,
    commit: 10,
    awaitsCommits: false,
    termAt: () => 1,
  };
  const received = { appends: 0, appendsWithEntries: 0 };
  const schedule = new ApplySchedule({
    raft,
    received,
    slowStart: { isOver: isWarm, limit: (_applied, commit) => commit },
    bound: { bytes: 0, limit: 1 },
    isWitness: false,
  });
  schedule.due(10, false);
  Object.assign(raft, { last: 500, commit: 12 }, state);
  received.appends += heartbeats;
  return [schedule.due(10, isWanted), schedule.due(10, false)];
}

t.test('a follower defers a few entries while others stream in, and no longer', async (t) => {
  t.same(due({}), [null, 12]);
  t.same(due({ commit: 400 }), [400, 400]);
});

t.test('warm code applies a batch during the sync, and cold code after it', async (t) => {
  t.same(due({ commit: 100 }), [100, 100]);
  t.same(due({ commit: 100, durable: 500 }), [null, 100]);
  t.same(due({ commit: 100 }, { isWarm: false }), [null, 100]);
  t.same(due({ commit: 100, durable: 500 }, { isWarm: false }), [100, 100]);
});

t.test('nothing is deferred that somebody may wait for', async (t) => {
  for (const state of [{ role: 'leader' }, { leader: 0 }, { awaitsCommits: true }])
    t.same(due(state), [12, 12]);
  for (const turn of [{ heartbeats: 1 }, { isWanted: true }]) t.same(due({}, turn), [12, 12]);
});
