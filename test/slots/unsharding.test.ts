import t from 'tap';
import { ALL_SLOTS } from '../../src/slots/ranges.ts';
import { firstState } from '../../src/slots/state.ts';
import { wholeState, whyMapIsNeeded } from '../../src/slots/unsharding.ts';
import { held, stateWith } from './fixture.ts';

const record = (id, status, version = 1) => ({ id, version, status, nodes: [] });

t.test('a map is needed while there are other groups, or slots without one', async (t) => {
  t.match(whyMapIsNeeded(stateWith()), /group a holds slots 0-9/);
  t.match(whyMapIsNeeded(stateWith({ ranges: [held('b', 1, 16383)] })), /slots 0 have no group/);
  const beside = (status) =>
    whyMapIsNeeded(
      stateWith({
        ranges: [held('b', 0, 16383)],
        groups: [record('b', 'active'), record('c', status)],
      }),
    );
  t.match(beside('active'), /group c is still in the cluster/);
  t.match(beside('guest'), /an empty server has met the cluster/);
  t.equal(beside('forgotten'), null);
});

t.test(
  'a group that is sharded again keeps epochs and rules, and forgets the other groups',
  async (t) => {
    t.same(wholeState('b', undefined), firstState('b', ALL_SLOTS));
    const groups = [record('a', 'active'), record('b', 'active'), record('c', 'forgotten')];
    const former = stateWith({ ranges: [held('a', 0, 16383, 7)], groups });
    const whole = stateWith({
      ranges: [held('b', 0, 16383, 7)],
      groups: groups.with(0, record('a', 'forgotten', 2)),
    });
    t.strictSame(wholeState('b', former), whole);
    const placement = { version: 1, epochShift: 1, rules: [] };
    t.strictSame(wholeState('b', { ...former, placement }), { ...whole, placement });
  },
);
