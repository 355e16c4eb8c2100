import t from 'tap';
import { ReadIndexes } from '../../../src/replica/reads/read-indexes.ts';

function answer(...numbers: number[]): Buffer {
  const header = Buffer.alloc(8 * numbers.length);
  for (const [i, number] of numbers.entries()) header.writeDoubleLE(number, 8 * i);
  return header;
}

t.test('a read waits again when a repair takes the dataset back behind its index', async (t) => {
  const indexes = new ReadIndexes({ raft: { now: 0 }, incarnation: 7 });
  const request = indexes.request(0);
  indexes.answered(answer(7, request, 100));
  indexes.applied(99);
  t.notOk(indexes.allows(request, 99));
  indexes.applied(100);
  t.ok(indexes.allows(request, 100));
  indexes.applied(80);
  t.notOk(indexes.allows(request, 80));
  t.ok(indexes.allows(request, 100));
});
