import t from 'tap';
import { planSpread } from '../../../src/admin/cluster/spread-plan.ts';

/**
 * Each letter is a server on a host of its own, in that zone; `-` has no zone. Gives the groups
 * afterwards.
 */
function spread(layout: string, spare = '', canRejoin = true): string {
  let hosts = 0;
  const servers = (zones: string) =>
    [...zones].map((zone) => ({ host: `h${hosts++}`, zone: zone.replace('-', '') }));
  const groups = layout.split(' ').map(servers);
  for (const { server, from, to } of planSpread(
    { groups, spares: servers(spare) },
    () => canRejoin,
  )) {
    if (from !== null) groups[from] = groups[from].filter((one) => one !== server);
    if (groups.some(({ length }) => length === 0)) return 'a group is emptied';
    if (to !== null) groups[to].push(server);
  }
  return groups
    .map((group) =>
      group
        .map(({ zone }) => zone || '-')
        .sort()
        .join(''),
    )
    .join(' ');
}

t.test('groups exchange members until no zone has too many', async (t) => {
  t.equal(spread('aaa bbb ccc'), 'abc abc abc');
  t.equal(spread('aa bb'), 'ab ab');
  t.equal(spread('b aa'), 'a ab');
});

t.test('an interrupted exchange is completed', async (t) => {
  t.equal(spread('ab abcc'), 'abc abc');
  t.equal(spread('a abb'), 'ab ab');
  t.equal(spread('a abc'), 'ab ac', 'also if its first half has ended the crowding');
  t.equal(spread('-- ----'), '--- ---');
});

t.test('a spare server takes the place of a crowded member', async (t) => {
  t.equal(spread('aab', 'bc', false), 'abc');
  t.equal(spread('aab', '-'), 'aab');
});

t.test('nothing changes without a gain, or if servers cannot change their group', async (t) => {
  for (const layout of ['aab abb', 'aab abc', 'aabbc abc', 'aaa aa', 'aa --'])
    t.equal(spread(layout), layout);
  t.equal(spread('aa bb', '', false), 'aa bb');
});
