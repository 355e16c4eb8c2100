import t from 'tap';
import { BackgroundBudget } from '../../../src/world/background/budget.ts';

/** A budget whose tasks never end, and take 25 µs for each step. */
function fixture() {
  let now = 0;
  const callbacks = new Map<() => void, number>();
  const after = (delay, callback) => {
    callbacks.set(callback, now + delay * 1000);
    return { cancel: () => callbacks.delete(callback) };
  };
  const timers = { after, turnEnd: (callback) => after(0, callback) };
  const budget = new BackgroundBudget({ microseconds: () => now }, timers);
  const used: Record<string, number> = {};
  budget.onSlice = (name, microseconds) => {
    used[name] = (used[name] ?? 0) + microseconds;
  };
  const run = (slice) => {
    while (!slice.isOver()) now += 25;
    return true;
  };
  const turn = () => {
    now += 100;
    const start = now;
    for (const [callback, due] of [...callbacks])
      if (due <= start && callbacks.delete(callback)) callback();
    return now - start;
  };
  const task = (name, pace) => ({ name, pace: () => pace, run });
  return { budget, used, task, turns: (length) => Array.from({ length }, turn) };
}

t.test('tasks share one budget evenly', async (t) => {
  const { budget, used, task, turns } = fixture();
  for (const name of ['indexing', 'eviction', 'slot-move']) budget.request(task(name, 'prompt'));
  t.equal(Math.max(...turns(30)), 2000);
  t.same(used, { indexing: 20_000, eviction: 20_000, 'slot-move': 20_000 });
});

t.test('an urgent task gets more, but starves no other', async (t) => {
  const { budget, used, task, turns } = fixture();
  budget.request(task('eviction', 'urgent'));
  budget.request(task('snapshot-write', 'gentle'));
  t.equal(Math.max(...turns(40)), 5000);
  t.ok(used['snapshot-write'] >= 10 * 350);
});

t.test('a gentle task pauses, and a cancelled one ends', async (t) => {
  const { budget, task, turns } = fixture();
  const gentle = task('snapshot-write', 'gentle');
  budget.request(gentle);
  t.same(turns(30).filter(Boolean), [400, 400]);
  budget.cancel(gentle);
  t.same(turns(30).filter(Boolean), []);
});

t.test('a task runs at once only while the turn has time', async (t) => {
  const { budget, used, task, turns } = fixture();
  budget.runSoon(task('eviction', 'prompt'));
  budget.runSoon(task('indexing', 'prompt'));
  t.same(used, { eviction: 2000 });
  turns(2);
  t.equal(used['indexing'], 2000);
});
