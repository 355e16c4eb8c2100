import t from 'tap';
import {
  Acknowledgements,
  ConsumerCount,
} from '../../../../src/features/replication/cluster/acknowledgements.ts';
import { ErrorReply } from '../../../../src/resp/reply.ts';
import { SlotView } from '../../../../src/slots/slot-view.ts';
import { stateWith } from '../../../slots/fixture.ts';

/** A feed that ends at `end`, and the offsets of its consumers by name. */
function progress(end, consumers = {}, more = {}) {
  const { id = 'ba15a1' } = more;
  return { id, end, consumers: Object.entries(consumers), ancestry: [[id, end]], ...more };
}

/** The count of one WAIT after each of these answers of the groups. */
function countsAfter(...rounds): number[] {
  const count = new ConsumerCount();
  return rounds.map((round) => {
    count.update(new Map(Object.entries(round)), 'a');
    return count.count;
  });
}

t.test('a consumer counts once it has what every group had when it was first asked', async (t) => {
  const first = { a: progress(5, { x: 5, y: 4 }), b: progress(7, { x: 6, y: 7 }) };
  const second = { a: progress(9, { x: 5, y: 4 }), b: progress(9, { x: 7, y: 7 }) };
  t.same(countsAfter(first, second), [0, 1]);
});

t.test('a new id or a group fewer moves the goal to the present end', async (t) => {
  const ancestry = [
    ['ba15a2', 9],
    ['ba15a1', 5],
  ];
  const renewed = (x) => ({ a: progress(9, { x }, { id: 'ba15a2', ancestry }) });
  t.same(countsAfter({ a: progress(5) }, renewed(5), renewed(9)), [0, 0, 1]);
  t.same(countsAfter({ a: progress(5), b: progress(5) }, { a: progress(9, { x: 5 }) }), [0, 0]);
});

t.test('no further copy counts after a feed has lost what it had', async (t) => {
  const after = (id, ancestry) =>
    countsAfter(
      { a: progress(5, {}, { id }) },
      { a: progress(9, { x: 9 }, { id: 'ba15a2', ancestry }) },
    )[1];
  t.equal(after('ba15a1', [['ba15a1', 4]]), 0);
  t.equal(after('ba15a1', [['ba15a2', 9]]), 0);
  t.equal(after('of release 0.4', []), 1, 'such an id proves no loss');
});

/** A follower of level 5 in group `b`. `calls` has what it has sent to leaders, to be answered. */
function member(fields = {}, members = [1, 2]) {
  const calls = [];
  const noted: string[] = [];
  const keyspace = { level: 5, slots: null, feed: {}, isFollowing: false, ...fields };
  const replica = {
    keyspace,
    clusterId: 'b',
    isLeader: false,
    raft: { configuration: { members } },
  };
  const client = {
    call: (words, _, answer) => calls.push({ words: words.slice(2).join(' '), answer }),
    close: () => noted.push('closed'),
  };
  const clock = { now: 0 };
  const host = {
    node: { replica },
    now: () => clock.now,
    settings: {},
    events: { closing: new Set() },
    groups: { calls: { client: () => client }, store: {} },
  };
  const stored = {
    note: (_, name) => noted.push(name),
    forget: (name) => noted.push(`no ${name}`),
  };
  const acknowledgements = new Acknowledgements(host, stored);
  const report = (...replicas) =>
    acknowledgements.report(replica, { state: { id: 'id' } }, replicas);
  return { acknowledgements, report, host, replica, clock, calls, noted };
}

t.test(
  'replicas are noted on a leader and reported to it elsewhere, from level 5 on',
  async (t) => {
    const effects = (level, isLeader) => {
      const { acknowledgements, report, replica, calls, noted } = member({ level });
      replica.isLeader = isLeader;
      report(['r', 3]);
      acknowledgements.withdraw(replica, 'r');
      return [...noted, ...calls.map(({ words }) => words)];
    };
    t.same(effects(5, true), ['r', 'no r']);
    t.same(effects(5, false), ['STORED r group id 3', 'LEAVE r']);
    t.same(effects(4, false), []);
  },
);

