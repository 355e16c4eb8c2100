import t from 'tap';
import { Harness } from '../../commands/harness.ts';
import { shoeShop } from './shoe-shop.ts';

t.test('HIGHLIGHT marks every form of a word, in the fields that it names', async (t) => {
  const h = shoeShop();
  const search = (line) => h.call('FT.SEARCH', 'i', ...line.split(' '));
  t.same(search('run HIGHLIGHT RETURN 2 title body'), [
    ...[3, 'a', ['title', 'Hiking boots', 'body', 'boots that <b>run</b> large, in leather']],
    ...['b', ['title', 'Socks', 'body', 'for <b>running</b> and hiking']],
    ...['c', ['title', '<b>Running</b> shoes', 'body', 'light shoes for the road']],
  ]);
  t.same(search('@title:boots HIGHLIGHT FIELDS 1 body TAGS [ ]')[2].slice(0, 4), [
    ...['title', 'Hiking boots', 'body', '[boots] that run large, in leather'],
  ]);
  t.same(search('socks|-hiking HIGHLIGHT RETURN 1 body LIMIT 0 1')[2], [
    'body',
    'for running and hiking',
  ]);
  t.match(search('run HIGHLIGHT FIELDS 1 none').error, /`none` is not in schema/);
});

t.test('in JSON it marks the strings of RETURN', async (t) => {
  const h = new Harness();
  h.call(...'FT.CREATE i ON JSON SCHEMA $.t AS t TEXT'.split(' '));
  h.call('JSON.SET', 'a', '$', '{"t":"the \\"red\\" shoes"}');
  const search = (line) => h.call('FT.SEARCH', 'i', 'shoe', 'HIGHLIGHT', ...line.split(' '));
  t.same(search('RETURN 1 t'), [1, 'a', ['t', 'the "red" <b>shoes</b>']]);
  t.match(search('LIMIT 0 1').error, /HIGHLIGHT in JSON without RETURN/);
});
