import t from 'tap';
import { TrackingTable } from '../../../src/server/pubsub/tracking-table.ts';

t.test('keys with one reader and with several are counted until they go', async (t) => {
  const table = new TrackingTable<{ id: number }>();
  const [a, b, c] = [{ id: 1 }, { id: 2 }, { id: 3 }];
  for (const client of [a, a, b, c]) table.add(client, 'shared');
  table.add(a, 'x'.repeat(10_000));
  t.same([table.size, table.items, table.bytes > 10_000], [2, 4, true]);
  table.remove(a);
  t.same([...table.keys()], ['shared']);
  t.same([...(table.take('shared') ?? [])], [b, c]);
  t.same([table.size, table.items, table.bytes], [0, 0, 0]);
});