t.test('a report is sent on a change or every 500 ms, when the last one is answered', async (t) => {
  const { report, clock, calls } = member();
  const sentAfter = (time, offset) => {
    clock.now += time;
    report(['r', offset]);
    return calls.length;
  };
  t.same([sentAfter(0, 3), sentAfter(0, 4)], [1, 1]);
  calls[0].answer('OK');
  report();
  t.same([sentAfter(499, 3), sentAfter(1, 3)], [1, 2]);
  calls[1].answer('OK');
  t.equal(sentAfter(0, 4), 3);
});

t.test(
  "the end of the feed is the leader's, unless there is no other node or no level 4",
  async (t) => {
    const endAt = ({ acknowledgements, calls }, answer) => {
      let end: unknown;
      acknowledgements.confirmEnd((reply) => {
        end = reply;
      });
      calls[0]?.answer(answer);
      return end;
    };
    t.match(endAt(member({ level: 4 }), JSON.stringify(progress(7))), /master_repl_offset:7/);
    t.match(endAt(member(), new ErrorReply('TIMEOUT silence')).text, /group b: silence/);
    t.match(endAt(member(), '{}').text, /the leader's answer/);
    const starting = member();
    starting.host.node.replica = null;
    t.same(
      [starting, member({ level: 3 }), member({}, [1])].map((one) => endAt(one, '')),
      [null, null, null],
    );
  },
);

t.test('one question at a time goes to each group, if there can be copies elsewhere', async (t) => {
  const asked = ({ acknowledgements, calls }, counts = [new ConsumerCount()]) => {
    acknowledgements.refresh(counts);
    acknowledgements.refresh(counts);
    return calls.length;
  };
  t.same([asked(member()), asked(member({ slots: new SlotView(stateWith()), level: 4 }))], [1, 2]);
  const starting = member();
  starting.host.node.replica = null;
  const alone = [starting, member({ feed: null }), member({ level: 4 }), member({}, [1])];
  t.same([asked(member(), []), ...alone.map((one) => asked(one))], [0, 0, 0, 0, 0]);
});

t.test(
  'answers count only if they are sound, and their groups serve all known slots',
  async (t) => {
    const countAfter = (...answers) => {
      const { acknowledgements, calls } = member({ slots: new SlotView(stateWith()) });
      const count = new ConsumerCount();
      acknowledgements.refresh([count]);
      for (const [i, answer] of answers.entries()) calls[i].answer(JSON.stringify(answer));
      return count.count + count.replicas.own;
    };
    const serving = (first, last) => progress(5, { x: 5 }, { slots: [{ first, last }] });
    t.equal(countAfter(serving(0, 9), serving(10, 19)), 1);
    t.equal(countAfter(serving(0, 9), serving(11, 19)), 0);
    t.equal(countAfter({}, { ...serving(0, 19), replicas: [['r', 5]] }), 0);
  },
);

t.test('without any group that has slots, no replica is counted', async (t) => {
  const count = new ConsumerCount();
  member({ slots: new SlotView(stateWith({ ranges: [] })) }).acknowledgements.refresh([count]);
  t.same(count.replicas, { own: 0, fewest: 0 });
});

t.test('a new id or a loss in one group is enough', async (t) => {
  const b = progress(5, { x: 5 });
  const renewed = (x, ancestry) => ({ a: progress(9, { x }, { id: 'ba15a2', ancestry }), b });
  t.same(countsAfter({ a: progress(5), b }, renewed(5, [['ba15a1', 5]])), [0, 0]);
  t.same(countsAfter({ a: progress(5), b }, renewed(9, [['ba15a1', 4]])), [0, 0]);
});

t.test('replicas are counted for the own group, and for the one with the fewest', async (t) => {
  const count = new ConsumerCount();
  const group = (...offsets) =>
    progress(5, {}, { replicas: offsets.map((offset, i) => [`r${i}`, offset]) });
  count.update(new Map(Object.entries({ a: group(5, 5), b: group(5, 4) })), 'a');
  t.same(count.replicas, { own: 2, fewest: 1 });
});

t.test('an answered question allows the next, until the node stops', async (t) => {
  const { acknowledgements, host, calls, noted } = member();
  acknowledgements.refresh([new ConsumerCount()]);
  calls[0].answer('{}');
  acknowledgements.refresh([new ConsumerCount()]);
  for (const listener of host.events.closing) listener();
  t.same([calls.length, noted], [2, ['closed']]);
});
