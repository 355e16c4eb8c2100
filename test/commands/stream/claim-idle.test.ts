import t from 'tap';
import { asUnixMs } from '../../../src/base/ids.ts';
import { Harness } from '../harness.ts';

function read(h: Harness, consumer: string, ...options: readonly string[]): unknown {
  return h.call('XREADGROUP', 'GROUP', 'g', consumer, ...options, 'STREAMS', 's', '>');
}

function later(h: Harness, milliseconds: number): void {
  h.now = asUnixMs(h.now + milliseconds);
}

/** Entries 1 to 4: `a` got 2 first, by a claim, then 1 … */
function withIdle(): Harness {
  const h = new Harness();
  for (const id of ['1', '2', '3', '4']) h.call('XADD', 's', id, 'f', 'v');
  h.call('XGROUP', 'CREATE', 's', 'g', '0');
  read(h, 'a', 'COUNT', '2');
  later(h, 100);
  h.call('XCLAIM', 's', 'g', 'a', '0', '1');
  later(h, 50);
  return h;
}

t.test(
  'XREADGROUP CLAIM takes over idle entries, the longest idle first, then new ones',
  async (t) => {
    const h = withIdle();
    const fields = ['f', 'v'];
    t.same(read(h, 'b', 'COUNT', '3', 'CLAIM', '50'), [
      [
        's',
        [
          ['2-0', fields, 150, 1],
          ['1-0', fields, 50, 2],
          ['3-0', fields, 0, 0],
        ],
      ],
    ]);
    t.same(h.call('XPENDING', 's', 'g', '-', '+', '9', 'b'), [
      ['1-0', 'b', 0, 3],
      ['2-0', 'b', 0, 2],
      ['3-0', 'b', 0, 1],
    ]);
  },
);

t.test('XREADGROUP CLAIM leaves what is not idle for long enough', async (t) => {
  const h = withIdle();
  t.same(read(h, 'b', 'COUNT', '1', 'CLAIM', '151'), [['s', [['3-0', ['f', 'v'], 0, 0]]]]);
  t.same(read(h, 'b', 'COUNT', '1', 'CLAIM', '150'), [['s', [['2-0', ['f', 'v'], 150, 1]]]]);
  read(h, 'b');
  t.equal(read(h, 'b', 'CLAIM', '51'), null);
});

t.test('XREADGROUP CLAIM passes over deleted entries, and below level 5 drops them', async (t) => {
  for (const level of [4, 5]) {
    const h = withIdle();
    h.keyspace.level = level;
    h.call('XDEL', 's', '2');
    t.same(read(h, 'b', 'COUNT', '1', 'CLAIM', '10'), [['s', [['1-0', ['f', 'v'], 50, 2]]]]);
    const deleted = level === 4 ? [] : [['2-0', 'a', 150, 1]];
    t.same(h.call('XPENDING', 's', 'g', '-', '+', '9'), [['1-0', 'b', 0, 3], ...deleted]);
  }
});

t.test(
  'from level 5 on, an idle time of 0 claims what a clock that is ahead has delivered',
  async (t) => {
    for (const level of [4, 5]) {
      const h = withIdle();
      h.keyspace.level = level;
      // A copy replays each XCLAIM at the time that it names.
      h.now = asUnixMs(h.now - 1000);
      const ids = level === 4 ? [] : ['2-0'];
      t.same(h.call('XAUTOCLAIM', 's', 'g', 'b', '0', '2', 'JUSTID')[1], ids);
      t.same(h.call('XCLAIM', 's', 'g', 'b', '1', '1', 'JUSTID'), []);
      t.equal(h.call('XCLAIM', 's', 'g', 'b', '0', '1', 'JUSTID').length, ids.length);
    }
  },
);

t.test('XREADGROUP CLAIM does not matter for what the consumer has already', async (t) => {
  const h = withIdle();
  t.same(h.call('XREADGROUP', 'GROUP', 'g', 'b', 'CLAIM', '1', 'STREAMS', 's', '0'), [['s', []]]);
  t.same(h.call('XREAD', 'CLAIM', '1', 'STREAMS', 's', '0'), {
    error: 'ERR The CLAIM option is only supported by XREADGROUP. You called XREAD instead.',
  });
});

t.test('XREADGROUP CLAIM claims an entry once if its stream is given twice', async (t) => {
  const h = withIdle();
  const reply = h.call(
    ...['XREADGROUP', 'GROUP', 'g', 'b', 'COUNT', '2', 'CLAIM', '1'],
    ...['STREAMS', 's', 's', '>', '>'],
  ) as [string, [string][]][];
  t.same(
    reply.map(([, entries]) => entries.map(([id]) => id)),
    [
      ['2-0', '1-0'],
      ['3-0', '4-0'],
    ],
  );
});
