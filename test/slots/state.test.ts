import t from 'tap';
import { newest, otherGroups, outdated } from '../../src/slots/state.ts';
import { held, slots, stateWith } from './fixture.ts';

t.test('neighbours are joined only if group and epoch are the same', async (t) => {
  const others = [held('a', 10, 19, 2), held('b', 20, 29, 2)];
  t.same(newest([held('a', 0, 4)], [held('a', 5, 9), ...others]), [held('a', 0, 9), ...others]);
});

t.test('slots are outdated only by a later epoch', async (t) => {
  const state = stateWith({ ranges: [held('a', 0, 0), held('a', 1, 1, 2), held('a', 2, 2, 3)] });
  t.same(outdated(state, [slots(0, 5, 2)]), [slots(2, 2, 2)]);
});

t.test('other groups count only while they are active and have a node', async (t) => {
  const group = (id, fields) => ({ id, status: 'active', nodes: [{}], ...fields });
  const groups = [
    group('a'),
    group('b'),
    group('c', { status: 'forgotten' }),
    group('d', { nodes: [] }),
  ];
  t.same(otherGroups({ self: 'a', groups }), [group('b')]);
});
