/** FILTER, SKIPINITIALSCAN, TEMPORARY and SVS-VAMANA in FT.CREATE. */
import t from 'tap';
import { indexesOf } from '../../../src/search/contents/indexes.ts';
import { definedAt } from '../../../src/search/unscanned.ts';
import { blob } from '../../search/model.ts';
import { Harness } from '../harness.ts';

function session(level = 5) {
  const h = new Harness();
  h.keyspace.level = level;
  const run = (line, ...more) => h.call(...line.split(' '), ...more);
  const keys = (index = 'i') =>
    run(`FT.SEARCH ${index} * NOCONTENT SORTBY __key`).slice(1).join('');
  const info = (name) => {
    const all = run('FT.INFO i');
    return all[all.indexOf(name) + 1];
  };
  return { h, run, keys, info };
}

t.test('FILTER takes the hashes whose expression is true', async (t) => {
  for (const [filter, expected] of [
    ['@age>16', 'a'],
    ['@years>16', 'a'],
    ['@kind=="x"', 'ab'],
    ['@kind!="x"', 'c'],
    ['startswith(@__key, "b")', 'b'],
    ['!exists(@age)', 'cd'],
    ['@age>16 || @kind=="y"', 'ac'],
    ['@age || @kind', 'abc'],
    ['!(@age>16)', 'bcd'],
    ['@age + 1 > 0', 'ab'],
    ['@kind>1', ''],
  ]) {
    const { run, keys, info } = session();
    run('HSET a age 20 kind x');
    t.equal(run('FT.CREATE i FILTER', filter, 'SCHEMA', 'age', 'AS', 'years', 'NUMERIC'), 'OK');
    for (const line of ['b age 9 kind x', 'c kind y', 'd other 1']) run(`HSET ${line}`);
    t.same(
      [keys(), info('num_docs'), info('hash_indexing_failures')],
      [expected, expected.length, 0],
      filter,
    );
    t.same(info('index_definition').slice(4, 6), ['filter', filter]);
  }
});

t.test('a key enters and leaves with its values, and DD spares the others', async (t) => {
  const { run, keys } = session();
  run('FT.CREATE i ON JSON FILTER @n>1&&@kind=="x" SCHEMA $.n AS n NUMERIC');
  for (const key of 'abc') run(`JSON.SET ${key} $ {"n":2,"kind":"x"}`);
  t.equal(keys(), 'abc');
  run('JSON.SET a $.n 1');
  run('JSON.SET b $.kind "y"');
  t.equal(keys(), 'c');
  run('JSON.SET a $.n 3');
  run('FT.DROPINDEX i DD');
  t.same(run('KEYS *'), ['b']);
});

t.test('a field that expires changes the verdict before an entry deletes it', async (t) => {
  const { h, run, keys, info } = session();
  run('FT.CREATE i FILTER !exists(@hidden) SCHEMA t TAG');
  run('HSET a t x hidden 1');
  run('HPEXPIRE a 10 FIELDS 1 hidden');
  t.same([keys(), info('num_docs'), info('hash_indexing_failures')], ['', 0, 0]);
  h.pass(20);
  t.equal(keys(), 'a');
});

t.test(
  'SKIPINITIALSCAN leaves out a key until it is written, also after a new build',
  async (t) => {
    const { h, run, keys } = session();
    for (const key of 'ab') run(`HSET ${key} t x`);
    run('FT.CREATE i SKIPINITIALSCAN SCHEMA t TAG');
    t.equal(keys(), '');
    run('HSET b u 1');
    run('HSET c t x');
    t.equal(keys(), 'bc');
    indexesOf(h.keyspace).clear();
    t.equal(keys(), 'bc');
    run('FT.DROPINDEX i');
    run('FT.CREATE i SKIPINITIALSCAN SCHEMA t TAG');
    t.equal(keys(), '', 'the same words begin anew');
    run('FT.ALTER i SCHEMA ADD u TAG');
    t.equal(keys(), 'abc', 'FT.ALTER scans');
  },
);

t.test('a prefix is not taken for the option', async (t) => {
  const { run, keys } = session();
  for (const key of ['SKIPINITIALSCAN', 'b']) run(`HSET ${key} t x`);
  run('FT.CREATE i PREFIX 1 SKIPINITIALSCAN skipinitialscan SCHEMA t TAG');
  run('FT.ALTER i SCHEMA ADD u TAG');
  t.equal(keys(), 'SKIPINITIALSCAN');
});

