import t from 'tap';
import {
  asActive,
  awaitsIntroduction,
  claim,
  conflict,
  disputes,
  forgotten,
  isAbsorbed,
  isInUse,
  merge,
  nextVersion,
  partnerOf,
  restoredAs,
  rulesConflict,
  seize,
  showsMissedMove,
  withSenderFirst,
  withTiesBroken,
} from '../../src/slots/directory.ts';
import { release } from '../../src/slots/hand-over.ts';
import { formatRanges } from '../../src/slots/ranges.ts';
import { firstState, groupOf, heldBy, served } from '../../src/slots/state.ts';
import { held, slots, stateWith } from './fixture.ts';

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
  const arrivals = [{ slots: [{ first: 11, last: 11 }] }];
  t.equal(seize({ ...BOTH, arrivals }, 'b'), null, 'nor over those of an unfinished move');
});

t.test('a restored group keeps its slots and drops the addresses of the others', async (t) => {
  const restored = restoredAs(BOTH, 'new');
  t.same([restored.ranges, groupOf(restored, 'b').nodes], [BOTH.ranges, []]);
  t.same(groupOf(merge(restored, B), 'b'), B.groups[0]);
});

const newsOf = (ranges, groups = []) => ({ ranges, groups });

t.test('groups agree on the records and their order, whoever hears of whom', async (t) => {
  t.same(merge(B, A).groups, BOTH.groups);
  t.same(
    BOTH.groups.map(({ id }) => id),
    ['a', 'b'],
  );
  const winners = (one, other) =>
    [
      [one, other],
      [other, one],
    ].map(
      ([known, heard]) =>
        merge({ ...A, groups: [known] }, newsOf([], [heard])).groups[0].nodes[0].port,
    );
  t.same(winners(record('c', 7), record('c', 8)), [8, 8], 'at one version');
  t.same(winners(record('c', 7, 'active', 10), record('c', 8, 'active', 9)), [7, 7]);
});

t.test('a group has missed a move only if others know it to hold a later epoch', async (t) => {
  const ranges = [held('b', 0, 0, 2), held('b', 10, 10), held('a', 0, 0, 2), held('b', 30, 30, 2)];
  t.same(
    ranges.map((range) => showsMissedMove(stateWith(), newsOf([range]))),
    [true, false, false, false],
  );
});

t.test('two holders at one epoch are a dispute, which the lower id wins', async (t) => {
  const theirs = [
    held('a', 0, 1),
    held('c', 2, 3),
    held('c', 4, 5, 2),
    held('a', 10, 11),
    held('c', 30, 31),
  ];
  t.same(disputes(stateWith().ranges, theirs), [
    { ...slots(2, 3), winner: 'a', loser: 'c' },
    { ...slots(10, 11), winner: 'a', loser: 'b' },
  ]);
});

t.test('a group gives up disputed slots only if it has no keys in them', async (t) => {
  const state = stateWith();
  const holdersAfter = (heard, hasKeys) =>
    withTiesBroken(state, [heard], () => hasKeys).ranges.map(({ group }) => group);
  t.same(holdersAfter(held('a', 10, 19), false), ['a']);
  t.same(holdersAfter(held('0', 0, 9), true), ['0', 'b'], 'the keys of others do not count');
  t.equal(
    withTiesBroken(state, [held('a', 10, 19)], () => true),
    state,
  );
});

t.test('the record of a restored group outranks that of its original', async (t) => {
  const original = { ...record('a', 1, 'active', 5), cluster: 'old' };
  const versions = [
    nextVersion(original, 'old'),
    nextVersion(record('a', 1), 'new'),
    nextVersion(original, 'new'),
  ];
  t.same(versions, [6, 2, 10_005]);
  const heard = (cluster, sender) => {
    const theirs = newsOf([], [{ ...record('a', 1), cluster }, record('c', 2)]);
    return withSenderFirst(newsOf([], [original]), theirs, sender).groups.map(
      ({ version }) => version,
    );
  };
  t.same(
    [heard('new', 'a'), heard('new', 'c'), heard('old', 'a')],
    [
      [10_005, 1],
      [1, 1],
      [1, 1],
    ],
  );
});

t.test('a guest that founds a group activates only its own record', async (t) => {
  const groups = [record('a', 1, 'guest'), record('b', 2, 'guest')];
  t.same(asActive(stateWith({ groups })).groups, [groups[0], record('b', 2, 'active', 3)]);
});

