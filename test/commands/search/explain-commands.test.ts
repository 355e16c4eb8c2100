/** FT.EXPLAIN and FT.PROFILE. */
import t from 'tap';
import { Prng } from '../../../src/base/prng.ts';
import { blob, creation, randomSearch, randomWrite } from '../../search/model.ts';
import { SEED } from '../../support/seed.ts';
import { Harness, plain } from '../harness.ts';

const h = new Harness();
const run = (line, ...more) => h.call(...line.split(' '), ...more);
run(
  'FT.CREATE i SCHEMA w TEXT t TAG INDEXMISSING n NUMERIC SORTABLE g GEO v VECTOR FLAT 6 TYPE FLOAT32 DIM 1 DISTANCE_METRIC L2',
);
for (const [n, word] of ['hello', 'world', 'hello'].entries())
  run(`HSET k${n} w ${word} t x n ${n} v`, blob([n]));
const VECTOR = ['PARAMS', '2', 'q', blob([0])];

t.test('a query is explained in the notation of Redis', async (t) => {
  const from = '`$q` in vector index associated with field @v';
  for (const [query, lines] of [
    ['*', ['<WILDCARD>']],
    ['the', ['<empty>']],
    ['@w:runs', ['@w:UNION {', '  @w:runs', '  @w:+run(expanded)', '  @w:run(expanded)', '}']],
    ['"big cat"', ['EXACT {', '  big', '  cat', '}']],
    ['-@t:{a | b*}', ['NOT{', '  TAG:@t {', '    a', '    PREFIX{b*}', '  }', '}']],
    [
      '@n:[(1 inf] | ismissing(@t)',
      ['UNION {', '  NUMERIC {1.000000 < @n <= inf}', '  ISMISSING{t}', '}'],
    ],
    ['~%cat%', ['OPTIONAL{', '  FUZZY{cat}', '}']],
    [
      '(ab* *cd)=>{$slop: 1; $weight: 2}',
      [
        'INTERSECT {',
        '  PREFIX{ab*}',
        '  SUFFIX{*cd}',
        '} => { $weight: 2; $slop: 1; $inorder: false; }',
      ],
    ],
    ['@g:[1 2.5 3 km]', ['GEO g:{1.000000,2.500000 --> 3.000000 km}']],
    [
      '*=>[KNN 2 @v $q]',
      [`VECTOR {K=2 nearest vectors to ${from}, yields distance as \`__v_score\`}`],
    ],
    [
      'ab*=>[KNN 2 @v $q AS d]',
      [
        'VECTOR {',
        '  PREFIX{ab*}',
        `} => {K=2 nearest vectors to ${from}, yields distance as \`d\`}`,
      ],
    ],
    [
      '@v:[VECTOR_RANGE 0.1 $q]',
      [`VECTOR {Vectors that are within 0.1 distance radius from ${from}}`],
    ],
  ]) {
    const rest = [query, ...VECTOR, 'DIALECT', '2'];
    t.equal(run('FT.EXPLAIN i', ...rest), `${lines.join('\n')}\n`);
    t.same(run('FT.EXPLAINCLI i', ...rest), [...lines, '']);
  }
});

t.test('it takes the options of a search or an aggregation, and has their errors', async (t) => {
  t.equal(run('FT.EXPLAIN i cats VERBATIM LIMIT 0 1'), 'cats\n');
  t.equal(run('FT.EXPLAIN i * GROUPBY 1 @t'), '<WILDCARD>\n');
  for (const rest of ['none *', 'i (', 'i * WHAT'])
    t.same(run(`FT.EXPLAIN ${rest}`), run(`FT.SEARCH ${rest}`));
  t.same(run('FT.EXPLAINCLI i @t:{$p} PARAMS 2 p', 'a\r\nb')[1], '  a\\r\\nb');
});

const counted = (type, count, ...term) => [
  'Type',
  type,
  ...term,
  'Estimated number of matches',
  count,
];
const stage = (type, rows) => ['Type', type, 'Results processed', rows];

t.test('a profile counts conditions and stages, and has no times in a log entry', async (t) => {
  const words = ['i', 'SEARCH', 'QUERY', 'hello -@n:[0 0]', 'VERBATIM', 'NOCONTENT'];
  const not = [...counted('NOT', 2), 'Child iterator', counted('NUMERIC', 1, 'Term', '0 - 0')];
  const tree = [
    ...counted('INTERSECT', 1),
    'Child iterators',
    [counted('TEXT', 2, 'Term', 'hello'), not],
  ];
  const stages = [stage('Index', 1), stage('Sorter', 1), stage('Loader', 1)];
  const group = [
    'Warning',
    ['None'],
    'Iterators profile',
    tree,
    'Result processors profile',
    stages,
  ];
  const profile = ['Shards', [group], 'Coordinator', []];
  t.same(run('FT.PROFILE', ...words), [[1, 'k2'], profile]);
  t.same(plain(h.reply('FT.PROFILE', ...words).resp3), ['Results', [1, 'k2'], 'Profile', profile]);
  const [rows, [, [aggregated]]] = run(
    'FT.PROFILE i AGGREGATE LIMITED QUERY hello FILTER @n>0 GROUPBY 1 @n',
  );
  t.same(rows, [1, ['n', '2']]);
  t.same(aggregated[3], counted('UNION', 2));
  t.same(aggregated[5], [stage('Index', 2), stage('Filter', 1), stage('Grouper', 1)]);
  const hybrid = run('FT.PROFILE i HYBRID QUERY SEARCH world VSIM @v $q', ...VECTOR);
  t.same(hybrid.slice(0, 8), run('FT.HYBRID i SEARCH world VSIM @v $q', ...VECTOR));
  t.match(hybrid[8][1][0], ['SEARCH', Array, 'VSIM', Array]);
});

t.test('a malformed profile is refused', async (t) => {
  t.match(run('FT.PROFILE i PUFFIN QUERY *'), { error: /^No `SEARCH`/ });
  t.match(run('FT.PROFILE i SEARCH * NOCONTENT'), { error: /QUERY keyword/ });
  t.match(run('FT.PROFILE i AGGREGATE QUERY * WITHCURSOR'), { error: /cursor/ });
});

t.test('any search has the same result under a profile, and can be explained', async (t) => {
  const random = new Prng(SEED, 1);
  h.call(...creation('HASH'));
  for (let i = 0; i < 60; i++) h.call(...randomWrite(random, `d:${i}`));
  for (let i = 0; i < 200 * Number(process.env['ROUNDS'] ?? 1); i++) {
    const [command, index, ...rest] = randomSearch(random, 'HASH').words;
    t.same(
      h.call('FT.PROFILE', index, 'SEARCH', 'QUERY', ...rest)[0],
      h.call(command, index, ...rest),
    );
    t.type(h.call('FT.EXPLAIN', index, ...rest), 'string');
  }
});
