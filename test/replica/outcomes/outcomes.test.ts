import t from 'tap';
import { LIMITS } from '../../../src/base/limits.ts';
import { EntryHeader } from '../../../src/replica/entry-header.ts';
import { FIRST_FOREIGN_NODE, Outcomes } from '../../../src/replica/outcomes/outcomes.ts';
import { replyBytes } from '../../../src/resp/encoder.ts';

function header(fields) {
  return Object.assign(new EntryHeader(), { node: 1, incarnation: 7 }, fields);
}

/** The outcomes on node `self`, and what its listener hears. */
function node(self, incarnation = 7) {
  const heard = [];
  const applying = [];
  const outcomes = new Outcomes(self, incarnation, {
    applying: (sequence) => applying.push(sequence),
    parked: (sequence) => heard.push(`parked ${sequence}`),
    ended: (sequence, reply) => heard.push(`${sequence}: ${reply?.bytes?.length ?? reply}`),
    skipped: (isComplete) => heard.push(isComplete ? 'complete' : 'incomplete'),
  });
  const apply = (index, reply, fields) => {
    const entry = header({ sequence: index, ...fields });
    outcomes.begin(entry, 0, index - 1);
    outcomes.ended(entry, index, reply);
  };
  return { outcomes, heard, applying, apply };
}

t.test('a snapshot tells a node what it has not acknowledged', async (t) => {
  const [leader, origin] = [node(2), node(1)];
  leader.apply(1, 1);
  leader.apply(2, null, { protocol: 3 });
  leader.apply(3, null, { acknowledged: 1 });
  leader.apply(4, 4, { node: 3 });
  origin.outcomes.restore(leader.outcomes.save(), [{ origin: header({ sequence: 9 }) }, {}], 1);
  t.same(origin.heard, ['complete', '2: 3', '3: 5', 'parked 9']);
  t.same(leader.heard, []);
});

t.test('beyond the bound the oldest are dropped, and their node is told so', async (t) => {
  const leader = node(2);
  for (let index = 1; index <= 5; index++) leader.apply(index, 'x'.repeat(LIMITS.outcomeBytes / 4));
  const saved = leader.outcomes.save();
  t.same(
    saved[0].outcomes.map(([index]) => index),
    [3, 4, 5],
  );
  for (const [applied, verdict] of [
    [1, 'incomplete'],
    [2, 'complete'],
  ]) {
    const origin = node(1);
    origin.outcomes.restore(saved, [], applied);
    t.equal(origin.heard[0], verdict);
  }
});

t.test('a restarted node hears nothing of its earlier process', async (t) => {
  const [leader, restarted] = [node(2), node(1, 8)];
  for (const one of [leader, restarted]) one.apply(1, 'old');
  restarted.outcomes.restore(leader.outcomes.save(), [{ origin: header({ sequence: 2 }) }], 0);
  t.same(restarted.heard, ['complete']);
  leader.apply(2, 'new', { incarnation: 8 });
  leader.outcomes.ended(header({ sequence: 2 }), 3, 'an old wait ends');
  t.same(
    leader.outcomes.save().map(({ outcomes }) => outcomes.length),
    [1],
  );
  leader.outcomes.retain([{ id: 2 }]);
  t.same(leader.outcomes.save(), []);
});

const nodesOf = ({ outcomes }) => outcomes.save().map(({ node }) => node);

/** A reply of this many bytes. */
function replyOf(bytes: number): Buffer {
  const buffer = Buffer.alloc(bytes);
  return buffer.subarray(replyBytes(buffer) - bytes);
}

t.test(
  'a node hears of its own commands at once, and keeps only the replies of others',
  async (t) => {
    const { outcomes, heard, applying, apply } = node(1);
    apply(1, 'own');
    apply(2, 'other', { node: 2 });
    t.same([applying, heard], [[1], ['1: own']]);
    t.same([outcomes.of(1).outcomes, outcomes.of(1).droppedUpTo], [[], 1]);
    t.same([outcomes.of(2).outcomes.length, outcomes.of(3)], [1, undefined]);
  },
);

