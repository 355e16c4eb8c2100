import t from 'tap';
import { harnessWith } from '../aggregate/shop.ts';
import { blob } from '../model.ts';

/** For `shoes` the ranking is a, b, d. By distance from the query's vector it is d, c, b, a. */
function hybrid(metric = 'L2') {
  const { h, run } = harnessWith([
    `FT.CREATE i SCHEMA body TEXT kind TAG v VECTOR FLAT 6 TYPE FLOAT32 DIM 2 DISTANCE_METRIC ${metric}`,
  ]);
  h.call('HSET', 'a', 'body', 'shoes', 'kind', 'x', 'v', blob([0, 3]));
  h.call('HSET', 'b', 'body', 'red shoes', 'kind', 'x', 'v', blob([3, 0]));
  h.call('HSET', 'c', 'body', 'hat', 'kind', 'y', 'v', blob([1, 1]));
  h.call('HSET', 'd', 'body', 'big red shoes', 'kind', 'y', 'v', blob([1, 0]));
  const reply = (line) => run(`FT.HYBRID i ${line} PARAMS 2 v`, blob([1, 0]));
  const rows = (rest) => {
    const whole = reply(`SEARCH shoes VSIM @v $v ${rest}`);
    return whole.error ?? whole[3];
  };
  const keys = (rest) =>
    rows(`${rest} LOAD 1 @__key`)
      .map(([, key]) => key)
      .join('');
  return { h, run, reply, rows, keys };
}

const shown = (score: number): string => String(Number(score.toPrecision(12)));
const scored = (key, score) => ['__key', key, '__score', shown(score)];

t.test('by default, ranks are fused with the constant 60', async (t) => {
  const results = [
    scored('d', 1 / 63 + 1 / 61),
    scored('a', 1 / 61 + 1 / 64),
    scored('b', 1 / 62 + 1 / 63),
    scored('c', 1 / 62),
  ];
  t.same(hybrid().reply('SEARCH shoes VSIM @v $v'), [
    ...['total_results', 4, 'results', results],
    ...['warnings', [], 'execution_time', '0'],
  ]);
});

t.test('a read tells how long it took', async (t) => {
  const { h, reply } = hybrid();
  const times = [10, 12.5];
  h.clock = () => times.shift() ?? 0;
  t.same(reply('SEARCH shoes VSIM @v $v').slice(-2), ['execution_time', '2.5']);
});

t.test('K, RADIUS, FILTER and WINDOW choose what each query contributes', async (t) => {
  const { rows, keys } = hybrid();
  t.equal(keys('KNN 4 K 1 EF_RUNTIME 5'), 'dab');
  t.equal(keys('RANGE 2 RADIUS 1'), 'dabc');
  t.equal(keys('RANGE 2 RADIUS 5 FILTER @kind:{x}'), 'bad');
  t.equal(keys('KNN 2 K 1 FILTER 3 @kind:{x} POLICY ADHOC'), 'bad');
  t.same(rows('RANGE 2 RADIUS inf COMBINE RRF 4 WINDOW 1 CONSTANT 1'), [
    scored('a', 0.5),
    scored('d', 0.5),
  ]);
});

t.test('LINEAR weighs the scores, which YIELD_SCORE_AS shows', async (t) => {
  const { run, reply } = hybrid();
  const text = Number(run('FT.SEARCH i hat WITHSCORES NOCONTENT')[2]);
  const [, , , rows] = reply(
    'SEARCH hat YIELD_SCORE_AS t VSIM @v $v KNN 2 K 2 YIELD_SCORE_AS n ' +
      'COMBINE LINEAR 6 ALPHA 2 BETA 3 YIELD_SCORE_AS s',
  );
  t.same(rows, [
    ['t', shown(text), '__key', 'c', 's', shown(2 * text + 1.5), 'n', '0.5'],
    ['__key', 'd', 's', '3', 'n', '1'],
  ]);
});

t.test('each metric has its vector score', async (t) => {
  const scores = (metric) =>
    hybrid(metric)
      .rows('YIELD_SCORE_AS n SORTBY 1 @__key MAX 2')
      .map((row) => row.at(-1));
  t.same(scores('L2'), [shown(1 / 11), '0.2']);
  t.same(scores('COSINE'), ['0.5', '1']);
  t.same(scores('IP'), ['1', '-0.5']);
});

t.test('the steps run on the fused rows', async (t) => {
  const { reply, rows } = hybrid();
  t.same(rows('LOAD 2 @kind @__score LIMIT 3 1'), [['__score', shown(1 / 62), 'kind', 'y']]);
  t.same(rows('GROUPBY 1 @kind REDUCE COUNT 0 AS n SORTBY 2 @kind DESC'), [
    ['kind', 'y', 'n', '2'],
    ['kind', 'x', 'n', '2'],
  ]);
  const filtered = reply(
    '2 SEARCH shoes VSIM @v $v FILTER * FILTER @body=="hat" LOAD 1 @body NOSORT',
  );
  t.same(filtered.slice(0, 4), ['total_results', 1, 'results', [['body', 'hat']]]);
});

t.test('a wrong clause is refused', async (t) => {
  const { reply, rows } = hybrid();
  t.match(reply('SEARCH shoes VSIM @kind $v'), { error: /Expected a VECTOR field/ });
  t.match(reply('SEARCH `*=>[KNN 1 @v $v]` VSIM @v $v'), { error: /Vector expressions/ });
  t.match(rows('KNN 2 EF_RUNTIME 1'), /Missing required argument K/);
  t.match(rows('KNN 4 K 1 K 2'), /Duplicate K/);
  t.match(rows('COMBINE LINEAR 2 ALPHA 1'), /Missing value for BETA/);
  t.match(rows('COMBINE RRF 2 ALPHA 1'), /Unknown argument `ALPHA` in RRF/);
  t.match(rows('NOSORT SORTBY 1 @__key'), /NOSORT is not allowed with SORTBY/);
  t.match(rows('DIALECT 2'), /not supported/);
});
