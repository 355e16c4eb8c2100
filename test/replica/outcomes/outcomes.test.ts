import t from 'tap';
import { EntryHeader } from '../../../src/replica/entry-header.ts';
import { MAX_OUTCOME_BYTES, Outcomes } from '../../../src/replica/outcomes/outcomes.ts';

function header(fields) {
  return Object.assign(new EntryHeader(), { node: 1, incarnation: 7 }, fields);
}

/** The outcomes on node `self`, and what its listener hears. */
function node(self, incarnation = 7) {
  const heard = [];
  const outcomes = new Outcomes(self, incarnation, {
    applying: () => {},
    parked: (sequence) => heard.push(`parked ${sequence}`),
    ended: (sequence, reply) => heard.push(`${sequence}: ${reply?.bytes?.length ?? reply}`),
    skipped: (isComplete) => heard.push(isComplete ? 'complete' : 'incomplete'),
  });
  const apply = (index, reply, fields) => {
    const entry = header({ sequence: index, ...fields });
    outcomes.begin(entry, 0);
    outcomes.ended(entry, index, reply);
  };
  return { outcomes, heard, apply };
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
  for (let index = 1; index <= 5; index++) leader.apply(index, 'x'.repeat(MAX_OUTCOME_BYTES / 4));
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
