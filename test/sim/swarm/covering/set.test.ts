import t from 'tap';
import { allGoals, isOutdated, readSet, uncovered } from './set.ts';

const REMEDY = 'otherwise run `make swarm-cover`, and commit its result';
const [goals, set] = [allGoals(), readSet()];

t.test("CI's scenarios cover every feature, shape, setting and limit", async (t) => {
  t.same(uncovered(goals, set), [], `nothing is missing; ${REMEDY}`);
  t.same(
    set.filter(isOutdated).map(({ seed }) => seed),
    [],
    `no scenario is outdated; ${REMEDY}`,
  );
});

t.test('a fault that is drawn, but need not take effect, is not covered', async (t) => {
  const idle = set.map((scenario) => ({ ...scenario, effects: [] }));
  t.ok(uncovered(goals, idle).includes('power-cut'));
});

t.test('a scenario with a feature that is gone or does not fit is outdated', async (t) => {
  const having = (name) => ({
    shape: { groups: [1] },
    settings: {},
    clients: [],
    steps: [{ name }],
  });
  t.same(['crash', 'partition', 'other'].map(having).map(isOutdated), [false, true, true]);
});
