import t from 'tap';
import { Harness } from '../harness.ts';

/** A stream with entries 1 to 4, of which `a` has received 1 to 3, and `b` 1 and 2. */
function withGroups(): Harness {
  const h = new Harness();
  for (const id of ['1', '2', '3', '4']) h.call('XADD', 's', id, 'f', 'v');
  h.call('XGROUP', 'CREATE', 's', 'a', '0');
  h.call('XGROUP', 'CREATE', 's', 'b', '0');
  h.call('XREADGROUP', 'GROUP', 'a', 'c', 'COUNT', '3', 'STREAMS', 's', '>');
  h.call('XREADGROUP', 'GROUP', 'b', 'c', 'COUNT', '2', 'STREAMS', 's', '>');
  return h;
}

function pendingIn(h: Harness, group: string): unknown[] {
  const pending = h.call('XPENDING', 's', group, '-', '+', '10') as [string][];
  return pending.map(([id]) => id);
}

t.test('XDELEX deletes entries and leaves them pending', async (t) => {
  const h = withGroups();
  t.same(h.call('XDELEX', 's', 'IDS', '2', '1', '9'), [1, -1]);
  t.same(h.call('XDELEX', 's', 'KEEPREF', 'IDS', '1', '2'), [1]);
  t.equal(h.call('XLEN', 's'), 2);
  t.same(pendingIn(h, 'a'), ['1-0', '2-0', '3-0']);
  t.same(h.call('XDELEX', 'none', 'IDS', '2', '1', '2'), [-1, -1]);
});

t.test(
  'XDELEX DELREF makes all groups forget them, even if they were deleted before',
  async (t) => {
    const h = withGroups();
    h.call('XDEL', 's', '2');
    t.same(h.call('XDELEX', 's', 'IDS', '2', '1', '2', 'DELREF'), [1, -1]);
    t.same(pendingIn(h, 'a'), ['3-0']);
    t.same(pendingIn(h, 'b'), []);
  },
);

t.test('XDELEX ACKED deletes what every group has received and acknowledged', async (t) => {
  const h = withGroups();
  h.call('XACK', 's', 'a', '1', '3');
  t.same(h.call('XDELEX', 's', 'ACKED', 'IDS', '4', '1', '3', '4', '9'), [2, 2, 2, 2]);
  h.call('XACK', 's', 'b', '1');
  t.same(h.call('XDELEX', 's', 'ACKED', 'IDS', '2', '1', '3'), [1, 2], 'b never received 3');
});

t.test('XACKDEL acknowledges in one group, and then deletes', async (t) => {
  const h = withGroups();
  t.same(h.call('XACKDEL', 's', 'a', 'ACKED', 'IDS', '2', '1', '4'), [2, -1]);
  t.same(pendingIn(h, 'a'), ['2-0', '3-0']);
  t.same(h.call('XACKDEL', 's', 'b', 'ACKED', 'IDS', '1', '1'), [1]);
  t.same(h.call('XACKDEL', 's', 'a', 'IDS', '1', '2'), [1]);
  t.same(pendingIn(h, 'b'), ['2-0']);
  t.same(h.call('XACKDEL', 's', 'a', 'DELREF', 'IDS', '1', '3'), [1]);
  t.equal(h.call('XLEN', 's'), 1);
  t.same(h.call('XACKDEL', 's', 'none', 'IDS', '1', '4'), [-1]);
});

t.test('XDELEX refuses ids that do not fit their number', async (t) => {
  const h = withGroups();
  const mismatch = { error: 'ERR The `numids` parameter must match the number of arguments' };
  t.same(h.call('XDELEX', 's', 'IDS', '2', '1'), mismatch);
  t.same(h.call('XDELEX', 's', 'IDS', '1', '1', '2'), mismatch);
  t.same(h.call('XDELEX', 's', 'IDS', '0', '1'), {
    error: 'ERR Number of IDs must be a positive integer',
  });
  t.same(h.call('XDELEX', 's', 'KEEPREF', '1', '2'), { error: 'ERR syntax error' });
  t.equal(h.call('XLEN', 's'), 4);
});

t.test('XADD takes a second policy for its id, as Redis 8.8 does', async (t) => {
  const h = withGroups();
  t.match(h.call('XADD', 's', 'ACKED', 'ACKED', '9'), { error: /^ERR Invalid stream ID/ });
  t.match(h.call('XTRIM', 's', 'MAXLEN', '1', 'ACKED', 'DELREF'), { error: 'ERR syntax error' });
  t.equal(h.call('XLEN', 's'), 4);
});
