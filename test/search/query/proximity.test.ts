import t from 'tap';
import { isWithin } from '../../../src/search/query/proximity.ts';

t.test(
  'two parts that share a word are near by another of theirs, whichever is written first',
  async (t) => {
    const lists = [[4], [4, 6]];
    for (const both of [lists, lists.toReversed()])
      t.same([isWithin(both, 1, false), isWithin(both, 0, false)], [true, false]);
  },
);
