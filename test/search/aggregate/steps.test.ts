import t from 'tap';
import { plain } from '../../commands/harness.ts';
import { harnessWith, wordsOf } from './shop.ts';

/** The replies are those of Redis 8.0. */
const RECORDED: Record<string, [steps: string, reply: unknown][]> = {
  'LOAD gives stored values, and a SORTABLE field is there without it': [
    [
      'LOAD 4 @price stock __key other SORTBY 1 @__key',
      [
        4,
        ['price', '1.5', 'stock', '3', '__key', 'a'],
        ['price', '2', 'stock', '4', '__key', 'b', 'other', '7'],
        ['price', '2', 'stock', '10', '__key', 'c'],
        ['__key', 'd'],
      ],
    ],
    [
      'LOAD 3 @title AS t SORTBY 1 @title MAX 2',
      [4, ['t', 'Boots', 'title', 'boots'], ['t', 'Cap', 'title', 'cap']],
    ],
    ['SORTBY 1 @color MAX 2 LOAD 1 color', [4, ['color', 'blue'], ['color', 'Red']]],
    [
      'SORTBY 2 @stock DESC MAX 1 LOAD *',
      [
        4,
        [
          'stock',
          '10',
          'title',
          'Cap',
          'body',
          'hat',
          'color',
          'blue',
          'tags',
          'z,y',
          'price',
          '2',
        ],
      ],
    ],
    [
      'LOAD * SORTBY 1 @title MAX 1 APPLY `@stock + 1` AS other',
      [
        4,
        ['title', 'Boots', 'stock', '04', 'other', '5', 'color', 'red', 'tags', 'y', 'price', '2'],
      ],
    ],
    [
      'SORTBY 1 @price MAX 1 APPLY `@price * 2` AS price APPLY `1 + 1`',
      [4, ['price', '3', '1 + 1', '2']],
    ],
  ],
  'SORTBY puts missing values last, and its last direction also orders ties': [
    [
      'LOAD 1 __key SORTBY 2 @price ASC',
      [
        4,
        ['__key', 'a', 'price', '1.5'],
        ['__key', 'b', 'price', '2'],
        ['__key', 'c', 'price', '2'],
        ['__key', 'd'],
      ],
    ],
    [
      'LOAD 1 __key SORTBY 2 @price DESC',
      [
        4,
        ['__key', 'c', 'price', '2'],
        ['__key', 'b', 'price', '2'],
        ['__key', 'a', 'price', '1.5'],
        ['__key', 'd'],
      ],
    ],
    [
      'SORTBY 4 @price DESC @title ASC LIMIT 1 2',
      [4, ['price', '2', 'title', 'cap'], ['price', '1.5', 'title', 'red shoes']],
    ],
  ],
  'LIMIT joins the SORTBY before it': [
    ['SORTBY 1 @stock FILTER `@stock > 3` LIMIT 0 2', [4, ['stock', '4']]],
    ['LIMIT 1 1 SORTBY 1 @stock', [4, ['stock', '4']]],
    ['SORTBY 1 @stock MAX 2 GROUPBY 0 REDUCE SUM 1 stock AS s', [1, ['s', '7']]],
    ['LIMIT 0 0', [4]],
    ['GROUPBY 1 @color LIMIT 0 0', [3]],
  ],
  'GROUPBY takes missing values as null, and each element of a list': [
    [
      'GROUPBY 1 @color REDUCE COUNT 0 SORTBY 1 @color',
      [
        3,
        ['color', null, '__generated_aliascount', '1'],
        ['color', 'blue', '__generated_aliascount', '1'],
        ['color', 'red', '__generated_aliascount', '2'],
      ],
    ],
    [
      'LOAD 1 tags FILTER exists(@tags) APPLY split(@tags) AS tag GROUPBY 2 @tag @price REDUCE COUNT 0 AS n SORTBY 2 @tag @price',
      [
        4,
        ['tag', 'x', 'price', '1.5', 'n', '1'],
        ['tag', 'y', 'price', '1.5', 'n', '1'],
        ['tag', 'y', 'price', '2', 'n', '2'],
        ['tag', 'z', 'price', '2', 'n', '1'],
      ],
    ],
    [
      'GROUPBY 1 @price REDUCE COUNT 0 AS n GROUPBY 1 @n REDUCE COUNT 0 AS m SORTBY 1 @n',
      [2, ['n', '1', 'm', '2'], ['n', '2', 'm', '1']],
    ],
    ['FILTER 0 GROUPBY 0 REDUCE COUNT 0', [0]],
  ],
  'reducers skip what they cannot use': [
    ['GROUPBY 0 REDUCE SUM 1 @stock', [1, ['__generated_aliassumstock', '17']]],
    ['GROUPBY 0 REDUCE SUM 1 body AS r', [1, ['r', 'nan']]],
    ['GROUPBY 0 REDUCE AVG 1 @stock', [1, ['__generated_aliasavgstock', '5.66666666667']]],
    ['GROUPBY 0 REDUCE AVG 1 body AS r', [1, ['r', 'nan']]],
    ['GROUPBY 0 REDUCE MIN 1 @stock', [1, ['__generated_aliasminstock', '3']]],
    ['GROUPBY 0 REDUCE MIN 1 body AS r', [1, ['r', 'inf']]],
    ['GROUPBY 0 REDUCE MAX 1 @stock', [1, ['__generated_aliasmaxstock', '10']]],
    ['GROUPBY 0 REDUCE MAX 1 body AS r', [1, ['r', '-inf']]],
    ['GROUPBY 0 REDUCE STDDEV 1 @stock', [1, ['__generated_aliasstddevstock', '3.7859388972']]],
    ['GROUPBY 0 REDUCE STDDEV 1 body AS r', [1, ['r', '0']]],
    ['GROUPBY 0 REDUCE QUANTILE 2 stock 0.5 AS r', [1, ['r', '4']]],
    ['GROUPBY 0 REDUCE QUANTILE 2 stock 0 AS r', [1, ['r', '3']]],
    ['GROUPBY 0 REDUCE QUANTILE 3 stock 1 10 AS r', [1, ['r', '10']]],
    ['GROUPBY 0 REDUCE QUANTILE 2 body 1 AS r', [1, ['r', 'nan']]],
    ['GROUPBY 0 REDUCE COUNT_DISTINCT 1 price AS r', [1, ['r', '2']]],
    ['GROUPBY 0 REDUCE COUNT_DISTINCTISH 1 title AS r', [1, ['r', '3']]],
    ['GROUPBY 0 REDUCE TOLIST 1 place AS r', [1, ['r', ['10,20']]]],
    ['GROUPBY 0 REDUCE FIRST_VALUE 1 title AS r', [1, ['r', 'red shoes']]],
    ['GROUPBY 0 REDUCE FIRST_VALUE 4 title BY stock DESC AS r', [1, ['r', 'cap']]],
    ['GROUPBY 0 REDUCE FIRST_VALUE 3 stock BY title AS r', [1, ['r', '4']]],
    ['GROUPBY 0 REDUCE RANDOM_SAMPLE 2 stock 5 AS r', [1, ['r', ['3', '4', '10']]]],
  ],
  'a wrong step is refused': [
    ['LOAD 1 price foo', { error: 'Unknown argument `foo` at position 4 for <main>' }],
    ['LOAD x', { error: 'Bad arguments for LOAD: Expected number of fields or `*`' }],
    ['LOAD 2 a AS', { error: 'LOAD path AS name - must be accompanied with NAME' }],
    ['GROUPBY 1 @price LOAD 1 a', { error: 'LOAD cannot be applied after projectors or reducers' }],
    [
      'GROUPBY 1 price',
      { error: 'Bad arguments for GROUPBY: Unknown property `price`. Did you mean `@price`?' },
    ],
    ['GROUPBY 1 @none', { error: 'No such property `none`' }],
    ['GROUPBY 2 @price @price', { error: 'Property `price` specified more than once' }],
    ['GROUPBY 1 @price SORTBY 1 @stock', { error: 'Property `stock` not loaded nor in schema' }],
    ['GROUPBY 0 REDUCE NONE 0', { error: 'No such reducer: NONE' }],
    ['GROUPBY 0 REDUCE COUNT 1 a', { error: 'Count accepts 0 values only' }],
    ['GROUPBY 0 REDUCE SUM 0', { error: 'Missing arguments for SUM' }],
    [
      'GROUPBY 0 REDUCE SUM 1 none',
      { error: 'Property is not present in document or pipeline: `none`' },
    ],
    ['GROUPBY 0 REDUCE QUANTILE 2 price 2', { error: 'Percentage must be between 0.0 and 1.0' }],
    ['GROUPBY 0 REDUCE RANDOM_SAMPLE 2 price 1001', { error: 'Sample size too large' }],
    ['SORTBY 1 price', { error: 'MISSING ASC or DESC after sort field (price)' }],
    [
      'SORTBY 1 @price SORTBY 1 @stock',
      { error: 'Multiple SORTBY steps are not allowed. Sort multiple fields in a single step' },
    ],
    ['LIMIT 1 0', { error: 'The `offset` of the LIMIT must be 0 when `num` is 0' }],
    ['LIMIT 0 x', { error: 'LIMIT needs two numeric arguments' }],
    ['LIMIT 0 9999999999', { error: 'LIMIT exceeds maximum of 2147483648' }],
    ['APPLY 1 AS', { error: 'AS needs argument' }],
    ['RETURN 1 a', { error: 'RETURN is not supported on FT.AGGREGATE' }],
  ],
};

