import t from 'tap';
import { indexesOf } from '../../../src/search/contents/indexes.ts';
import { Harness } from '../../commands/harness.ts';

function indexed() {
  const h = new Harness();
  h.call('FT.CREATE', 'i', 'SCHEMA', 't', 'TEXT', 'u', 'TEXT', 'n', 'NUMERIC');
  const count = (query) => h.call('FT.SEARCH', 'i', query, 'LIMIT', '0', '0')[0];
  return { h, count, index: () => indexesOf(h.keyspace).find('i') };
}

t.test('rewriting documents with ever new words takes no more and more memory', async (t) => {
  const { h, count, index } = indexed();
  const sizes = [];
  for (let round = 0; round < 40; round++) {
    for (let i = 0; i < 200; i++)
      h.call('HSET', `d${i}`, 't', `common r${round}x${i}walking shared${round}`);
    t.same([count('common'), count(`shared${round - 1}`), count(`r${round}x7walk`)], [200, 0, 1]);
    sizes.push(index().bytes);
  }
  t.ok(Math.max(...sizes.slice(20)) < 1.1 * Math.max(...sizes.slice(0, 20)), `${sizes}`);
  for (let i = 0; i < 200; i++) h.call('DEL', `d${i}`);
  t.equal(count('*'), 0);
  const { terms, totalLength, totalNumbers, postings, vocabulary } = index().text;
  t.same([terms, totalLength, totalNumbers, postings.size], [0, 0, 0, 0]);
  t.equal(vocabulary.dictionary.size, index().schema.stopWords.size);
});

t.test('a long list stays right while it grows, and shrinks again', async (t) => {
  const { h, count } = indexed();
  for (let i = 0; i < 6000; i++) h.call('HSET', `d${i}`, 't', i % 3 ? 'word' : 'word word');
  t.equal(count('word'), 6000);
  for (let i = 200; i < 6000; i++) h.call('DEL', `d${i}`);
  t.same([count('word'), count('"word word" @t:word')], [200, 200]);
});

t.test('a large text stays found through edits of the fields beside it', async (t) => {
  const { h, count } = indexed();
  h.call('HSET', 'a', 't', 'small', 'u', `${'large text '.repeat(10_000)}end`);
  for (const [field, value, query] of [
    ['n', '1', 'small "text end"'],
    ['t', 'other', '-small other "text end"'],
    ['u', 'short', '-large other short'],
  ]) {
    h.call('HSET', 'a', field, value);
    t.equal(h.call('FT.SEARCH', 'i', query, 'NOCONTENT', 'DIALECT', '2')[0], 1, query);
  }
  t.equal(count('end'), 0);
});
