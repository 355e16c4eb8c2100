import t from 'tap';
import { Prng } from '../../../src/base/prng.ts';
import { randomAggregation } from '../../conformance/search/aggregations.ts';
import { harnessWith, wordsOf } from '../../search/aggregate/shop.ts';
import { blob, pick } from '../../search/model.ts';
import { exec, pipeline, threeGroups } from '../cross-group/three-groups.ts';
import { scene } from '../scene.ts';
import { PlainClient, STANDALONE } from '../standalone/plain-client.ts';

const CREATE =
  'FT.CREATE i SCHEMA title TEXT SORTABLE body TEXT code TEXT color TAG SORTABLE tags TAG price NUMERIC SORTABLE ' +
  'stock NUMERIC place GEO vec VECTOR FLAT 6 TYPE FLOAT32 DIM 2 DISTANCE_METRIC L2';
const VECTOR = ['PARAMS', '2', 'v', blob([0, 0])];
const SORTED = 'FT.AGGREGATE i * SORTBY 1 @price MAX 100 WITHCURSOR';
const prices = (...numbers) => numbers.map((price) => ['price', `${price}`]);
const text = (reply) => JSON.stringify(reply);

/** Each has a vector and a body of its own, so that no two are equally near or score the same. */
function documents(random: Prng): string[][] {
  return Array.from({ length: 60 }, (_, i) => {
    const fields = [
      ['title', pick(random, ['Red Shoes', 'blue cap', 'Boots'])],
      ['color', pick(random, ['Red', 'red', 'blue'])],
      ['tags', pick(random, ['a,b', 'b', 'c, a'])],
      ['price', `${random.below(2000) / 10}`],
      ['stock', `${random.below(5)}`],
      ['place', `${random.below(20)},${random.below(60)}`],
    ].filter(() => random.chance(0.85));
    const body = `shoes${' filler'.repeat((i * 7) % 60)}`;
    return ['HSET', `d:${i}`, 'body', body, 'vec', blob([2 * i, 0]), ...fields.flat()];
  });
}

t.test('three groups answer as one does', async (t) => {
  const random = new Prng(1, 1);
  const client = threeGroups(1).connect();
  const { h } = harnessWith([]);
  for (const words of [wordsOf(CREATE), ...documents(random)]) {
    client.call(...words);
    h.call(...words);
  }
  const fixed = [
    '* GROUPBY 1 @color REDUCE QUANTILE 2 price 0.7 REDUCE COUNT_DISTINCTISH 1 price REDUCE STDDEV 1 price',
    '* WITHCOUNT LOAD 1 __key FILTER exists(@price) SORTBY 2 @price @__key LIMIT 3 4 LOAD *',
    '* WITHCOUNT FILTER exists(@price) LIMIT 0 0',
    '* LOAD 1 __key SORTBY 1 @__key MAX 20 GROUPBY 1 @stock REDUCE FIRST_VALUE 1 price',
    '`*=>[KNN 7 @vec $v AS d]` LOAD 1 __key APPLY sqrt(@d) AS e LIMIT 2 9',
    '`*=>[KNN 7 @vec $v AS d]` GROUPBY 1 @color REDUCE AVG 1 d',
  ].map((line) => ['FT.AGGREGATE', 'i', ...wordsOf(line), ...VECTOR]);
  for (const words of fixed) t.same(client.call(...words), h.call(...words), text(words));
  for (let i = 0; i < 25; i++) {
    const query = pick(random, ['*', '@color:{red}', '@price:[20 150]']);
    const steps = randomAggregation(random, query).filter((word) => word !== 'ADDSCORES');
    const words = ['FT.AGGREGATE', 'i', query, ...steps];
    // Groups have no common order of writes.
    const ordered = (reply) => (steps.includes('SORTBY') ? reply : reply.map(text).sort());
    t.same(ordered(client.call(...words)), ordered(h.call(...words)), text(words));
  }
  const sample = client.call(
    ...wordsOf('FT.AGGREGATE i * LOAD 1 __key GROUPBY 0 REDUCE RANDOM_SAMPLE 2 __key 9'),
  );
  t.equal(new Set(sample[1][1]).size, 9);
  const [page, id] = client.call(...wordsOf('FT.AGGREGATE i * LOAD 1 __key WITHCURSOR COUNT 40'));
  const [rest, end] = client.call('FT.CURSOR', 'READ', 'i', id);
  t.same([new Set([...page.slice(1), ...rest.slice(1)].map(text)).size, end], [60, 0]);
  for (const rest of [
    'KNN 2 K 15 FILTER @color:{red} COMBINE RRF 2 CONSTANT 0.5 LOAD * SORTBY 1 @body',
    'RANGE 2 RADIUS 900 COMBINE LINEAR 6 ALPHA 50 BETA 1 WINDOW 7 NOSORT',
    'GROUPBY 1 @color REDUCE SUM 1 @__score',
  ]) {
    const words = [...wordsOf(`FT.HYBRID i SEARCH shoes VSIM @vec $v ${rest}`), ...VECTOR];
    // The last value is the time that it took.
    const [across, alone] = [client, h].map((one) =>
      (one.call(...words) as unknown[]).slice(0, -1),
    );
    t.same(across, alone, rest);
  }
});

