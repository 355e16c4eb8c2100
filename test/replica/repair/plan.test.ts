import t from 'tap';
import { furthest, planRefill, runsOf } from '../../../src/replica/repair/plan.ts';

const log = (...terms) => ({ base: 0, last: terms.length, termAt: (i) => [0, ...terms][i] });
const run = (first, last, term, previousTerm = null) => ({ first, last, term, previousTerm });
const TARGET = { index: 6, term: 4 };

t.test('the way to an entry avoids branches that were never committed', async (t) => {
  const runs = [...runsOf(log(1, 1, 3, 3, 3)), run(3, 4, 2, 1), run(5, 6, 4, 2)];
  const span = { first: 3, last: 4, term: 2 };
  t.same(planRefill(log(1, 1), runs, TARGET), { kind: 'fetch', span });
  t.same(planRefill(log(1, 1, 3, 3, 3, 3, 3), runs, TARGET), { kind: 'fetch', span });
  t.same(planRefill(log(1, 1, 2, 2, 4, 4), runs, TARGET), { kind: 'done' });
});

t.test('a term may begin right after a damaged entry', async (t) => {
  const plan = planRefill(log(1, 1), [run(5, 6, 4), run(1, 4, 1, 0)], TARGET);
  t.same(plan, { kind: 'fetch', span: { first: 3, last: 4, term: 1 } });
});

t.test('an entry without a copy ends the log', async (t) => {
  const runs = [run(1, 3, 4, 0), run(5, 6, 4, 4)];
  t.same(planRefill(log(), runs, TARGET), { kind: 'gap', index: 4 });
  t.same(furthest(log(4), runs), { index: 3, term: 4 });
  t.same(furthest(log(), [run(1, 9, 1, 0), run(3, 4, 2), run(6, 7, 2)]), { index: 4, term: 2 });
});
