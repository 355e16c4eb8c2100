import t from 'tap';
import { Budget } from '../../../src/budget/budget.ts';
import { PositionStack } from '../../../src/search/query/position-stack.ts';
import { isWithin } from '../../../src/search/query/proximity.ts';
import { Harness } from '../../commands/harness.ts';

function stackOf(lists: number[][]): PositionStack {
  const stack = new PositionStack();
  for (const list of lists) {
    const start = stack.reserve(list.length);
    stack.numbers.set(list, start);
    stack.push(start, start + list.length);
  }
  return stack;
}

t.test('merged lists have each position once, and leave the earlier lists alone', async (t) => {
  const lists = [7, 2, 3, 5, 2, 1000].map((step) =>
    Array.from({ length: 300 }, (_, i) => step * (i + 1)),
  );
  const stack = stackOf(lists);
  stack.mergeFrom(1, new Budget());
  const list = (i) => [...stack.numbers.subarray(stack.starts[i], stack.ends[i])];
  const union = [...new Set(lists.slice(1).flat())].sort((a, b) => a - b);
  t.same([stack.count, list(0), list(1)], [2, lists[0], union]);
});

t.test(
  'two parts that share a word are near by another of theirs, whichever is written first',
  async (t) => {
    const lists = [[4], [4, 6]];
    for (const both of [lists, lists.toReversed()].map(stackOf))
      t.same([isWithin(both, 0, 1, false), isWithin(both, 0, 0, false)], [true, false]);
  },
);

t.test('a phrase may span two fields but not two values, also after a rewrite', async (t) => {
  const h = new Harness();
  h.call(...'FT.CREATE i ON JSON SCHEMA $.a[*] AS a TEXT $.b AS b TEXT'.split(' '));
  const found = () => h.call('FT.SEARCH', 'i', '"red shoe"', 'NOCONTENT', 'SORTBY', '__key');
  h.call('JSON.SET', 'fields', '$', '{"a":["red"],"b":"shoe"}');
  h.call('JSON.SET', 'values', '$', '{"a":["red","shoe"]}');
  h.call('JSON.SET', 'words', '$', '{"b":"shoe red"}');
  t.same(found(), [1, 'fields']);
  h.call('JSON.SET', 'words', '$.b', '"big red shoe"');
  t.same(found(), [2, 'fields', 'words']);
});
