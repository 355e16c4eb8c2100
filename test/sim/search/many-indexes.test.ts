import t from 'tap';
import { LIMITS } from '../../../src/base/limits.ts';
import { indexesOf } from '../../../src/search/contents/indexes.ts';
import { KeyScan } from '../../../src/search/contents/key-scan.ts';
import { SearchIndex } from '../../../src/search/contents/search-index.ts';
import { BackgroundBudget } from '../../../src/world/background/budget.ts';
import { pipeline } from '../cross-group/three-groups.ts';
import { pass, scene } from '../scene.ts';
import { PlainClient, STANDALONE } from '../standalone/plain-client.ts';

const times = <T>(count: number, make: (i: number) => T) =>
  Array.from({ length: count }, (_, i) => make(i));

/** The simulator's slices then have 20 steps. */
const SLICE_MICROSECONDS = 40;

function start(t, seed: number, indexes: number, prefix: (i: number) => string) {
  const { backgroundMicroseconds } = LIMITS;
  t.teardown(() => Object.assign(LIMITS, { backgroundMicroseconds }));
  Object.assign(LIMITS, { backgroundMicroseconds: SLICE_MICROSECONDS });
  const { cluster, followers } = scene(seed, STANDALONE);
  const client = new PlainClient(cluster.simulation, cluster.leader());
  pipeline(
    client,
    times(indexes, (i) => `FT.CREATE i${i} PREFIX 1 ${prefix(i)} SCHEMA t TAG`.split(' ')),
  );
  return { cluster, client, node: followers[0] };
}

/** Counts the calls of a method that return something, for each slice of indexing that has any. */
function countBySlice(t, prototype: object, method: string): number[] {
  const counts: number[] = [];
  const original = prototype[method];
  const { request, runSoon } = BackgroundBudget.prototype;
  let isNewSlice = true;
  t.teardown(() => {
    Object.assign(prototype, { [method]: original });
    Object.assign(BackgroundBudget.prototype, { request, runSoon });
  });
  prototype[method] = function (...args) {
    const result = original.apply(this, args);
    if (result) {
      counts.push((isNewSlice ? 0 : (counts.pop() ?? 0)) + 1);
      isNewSlice = false;
    }
    return result;
  };
  // Every slice is asked for in one of these two ways.
  for (const [name, ask] of Object.entries({ request, runSoon }))
    BackgroundBudget.prototype[name] = function (...args) {
      isNewSlice = true;
      ask.apply(this, args);
    };
  return counts;
}

const documentsOf = (node) =>
  indexesOf(node.server.node.replica.keyspace)
    .all()
    .map((index) => index.count().documents);
const sum = (counts: number[]) => counts.reduce((total, count) => total + count, 0);

t.test('after a restart, one scan builds all indexes, in slices', async (t) => {
  const { cluster, client, node } = start(t, 1, 50, (i) => `p${i}:`);
  const fill = "for i = 0, 999 do redis.call('HSET', 'p' .. i % 100 .. ':' .. i, 't', 'x') end";
  client.call('EVAL', fill, 0);
  cluster.converge();
  new PlainClient(cluster.simulation, node, 6379).call('RAFT.DEBUG', 'COMPACT');
  pass(cluster, 1000);
  node.crash('kill');
  node.restart();
  const visits = countBySlice(t, KeyScan.prototype, 'next');
  pass(cluster, 3000);
  t.same([sum(visits), documentsOf(node)], [1000, times(50, () => 10)]);
  t.ok(visits.length > 10, `${visits.length} slices`);
});

t.test('a document that many indexes cover is indexed over several slices', async (t) => {
  const { cluster, client, node } = start(t, 2, 100, () => 'd:');
  pass(cluster, 500);
  const steps = countBySlice(t, SearchIndex.prototype, 'step');
  client.call('HSET', 'd:1', 't', 'x');
  pass(cluster, 500);
  t.same([sum(steps), documentsOf(node)], [3 * 100, times(100, () => 1)]);
  t.ok(Math.max(...steps) <= 30, `${Math.max(...steps)} steps in a slice`);
});