t.test('the documents of a temporary index go with it', async (t) => {
  const { h, run } = session();
  const create = () => [run('FT.CREATE i PREFIX 1 d TEMPORARY 5 SCHEMA t TAG'), run('HSET d t x')];
  run('HSET other t x');
  create();
  run('FT.DROPINDEX i');
  t.same(run('KEYS *'), ['other']);
  create();
  const version = definedAt(h.keyspace, 'i');
  run('HSET d2 t x');
  const upTo = h.keyspace.index;
  run(`RAFT.INDEX-EXPIRE i ${version - 1} ${upTo}`);
  run(`RAFT.INDEX-SWEEP i ${upTo} last d d2`);
  t.same([run('FT._LIST'), run('DBSIZE')], [['i'], 3], 'entries for an earlier index do nothing');
  run('HSET d2 t y');
  run(`RAFT.INDEX-EXPIRE i ${version} ${upTo}`);
  t.same(run('FT._LIST'), []);
  run(`RAFT.INDEX-SWEEP i ${upTo} last d d2`);
  t.same(run('KEYS *').sort(), ['d2', 'other'], 'a write after the decision stays');
});

const VAMANA =
  'SCHEMA v VECTOR SVS-VAMANA 12 TYPE FLOAT32 DIM 1 DISTANCE_METRIC L2 COMPRESSION leanvec4x8 GRAPH_MAX_DEGREE 40 REDUCE 1';

t.test('SVS-VAMANA is an exact search, with its own attributes', async (t) => {
  const { run, info } = session();
  t.equal(run(`FT.CREATE i ${VAMANA}`), 'OK');
  for (const [i, key] of [...'abc'].entries()) run(`HSET ${key} v`, blob([i]));
  const search = (query) => run('FT.SEARCH i', query, 'NOCONTENT', 'PARAMS', '2', 'q', blob([1.9]));
  t.same(search('*=>[KNN 2 @v $q SEARCH_WINDOW_SIZE 5 USE_SEARCH_HISTORY ON]'), [2, 'c', 'b']);
  t.same(search('*=>[KNN 1 @v $q]=>{$SEARCH_BUFFER_CAPACITY: 9}'), [1, 'c']);
  t.same(search('@v:[VECTOR_RANGE 0.5 $q]=>{$EPSILON: 0.1; $SEARCH_WINDOW_SIZE: 5}'), [1, 'c']);
  t.equal(
    info('attributes')[0].slice(6).join(' '),
    'algorithm SVS-VAMANA data_type FLOAT32 dim 1 distance_metric L2 graph_max_degree 40 ' +
      'construction_window_size 200 compression LeanVec4x8 training_threshold 10240 search exact',
  );
});

t.test('bad options are refused', async (t) => {
  const { run } = session();
  for (const [words, error] of [
    ['FILTER @a> SCHEMA t TAG', /^Syntax error/],
    ['FILTER nothing(1) SCHEMA t TAG', /^Unknown function/],
    ['TEMPORARY -5 SCHEMA t TAG', /^Bad arguments for TEMPORARY/],
    [VAMANA.replace('leanvec4x8', 'zip'), /^Bad arguments for COMPRESSION/],
    [VAMANA.replace('REDUCE', 'M'), /^Bad arguments for SVS-VAMANA/],
  ])
    t.match(run(`FT.CREATE i ${words}`), { error });
});

t.test('feature level 4 refuses all of them as release 0.4 does', async (t) => {
  const { run } = session(4);
  for (const option of ['FILTER 1', 'TEMPORARY 5', 'SKIPINITIALSCAN'])
    t.same(run(`FT.CREATE i ${option} SCHEMA t TAG`), {
      error: `ERR FT.CREATE with ${option.split(' ')[0]} is not supported. See docs/search.md`,
    });
  const unknown = { error: 'Bad arguments for VECTOR: expected one of FLAT, HNSW' };
  t.same(run(`FT.CREATE i ${VAMANA}`), unknown);
  run('FT.CREATE i SCHEMA t TAG');
  t.same(run(`FT.ALTER i ${VAMANA.replace('SCHEMA', 'SCHEMA ADD')}`), unknown);
  t.same(run('FT.DROPINDEX i _FORCEKEEPDOCS'), { error: 'Unknown argument `_FORCEKEEPDOCS`' });
  t.same(run('FT.SEARCH i * LIMIT 0 1000001'), {
    error: 'Bad arguments for LIMIT: expected an integer from 0 to 1000000',
  });
});