for (const [title, cases] of Object.entries(RECORDED))
  t.test(title, async (t) => {
    const { run } = harnessWith();
    for (const [steps, reply] of cases) t.same(run(`FT.AGGREGATE i * ${steps}`), reply, steps);
  });

const numbered = (count: number, fields: (i: number) => string): string[] => [
  'FT.CREATE i SCHEMA n NUMERIC s TAG',
  ...Array.from({ length: count }, (_, i) => `HSET k${i} ${fields(i)}`),
];

t.test('the reply in RESP3 is a map', async (t) => {
  const { h } = harnessWith();
  t.same(plain(h.reply(...wordsOf('FT.AGGREGATE i * SORTBY 1 @price MAX 1')).resp3), [
    ...['attributes', [], 'format', 'STRING'],
    ...['results', [['extra_attributes', ['price', '1.5'], 'values', []]]],
    ...['total_results', 4, 'warning', []],
  ]);
});

t.test('an error in any row that is read fails the command', async (t) => {
  const { run } = harnessWith();
  t.match(run('FT.AGGREGATE i * FILTER @price>1'), {
    error: /using EXISTS if applicable for price/,
  });
  t.same(run('FT.AGGREGATE i * FILTER @price>1.5 LIMIT 0 1'), [4, ['price', '2']]);
});

