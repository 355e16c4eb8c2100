import t from 'tap';
import { Conditions } from '../conditions.ts';
import { checkLosses, SingleQueue } from './jobs.ts';

/** Counts the jobs that are reported as lost, if none of those pushed at these times has turned up. */
function lost(times, doubtful, { answered = [], hasOutage = false } = {}) {
  const queue = Object.assign(new SingleQueue(), { doubtful, answered });
  for (const at of times) queue.pushes.set(`${at}`, { kind: 'done', start: at, end: at + 1 });
  const conditions = new Conditions(() => 0);
  if (hasOutage) conditions.mark('outage');
  let count = 0;
  checkLosses({ conditions, fail: () => count++ }, 'jobs', queue, []);
  return count;
}

t.test('a worker explains a missing job only if it left at about that time', async (t) => {
  const pop = { start: 500, end: 1000 };
  t.equal(lost([1010], [pop]), 0);
  t.equal(lost([1100], [pop]), 1, 'the leader knew that it had left');
  t.equal(lost([1100], [{ ...pop, noticed: 2000 }]), 0, 'it left silently');
  t.equal(lost([1100], [pop], { hasOutage: true }), 0, 'the news was held up');
  t.equal(lost([900], [pop]), 1, 'it would have got its reply');
});

t.test('a job cannot have stayed for a later worker while another one waited', async (t) => {
  const pop = { start: 1000, end: 1001 };
  t.equal(lost([100], [pop]), 0);
  t.equal(lost([100], [pop], { answered: [{ start: 200, end: 400 }] }), 1);
});

t.test('each missing job needs a worker of its own', async (t) => {
  const pop = { start: 500, end: 1000 };
  t.equal(lost([1000, 1010], [pop]), 1);
  t.equal(lost([1000, 1500], [{ ...pop, noticed: 2000 }, pop]), 0);
});
