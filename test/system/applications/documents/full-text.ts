import assert from 'node:assert/strict';
import { createClient } from 'redis';
import type { Program } from './program.ts';

const vector = (x: number): Buffer => Buffer.from(Float32Array.of(x, 0).buffer);
const VECTORS = { type: 'VECTOR', TYPE: 'FLOAT32', DIM: 2, DISTANCE_METRIC: 'L2' } as const;

export const articles: Program = async (t, url) => {
  const client = await createClient({ url }).connect();
  t.teardown(() => client.destroy());
  const { ft } = client;
  await ft.create(
    'articles',
    { title: { type: 'TEXT', WEIGHT: 5 }, body: 'TEXT', at: { ...VECTORS, ALGORITHM: 'FLAT' } },
    { PREFIX: 'article:' },
  );
  await ft.alter('articles', { topic: 'TAG' });
  const ids = async (query: string, options = {}): Promise<string[]> =>
    (await ft.search('articles', query, options)).documents.map(({ id }) => id);
  return async (n) => {
    const [shop, sport] = [`article:shop${n}`, `article:sport${n}`];
    await client.hSet(shop, {
      title: 'Shoes',
      body: `Runs small, issue${n}`,
      topic: 'shop',
      at: vector(n),
    });
    await client.hSet(sport, {
      title: 'Running',
      body: `Wet shoes, issue${n}`,
      topic: 'sport',
      at: vector(-n),
    });
    // A word counts more in the title.
    assert.deepEqual(await ids(`shoes issue${n}`), [shop, sport]);
    assert.deepEqual(await ids(`running issue${n}`), [sport, shop]);
    assert.deepEqual(await ids(`"wet shoes" issue${n}`), [sport]);
    assert.deepEqual(await ids(`%smell% issue${n} -wet`), [shop]);
    // The text filter of LangChain's vector store.
    const nearest = { PARAMS: { at: vector(n) }, SORTBY: 'distance', DIALECT: 2 };
    assert.deepEqual(await ids('@body:(wet|dry) => [KNN 1 @at $at AS distance]', nearest), [
      'article:sport1',
    ]);
    const { documents } = await ft.search('articles', `@body:(run issue${n})`, {
      RETURN: 'body',
      HIGHLIGHT: { FIELDS: 'body' },
    });
    assert.equal(documents[0].value.body, `<b>Runs</b> small, <b>issue${n}</b>`);
    const { results } = await ft.aggregate('articles', 'run', {
      STEPS: [
        { type: 'GROUPBY', properties: '@topic', REDUCE: { type: 'COUNT', AS: 'count' } },
        { type: 'APPLY', expression: 'format("%s: %s", upper(@topic), @count)', AS: 'line' },
        { type: 'SORTBY', BY: '@topic' },
      ],
    });
    assert.deepEqual(
      results.map(({ line }) => line),
      [`SHOP: ${n}`, `SPORT: ${n}`],
    );
    assert.deepEqual([...(await ft.tagVals('articles', 'topic'))].sort(), ['shop', 'sport']);
  };
};

const CACHE_FIELDS = [
  ...'prompt TEXT WEIGHT 2 NOSTEM user TAG SEPARATOR | at NUMERIC SORTABLE'.split(' '),
  ...'vector VECTOR HNSW 8 TYPE FLOAT32 DIM 2 DISTANCE_METRIC COSINE M 8'.split(' '),
];

/** What RediSearch 8.0 says of these fields, after their names. */
const DESCRIBED = {
  prompt: 'type TEXT WEIGHT 2 NOSTEM',
  user: 'type TAG SEPARATOR |',
  at: 'type NUMERIC SORTABLE UNF',
  vector:
    'type VECTOR algorithm HNSW data_type FLOAT32 dim 2 distance_metric COSINE M 8 ef_construction 200',
};

/** Each round connects anew and, as RedisVL does, accepts the index only if FT.INFO shows its definition. */
export const secondStart: Program = async (_t, url) => async (n) => {
  const client = await createClient({ url, RESP: 2 }).connect();
  try {
    assert.equal((await client.ft._list()).includes('cache'), n > 1);
    if (n === 1)
      await client.sendCommand([
        'FT.CREATE',
        'cache',
        'PREFIX',
        '1',
        'cache:',
        'SCHEMA',
        ...CACHE_FIELDS,
      ]);
    const info = await client.sendCommand<unknown[]>(['FT.INFO', 'cache']);
    const section = (name: string) => info[info.indexOf(name) + 1] as unknown[][];
    assert.deepEqual(section('index_definition').slice(0, 4), [
      'key_type',
      'HASH',
      'prefixes',
      ['cache:'],
    ]);
    assert.deepEqual(
      section('attributes').map((words) => words.join(' ').replace(/ search exact$/, '')),
      Object.entries(DESCRIBED).map(
        ([name, rest]) => `identifier ${name} attribute ${name} ${rest}`,
      ),
    );
    assert.ok(!info.includes('stopwords_list'));
    assert.equal(Number(section('num_docs')), n - 1);
    await client.hSet(`cache:${n}`, { prompt: 'hello', user: 'ann', at: n, vector: vector(n) });
  } finally {
    client.destroy();
  }
};
