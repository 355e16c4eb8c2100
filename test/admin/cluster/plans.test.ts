import t from 'tap';
import {
  placeServers,
  planLeaders,
  planMoves,
  splitSlots,
} from '../../../src/admin/cluster/plans.ts';
import { countSlots, formatRanges } from '../../../src/slots/ranges.ts';

const ALL = [{ first: 0, last: 16383 }];
const fresh = (count, seats) => Array.from({ length: count }, () => ({ members: [], seats }));
const distinct = (members, kind) => new Set(members.map((member) => member[kind])).size;
const texts = (moves) => moves.map(({ from, to, slots }) => `${from}>${to} ${formatRanges(slots)}`);

t.test(
  'members of a group get different hosts and zones, in whatever order they are given',
  async (t) => {
    const servers = Array.from({ length: 12 }, (_, i) => ({
      host: `h${i % 6}`,
      zone: `z${i % 3}`,
    }));
    for (const order of [
      servers,
      servers.toReversed(),
      [...servers.slice(5), ...servers.slice(0, 5)],
    ]) {
      const groups = placeServers(fresh(4, 3), order);
      t.equal(new Set(groups.flat()).size, 12);
      for (const group of groups)
        t.same([distinct(group, 'host'), distinct(group, 'zone')], [3, 3]);
    }
  },
);

t.test('a new member avoids the hosts that its group has', async (t) => {
  const [a, b] = ['a', 'b'].map((host) => ({ host, zone: '' }));
  const groups = [a, b].map((member) => ({ members: [member], seats: 1 }));
  t.same(placeServers(groups, [a, b]), [[b], [a]]);
});

t.test('too few servers go to the smallest groups', async (t) => {
  const servers = (count) => Array.from({ length: count }, () => ({ host: 'h', zone: '' }));
  const groups = [2, 1, 1].map((size) => ({ members: servers(size), seats: 3 - size }));
  const dealt = (count) => placeServers(groups, servers(count)).map(({ length }) => length);
  t.same(dealt(2), [0, 1, 1]);
  t.same(dealt(5), [1, 2, 2]);
});

t.test('slots are split where redis-cli splits them', async (t) => {
  t.same(splitSlots(ALL, 3).map(formatRanges), ['0-5460', '5461-10922', '10923-16383']);
  t.same(splitSlots([], 2), [[], []]);
});

t.test('an even cluster needs no move, and a new group takes from all others', async (t) => {
  const groups = splitSlots(ALL, 3).map((slots, i) => ({ id: 'abc'[i], slots }));
  t.same(planMoves(groups), []);
  t.same(texts(planMoves([...groups, { id: 'd', slots: [] }])), [
    'a>d 4096-5460',
    'b>d 9557-10922',
    'c>d 15019-16383',
  ]);
});

t.test('a removal moves only the slots of that group, to the emptiest', async (t) => {
  const groups = [
    { id: 'a', slots: [{ first: 0, last: 11_999 }] },
    { id: 'b', slots: [{ first: 12_000, last: 15_999 }] },
    { id: 'c', slots: [{ first: 16_000, last: 16_383 }] },
  ];
  t.same(texts(planMoves(groups, 'b')), ['b>c 12000-15999']);
  t.same(
    planMoves(groups, 'a').map(({ to, slots }) => [to, countSlots(slots)]),
    [
      ['c', 7808],
      ['b', 4192],
    ],
  );
});

t.test('leaders spread over hosts, also where only a chain of transfers helps', async (t) => {
  const everywhere = { leader: 'a', hosts: ['a', 'b', 'c'] };
  t.same(planLeaders([everywhere, everywhere, everywhere]).sort(), ['a', 'b', 'c']);
  const chain = [
    { leader: 'a', hosts: ['a'] },
    { leader: 'a', hosts: ['a', 'b'] },
    { leader: 'b', hosts: ['b', 'c'] },
  ];
  t.same(planLeaders(chain), ['a', 'b', 'c']);
  t.same(planLeaders([{ leader: 'b', hosts: ['a', 'b'] }]), ['b']);
});
