import t from 'tap';
import { asLogIndex } from '../../../src/base/ids.ts';
import { placeOf, stampOf, WriteOrder } from '../../../src/keyspace/tables/write-order.ts';

t.test(
  'a stamp keeps its version and its place exactly, as far as a double holds both',
  async (t) => {
    for (const [version, last] of [
      [1, 2 ** 21 - 1],
      [2 ** 32 - 1, 2 ** 21 - 1],
      [2 ** 32, 2 ** 20 - 1],
      [2 ** 40 - 1, 2 ** 13 - 1],
      [2 ** 52, 0],
    ])
      for (const place of [0, 1, last, last + 1, 2 ** 30]) {
        const stamp = stampOf(version, place);
        t.same([Math.floor(stamp), placeOf(stamp)], [version, Math.min(place, last)]);
      }
  },
);

t.test('writes get places only while there is an index, and from feature level 5 on', async (t) => {
  const order = new WriteOrder();
  let isIndexed = false;
  const programs = { revision: 0, has: () => isIndexed };
  order.programs = () => programs;
  const places = (entry: number, level: number) =>
    [1, 2, 3].map(() => placeOf(order.next(asLogIndex(entry), level)));
  t.same(places(1, 5), [0, 0, 0]);
  isIndexed = true;
  programs.revision++;
  t.same(places(2, 4), [0, 0, 0]);
  t.same(places(3, 5), [0, 1, 2]);
});
