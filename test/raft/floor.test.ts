/** SPEC, section 12: a node whose log is shorter than it was. */

import t from 'tap';
import { highest, UNKNOWN_INDEX } from '../../src/raft/floor.ts';
import { batch, Solo, snapshotOf, TIMEOUT } from './support/solo.ts';

const damaged = (setup = {}) =>
  new Solo({ log: [1, 1], term: 2, floor: { index: 5, term: 2 }, ...setup });

t.test('D2: votes and pre-votes go only to logs that reach the floor', async (t) => {
  for (const preVote of [true, false]) {
    const grants = (lastIndex, lastTerm) => {
      const node = damaged().askedForVote(2, 4, { preVote, lastIndex, lastTerm });
      return (preVote ? node : node.persist()).sent('vote-response')[0].granted;
    };
    t.same([grants(9, 1), grants(4, 2), grants(5, 2), grants(3, 3)], [false, false, true, true]);
  }
});

t.test('D2: it does not campaign, even if its shorter log makes it the only voter', async (t) => {
  for (const voters of [[1], [1, 2, 3]]) {
    const node = damaged({ voters }).wait(3 * TIMEOUT);
    node.raft.campaign();
    node.step({ kind: 'timeout-now', from: 2, to: 1, term: 2 });
    t.same([node.role, node.raft.term, node.messages()], ['follower', 2, []]);
  }
});

t.test('D3: a heartbeat commits no entry that the leader has not compared', async (t) => {
  const node = damaged({ log: [1, 1, 1, 1, 1, 1] }).beaten(2, 2, 5);
  t.equal(node.raft.commit, 0);
  t.has(node.sent('heartbeat-response'), [{ lastIndex: 0, mayForget: true }]);
  t.has(node.appended(2, 2, [5, 2], [2]).sent('append-response'), [{ mayForget: true }]);
});

t.test('D4: the floor ends when the disk has reached it', async (t) => {
  const node = damaged().appended(2, 2, [2, 1], [2, 2]).persist();
  t.not(node.raft.floor, null);
  t.not(node.appended(2, 2, [4, 2], [2]).raft.floor, null, 'not in memory');
  t.equal(node.persist().raft.floor, null);
  t.equal(damaged().appended(2, 3, [2, 1], [3]).persist().raft.floor, null, 'by a later term');
  const other = damaged();
  other.raft.installSnapshot(snapshotOf(7, 2));
  t.equal(other.raft.floor, null, 'by a snapshot');
});

t.test('D4: only the leader of its term lowers the floor', async (t) => {
  const { raft } = damaged({ log: [1, 2], floor: { index: UNKNOWN_INDEX, term: 2 } });
  raft.limitFloor({ index: 1, term: 1 });
  t.equal(raft.floor.index, UNKNOWN_INDEX);
  raft.limitFloor({ index: 4, term: 2 });
  raft.limitFloor({ index: 9, term: 2 });
  t.same(raft.floor, { index: 4, term: 2 });
});

t.test('D5: a refill is neither acknowledged nor committed', async (t) => {
  const node = damaged();
  t.notOk(node.raft.refill(batch(4, [2])), 'not after a gap');
  t.ok(node.raft.refill(batch(3, [2, 2, 2])));
  node.persist();
  t.same([node.raft.floor, node.raft.commit, node.raft.term, node.messages()], [null, 0, 2, []]);
  t.notOk(
    damaged()
      .beaten(2, 2)
      .raft.refill(batch(3, [2])),
    'not beside a leader',
  );
});

t.test('D5: a sound log never becomes less up to date', async (t) => {
  const { raft } = new Solo({ log: [1, 3, 3], term: 4 });
  t.notOk(raft.refill(batch(2, [2])));
  t.notOk(raft.refill(batch(4, [5])), 'no entry of a term that it does not know');
  t.ok(raft.refill(batch(2, [4])));
  t.same([raft.last, raft.term], [2, 5]);
});

