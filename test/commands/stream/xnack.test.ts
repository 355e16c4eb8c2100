import t from 'tap';
import { dumpValue } from '../../../src/keyspace/rdb/dump.ts';
import { FedDataset } from '../feed/fed-dataset.ts';
import { Harness } from '../harness.ts';

const DELIVERED = [
  ...[1, 2, 3, 4].map((id) => `XADD s ${id} f v`),
  'XGROUP CREATE s g 0',
  'XREADGROUP GROUP g c STREAMS s >',
  'XCLAIM s g c 0 2 TIME 0',
];
const RELEASES = ['XNACK s g FAIL IDS 3 1 4 3', 'XNACK s g SILENT IDS 1 1'];
/** Released entries come first, in the order of their last release. */
const ORDER = ['4-0', '3-0', '1-0', '2-0'];

function after(...lines: string[]): Harness {
  const h = new Harness();
  for (const line of [...DELIVERED, ...lines]) h.call(...line.split(' '));
  return h;
}

function claimed(h: Harness, key = 's'): string[] {
  const reply = h.call('XREADGROUP', 'GROUP', 'g', 'd', 'CLAIM', '1000', 'STREAMS', key, '>');
  return String(reply).match(/\d+-0/g) ?? [];
}

function consumers(h: Harness, key = 's'): string[] {
  return (h.call('XINFO', 'CONSUMERS', key, 'g') as string[][]).map(([, name]) => name);
}

t.test('released entries have no owner, and are claimed first', async (t) => {
  const h = after(...RELEASES);
  t.same(h.call('XPENDING', 's', 'g'), [4, '1-0', '4-0', [['c', '1']]]);
  t.same(h.call('XPENDING', 's', 'g', '-', '+', '1'), [['1-0', '', -1, 0]]);
  h.call('COPY', 's', 'copy');
  t.same([claimed(h), claimed(h, 'copy')], [ORDER, ORDER]);
});

t.test('thousands keep their order', async (t) => {
  const ids = Array.from({ length: 2000 }, (_, i) => `${2004 - i}-0`);
  const h = after(
    ...ids.toReversed().map((id) => `XADD s ${id} f v`),
    'XREADGROUP GROUP g c STREAMS s >',
  );
  t.equal(h.call('XNACK', 's', 'g', 'FAIL', 'IDS', '2000', ...ids), 2000);
  t.same(claimed(h), [...ids, '2-0']);
});

for (const form of ['oldest', 'portable'] as const) {
  t.test(`the ${form} RDB form keeps them, and level 2 gives them to a consumer`, async (t) => {
    const h = after(...RELEASES);
    const payload = dumpValue(h.keyspace.database(0).peek('s'), form);
    h.call('RESTORE', 'new', '0', payload);
    t.same([consumers(h, 'new'), claimed(h, 'new')], [['c'], ORDER]);
    h.keyspace.level = 2;
    h.call('RESTORE', 'old', '0', payload);
    t.same(consumers(h, 'old'), ['', 'c']);
  });
}

t.test('replicas get commands of Redis 7.0, from which balsa releases the same', async (t) => {
  const source = new FedDataset(...DELIVERED);
  const effects = RELEASES.flatMap((line) => source.apply(line));
  t.same(effects, [
    'XCLAIM s g  0 1-0 4-0 3-0 TIME 0 RETRYCOUNT 1 FORCE JUSTID IDLE 0 TIME 0',
    'XCLAIM s g  0 1-0 TIME 0 RETRYCOUNT 0 FORCE JUSTID IDLE 0 TIME 0',
  ]);
  const h = after(...effects);
  t.same([consumers(h), claimed(h)], [['c'], ORDER]);
});

t.test(
  'a count beyond 31 bits is no count, as in Redis 8.8, from feature level 4 on',
  async (t) => {
    const h = new Harness();
    h.call('XGROUP', 'CREATE', 'x', 'g', '$', 'MKSTREAM');
    const error = (count) => h.call('XNACK', 'x', 'g', 'FATAL', 'IDS', count, '1').error;
    t.match(['2147483647', '2147483648'].map(error), [
      /doesn't match numids/,
      /must be a positive/,
    ]);
    h.keyspace.level = 3;
    t.match(error('2147483648'), /doesn't match numids/);
  },
);
