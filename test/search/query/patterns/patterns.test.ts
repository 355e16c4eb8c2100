import { deepStrictEqual } from 'node:assert';
import t from 'tap';
import { Prng } from '../../../../src/base/prng.ts';
import { Budget } from '../../../../src/budget/budget.ts';
import { fittingTerms } from '../../../../src/search/query/patterns/patterns.ts';
import { exactly } from '../../../../src/search/query/syntax.ts';
import { Dictionary } from '../../../../src/search/tables/dictionary.ts';
import { utf8 } from '../../../conformance/search/dataset.ts';
import { SEED } from '../../../support/seed.ts';
import { pick } from '../../model.ts';

function distance(a: string, b: string): number {
  if (a === '' || b === '') return a.length + b.length;
  const [x, y] = [a.slice(1), b.slice(1)];
  return a[0] === b[0]
    ? distance(x, y)
    : 1 + Math.min(distance(x, b), distance(a, y), distance(x, y));
}

/** Redis also takes one more character, if the term then is still near a beginning of the word. */
function isNear(term: string, word: string, edits: number): boolean {
  if (distance(term, word) <= edits) return true;
  if (distance(term.slice(0, -1), word) > edits) return false;
  return [...word].some((_, length) => distance(term, word.slice(0, length)) <= edits);
}

t.test('fuzzy words and wildcards find what a comparison with every term finds', async (t) => {
  const random = new Prng(1, SEED);
  const word = (letters) =>
    Array.from({ length: random.below(6) }, () => pick(random, letters)).join('');
  const terms = [...new Set(Array.from({ length: 200 }, () => word([...'abé€'])))].sort();
  const dictionary = new Dictionary({ bytes: 0 });
  for (const term of terms) dictionary.intern(utf8(term));
  const find = (text, more) =>
    Array.from(fittingTerms(dictionary, { ...exactly(utf8(text)), ...more }, new Budget()), (id) =>
      dictionary.text(id),
    );
  let found = 0;
  for (let i = 0; i < 100; i++) {
    const [text, edits, glob] = [word([...'abé€']), 1 + (i % 3), word([...'abé*?'])];
    const similar = terms.filter((term) => isNear(term, text, edits)).map(utf8);
    deepStrictEqual([text, find(text, { edits })], [text, similar]);
    const pattern = new RegExp(`^${glob.replaceAll('?', '.').replaceAll('*', '.*')}$`);
    const fitting = terms.filter((term) => pattern.test(term)).map(utf8);
    deepStrictEqual([glob, find(glob, { hasWildcards: true })], [glob, fitting]);
    found += Math.min(similar.length, fitting.length, 1);
  }
  t.ok(found > 30);
});

function finder(terms: string[]) {
  const dictionary = new Dictionary({ bytes: 0 });
  for (const term of terms) dictionary.intern(term);
  return (text, more) =>
    Array.from(fittingTerms(dictionary, { ...exactly(text), ...more }, new Budget()), (id) =>
      dictionary.text(id),
    );
}

t.test('terms that are not UTF-8 hide no others from a fuzzy word', async (t) => {
  const random = new Prng(2, SEED);
  const word = (letters) => Array.from({ length: random.below(6) }, () => pick(random, letters));
  const valid = [...'abcé€'].map(utf8);
  const words = Array.from({ length: 3000 }, () => word([...valid, '\xc3', '\xe2\x82']));
  const find = finder(words.map((letters) => letters.join('')));
  const compact = (letters) => letters.map((one) => valid.indexOf(one) + 1).join('');
  for (let i = 0; i < 12; i++) {
    const [wanted, edits] = [word(valid), 1 + (i % 3)];
    const near = words.filter((one) => isNear(compact(one), compact(wanted), edits));
    t.same(find(wanted.join(''), { edits }), [...new Set(near.map((one) => one.join('')))].sort());
  }
});

t.test('a backslash makes a wildcard an ordinary character', async (t) => {
  const find = finder(['a*', 'a?', 'a\\', 'ab']);
  const found = ['a\\*', '*\\?', 'a\\\\', 'a\\', '\\a**b'].map((text) =>
    find(text, { hasWildcards: true }),
  );
  t.same(found, [['a*'], ['a?'], ['a\\'], ['a\\'], ['ab']]);
});

t.test('as in Redis, only a swap of the last two letters is one edit', async (t) => {
  const find = finder(['table']);
  t.same([find('tabel', { edits: 1 }), find('talbe', { edits: 1 })], [['table'], []]);
});
