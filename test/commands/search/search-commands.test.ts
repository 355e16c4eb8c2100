import t from 'tap';
import { blob } from '../../search/model.ts';
import { Harness, plain } from '../harness.ts';

const utf8 = (text) => Buffer.from(text).latin1Slice();

function indexed(definition: string, ...writes: string[]) {
  const h = new Harness();
  const run = (line, ...more) => h.call(...utf8(line).split(' '), ...more);
  for (const line of [`FT.CREATE i ${definition}`, ...writes]) run(line);
  const keys = (query, ...more) => {
    const reply = run('FT.SEARCH i', utf8(query), 'NOCONTENT', ...more);
    return reply.error ?? reply.slice(1).join('');
  };
  return { h, run, keys };
}

t.test('a reply has the whole hash, or the fields of RETURN', async (t) => {
  const { h, run } = indexed('SCHEMA price AS p NUMERIC', 'HSET a name x price 2');
  t.same(run('FT.SEARCH i *'), [1, 'a', ['name', 'x', 'price', '2']]);
  t.same(run('FT.SEARCH i * RETURN 5 p name AS n none'), [1, 'a', ['p', '2', 'n', 'x']]);
  t.same(run('FT.SEARCH i * RETURN 0 SORTBY p WITHSORTKEYS'), [1, 'a', '#2']);
  t.same(plain(h.reply('FT.SEARCH', 'i', '*', 'RETURN', '1', 'p').resp3), [
    ...['attributes', [], 'format', 'STRING'],
    ...['results', [['id', 'a', 'extra_attributes', ['p', '2'], 'values', []]]],
    ...['total_results', 1, 'warning', []],
  ]);
});

t.test('JSON comes as its first match, and from dialect 3 on as all', async (t) => {
  const { run, keys } = indexed(
    'ON JSON SCHEMA $.t[*] AS t TAG',
    'JSON.SET a $ {"t":["x,y",true,null]}',
  );
  t.same(run('FT.SEARCH i @t:{true}'), [1, 'a', ['$', '{"t":["x,y",true,null]}']]);
  t.same(run('FT.SEARCH i * RETURN 2 t $.t[1]'), [1, 'a', ['t', 'x,y', '$.t[1]', 'true']]);
  t.same(run('FT.SEARCH i * RETURN 1 t DIALECT 3'), [1, 'a', ['t', '["x,y",true,null]']]);
  t.same([keys('@t:{x}'), keys('@t:{x\\,y}')], ['', 'a']);
});

t.test('tags follow SEPARATOR, CASESENSITIVE and INDEXEMPTY', async (t) => {
  const { keys } = indexed(
    'SCHEMA t TAG SEPARATOR | t AS c TAG CASESENSITIVE INDEXEMPTY',
    'HSET a t Voilà|ÄÖ,Я',
    'HSET b t ',
  );
  t.same(
    ['@t:{VOILÀ}', '@t:{"äö,я"}', '@c:{Я}', '@c:{я}', '@c:{""}'].map((query) => keys(query)),
    ['a', 'a', 'a', '', 'b'],
  );
  t.equal(keys('@t:{$p}', 'PARAMS', '2', 'p', utf8('äö,я')), 'a');
});

t.test('words skip stop words, and in dialect 1 share their field', async (t) => {
  const { keys } = indexed('SCHEMA x TEXT y TEXT', 'HSET a x the.user-1', 'HSET b x user y 1');
  t.equal(keys('@x:(the user 1)'), 'a');
  t.equal(keys("(@y:'1')"), 'b');
  t.same([keys('@y:1 user'), keys('@y:1 user', 'DIALECT', '2')], ['', 'b']);
  t.same(
    [keys('the'), keys('the user', 'NOSTOPWORDS'), keys('1', 'INFIELDS', '1', 'y')],
    ['', '', 'b'],
  );
});