t.test(
  'a group is absorbed if it is forgotten, and its one server is an active member',
  async (t) => {
    const isGone = (own, other) => isAbsorbed(stateWith({ groups: [own, other] }), 'a');
    const [gone, member] = [record('a', 1, 'forgotten'), record('b', 1)];
    t.ok(isGone(gone, member));
    t.notOk(isGone(record('a', 1, 'guest'), member));
    t.notOk(isGone({ ...gone, nodes: [...gone.nodes, ...gone.nodes] }, member));
    t.notOk(isGone(gone, record('b', 2)));
    t.notOk(isGone(gone, { ...member, nodes: [{ host: 'other', port: 1 }] }));
  },
);

t.test('a group is in use while it holds slots, or some are on their way to it', async (t) => {
  const used = (fields) =>
    ['a', 'b', 'c'].filter((id) =>
      isInUse(stateWith({ ranges: [held('a', 0, 9)], ...fields }), id),
    );
  t.same(used({}), ['a']);
  t.same(used({ departure: { target: 'c' } }), ['a', 'c']);
  t.same(used({ arrivals: [{ source: 'a' }] }), ['a', 'b']);
});

t.test('two holders conflict at one epoch, or if neither side knows both', async (t) => {
  const { ranges } = stateWith();
  t.equal(conflict(newsOf(ranges), newsOf(ranges)), null);
  t.equal(conflict(newsOf(ranges), newsOf([held('b', 0, 4, 2)])), null);
  t.match(
    conflict(newsOf(ranges), newsOf([held('b', 0, 4)])),
    /groups a and b both hold slots 0-4\./,
  );
  const strangers = newsOf([held('c', 0, 4), held('d', 5, 9), held('c', 10, 19)]);
  t.match(conflict(newsOf(ranges), strangers), /groups a and c both hold slots 0-4\./);
});

t.test(
  'rules conflict unless they are the same, or the newer ones add only automatic rules',
  async (t) => {
    const rules = (version, ...list) =>
      stateWith({ placement: { version, epochShift: 0, rules: list } });
    const automatic = { prefix: 'q', slot: 1, isAutomatic: true };
    t.equal(rulesConflict(rules(1), rules(1), 'a'), null);
    t.equal(rulesConflict(rules(1), rules(2, automatic), 'a'), null);
    t.match(rulesConflict(rules(1), rules(1, automatic), 'a'), /keys of group b could be hidden/);
  },
);

t.test('a change has a partner if slots have only moved between it and this group', async (t) => {
  const before = stateWith({ ranges: [held('a', 0, 9), held('b', 10, 19), held('c', 20, 29)] });
  const moved = (...ranges) => ({ ...merge(before, newsOf(ranges)), groups: before.groups });
  t.equal(partnerOf(before, moved(held('b', 0, 1, 2))), 'a');
  t.equal(partnerOf(before, { ...moved(held('b', 0, 1, 2)), groups: [] }), null);
  t.equal(partnerOf(before, moved(held('c', 0, 1, 2))), null);
  t.equal(partnerOf(before, moved(held('b', 0, 1, 2), held('b', 20, 21, 2))), null);
});

t.test('a seizure forgets one group, and takes back only what was released to that', async (t) => {
  const groups = [record('a', 1), record('b', 2)];
  const seized = (target) => seize(release(stateWith({ groups }), target, [slots(10, 19)], 0), 'a');
  t.same(seized('a').groups, [forgotten(groups[0]), groups[1]]);
  t.same([seized('a').ranges, seized('a').departure], [[held('b', 0, 19, 1_000_001)], null]);
  t.same([seized('c').ranges[1], seized('c').departure.target], [held('b', 10, 19), 'c']);
});

t.test('a restored group keeps only its own addresses, and waits to be introduced', async (t) => {
  const state = stateWith({ groups: [record('a', 1), record('b', 2), record('c', 3, 'guest')] });
  const restored = restoredAs(state, 'new');
  t.same(restored.groups, [{ ...record('a', 1), version: 0, nodes: [] }, record('b', 2)]);
  t.ok(awaitsIntroduction(state, 'new'), 'before it has noticed');
  t.ok(awaitsIntroduction(restored, 'new'));
  t.notOk(awaitsIntroduction({ ...restored, groups: state.groups }, 'new'));
  t.notOk(awaitsIntroduction(stateWith(), 'b'), 'a founder that is alone');
});
