import t from 'tap';
import { FRAME_HEAD_BYTES, readNumbers } from '../../../src/replica/links/frame.ts';
import { ReadIndexes } from '../../../src/replica/reads/read-indexes.ts';

function answer(...numbers: number[]): Buffer {
  const header = Buffer.alloc(8 * numbers.length);
  for (const [i, number] of numbers.entries()) header.writeDoubleLE(number, 8 * i);
  return header;
}

t.test('a read waits again when a repair takes the dataset back behind its index', async (t) => {
  const indexes = new ReadIndexes({ raft: { now: 0 }, incarnation: 7 });
  const request = indexes.request(0);
  indexes.answered(answer(7, request, 100));
  indexes.applied(99);
  t.notOk(indexes.allows(request, 99));
  indexes.applied(100);
  t.ok(indexes.allows(request, 100));
  indexes.applied(80);
  t.notOk(indexes.allows(request, 80));
  t.ok(indexes.allows(request, 100));
});

const PROBE = 2 ** 32;
/** As in `read-indexes.ts`. */
const MAX_READ_INDEXES = 4096;

/** A node of incarnation 7 in term 2, with a link to node 2. `sent` has the numbers of each frame. */
function node(role: string, raftQuorumReads = 'yes') {
  const sent: number[][] = [];
  const send = ([frame]) => sent.push(readNumbers(frame.subarray(FRAME_HEAD_BYTES)));
  const link = { connected: true, level: 4, send, flushes: 0, flush: () => link.flushes++ };
  const raft = {
    role,
    now: 0,
    term: 2,
    leader: 2,
    commit: 10,
    last: 10,
    leadershipStart: 5,
    readConfirmed: 0,
    barriers: 0,
    commitRequests: 0,
    readIndex: () => ++raft.barriers,
    isConfirmedBy: () => false,
    awaitCommits: () => raft.commitRequests++,
  };
  const peers = { link: (id) => (id === 2 ? link : undefined), priority: { bypass: () => null } };
  const lease = { isHeld: false };
  const settings = { raftQuorumReads, raftElectionTimeout: 100 };
  const indexes = new ReadIndexes({ raft, peers, lease, settings, incarnation: 7 });
  return { indexes, raft, link, lease, peers, sent };
}

t.test('a new leader grants no index before the first entry of its term', async (t) => {
  const { indexes, raft, sent } = node('leader');
  Object.assign(raft, { last: 14, leadershipStart: 14, readConfirmed: 1 });
  indexes.requested(2, answer(9, 1, 2));
  indexes.send();
  t.same(sent, [[9, 1, 14]]);
});

t.test('a leader answers once its barrier is confirmed, with the index from before', async (t) => {
  const { indexes, raft, sent } = node('leader');
  t.ok(indexes.requested(2, answer(9, 1, 2)));
  raft.commit = 20;
  indexes.send();
  t.same(sent, []);
  raft.readConfirmed = 1;
  indexes.send();
  t.same(sent, [[9, 1, 10]]);
});

t.test('a barrier answers nothing after the leadership in which it was taken', async (t) => {
  for (const change of [{ role: 'follower' }, { term: 4 }]) {
    const { indexes, raft, sent } = node('leader');
    indexes.requested(2, answer(9, 1, 2));
    Object.assign(raft, change, { readConfirmed: 1 });
    indexes.send();
    t.same(sent, []);
  }
});

t.test('only a held lease, a majority of two or the setting `no` spares the barrier', async (t) => {
  const isAtOnce = (how, { isHeld = false, isMajority = false, term = 2, incarnation = 9 }) => {
    const { indexes, raft, lease, sent } = node('leader', how);
    lease.isHeld = isHeld;
    raft.isConfirmedBy = () => isMajority;
    indexes.requested(2, answer(incarnation, 1, term));
    t.equal(raft.barriers + sent.length, 1);
    return sent.length === 1;
  };
  t.ok(isAtOnce('no', {}));
  t.notOk(isAtOnce('no', { incarnation: PROBE }), 'a probe always asks a majority');
  t.ok(isAtOnce('lease', { isHeld: true }));
  t.notOk(isAtOnce('lease', {}));
  t.notOk(isAtOnce('yes', { isHeld: true }));
  t.ok(isAtOnce('yes', { isMajority: true }));
  t.notOk(isAtOnce('yes', { isMajority: true, term: 1 }), 'the follower was in another term');
});

t.test('a follower ignores requests, and a leader keeps a bounded number', async (t) => {
  const follower = node('follower', 'no');
  t.ok(follower.indexes.requested(2, answer(9, 1, 2)));
  t.same(follower.sent, []);
  const { indexes, raft } = node('leader');
  for (let i = 0; i <= MAX_READ_INDEXES; i++) indexes.requested(2, answer(9, i, 2));
  t.equal(raft.barriers, MAX_READ_INDEXES);
});

t.test('short frames are malformed, and a node without a link gets no answer', async (t) => {
  const { indexes, sent } = node('leader', 'no');
  t.same([indexes.requested(2, answer(9)), indexes.answered(answer(7, 1))], [false, false]);
  t.ok(indexes.requested(3, answer(9, 1, 2)));
  t.same(sent, []);
});