t.test(
  'SORTBY takes the first of several numbers, and folds the case of a SORTABLE hash field',
  async (t) => {
    const writes = Array.from({ length: 200 }, (_, i) => `JSON.SET ${i} $ [${i},${-i}]`);
    t.equal(
      indexed('ON JSON SCHEMA $ AS n NUMERIC', ...writes).keys(
        '*',
        'SORTBY',
        'n',
        'LIMIT',
        '0',
        '2',
      ),
      '01',
    );
    const { keys } = indexed(
      'SCHEMA t TAG SORTABLE t AS u TAG SORTABLE UNF',
      'HSET a t x',
      'HSET b t Y',
    );
    t.same([keys('*', 'SORTBY', 't'), keys('*', 'SORTBY', 'u')], ['ab', 'ba']);
  },
);

t.test('INKEYS, FILTER and GEOFILTER narrow the query', async (t) => {
  const { run } = indexed(
    'SCHEMA n NUMERIC g GEO',
    'HSET a n 1 g 13.4,52.5',
    'HSET b n 2 g 2.35,48.85',
  );
  for (const option of ['INKEYS 2 b c', 'FILTER n (1 inf', 'GEOFILTER g 2 49 50 km'])
    t.same(run(`FT.SEARCH i * NOCONTENT ${option}`), [1, 'b']);
});

t.test('distances follow the metric and the type of the elements', async (t) => {
  const bytes = (Type, ...numbers) => Buffer.from(Type.from(numbers).buffer).latin1Slice();
  for (const [type, metric, stored, query, distance] of [
    ['FLOAT32', 'COSINE', blob([2, 0]), blob([-3, 0]), '2'],
    ['FLOAT32', 'COSINE', blob([0, 0]), blob([1, 0]), '1'],
    ['FLOAT64', 'IP', bytes(Float64Array, 0.1, 2), bytes(Float64Array, 1, 2), '-3.1'],
    ['FLOAT16', 'L2', bytes(Uint16Array, 0x3e00, 0xc000), bytes(Uint16Array, 0, 0x3c00), '11.25'],
    ['BFLOAT16', 'L2', bytes(Uint16Array, 0x3fc0, 0xc000), bytes(Uint16Array, 0, 0x3f80), '11.25'],
    ['INT8', 'L2', '\xff\x02', '\x01\x00', '8'],
    ['UINT8', 'IP', '\xff\x02', '\x01\x00', '-254'],
  ]) {
    const { run } = indexed(
      `SCHEMA v VECTOR HNSW 8 TYPE ${type} DIM 2 DISTANCE_METRIC ${metric} M 16`,
    );
    run('HSET a v', stored);
    for (const text of [
      '*=>[KNN 1 @v $q EF_RUNTIME 9 AS d]',
      '@v:[VECTOR_RANGE 20 $q]=>{$YIELD_DISTANCE_AS: d}',
    ])
      t.same(
        run('FT.SEARCH i', text, 'RETURN', '1', 'd', 'PARAMS', '2', 'q', query),
        [1, 'a', ['d', distance]],
        type,
      );
    t.match(run('FT.INFO i')[7][0].join(' '), /algorithm HNSW .* search exact/);
  }
});

t.test('a document with several vectors is as near as its nearest', async (t) => {
  const { keys } = indexed(
    'ON JSON SCHEMA $[*] AS v VECTOR FLAT 6 TYPE FLOAT32 DIM 1 DISTANCE_METRIC L2',
    'JSON.SET a $ [[3]]',
    'JSON.SET b $ [[9],[1],[8]]',
    'JSON.SET c $ []',
  );
  t.equal(keys('*=>[KNN 5 @v $q]', 'PARAMS', '2', 'q', blob([0])), 'ba');
});

t.test('a value that does not fit keeps its document out, and FT.INFO counts it', async (t) => {
  const { run, keys } = indexed('SCHEMA n NUMERIC', 'HSET a n 1', 'HSET b n one');
  t.equal(keys('-@n:[5 6]'), 'a');
  t.match(run('FT.INFO i').join(' '), /num_docs 1 .* hash_indexing_failures 1 /);
});

