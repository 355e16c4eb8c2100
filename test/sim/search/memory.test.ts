import t from 'tap';
import { indexesOf } from '../../../src/search/contents/indexes.ts';
import { pipeline } from '../cross-group/three-groups.ts';
import { pass, scene } from '../scene.ts';
import { PlainClient, STANDALONE } from '../standalone/plain-client.ts';

const LIMIT = 1_000_000;
/** Its 64 bytes in the key take 256 in the index. */
const VECTOR = 'v VECTOR FLAT 6 TYPE INT8 DIM 64 DISTANCE_METRIC L2';
const words = (line: string) => line.split(' ');
const range = (from: number, to: number) => Array.from({ length: to - from }, (_, i) => from + i);
const write = (i: number) => ['HSET', `d:${i}`, 'v', 'x'.repeat(64), 't', `w${i} w${i % 50} all`];

function start(seed: number, schema: string | null = `${VECTOR} t TEXT`) {
  const { cluster } = scene(seed, STANDALONE);
  const connect = () => new PlainClient(cluster.simulation, cluster.leader());
  const call = (line: string) => connect().call(...words(line));
  const figure = (name: string) =>
    Number(new RegExp(`\\n${name}:(\\d+)`).exec(call('INFO everything'))?.[1]);
  const fill = (from: number, to: number) => {
    const client = connect();
    const replies = [];
    for (let i = from; i < to; i += 50)
      replies.push(...pipeline(client, range(i, i + 50).map(write)));
    pass(cluster, 500);
    return replies.filter((reply) => reply !== 2);
  };
  const limit = (policy: string, bytes = LIMIT) => {
    call(`CONFIG SET maxmemory ${bytes} maxmemory-policy ${policy}`);
    pass(cluster, 500);
  };
  const isNear = (bytes: number) =>
    figure('used_memory') > 0.9 * bytes && figure('used_memory') <= bytes;
  if (schema !== null) call(`FT.CREATE i SCHEMA ${schema}`);
  return { cluster, connect, call, figure, fill, limit, isNear };
}

t.test('used memory has the indexes, until they are dropped', async (t) => {
  const { cluster, call, figure, fill } = start(1);
  fill(0, 500);
  const { keyspace } = cluster.leader().server.node.replica;
  const [index] = indexesOf(keyspace).all();
  const used = figure('search_used_memory_indexes');
  t.ok(
    index.bytes > 500 * 256 && used > index.bytes && used < index.bytes + 50_000,
    `${used} bytes`,
  );
  t.same([figure('used_memory'), indexesOf(keyspace).bytes], [keyspace.bytes + used, index.bytes]);
  call('FT.DROPINDEX i');
  t.equal(figure('used_memory'), keyspace.bytes);
});

t.test(
  'the memory that searches reuse is in the accounts, until the index is dropped',
  async (t) => {
    const { cluster, call, figure, fill } = start(1);
    fill(0, 500);
    const indexes = indexesOf(cluster.leader().server.node.replica.keyspace);
    const [used, held] = [figure('used_memory'), indexes.bytes];
    call('FT.SEARCH i all');
    const reusable = figure('search_reusable_memory_indexes');
    t.ok(reusable > 500 * 8, `${reusable} bytes`);
    t.same([figure('used_memory'), indexes.bytes], [used, held + reusable]);
    call('FT.DROPINDEX i');
    t.same([figure('search_reusable_memory_indexes'), indexes.bytes], [0, 0]);
  },
);

t.test(
  'writes get OOM when keys and indexes reach maxmemory, and deletions make room',
  async (t) => {
    const { connect, call, figure, fill, limit } = start(2);
    limit('noeviction');
    t.match(JSON.stringify(fill(0, 2000)[0]), /OOM/);
    t.ok(figure('used_memory') < 1.15 * LIMIT, `${figure('used_memory')} bytes`);
    const client = connect();
    client.call('DEL', ...range(0, Math.floor(call('DBSIZE') / 4)).map((i) => `d:${i}`));
    t.equal(client.call(...write(5000)), 2);
    fill(6000, 7000);
    client.call('FLUSHALL');
    t.equal(client.call(...write(0)), 2);
  },
);

t.test('eviction holds keys and indexes at the limit, also after a failover', async (t) => {
  const { cluster, call, fill, limit, isNear } = start(3);
  limit('allkeys-lru');
  t.same([fill(0, 2500), isNear(LIMIT)], [[], true]);
  cluster.leader().crash('kill');
  pass(cluster, 5000);
  t.same([fill(2500, 3000), isNear(LIMIT)], [[], true]);
  t.same(call('FT.SEARCH i * LIMIT 0 0'), [call('DBSIZE')]);
});

t.test('a lower limit evicts in proportion, though the tables do not shrink', async (t) => {
  const { call, figure, fill, limit, isNear } = start(4);
  fill(0, 3000);
  const third = Math.floor(figure('used_memory') / 3);
  limit('allkeys-random', third);
  t.ok(isNear(third));
  t.ok(call('DBSIZE') > 750, `${call('DBSIZE')} keys are left`);
  t.ok(figure('search_reusable_memory_indexes') > third);
});

t.test('a build evicts keys without any write', async (t) => {
  const { cluster, call, fill, limit, isNear } = start(5, null);
  fill(0, 2500);
  limit('allkeys-lru');
  t.equal(call('DBSIZE'), 2500);
  call(`FT.CREATE i SCHEMA ${VECTOR}`);
  pass(cluster, 1000);
  t.ok(call('DBSIZE') < 2500 && isNear(LIMIT));
});

t.test('no key is evicted for empty tables that exceed the limit', async (t) => {
  const { call, fill, limit } = start(
    6,
    range(0, 250)
      .map((i) => `f${i} TAG`)
      .join(' '),
  );
  fill(0, 50);
  limit('allkeys-lru');
  t.equal(call('DBSIZE'), 50);
  t.match(JSON.stringify(call('SET k v')), /OOM/);
  call('FT.DROPINDEX i');
  t.equal(call('SET k v'), 'OK');
});

t.test('INFO search counts indexes, documents, failures and memory', async (t) => {
  const { call, figure, fill } = start(7);
  call('FT.CREATE j SCHEMA t NUMERIC');
  fill(0, 50);
  const expected = {
    search_number_of_indexes: 2,
    search_number_of_active_indexes_indexing: 0,
    search_total_num_docs_in_indexes: 50,
    search_keys_left_to_index: 0,
    search_used_memory_vector_index: 50 * 256,
    search_used_memory_indexes:
      figure('search_smallest_memory_index') + figure('search_largest_memory_index'),
    search_errors_indexing_failures: 50,
  };
  t.same(Object.fromEntries(Object.keys(expected).map((name) => [name, figure(name)])), expected);
  t.same(
    ['INFO', 'INFO search', 'INFO modules'].map((line) => call(line).includes('# search_memory')),
    [false, true, true],
  );
});
