/** Sizes and memory limits, as clients of three nodes see them. */
import t from 'tap';
import { fail } from '../../../src/base/assert.ts';
import { Pending, pass, pipeline, scene } from '../scene.ts';

const LRU = ['--maxmemory', '2000000', '--maxmemory-policy', 'allkeys-lru'];

t.test('a hash with one large field and many small ones evicts nothing', async (t) => {
  const { cluster, direct } = scene(1, LRU);
  const script =
    "redis.call('HSET','h','doc',('x'):rep(1e5)) for i=1,2500 do redis.call('HSET','h',i,1) end " +
    "return redis.call('MEMORY','USAGE','h')";
  const [, usage] = pipeline(cluster, direct, ['SET', 'a', '1'], ['EVAL', script, '0']);
  pass(cluster, 200);
  t.ok(Number(usage) > 110_000 && Number(usage) < 400_000, `${usage}`);
  t.strictSame(pipeline(cluster, direct, ['DBSIZE'], ['MEMORY', 'USAGE', 'h']), [2, usage]);
});

t.test('hashes with a small field before a large one are evicted', async (t) => {
  const { cluster, direct } = scene(2, LRU);
  const body = 'x'.repeat(100_000);
  for (let i = 0; i < 40; i++) cluster.ask(direct, ['HSET', `h${i}`, 'id', '1', 'body', body]);
  pass(cluster, 200);
  t.equal(cluster.ask(direct, ['DBSIZE']), 18);
});

t.test('a transaction that overspends leaves no trace on any node', async (t) => {
  const { cluster, direct, relayed, other, leader } = scene(3, ['--notify-keyspace-events', 'KEA']);
  pipeline(cluster, direct, ['RPUSH', 'q', 'job'], ['SETRANGE', 'b', '1000000', 'x']);
  cluster.ask(direct, ['WATCH', 'q', 'w']);
  const waiting = new Pending(other, 'BLPOP', 'w', '0');
  pass(cluster, 50);
  const before = cluster.converge();
  const outbox = leader.server?.node.replica?.keyspace.outbox ?? fail('a leader has a dataset');
  const capture = t.capture(outbox, 'take', outbox.take);
  const replies = pipeline(
    cluster,
    relayed,
    ['MULTI'],
    ['EVAL', "return redis.call('RPUSH','w',redis.call('LPOP','q'))", '0'],
    ['PUBLISH', 'news', 'moved'],
    ['BITOP', 'OR', 'c', ...'b'.repeat(20_000)],
    ['EXEC'],
  );
  t.equal(replies.at(-1), 'EXECABORT');
  t.equal(capture.calls.length, 0, 'nothing is published');
  capture.restore();
  t.strictSame(cluster.converge(), before);
  t.equal(waiting.outcome, null);
  t.strictSame(pipeline(cluster, direct, ['MULTI'], ['LPOP', 'q'], ['EXEC']).at(-1), ['job']);
});