t.test('matched_terms has the words, stems and tags that a document has', async (t) => {
  const { run } = harnessWith();
  const query = '`(running|boots|none) @color:{red} -cap`';
  t.same(run(`FT.AGGREGATE i ${query} APPLY matched_terms() AS m DIALECT 2`), [
    2,
    ['m', ['running', '+run', 'red']],
    ['m', ['boots', '+boot', 'red']],
  ]);
  t.same(run('FT.AGGREGATE i sho* APPLY matched_terms(1) AS m'), [1, ['m', ['shoes']]]);
});

t.test('ADDSCORES adds the scores of FT.SEARCH', async (t) => {
  const { run } = harnessWith();
  const score = Number(run('FT.SEARCH i shoes WITHSCORES NOCONTENT')[2]);
  t.same(run('FT.AGGREGATE i shoes ADDSCORES'), [
    1,
    ['__score', `${Number(score.toPrecision(12))}`],
  ]);
});

t.test('WITHCOUNT leaves the filtered rows out of the total', async (t) => {
  const { run } = harnessWith();
  t.same(run('FT.AGGREGATE i * WITHCOUNT FILTER exists(@price) LIMIT 0 1'), [3, ['price', '1.5']]);
  t.same(run('FT.AGGREGATE i * WITHCOUNT GROUPBY 1 @price FILTER @price>1.5 LIMIT 0 0'), [1]);
});

t.test('SORTBY keeps ten rows, and finds them among many', async (t) => {
  const { run } = harnessWith(numbered(500, (i) => `n ${(i * 7) % 500}`));
  const top = Array.from({ length: 10 }, (_, i) => ['n', `${499 - i}`]);
  t.same(run('FT.AGGREGATE i * SORTBY 2 @n DESC'), [500, ...top]);
});

t.test('COUNT_DISTINCTISH is close to the count', async (t) => {
  const { run } = harnessWith(numbered(2000, (i) => `n ${i} s v${i % 300}`));
  const reducers = 'REDUCE COUNT_DISTINCTISH 1 n AS n REDUCE COUNT_DISTINCTISH 1 s AS s';
  const [, [, n, , s]] = run(`FT.AGGREGATE i * GROUPBY 0 ${reducers}`);
  t.ok(Math.abs(n / 2000 - 1) < 0.15 && Math.abs(s / 300 - 1) < 0.15, `${n} and ${s}`);
});

