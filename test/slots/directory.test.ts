import t from 'tap';
import {
  claim,
  conflict,
  forgotten,
  isInUse,
  merge,
  restoredAs,
  seize,
} from '../../src/slots/directory.ts';
import { release } from '../../src/slots/hand-over.ts';
import { formatRanges } from '../../src/slots/ranges.ts';
import { firstState, groupOf, heldBy, served } from '../../src/slots/state.ts';

const record = (id, port, status = 'active', version = 1) => ({
  id,
  version,
  status,
  nodes: [{ name: `${id}1`, host: 'h', port }],
});
const group = (id, first, last) => ({
  ...firstState(id, [{ first, last }]),
  groups: [record(id, first + 1)],
});
const A = group('a', 0, 9);
const B = group('b', 10, 19);
const BOTH = merge(A, B);

t.test('the higher epoch wins, in either order, and an equal one changes nothing', async (t) => {
  const moved = { ranges: [{ first: 5, last: 12, group: 'c', epoch: 2 }], groups: [] };
  for (const state of [merge(BOTH, moved), merge(merge(A, moved), B)]) {
    t.same(
      ['a', 'b', 'c'].map((id) => formatRanges(heldBy(state, id))),
      ['0-4', '13-19', '5-12'],
    );
  }
  t.same(merge(A, group('x', 0, 9)).ranges, A.ranges);
});

t.test('the newer record wins, and a guest that has joined a group is forgotten', async (t) => {
  const news = (...groups) => ({ ranges: [], groups });
  t.equal(
    groupOf(merge(merge(BOTH, news(record('b', 99, 'active', 2))), B), 'b').nodes[0].port,
    99,
  );
  const withGuest = merge(BOTH, news(record('g', 99, 'guest')));
  t.equal(groupOf(withGuest, 'g').status, 'guest');
  t.equal(groupOf(merge(withGuest, news(record('b', 99, 'active', 2))), 'g').status, 'forgotten');
  t.equal(groupOf(merge(merge(BOTH, news(forgotten(B.groups[0]))), B), 'b').status, 'forgotten');
});

t.test('strangers with the same slots are not linked, whatever their epochs', async (t) => {
  t.equal(conflict(A, B), null);
  t.match(conflict(A, group('x', 5, 20)), /groups a and x both hold slots 5-9/);
  const later = {
    ranges: [{ first: 0, last: 9, group: 'x', epoch: 7 }],
    groups: [record('x', 50)],
  };
  t.match(conflict(A, later), /both hold slots 0-9/);
  t.equal(
    conflict(A, { ...later, groups: [...later.groups, ...A.groups] }),
    null,
    'old news of a known group',
  );
});

t.test('only free slots can be claimed', async (t) => {
  t.equal(claim(BOTH, [{ first: 15, last: 30 }]), 15);
  t.equal(formatRanges(served(claim(BOTH, [{ first: 20, last: 30 }]))), '0-9 20-30');
});

t.test('seizing takes a lost group’s slots and what was released to it, for good', async (t) => {
  const leaving = release(BOTH, 'b', [{ first: 0, last: 3, epoch: 1 }], 0);
  t.equal(formatRanges(served(leaving)), '4-9');
  const seized = seize(leaving, 'b');
  t.equal(formatRanges(served(seized)), '0-19');
  t.notOk(isInUse(seized, 'b'));
  t.same(served(merge(B, seized)), [], 'if it comes back, it serves nothing');
  t.same(merge(B, seized).stale, [], 'and keeps its keys');
  t.equal(
    seize({ ...BOTH, stale: [{ first: 11, last: 11 }] }, 'b'),
    null,
    'not over left-over keys',
  );
});

t.test('a restored group keeps its slots and drops the addresses of the others', async (t) => {
  const restored = restoredAs(BOTH, 'new');
  t.same([restored.ranges, groupOf(restored, 'b').nodes], [BOTH.ranges, []]);
  t.same(groupOf(merge(restored, B), 'b'), B.groups[0]);
});