t.test('D7: a floor from the leader counts like one from the disk', async (t) => {
  const node = new Solo({ log: [1, 1], term: 2 });
  node.raft.raiseFloor({ index: 2, term: 1 });
  t.equal(node.raft.floor, null);
  node.raft.raiseFloor({ index: 3, term: 2 });
  t.equal(node.beaten(2, 2, 3).raft.commit, 0);
  t.equal(node.appended(2, 2, [1, 1], [2, 2]).persist().raft.floor, null);
});

t.test('D8: no log is elected that ends before a known commit', async (t) => {
  const informed = () => {
    const node = new Solo({ log: [1, 1], term: 2 });
    node.raft.knownCommit = { index: 5, term: 2 };
    return node;
  };
  const grants = (lastIndex) =>
    informed()
      .askedForVote(2, 4, { preVote: true, lastIndex, lastTerm: 2 })
      .sent('vote-response')[0].granted;
  t.same([grants(4), grants(5)], [false, true]);
  t.same(
    informed()
      .wait(3 * TIMEOUT)
      .messages(),
    [],
  );
});

t.test('the highest position is found in any order', async (t) => {
  const [low, high] = [
    { index: 9, term: 1 },
    { index: 2, term: 2 },
  ];
  t.same([highest([low, null, high]), highest([high, low])], [high, high]);
});

t.test(
  'a leader steps down only if it lacks what it acknowledged, or what is committed',
  async (t) => {
    // Its log ends with entry 2 of term 2.
    for (const [index, term, role] of [
      [2, 2, 'leader'],
      [9, 1, 'leader'],
      [3, 2, 'follower'],
      [1, 3, 'follower'],
    ]) {
      const [raised, told] = [0, 1].map(() => new Solo().lead().settle(2).raft);
      raised.raiseFloor({ index, term });
      told.knownCommit = { index, term };
      t.same([raised.role, told.role], [role, role], `entry ${index} of term ${term}`);
    }
  },
);

t.test('a follower that lacks entries keeps its leader', async (t) => {
  const node = new Solo().beaten(2, 1);
  node.raft.raiseFloor({ index: 5, term: 1 });
  t.equal(node.leader, 2);
});

t.test('only a lone voter campaigns as soon as its floor is reached', async (t) => {
  const rolesOf = (voters) => {
    const node = new Solo({ voters, floor: { index: 2, term: 1 } });
    t.ok(node.raft.deadline >= TIMEOUT);
    node.raft.refill(batch(2, [1]));
    return node.persist().wait(0).role;
  };
  t.same([rolesOf([1]), rolesOf([1, 2, 3])], ['candidate', 'follower']);
});

t.test(
  'a refill replaces only conflicting entries that the floor or a later term covers',
  async (t) => {
    /** The term afterwards, or false if the entries are refused. */
    const refilled = (setup, first, terms) => {
      const { raft } = new Solo({ log: [1, 2, 2], term: 5, ...setup });
      return raft.refill(batch(first, terms)) && raft.term;
    };
    const floor = { index: 9, term: 3 };
    t.equal(refilled({}, 4, [2]), 5, 'at the end');
    t.equal(refilled({}, 3, [3]), 6, 'a later term');
    t.equal(refilled({}, 3, [2, 3]), false, 'no conflict');
    t.equal(refilled({}, 2, [1, 2]), false, 'no later term');
    t.equal(refilled({ floor }, 2, [1, 2]), 6, 'below the floor');
    t.equal(refilled({ base: 3, log: [] }, 3, [3]), false, 'committed');
  },
);

t.test('a refill keeps entries beyond the floor that are not yet durable', async (t) => {
  const node = new Solo({ term: 5, floor: { index: 2, term: 2 } });
  t.ok(node.raft.refill(batch(2, [2, 2])));
  t.notOk(node.raft.refill(batch(2, [1])));
});