t.test('RANDOM_SAMPLE draws each value about equally often', async (t) => {
  const { run } = harnessWith(numbered(20, (i) => `n ${i}`));
  const counts = new Array(20).fill(0);
  for (let round = 0; round < 500; round++)
    for (const n of run('FT.AGGREGATE i * GROUPBY 0 REDUCE RANDOM_SAMPLE 2 n 4')[1][1]) counts[n]++;
  t.equal(
    counts.reduce((a, b) => a + b),
    2000,
  );
  t.ok(
    counts.every((count) => count > 60 && count < 140),
    `${counts}`,
  );
});

t.test('sums lose nothing to rounding or overflow', async (t) => {
  const reduced = (reducer, ...numbers) =>
    harnessWith(numbered(numbers.length, (i) => `n ${numbers[i]}`)).run(
      `FT.AGGREGATE i * GROUPBY 0 REDUCE ${reducer} 1 n`,
    )[1][1];
  t.equal(reduced('SUM', 1e100, 1, -1e100), '1');
  t.equal(reduced('SUM', 1e308, 1e308, -1e308), '1e+308');
  t.equal(reduced('SUM', 2 ** 53, 1, 1e-20), '9007199254740994');
  t.equal(reduced('SUM', 'inf', 1, '-inf'), 'nan');
  t.equal(reduced('STDDEV', 0.1, 0.1, 0.1), '0');
  t.equal(reduced('STDDEV', 1e15 + 1, 1e15 + 2, 1e15 + 3), '1');
});

t.test('JSON gives its first match, and from dialect 3 on all', async (t) => {
  const json = '{"n":2.0,"t":["x","y"],"ok":true,"no":null}';
  const { run } = harnessWith([
    'FT.CREATE i ON JSON SCHEMA $.n AS n NUMERIC SORTABLE $.t[*] AS t TAG',
    `JSON.SET a $ ${json}`,
  ]);
  t.same(run('FT.AGGREGATE i * LOAD *'), [1, ['$', json]]);
  t.same(run('FT.AGGREGATE i * LOAD 8 t $.t $.ok AS ok $.no $.none __key APPLY @n*2 AS m'), [
    1,
    ['t', 'x', '$.t', '["x","y"]', 'ok', '1', '$.no', null, '__key', 'a', 'n', '2', 'm', '4'],
  ]);
  t.same(run('FT.AGGREGATE i * LOAD 1 t APPLY upper(@t) AS u DIALECT 3'), [
    1,
    ['t', '["x","y"]', 'u', 'X'],
  ]);
});

t.test('memory counts for what is kept, and for one row of all that pass', async (t) => {
  const { h, run } = harnessWith(numbered(300, (i) => `n ${i} s ${'x'.repeat(10_000)}${i}`));
  const tooLarge = { error: /too much memory/ };
  h.entryBytes = 2_000_000;
  const scan = 'FT.AGGREGATE i * LOAD 1 s APPLY upper(@s) AS u';
  t.same(run(`${scan} GROUPBY 0 REDUCE COUNT 0 AS c`), [1, ['c', '300']]);
  t.equal(run(`${scan} SORTBY 2 @n DESC MAX 1`)[0], 300);
  t.match(run(scan), tooLarge);
  t.match(run(`${scan} GROUPBY 1 @u LIMIT 0 0`), tooLarge);
  t.match(run(`${scan} GROUPBY 0 REDUCE COUNT_DISTINCT 1 u`), tooLarge);
  t.match(run(`${scan} ${'APPLY format("%s%s",@u,@u) AS u '.repeat(40)} LIMIT 0 1`), tooLarge);
});

t.test('lists with too many combinations are refused before the first is made', async (t) => {
  const { run } = harnessWith(numbered(1, () => `s ${'a,'.repeat(1000)}`));
  const lists = [...'abcd'].map((name) => `APPLY split(@s) AS ${name}`).join(' ');
  t.match(run(`FT.AGGREGATE i * LOAD 1 s ${lists} GROUPBY 4 @a @b @c @d`), { error: /too long/ });
});
