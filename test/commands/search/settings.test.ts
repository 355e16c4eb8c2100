import t from 'tap';
import { Config } from '../../../src/config/config.ts';
import { blob } from '../../search/model.ts';
import { Harness } from '../harness.ts';

function configured(limits: string) {
  const h = new Harness();
  const run = (line, ...more) => h.call(...line.split(' '), ...more);
  run(
    'FT.CREATE i SCHEMA g TAG n NUMERIC SORTABLE w TEXT v VECTOR FLAT 6 TYPE FLOAT32 DIM 1 DISTANCE_METRIC L2',
  );
  for (const n of [7, 8, 9]) run(`HSET k${n} g yes n ${n} w word v`, blob([n]));
  t.equal(run(`RAFT.DATA-LIMITS ${limits}`), 'OK');
  return run;
}

t.test('search-default-dialect holds for a query without DIALECT', async (t) => {
  for (const [dialect, found] of [
    [1, 3],
    [2, 0],
  ]) {
    const run = configured(`searchDefaultDialect=${dialect}`);
    const query = '-@g:{x} @n:[1 5]';
    t.equal(run('FT.SEARCH i', query)[0], found);
    t.equal(run('FT.AGGREGATE i', query)[0], found);
    t.equal(run('FT.PROFILE i SEARCH QUERY', query)[0][0], found);
    t.equal(run('FT.EXPLAINCLI i', query)[0], dialect === 1 ? 'NOT{' : 'INTERSECT {');
    t.equal(run('FT.SEARCH i', query, 'DIALECT', '1')[0], 3);
  }
});

t.test('search-max-search-results refuses a larger LIMIT, and ends the pages', async (t) => {
  const run = configured('searchMaxSearchResults=2');
  t.same(run('FT.SEARCH i * NOCONTENT'), [3, 'k7', 'k8']);
  t.same(run('FT.SEARCH i * NOCONTENT LIMIT 1 2'), [3, 'k8']);
  t.same(run('FT.SEARCH i * LIMIT 0 3'), { error: 'LIMIT exceeds maximum of 2' });
  t.same(run('FT.SEARCH i * LIMIT 3 1'), { error: 'OFFSET exceeds maximum of 2' });
  t.equal(run('FT.HYBRID i SEARCH word VSIM @v $q PARAMS 2 q', blob([1]))[3].length, 2);
  t.equal(run('FT.AGGREGATE i * LOAD 1 n').length, 4);
  t.equal(
    configured('searchMaxSearchResults=-1')('FT.SEARCH i * NOCONTENT LIMIT 0 2000000').length,
    4,
  );
  t.same(configured('searchMinPrefix=1')('FT.SEARCH i * LIMIT 0 2000000'), {
    error: 'LIMIT exceeds maximum of 1000000',
  });
});

t.test('search-max-aggregate-results ends the rows', async (t) => {
  const run = configured('searchMaxAggregateResults=2');
  t.same(run('FT.AGGREGATE i * LOAD 1 n'), [3, ['n', '7'], ['n', '8']]);
  t.same(run('FT.AGGREGATE i * SORTBY 2 @n DESC'), [3, ['n', '9'], ['n', '8']]);
  t.same(run('FT.AGGREGATE i * GROUPBY 0 REDUCE COUNT 0 AS c'), [1, ['c', '3']]);
  t.same(run('FT.AGGREGATE i * LIMIT 0 3'), { error: 'LIMIT exceeds maximum of 2' });
});

t.test('a pattern below search-min-prefix finds nothing', async (t) => {
  const run = configured('searchMinPrefix=3');
  const queries = ['wo*', 'wor*', '*rd', '@g:{ye*}', '@g:{yes*}', '@g:{ye* | yes}', '-wo*'];
  t.same(
    queries.map((query) => run('FT.SEARCH i', query)[0]),
    [0, 3, 0, 0, 3, 3, 3],
  );
});

t.test('a value that would change answers, and cannot work, is refused', async (t) => {
  for (const [name, usual, other] of [
    ['search-min-stem-len', '4', '3'],
    ['search-multi-text-slop', '100', '1'],
    ['search-max-prefix-expansions', '100000', '199'],
  ]) {
    t.equal(new Config().assign(name, usual), null);
    t.type(new Config().assign(name, other), 'string');
  }
});
