import t from 'tap';
import { isWithin } from '../../../src/search/query/proximity.ts';
import { Harness } from '../../commands/harness.ts';

t.test(
  'two parts that share a word are near by another of theirs, whichever is written first',
  async (t) => {
    const lists = [[4], [4, 6]];
    for (const both of [lists, lists.toReversed()])
      t.same([isWithin(both, 1, false), isWithin(both, 0, false)], [true, false]);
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
