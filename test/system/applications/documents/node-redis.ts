import assert from 'node:assert/strict';
import { createClient } from 'redis';
import type { Program } from './program.ts';

type Client = ReturnType<typeof createClient>;

async function edit(client: Client, key: string, n: number): Promise<void> {
  const { json } = client;
  await json.set(key, '$', { count: 0, log: [] }, { condition: 'NX' });
  // A lost or repeated write would show in these counts.
  assert.deepEqual(await json.numIncrBy(key, '$.count', 1), [n]);
  assert.deepEqual(await json.arrAppend(key, '$.log', { n }), [n]);
  await client
    .multi()
    .json.merge(key, '$', { note: 'a' })
    .json.strAppend(key, 'é', { path: '$.note' })
    .exec();
  assert.deepEqual(await json.mGet([key, `${key}:${n}`], '$.note'), [['aé'], null]);
  assert.deepEqual(await json.get(key, { path: `$.log[?(@.n >= ${n})]` }), [{ n }]);
  assert.equal(await json.del(key, { path: '$.note' }), 1);
  assert.deepEqual(await json.objKeys(key), ['count', 'log']);
}

async function search({ json, ft }: Client, index: string, n: number): Promise<void> {
  const item = (color: string) => ({ color, price: n, at: [n, 0] });
  await json.mSet(
    ['red', 'blue'].map((color) => ({
      key: `${index}:${color}${n}`,
      path: '$',
      value: item(color),
    })),
  );
  const { total, documents } = await ft.search(index, '@color:{red} @price:[1 +inf]', {
    SORTBY: { BY: 'price', DIRECTION: 'DESC' },
    LIMIT: { from: 0, size: 1 },
  });
  assert.deepEqual([total, { ...documents[0].value }], [n, item('red')]);
  const nearest = await ft.search(index, '@color:{blue}=>[KNN 1 @at $at AS distance]', {
    PARAMS: { at: Buffer.from(Float32Array.of(n, 2).buffer) },
    RETURN: ['distance'],
  });
  assert.deepEqual(
    nearest.documents.map(({ id, value }) => [id, value.distance]),
    [[`${index}:blue${n}`, '4']],
  );
  assert.equal(Number((await ft.info(index)).num_docs), 2 * n);
}

async function aggregate({ ft }: Client, index: string, n: number): Promise<void> {
  const first = await ft.aggregateWithCursor(index, '*', {
    STEPS: [
      {
        type: 'GROUPBY',
        properties: '@color',
        REDUCE: { type: 'MAX', property: '@price', AS: 'most' },
      },
      { type: 'SORTBY', BY: '@color' },
    ],
    COUNT: 1,
  });
  const rest = await ft.cursorRead(index, first.cursor, { COUNT: 2 });
  assert.deepEqual(
    [...first.results, ...rest.results].map(({ color, most }) => [color, most, rest.cursor]),
    ['blue', 'red'].map((color) => [color, `${n}`, 0]),
  );
  const { results } = await ft.hybrid(index, {
    SEARCH: { query: `@color:{red} @price:[${n} ${n}]` },
    VSIM: { field: '@at', vector: '$at', method: { type: 'KNN', K: 1 }, FILTER: '@color:{blue}' },
    COMBINE: { method: { type: 'LINEAR', ALPHA: 0, BETA: 1 } },
    PARAMS: { at: Buffer.from(Float32Array.of(n, 2).buffer) },
  });
  assert.deepEqual(results, [
    { __key: `${index}:blue${n}`, __score: '0.2' },
    { __key: `${index}:red${n}`, __score: '0' },
  ]);
}

async function inspect({ ft }: Client, index: string, n: number): Promise<void> {
  assert.equal(await ft.explain(index, '@color:{red}'), 'TAG:@color {\n  red\n}\n');
  assert.deepEqual(await ft.explainCli(index, '*'), ['<WILDCARD>', '']);
  assert.deepEqual({ ...(await ft.configGet('DEFAULT_DIALECT')) }, { DEFAULT_DIALECT: '1' });
  const { results, profile } = await ft.profileSearch(index, '@color:{red}');
  assert.equal(results.total, n);
  assert.match(JSON.stringify(profile), /Shards.*Total profile time.*Iterators profile.*TAG/);
  const counted = await ft.profileAggregate(index, '*', {
    STEPS: [{ type: 'GROUPBY', REDUCE: { type: 'COUNT', AS: 'all' } }],
  });
  assert.equal(counted.results.results[0].all, `${2 * n}`);
}

async function filter({ bf }: Client, key: string, n: number): Promise<void> {
  assert.deepEqual(await bf.mAdd(key, [`${n}`, '1']), [true, false]);
  assert.deepEqual(await bf.mExists(key, [`${n}`, `${n + 1}`]), [true, false]);
  assert.equal((await bf.info(key))['Number of items inserted'], n);
}

export function moduleCalls(RESP: 2 | 3): Program {
  return async (t, url) => {
    const client = await createClient({ url, RESP }).connect();
    t.teardown(() => client.destroy());
    t.same(
      (await client.moduleList()).map(({ name }) => name),
      ['ReJSON', 'search', 'bf'],
    );
    const index = `items${RESP}`;
    const schema = {
      '$.color': { type: 'TAG', AS: 'color' },
      '$.price': { type: 'NUMERIC', AS: 'price', SORTABLE: true },
      '$.at': {
        type: 'VECTOR',
        AS: 'at',
        ALGORITHM: RESP === 2 ? 'HNSW' : 'SVS-VAMANA',
        TYPE: 'FLOAT32',
        DIM: 2,
        DISTANCE_METRIC: 'L2',
      },
    } as const;
    await client.ft.configSet('MAXSEARCHRESULTS', '10000');
    await client.ft.create(index, schema, {
      ON: 'JSON',
      PREFIX: `${index}:`,
      FILTER: '@price > 0',
      TEMPORARY: 3600,
      SKIPINITIALSCAN: true,
    });
    await client.bf.reserve(`seen${RESP}`, 1e-9, 1000);
    return async (n) => {
      await edit(client, `cart${RESP}`, n);
      await search(client, index, n);
      await aggregate(client, index, n);
      await inspect(client, index, n);
      await filter(client, `seen${RESP}`, n);
    };
  };
}