t.test('aliases lead to an index, and go with it', async (t) => {
  const { run } = indexed(
    'PREFIX 1 a SCHEMA t TAG',
    'FT.CREATE j PREFIX 1 b SCHEMA t TAG',
    'HSET a t 1',
    'HSET b t 1',
  );
  t.equal(run('FT.ALIASADD x i'), 'OK');
  t.same(run('FT.ALIASADD x j'), { error: 'Alias already exists' });
  t.equal(run('FT.ALIASUPDATE x j'), 'OK');
  t.same(run('FT.SEARCH x * NOCONTENT'), [1, 'b']);
  t.equal(run('FT.DROPINDEX x DD'), 'OK');
  t.same(
    [run('KEYS *'), run('FT._LIST'), run('FT.ALIASDEL x')],
    [['a'], ['i'], { error: 'Alias does not exist' }],
  );
  run('FLUSHALL');
  t.same(run('FT._LIST'), []);
});

t.test('a large field stays right through edits beside it, inside it, and a failure', async (t) => {
  const items = Array.from({ length: 100 }, (_, i) => ({ s: `s${i}`, pad: 'p'.repeat(700) }));
  const { run, keys } = indexed('ON JSON SCHEMA $.items[*].s AS s TAG $.n AS n NUMERIC');
  for (const [path, value, query, found] of [
    ['$', { n: 0, items }, '@s:{s7}', 'a'],
    ['$.n', 10, '@s:{s7} @n==10', 'a'],
    ['$.items[7].s', 'x7', '@s:{x7} -@s:{s7}', 'a'],
    ['$.n', 'none', '@s:{x7}', ''],
    ['$.n', 1, '@s:{x7}', 'a'],
  ]) {
    run('JSON.SET a', path, JSON.stringify(value));
    t.equal(keys(query), found);
  }
});

t.test('a batch of DD spares a key that is no document any more', async (t) => {
  const { run } = indexed('SCHEMA t TAG', 'HSET a t x', 'SET b text');
  t.same([run('raft.index-drop-batch a hash b hash c hash'), run('KEYS *')], [1, ['b']]);
});

t.test('errors have the texts that applications match, or name what is unsupported', async (t) => {
  const { run } = indexed('SCHEMA w TEXT n NUMERIC');
  for (const [line, error] of [
    ['FT.CREATE i SCHEMA t TAG', /^Index already exists$/],
    ['FT.DROPINDEX j', /^Unknown index name$/],
    ['FT.SEARCH j *', /no such index/],
    ['FT.SEARCH i @n:[1', /^Syntax error/],
    ['FT.SEARCH i @n:{1} DIALECT 2', /^Expected a TAG field at offset 0 near n$/],
    ['FT.SEARCH i @x:{1} DIALECT 2', /^Unknown field at offset 0 near x$/],
    ['FT.SEARCH i * SCORER mine', /^No such scorer mine$/],
    ['FT.SEARCH i * SUMMARIZE', /SUMMARIZE is not supported/],
    ['FT.CREATE j SCHEMA w TEXT PHONETIC dm:en', /PHONETIC is not supported/],
    ['FT.CREATE j ON JSON SCHEMA $[ TAG', /Invalid JSONPath/],
    ['FT.SPELLCHECK i x', /FT.SPELLCHECK.*Not supported/],
  ])
    t.match(run(line).error, error);
  t.same(run('FT._LIST'), ['i']);
});

t.test('a search at the earlier time of a lock finds what has expired since', async (t) => {
  const { h, keys } = indexed(
    'SCHEMA t TAG',
    'HSET a t x',
    'HSET b t x u y',
    'PEXPIRE a 5',
    'HPEXPIRE b 5 FIELDS 1 t',
  );
  const before = h.now;
  h.keyspace.isFollowing = true;
  h.pass(10);
  const search = () => keys('@t:{x}');
  t.same([search(), h.keyspace.at(before, search), search()], ['', 'ab', '']);
});
