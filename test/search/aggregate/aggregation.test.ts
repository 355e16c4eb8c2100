import t from 'tap';
import { Prng } from '../../../src/base/prng.ts';
import { mergeParts, partCommand } from '../../../src/commands/search/merge-parts.ts';
import { indexesOf } from '../../../src/search/contents/indexes.ts';
import { plain } from '../../commands/harness.ts';
import { randomAggregation } from '../../conformance/search/aggregations.ts';
import { dataset, INDEX } from '../../conformance/search/dataset.ts';
import { pick } from '../model.ts';
import { harnessWith, SHOP, wordsOf } from './shop.ts';

const [CREATE = '', ...WRITES] = SHOP;

/** Spreads the documents over two groups, and returns their answers. */
function answers(steps: string) {
  const words = wordsOf(`FT.AGGREGATE i * ${steps}`);
  const parts = [0, 1].map((group) => {
    const { h } = harnessWith([CREATE, ...WRITES.filter((_, i) => i % 2 === group)]);
    return JSON.parse(h.call(...partCommand(words)));
  });
  const merged = () =>
    plain(
      mergeParts(
        words,
        parts.map((part) => JSON.stringify(part)),
      ),
    );
  return { parts, merged };
}

t.test('a group sends only its first rows, or the states of its reducers', async (t) => {
  for (const steps of ['SORTBY 2 @stock DESC MAX 1 LOAD *', 'GROUPBY 0 REDUCE AVG 1 stock']) {
    const { parts, merged } = answers(steps);
    t.same(
      parts.map(({ rows }) => rows.length),
      [1, 1],
    );
    t.same(merged(), harnessWith().run(`FT.AGGREGATE i * ${steps}`));
  }
});

t.test('every kind of value survives the way to the merging node', async (t) => {
  const steps =
    'APPLY 0/0 APPLY -inf APPLY NULL APPLY split("a,b") APPLY "" SORTBY 1 @title LOAD 1 other';
  t.same(answers(steps).merged(), harnessWith().run(`FT.AGGREGATE i * ${steps}`));
});

t.test('a malformed answer is an error', async (t) => {
  const deep = Array.from({ length: 100_000 }, () => '*1');
  for (const row of [[], ['*9'], ['?'], ['j', '_', '#1'], ['*2', '$x', '*0'], ['#x'], deep]) {
    const { parts, merged } = answers('GROUPBY 0 REDUCE SUM 1 stock');
    parts[1].rows = [row];
    t.match(merged(), { error: /a group's answer/ }, row.slice(0, 3).join());
  }
});

t.test('a merge that needs too much memory is an error', async (t) => {
  const doubling = 'APPLY format("%s%s%s%s",@s,@s,@s,@s) AS s '.repeat(20);
  t.match(answers(`GROUPBY 0 APPLY "x" AS s ${doubling}`).merged(), { error: /too much memory/ });
});

t.test('replies and charges do not depend on the ids of the documents', async (t) => {
  const nodes = [true, false].map((isEager) => {
    const { h } = harnessWith([]);
    for (const words of dataset(new Prng(1, 1), 80)) {
      h.call(...words);
      if (isEager) h.call('FT.SEARCH', INDEX, '*');
    }
    // This one builds its index again, in another order.
    if (!isEager) indexesOf(h.keyspace).clear();
    h.call('FT.SEARCH', INDEX, '*');
    return h;
  });
  const [some, other] = nodes.map((h) => indexesOf(h.keyspace).find(INDEX).keys.text(5));
  t.not(some, other);
  const random = new Prng(2, 2);
  const fixed = [
    'APPLY matched_terms() AS m LIMIT 2 5',
    'GROUPBY 1 @color REDUCE RANDOM_SAMPLE 2 price 2 REDUCE FIRST_VALUE 1 stock',
  ].map(wordsOf);
  for (let i = 0; i < 60; i++) {
    const query = i < 2 ? 'run*|boot|@tags:{new}' : pick(random, ['*', 'run|boot', '@color:{red}']);
    const words = ['FT.AGGREGATE', INDEX, query, ...(fixed[i] ?? randomAggregation(random, query))];
    const [a, b] = nodes.map((h) => [h.call(...words), h.budget.spentSteps, h.budget.commandBytes]);
    t.same(a, b, words.join(' '));
  }
});