function withPrices(seed: number) {
  const { cluster } = scene(seed, STANDALONE);
  const follower = cluster.nodes.find((node) => !node.leads);
  const connect = (node = follower) => new PlainClient(cluster.simulation, node);
  const client = connect();
  const run = (line, ...more) => client.call(...wordsOf(line), ...more);
  run(CREATE);
  for (const price of [3, 1, 4, 5, 2]) run(`HSET d:${price} price ${price}`);
  return { cluster, connect, client, run };
}

t.test('a cursor reads one result, through writes and a failover', async (t) => {
  const { cluster, connect, run } = withPrices(2);
  const [page, id] = run(`${SORTED} COUNT 2`);
  t.same(page, [5, ...prices(1, 2)]);
  run('DEL d:3');
  t.match(text(connect(cluster.leader()).call('FT.CURSOR', 'READ', 'i', id)), /Cursor not found/);
  cluster.leader().crash('kill');
  t.same(connect().call('FT.CURSOR', 'READ', 'i', id, 'COUNT', 1), [[0, ...prices(3)], id]);
  t.equal(run('DEL d:4'), 1);
  t.same(run(`FT.CURSOR READ i ${id}`), [[0, ...prices(4)], id]);
  t.same(run(`FT.CURSOR READ i ${id} COUNT 5`), [[0, ...prices(5)], 0]);
  t.match(text(run(`FT.CURSOR DEL i ${id}`)), /Cursor does not exist/);
});

t.test('a cursor belongs to its user and its index', async (t) => {
  const { connect, run } = withPrices(3);
  run('FT.ALIASADD alias i');
  run('ACL SETUSER all on nopass ~* +@all');
  run('ACL SETUSER few on nopass ~d:* +@all');
  const [, id] = run(`${SORTED} COUNT 1`);
  const other = connect();
  other.call('AUTH', 'all', 'x');
  t.match(text(other.call('FT.CURSOR', 'READ', 'i', id)), /Cursor not found/);
  other.call('AUTH', 'few', 'x');
  t.match(text(other.call(...wordsOf(SORTED))), /NOPERM/);
  t.match(text(run(`FT.CURSOR READ other ${id}`)), /Cursor not found/);
  t.equal(run(`FT.CURSOR DEL alias ${id}`), 'OK');
});

t.test('cursors are limited in number and in idle time', async (t) => {
  const { cluster, run } = withPrices(4);
  run('CONFIG SET search-index-cursor-limit 2 search-cursor-max-idle 3000');
  const [[, brief], [, lasting]] = [100, 9000].map((idle) =>
    run(`${SORTED} COUNT 1 MAXIDLE ${idle}`),
  );
  t.match(text(run(`${SORTED} COUNT 1`)), /INDEX_CURSOR_LIMIT of 2/);
  t.equal(run(SORTED)[1], 0, 'a result of one page needs no cursor');
  for (const price of [2, 3]) {
    cluster.simulation.run(cluster.simulation.now + 2000);
    t.same(run(`FT.CURSOR READ i ${lasting}`), [[0, ...prices(price)], lasting]);
  }
  t.match(text(run(`FT.CURSOR READ i ${brief}`)), /Cursor not found/);
  t.ok(run(`${SORTED} COUNT 1`)[1] > 0);
  cluster.simulation.run(cluster.simulation.now + 3100);
  t.match(text(run(`FT.CURSOR READ i ${lasting}`)), /Cursor not found/);
});

t.test('every page has the form of RESP3', async (t) => {
  const { run } = withPrices(6);
  run('HELLO 3');
  const [first, id] = run(`${SORTED} COUNT 4`);
  t.same(first, run('FT.AGGREGATE i * SORTBY 1 @price MAX 4'));
  const last = run('FT.AGGREGATE i * SORTBY 1 @price LIMIT 4 1');
  t.equal(
    text(run(`FT.CURSOR READ i ${id}`)),
    text([last, 0]).replace(/(total_results",)5/, '$10'),
  );
});

t.test('scripts and transactions get all rows, and a pipeline keeps its order', async (t) => {
  const { client, run } = withPrices(5);
  const words = wordsOf(`${SORTED} COUNT 1`);
  const all = [[5, ...prices(1, 2, 3, 4, 5)], 0];
  t.same(exec(client, words), [all]);
  t.same(run('EVAL `redis.call("SET", "k", 1) return redis.call(unpack(ARGV))` 0', ...words), all);
  const [, [page], deleted] = pipeline(client, [['DEL', 'd:1'], words, ['DEL', 'd:2']]);
  t.same([page, deleted], [[4, ...prices(2)], 1]);
});
