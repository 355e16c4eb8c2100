import t from 'tap';
import { Budget } from '../../../src/budget/budget.ts';
import { Harness } from '../../commands/harness.ts';

/** A hundredth of the real budget lets a small index stand for a large one. */
const MAX_STEPS = 150_000_000;

/** Counts the steps that were granted, which a refused search has wasted. */
class WatchedBudget extends Budget {
  granted = 0;

  override spendSteps(count: number): void {
    super.spendSteps(count);
    this.granted += count;
  }
}

const joined = (count, part, between = '|') =>
  Array.from({ length: count }, (_, i) => part(i)).join(between);

const h = new Harness();
h.call(...'FT.CREATE i SCHEMA t TEXT g TAG n NUMERIC SORTABLE'.split(' '));
for (let i = 0; i < 6000; i++)
  h.call('HSET', `d${i}`, 't', `red boot w${i} x${i % 500}`, 'g', `tag${i}`, 'n', `${i}`);
h.call('HSET', 'long', 't', `zz${'a'.repeat(50_000)} ${'filler '.repeat(50_000)}`, 'n', '0');

function run(words: string[]) {
  const budget = new WatchedBudget(undefined, undefined, MAX_STEPS);
  Object.assign(h, { budget });
  return { reply: h.call(...words), granted: budget.granted };
}

const search = (query, ...options) => ['FT.SEARCH', 'i', query, 'DIALECT', '2', ...options];
const aggregate = (...steps) => ['FT.AGGREGATE', 'i', '*', ...steps];
const sum = (count) => joined(count, () => '@n', '+');

const COSTLY = {
  'fuzzy words': (n) => search(joined(n, (i) => `%%w${i}0%%`)),
  'parts of words': (n) => search(joined(n, (i) => `*${i}1*`)),
  'parts of tags': (n) => search(`@g:{${joined(n, (i) => `*${i}1*`)}}`),
  wildcards: (n) => search(joined(n, (i) => `w'?${i}*'`)),
  'a long pattern on a long word': (n) => search(`w'zz*${'a'.repeat(n)}'`),
  prefixes: (n) => search(joined(n, (i) => `w${1 + (i % 5)}*`)),
  phrases: (n) => search(joined(n, () => '"red boot"')),
  'a repeated word': (n) => search(joined(n, () => 'red', ' ')),
  'a slop': (n) =>
    search(
      joined(n, () => 'red', ' '),
      'SLOP',
      '2',
      'INORDER',
    ),
  TFIDF: (n) => search(`red|boot|${joined(1 + n / 8, (i) => `x${i}`)}`, 'SCORER', 'TFIDF'),
  HIGHLIGHT: (n) => search(`(filler)=>{$weight: 9}|${joined(n, (i) => `w${i}`)}`, 'HIGHLIGHT'),
  APPLY: (n) => aggregate('APPLY', sum(n), 'AS', 'x', 'SORTBY', '1', '@x'),
};

t.test('a search that would exhaust the budget is refused before it does the work', async (t) => {
  for (const [name, command] of Object.entries(COSTLY)) {
    t.ok(run(command(2)).reply[0] > 0, `${name}: a small one runs`);
    const { reply, granted } = run(command(800));
    t.match(reply, { error: /would take too long/ }, name);
    t.ok(granted < MAX_STEPS / 6, `${name}: refused after ${granted} steps`);
  }
});

t.test(
  'work that a filter, a page or an operator spares is not held against a search',
  async (t) => {
    for (const words of [
      search(`@g:{tag7} (${joined(800, () => '"red boot"')})`),
      search(
        joined(800, () => 'red', ' '),
        'SORTBY',
        'n',
      ),
      aggregate('APPLY', sum(800), 'AS', 'x', 'FILTER', '1', 'LIMIT', '0', '5'),
      aggregate('FILTER', '@n < 5', 'APPLY', sum(800), 'AS', 'x', 'SORTBY', '1', '@x'),
      aggregate('APPLY', `1 || ${sum(800)}`, 'AS', 'x', 'SORTBY', '1', '@x'),
    ])
      t.ok(run(words).reply[0] > 0, words.join(' ').slice(0, 50));
  },
);

t.test('a rare word is charged for its own documents, not for all matches', async (t) => {
  const { reply, granted } = run(search(`red ${joined(1000, (i) => `~w${i}`, ' ')}`));
  t.equal(reply[0], 6000);
  t.ok(granted < MAX_STEPS / 5, `${granted} steps`);
});
