/** The source deletes the last fields of a hash after their deadlines have passed here too. */
import t from 'tap';
import type { Command } from '../../redis-files/fixture.ts';
import { SEED } from '../../support/seed.ts';
import { pass, pipeline } from '../scene.ts';
import type { SimNode } from '../sim-cluster.ts';
import { type Followed, following } from './followed.ts';

const LEVEL_2 = ['--raft.max-feature-level', '2'];

function emptied(options: string[], keys: readonly string[] = ['s'], fields = 1): Followed {
  const made = following(SEED, () => {}, options);
  const { cluster, source, caughtUp } = made;
  const names = Array.from({ length: fields }, (_, i) => `f${i}`);
  for (const key of keys) {
    source.write(['HSET', key, ...names.flatMap((name) => [name, '1'])]);
    source.write(['HPEXPIRE', key, '300', 'FIELDS', `${fields}`, ...names]);
  }
  caughtUp();
  pass(cluster, 2000);
  for (const key of keys) source.write(['HDEL', key, ...names]);
  caughtUp();
  return made;
}

for (const fields of [1, 600]) {
  t.test(`a hash of ${fields} goes with its last field`, async (t) => {
    const { source, ask, caughtUp } = emptied([], ['s'], fields);
    t.same(ask(['DBSIZE']), [0]);
    source.write(['HSET', 's', 'b', '2']);
    caughtUp();
    t.same(ask(['HGETALL', 's'], ['DBSIZE']), [['b', '2'], 1]);
  });
}

t.test('level 2 still counts the key, but any write may take its name', async (t) => {
  const { cluster, source, ask, caughtUp } = emptied(LEVEL_2, ['a', 'b', 'c', 'd']);
  t.same(ask(['DBSIZE'], ['EXISTS', 'a']), [4, 0]);
  const writes: Command[] = [
    ['HSET', 'a', 'b', '2'],
    ['RPUSH', 'b', 'x'],
    ['SET', 'e', 'v'],
    ['RENAME', 'e', 'c'],
    ['COPY', 'a', 'd'],
  ];
  source.write(...writes);
  caughtUp();
  t.same(ask(['HGETALL', 'a'], ['LLEN', 'b'], ['GET', 'c'], ['HGETALL', 'd'], ['DBSIZE']), [
    ['b', '2'],
    1,
    'v',
    ['b', '2'],
    4,
  ]);
  t.equal(new Set(cluster.converge()).size, 1);
});

t.test('what level 2 has left goes at the cut-over', async (t) => {
  const { cluster, ask } = emptied(LEVEL_2);
  t.same(ask(['REPLICAOF', 'NO', 'ONE']), ['OK']);
  pass(cluster, 1000);
  t.same(ask(['DBSIZE'], ['HSET', 's', 'b', '2']), [0, 1]);
});

for (const fields of [1, 600]) {
  t.test(`what level 2 has left of ${fields} is the same after a restart`, async (t) => {
    const { cluster, followers, source, ask, caughtUp } = emptied(LEVEL_2, ['s', 't'], fields);
    const node = followers[0] as SimNode;
    pass(cluster, 500);
    t.same(pipeline(cluster, cluster.client([node.address]), ['SAVE']), ['OK']);
    node.crash('kill');
    node.restart();
    source.write(['RPUSH', 's', 'x']);
    caughtUp();
    pass(cluster, 3000);
    ask(['REPLICAOF', 'NO', 'ONE']);
    pass(cluster, 3000);
    t.same([ask(['DBSIZE']), new Set(cluster.converge()).size], [[1], 1]);
    t.equal(node.server?.node.replica?.repair.count, 0);
  });
}
