/** The replies are those of RediSearch 8.0. */
import t from 'tap';
import { harnessWith } from '../aggregate/shop.ts';

const { run } = harnessWith([
  'FT.CREATE i SCHEMA someText TEXT',
  'HSET a someText `the quick brown fox`',
]);
const search = (query: string, ...options: string[]) =>
  run('FT.SEARCH i', query, 'NOCONTENT', ...options);
const syntaxError = (offset: number, word: string) => ({
  error: `Syntax error at offset ${offset} near ${word}`,
});

t.test(
  'in dialect 1, a stop word among the first two of a phrase is the error that redis-om explains',
  async (t) => {
    t.same(search('(@someText:"the quick brown")'), syntaxError(12, 'the'));
    t.same(search('"The quick"'), syntaxError(1, 'The'));
    t.same(search('"quick the"'), syntaxError(7, 'the'));
    t.same(search('"5 the"'), syntaxError(3, 'the'));
    t.same(search('"the"'), syntaxError(1, 'the'));
  },
);

t.test('later stop words are left out', async (t) => {
  t.same(search('"quick brown the fox"'), [1, 'a']);
  t.same(search('"quick brown the the"'), [1, 'a']);
});

t.test('with NOSTOPWORDS or in dialect 2, they are words that no document has', async (t) => {
  t.same(search('"the quick"', 'NOSTOPWORDS'), [0]);
  t.same(search('"the quick brown"', 'DIALECT', '2'), [0]);
});