t.test('of a reply beyond half the bound only the fact is kept, and takes no room', async (t) => {
  const [leader, origin] = [node(2), node(1)];
  leader.apply(1, replyOf(LIMITS.outcomeBytes / 2));
  leader.apply(2, replyOf(LIMITS.outcomeBytes / 2 + 1));
  origin.outcomes.restore(leader.outcomes.save(), [], 0);
  t.match(origin.heard, ['complete', /^1: \d+$/, '2: undefined']);
});

t.test('outcomes may fill the bound exactly', async (t) => {
  const leader = node(2);
  for (const index of [1, 2]) leader.apply(index, replyOf(LIMITS.outcomeBytes / 2 - 64));
  t.equal(leader.outcomes.of(1).droppedUpTo, 0);
});

t.test('a new history is complete for a member, and not for a node of another group', async (t) => {
  const leader = node(2);
  leader.apply(5, 1);
  leader.apply(6, 1, { node: FIRST_FOREIGN_NODE });
  leader.apply(7, 1, { node: 3 });
  t.same(
    leader.outcomes.save().map(({ droppedUpTo }) => droppedUpTo),
    [0, 5, 0],
  );
  leader.outcomes.retain([{ id: 1 }]);
  t.same(nodesOf(leader), [1, FIRST_FOREIGN_NODE]);
});

t.test(
  'a node of another group is forgotten after 50 million entries without one of its own',
  async (t) => {
    const [restored, old, ...later] = [3, 0, 1, 2].map((i) => FIRST_FOREIGN_NODE + i);
    const leader = node(2);
    leader.outcomes.restore(
      [{ node: restored, incarnation: 7, droppedUpTo: 0, outcomes: [] }],
      [],
      0,
    );
    leader.apply(9, 1);
    leader.apply(10, 1, { node: old });
    leader.apply(50_000_010, 1, { node: later[0] });
    t.ok(nodesOf(leader).includes(old));
    leader.apply(50_000_011, 1, { node: later[1] });
    t.same(nodesOf(leader), [restored, 1, ...later]);
  },
);

t.test('beyond 4096 foreign origins, the one that was used longest ago is forgotten', async (t) => {
  const leader = node(2);
  const saved = Array.from({ length: 4096 }, (_, i) => ({
    node: FIRST_FOREIGN_NODE + i,
    outcomes: [],
  }));
  leader.outcomes.restore(saved, [], 0);
  for (const i of [4096, 4097]) leader.apply(i, 1, { node: FIRST_FOREIGN_NODE + i });
  t.same(
    nodesOf(leader)
      .slice(4094)
      .map((id) => id - FIRST_FOREIGN_NODE),
    [4094, 4096, 4097],
  );
});

t.test('a node may have acknowledged all its outcomes', async (t) => {
  const leader = node(2);
  leader.apply(1, 1);
  leader.apply(2, 1, { acknowledged: 1 });
  t.match(leader.outcomes.of(1).outcomes, { length: 1, 0: [2] });
});

t.test('a snapshot replaces the outcomes, which its node can then tell as a leader', async (t) => {
  const [leader, next] = [node(2), node(3)];
  leader.apply(5, 'kept', { node: FIRST_FOREIGN_NODE });
  next.apply(1, 'replaced');
  next.outcomes.restore(leader.outcomes.save(), [], 1);
  t.same(next.outcomes.save(), leader.outcomes.save());
});

t.test('the outcomes of every member stay when another is removed', async (t) => {
  const leader = node(2);
  for (const id of [1, 3, 4]) leader.apply(id, 1, { node: id });
  leader.outcomes.retain([{ id: 1 }, { id: 2 }, { id: 3 }]);
  t.same(nodesOf(leader), [1, 3]);
});

t.test(
  'expired outcomes of a foreign origin count as dropped, and those of members stay',
  async (t) => {
    const leader = node(2);
    leader.apply(1, 1, { node: FIRST_FOREIGN_NODE });
    leader.apply(2, 1);
    leader.apply(3, 2, { node: FIRST_FOREIGN_NODE });
    leader.outcomes.expire(2);
    const kept = leader.outcomes
      .save()
      .map(({ droppedUpTo, outcomes }) => [droppedUpTo, outcomes.length]);
    t.same(kept, [
      [1, 1],
      [0, 1],
    ]);
  },
);