t.test('a read never shares a request that has left before it arrived', async (t) => {
  const { indexes, sent } = node('follower');
  const early = [indexes.request(0), indexes.request(0)];
  indexes.send();
  const late = indexes.request(0);
  indexes.send();
  t.same(sent, [
    [7, 1, 2],
    [7, 2, 2],
  ]);
  indexes.answered(answer(7, 1, 10));
  indexes.applied(10);
  t.same(
    [...early, late].map((request) => indexes.allows(request, 10)),
    [true, true, false],
  );
});

t.test("an earlier process's answer allows no read, and a late one takes none back", async (t) => {
  const { indexes } = node('follower');
  const allowsAfter = (...numbers) => {
    indexes.answered(answer(...numbers));
    indexes.applied(50);
    return indexes.allows(2, 10);
  };
  t.notOk(allowsAfter(6, 2, 10));
  t.same([allowsAfter(7, 2, 10), allowsAfter(7, 1, 9), allowsAfter(7, 2, 30)], [true, true, true]);
});

t.test(
  'a request is repeated after a quarter of the timeout or in a new term, over a link',
  async (t) => {
    const { indexes, raft, link, sent } = node('follower');
    const sentAfter = (change) => {
      Object.assign(raft, change);
      indexes.send();
      return sent.length;
    };
    t.same([sentAfter({}), raft.commitRequests], [0, 0]);
    indexes.request(0);
    t.same(
      [{}, { now: 24 }, { now: 25 }, { now: 49 }, { term: 3 }].map(sentAfter),
      [1, 1, 2, 2, 3],
    );
    t.equal(raft.commitRequests, 5);
    link.connected = false;
    t.equal(sentAfter({ now: 99 }), 3);
    link.connected = true;
    indexes.answered(answer(7, 1, 10));
    t.equal(sentAfter({}), 3, 'any answer since the read has arrived will do');
  },
);

t.test('reads stall after an election timeout without progress', async (t) => {
  const { indexes, raft } = node('follower');
  const isStalledAt = (now) => {
    raft.now = now;
    return indexes.isStalled;
  };
  t.notOk(isStalledAt(500), 'nothing waits');
  indexes.request(500);
  indexes.request(550);
  t.same([isStalledAt(600), isStalledAt(601)], [false, true]);
  indexes.send();
  indexes.request(601);
  indexes.answered(answer(7, 1, 10));
  indexes.applied(10);
  t.same([isStalledAt(701), isStalledAt(702)], [false, true], 'an earlier read is progress');
});

t.test('a follower lags from an entry that is 10 ms late until one is in time', async (t) => {
  const { indexes, raft, sent } = node('follower');
  const lagsAfter = (time, applied) => {
    raft.now += time;
    raft.last = applied;
    indexes.applied(applied);
    return indexes.isStalled;
  };
  const ask = (index) => {
    indexes.send();
    indexes.answered(answer(7, sent.length, index));
  };
  indexes.request(0);
  ask(11);
  t.equal(indexes.deadline, 10);
  t.same([lagsAfter(9, 10), lagsAfter(1, 10), indexes.deadline], [false, true, Infinity]);
  indexes.send();
  t.equal(sent.length, 1, 'it asks no more before it has the entry');
  t.ok(lagsAfter(0, 11));
  ask(12);
  t.notOk(lagsAfter(9, 12));
  indexes.send();
  t.same([sent.length, indexes.deadline], [2, Infinity]);
});

t.test('an entry that is here and not yet applied is not late', async (t) => {
  const { indexes } = node('follower');
  indexes.answered(answer(7, 1, 10));
  t.equal(indexes.deadline, Infinity);
});

t.test('a lagging follower drops its oldest answers', async (t) => {
  const { indexes } = node('follower');
  for (let i = 1; i <= MAX_READ_INDEXES + 1; i++) indexes.answered(answer(7, i, i));
  indexes.applied(1);
  t.notOk(indexes.allows(1, 1));
  indexes.applied(2);
  t.ok(indexes.allows(2, 2));
});

t.test(
  'probes go only to a leader of level 4, and only their answers prove freshness',
  async (t) => {
    const { indexes, link, sent } = node('follower');
    const now = { monotonic: 0, wall: 0 };
    const sentAfter = (change) => {
      Object.assign(link, change);
      indexes.probe(now, 1000);
      return sent.length;
    };
    const changes = [{ connected: false }, { connected: true, level: 3 }, { level: 4 }, {}];
    t.same(
      [changes.map(sentAfter), sent[0]],
      [
        [0, 0, 1, 1],
        [7 + PROBE, 1, 2],
      ],
    );
    t.equal(link.flushes, 1, 'it leaves at once');
    for (const incarnation of [7, 6 + PROBE]) indexes.answered(answer(incarnation, 1, 10));
    t.equal(indexes.freshness.requiredIndex(now, 1000), null);
    indexes.answered(answer(7 + PROBE, 1, 10));
    t.equal(indexes.freshness.requiredIndex(now, 1000), 10);
  },
);

t.test('an answer also takes the link that passes a backlog of entries', async (t) => {
  const { indexes, link, peers, sent } = node('leader', 'no');
  peers.priority.bypass = () => link;
  indexes.requested(2, answer(9, 1, 2));
  t.same(sent, Array(2).fill([9, 1, 10]));
});
